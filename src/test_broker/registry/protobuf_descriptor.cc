#include "test_broker/registry/protobuf_descriptor.h"

#include <iterator>
#include <utility>

namespace eventlog::inline v1::kafka {
namespace {

// Iterates over the fields of a serialized message. Malformed input ends the iteration and clears
// `*is_valid`.
class ProtoWireFields {
 public:
  ProtoWireFields(std::string_view bytes, bool* is_valid) : rest_(bytes), is_valid_(is_valid) {}

  bool Next() {
    if (rest_.empty() || !*is_valid_) return false;
    tag_ = TakeVarint();
    switch (tag_ & 7) {
      case kVarint:
        number_ = TakeVarint();
        break;
      case kFixed64:
        TakeBytes(8);
        break;
      case kLengthDelimited:
        TakeBytes(TakeVarint());
        break;
      case kFixed32:
        TakeBytes(4);
        break;
      default:
        *is_valid_ = false;
    }
    return *is_valid_;
  }

  bool IsNumber(uint64_t field) const { return tag_ == (field << 3 | kVarint); }
  bool IsBytes(uint64_t field) const { return tag_ == (field << 3 | kLengthDelimited); }
  uint64_t number() const { return number_; }
  std::string_view bytes() const { return bytes_; }

 private:
  enum WireType : uint64_t { kVarint = 0, kFixed64 = 1, kLengthDelimited = 2, kFixed32 = 5 };

  uint64_t TakeVarint() {
    uint64_t value = 0;
    for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const uint64_t byte = static_cast<unsigned char>(rest_.front());
      rest_.remove_prefix(1);
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    *is_valid_ = false;
    return 0;
  }

  void TakeBytes(uint64_t size) {
    if (size > rest_.size()) *is_valid_ = false;
    bytes_ = rest_.substr(0, static_cast<std::size_t>(size));
    rest_.remove_prefix(bytes_.size());
  }

  std::string_view rest_;
  bool* is_valid_;
  uint64_t tag_ = 0;
  uint64_t number_ = 0;
  std::string_view bytes_;
};

// The field numbers are those of google/protobuf/descriptor.proto.
class ProtoDescriptorDecoder {
 public:
  explicit ProtoDescriptorDecoder(ProtobufSchema* schema) : messages_(schema->messages) {}

  bool DecodeFile(std::string_view bytes) {
    enum : uint64_t { kPackage = 2, kMessageType = 4, kEnumType = 5, kSyntax = 12 };
    const std::string_view syntax = FindBytes(bytes, kSyntax);
    is_proto2_ = syntax.empty() || syntax == "proto2";
    const std::size_t file = messages_.size();
    messages_.push_back({.package = std::string(FindBytes(bytes, kPackage))});
    for (ProtoWireFields at(bytes, &is_valid_); at.Next();) {
      if (at.IsBytes(kMessageType)) DecodeMessage(at.bytes(), file, 0);
      if (at.IsBytes(kEnumType)) messages_[file].enums.push_back(NameOf(at.bytes()));
    }
    return is_valid_;
  }

 private:
  using Label = ProtobufField::Label;

  std::string_view FindBytes(std::string_view message, uint64_t field) {
    std::string_view found;
    for (ProtoWireFields at(message, &is_valid_); at.Next();) {
      if (at.IsBytes(field)) found = at.bytes();
    }
    return found;
  }

  std::optional<uint64_t> FindNumber(std::string_view message, uint64_t field) {
    std::optional<uint64_t> found;
    for (ProtoWireFields at(message, &is_valid_); at.Next();) {
      if (at.IsNumber(field)) found = at.number();
    }
    return found;
  }

  // The name is field 1 of every descriptor.
  std::string NameOf(std::string_view descriptor) { return std::string(FindBytes(descriptor, 1)); }

  void DecodeMessage(std::string_view bytes, std::size_t parent, int depth) {
    enum : uint64_t { kField = 2, kNestedType = 3, kEnumType = 4, kOptions = 7, kOneofDecl = 8 };
    constexpr uint64_t kMapEntryOption = 7;
    const std::size_t message = messages_.size();
    ProtobufMessage decoded = {.name = NameOf(bytes)};
    if (depth == kMaxProtobufNesting || message >= kMaxProtobufMessages || decoded.name.empty() ||
        !messages_[parent].nested.emplace(decoded.name, message).second) {
      is_valid_ = false;
      return;
    }
    decoded.is_map_entry = FindNumber(FindBytes(bytes, kOptions), kMapEntryOption).value_or(0) != 0;
    for (ProtoWireFields at(bytes, &is_valid_); at.Next();) {
      if (at.IsBytes(kEnumType)) decoded.enums.push_back(NameOf(at.bytes()));
      if (at.IsBytes(kOneofDecl)) decoded.oneofs.push_back(NameOf(at.bytes()));
    }
    messages_.push_back(std::move(decoded));
    for (ProtoWireFields at(bytes, &is_valid_); at.Next();) {
      if (at.IsBytes(kField)) DecodeField(at.bytes(), &messages_[message]);
      if (at.IsBytes(kNestedType)) DecodeMessage(at.bytes(), message, depth + 1);
    }
  }

  void DecodeField(std::string_view bytes, ProtobufMessage* message) {
    enum : uint64_t { kNumber = 3, kLabel, kType, kTypeName, kOneof = 9, kProto3Optional = 17 };
    enum : uint64_t { kLabelRequired = 2, kLabelRepeated = 3, kTypeGroup = 10 };
    // By FieldDescriptorProto.Type. Groups, messages and enums have a type name instead.
    constexpr std::string_view kScalars[] = {"",         "double",   "float",   "int64",  "uint64",
                                             "int32",    "fixed64",  "fixed32", "bool",   "string",
                                             "",         "",         "bytes",   "uint32", "",
                                             "sfixed32", "sfixed64", "sint32",  "sint64"};
    ProtobufField field = {.name = NameOf(bytes)};
    const uint64_t type = FindNumber(bytes, kType).value_or(0);
    field.type.name = FindBytes(bytes, kTypeName);
    if (field.type.name.empty() && type < std::size(kScalars)) field.type.name = kScalars[type];
    const std::optional<uint64_t> label = FindNumber(bytes, kLabel);
    const std::optional<uint64_t> oneof = FindNumber(bytes, kOneof);
    // The oneof of a proto3 optional field is synthetic.
    if (FindNumber(bytes, kProto3Optional).value_or(0) != 0) {
      field.label = Label::kOptional;
    } else if (oneof) {
      if (*oneof >= message->oneofs.size()) is_valid_ = false;
      field.oneof = static_cast<std::size_t>(*oneof);
    } else if (label == uint64_t{kLabelRepeated}) {
      field.label = Label::kRepeated;
    } else if (is_proto2_) {
      field.label = label == uint64_t{kLabelRequired} ? Label::kRequired : Label::kOptional;
    }
    const std::optional<uint64_t> number = FindNumber(bytes, kNumber);
    if (!number || type == kTypeGroup || field.type.name.empty() ||
        !message->fields.emplace(*number, std::move(field)).second) {
      is_valid_ = false;
    }
  }

  std::vector<ProtobufMessage>& messages_;
  bool is_proto2_ = false;
  bool is_valid_ = true;
};

}  // namespace

absl::Status AppendProtoDescriptor(std::string_view bytes, ProtobufSchema* schema) {
  if (ProtoDescriptorDecoder(schema).DecodeFile(bytes)) return absl::OkStatus();
  return absl::UnimplementedError("cannot decode the schema as a FileDescriptorProto");
}

}  // namespace eventlog::inline v1::kafka
