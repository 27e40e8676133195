#include "test_broker/registry/protobuf_parser.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "test_broker/registry/protobuf_descriptor.h"
#include "test_broker/registry/protobuf_text.h"
#include "text/json_text.h"

namespace eventlog::inline v1::kafka {
namespace {

// Text with any statement contains ";" or "{", so it is never valid base64.
absl::Status AppendProtoFile(std::string_view text, ProtobufSchema* schema) {
  std::string bytes;
  return absl::Base64Unescape(std::string(text), &bytes) ? AppendProtoDescriptor(bytes, schema)
                                                         : AppendProtoText(text, schema);
}

std::string JoinProtoNames(const std::string& scope, const std::string& name) {
  return scope.empty() ? name : scope + '.' + name;
}

// Qualifies the names of messages, resolves the types of fields, and turns the fields that refer to
// map entries into maps.
class ProtobufLinker {
 public:
  explicit ProtobufLinker(ProtobufSchema* schema) : messages_(schema->messages) {}

  absl::Status Link() {
    scopes_.resize(messages_.size());
    for (std::size_t i = 0; i < messages_.size(); ++i) EVENTLOG_RETURN_IF_ERROR(DeclareNested(i));
    DeclareWellKnownTypes();
    for (std::size_t i = 0; i < scopes_.size(); ++i) {
      for (auto& [number, field] : messages_[i].fields) {
        EVENTLOG_RETURN_IF_ERROR(CheckName(field.name));
        EVENTLOG_RETURN_IF_ERROR(Resolve(scopes_[i], &field.type));
        if (field.key) EVENTLOG_RETURN_IF_ERROR(Resolve(scopes_[i], &*field.key));
      }
    }
    for (ProtobufMessage& message : messages_) {
      if (message.is_map_entry) continue;
      for (auto& [number, field] : message.fields) InlineMapEntry(&field);
    }
    return absl::OkStatus();
  }

 private:
  using Kind = ProtobufType::Kind;

  struct Symbol {
    Kind kind;
    std::size_t message = 0;
  };

  static absl::Status CheckName(const std::string& name) {
    if (name.size() <= kMaxProtobufNameBytes &&
        std::count(name.begin(), name.end(), '.') <= kMaxProtobufNesting) {
      return absl::OkStatus();
    }
    return absl::UnimplementedError(fmt::format("a name has more than {} bytes or {} dots",
                                                kMaxProtobufNameBytes, kMaxProtobufNesting));
  }

  absl::Status Declare(const std::string& full_name, Symbol symbol) {
    EVENTLOG_RETURN_IF_ERROR(CheckName(full_name));
    if (symbols_.emplace(full_name, symbol).second) return absl::OkStatus();
    return absl::UnimplementedError("two types have the same full name");
  }

  absl::Status DeclareNested(std::size_t at) {
    const ProtobufMessage& parent = messages_[at];
    if (parent.name.empty()) scopes_[at] = parent.package;
    for (const auto& [name, message] : parent.nested) {
      scopes_[message] = JoinProtoNames(scopes_[at], name);
      messages_[message].name = JoinProtoNames(parent.name, name);
      EVENTLOG_RETURN_IF_ERROR(Declare(scopes_[message], {Kind::kMessage, message}));
    }
    for (const std::string& name : parent.enums)
      EVENTLOG_RETURN_IF_ERROR(Declare(JoinProtoNames(scopes_[at], name), {Kind::kVarint}));
    for (const std::string& name : parent.oneofs) EVENTLOG_RETURN_IF_ERROR(CheckName(name));
    return absl::OkStatus();
  }

  // Clients may import these without a reference.
  void DeclareWellKnownTypes() {
    DeclareWellKnown("google.protobuf",
                     {"Any", "BoolValue", "BytesValue", "DoubleValue", "Duration", "Empty",
                      "FieldMask", "FloatValue", "Int32Value", "Int64Value", "ListValue",
                      "StringValue", "Struct", "Timestamp", "UInt32Value", "UInt64Value", "Value"});
    DeclareWellKnown("google.type", {"Color", "Date", "DateTime", "Decimal", "Expr", "Fraction",
                                     "Interval", "LatLng", "Money", "PhoneNumber", "PostalAddress",
                                     "Quaternion", "TimeOfDay", "TimeZone"});
    DeclareWellKnown("confluent.type", {"Decimal"});
    for (const char* const name : {"google.protobuf.NullValue", "google.type.CalendarPeriod",
                                   "google.type.DayOfWeek", "google.type.Month"}) {
      symbols_.emplace(name, Symbol{Kind::kVarint});
    }
  }

  void DeclareWellKnown(const std::string& package, const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      const Symbol symbol = {Kind::kMessage, messages_.size()};
      if (!symbols_.emplace(JoinProtoNames(package, name), symbol).second) continue;
      messages_.push_back({.name = name, .is_well_known = true});
    }
  }

  static Kind ScalarKind(std::string_view name) {
    constexpr std::pair<std::string_view, Kind> kScalars[] = {
        {"int32", Kind::kVarint},     {"int64", Kind::kVarint},     {"uint32", Kind::kVarint},
        {"uint64", Kind::kVarint},    {"bool", Kind::kVarint},      {"sint32", Kind::kZigZag},
        {"sint64", Kind::kZigZag},    {"string", Kind::kBytes},     {"bytes", Kind::kBytes},
        {"fixed32", Kind::kFixed32},  {"sfixed32", Kind::kFixed32}, {"fixed64", Kind::kFixed64},
        {"sfixed64", Kind::kFixed64}, {"float", Kind::kFloat},      {"double", Kind::kDouble}};
    for (const auto& [scalar, kind] : kScalars) {
      if (scalar == name) return kind;
    }
    return Kind::kUnresolved;
  }

  // Searches from the innermost scope outward. An unknown type stays unresolved.
  absl::Status Resolve(std::string scope, ProtobufType* type) const {
    EVENTLOG_RETURN_IF_ERROR(CheckName(type->name));
    type->kind = ScalarKind(type->name);
    const bool is_absolute = type->name.starts_with('.');
    if (is_absolute) scope.clear();
    const std::string name = type->name.substr(is_absolute ? 1 : 0);
    while (type->kind == Kind::kUnresolved) {
      if (const auto found = symbols_.find(JoinProtoNames(scope, name)); found != symbols_.end()) {
        type->kind = found->second.kind;
        type->message = found->second.message;
      }
      if (scope.empty()) break;
      const std::size_t dot = scope.rfind('.');
      scope.resize(dot == std::string::npos ? 0 : dot);
    }
    return absl::OkStatus();
  }

  void InlineMapEntry(ProtobufField* field) const {
    if (field->key || field->type.kind != Kind::kMessage) return;
    const ProtobufMessage& entry = messages_[field->type.message];
    if (!entry.is_map_entry) return;
    const auto key = entry.fields.find(1);
    const auto value = entry.fields.find(2);
    if (key == entry.fields.end() || value == entry.fields.end()) {
      field->type.kind = Kind::kUnresolved;
      return;
    }
    field->key = key->second.type;
    field->type = value->second.type;
  }

  std::vector<ProtobufMessage>& messages_;
  std::vector<std::string> scopes_;        // the full name of each message
  std::map<std::string, Symbol> symbols_;  // by full name
};

}  // namespace

absl::StatusOr<ProtobufSchema> ParseProtobuf(
    std::string_view text, const std::map<std::string_view, std::string_view>& references) {
  if (text::WithoutBlanks(text).empty()) return absl::InvalidArgumentError("the schema is empty");
  ProtobufSchema schema;
  EVENTLOG_RETURN_IF_ERROR(AppendProtoFile(text, &schema));
  for (const auto& [name, referenced] : references) {
    if (const absl::Status parsed = AppendProtoFile(referenced, &schema); !parsed.ok()) {
      return absl::UnimplementedError(
          fmt::format("reference {}: {}", name, std::string(parsed.message())));
    }
  }
  EVENTLOG_RETURN_IF_ERROR(ProtobufLinker(&schema).Link());
  return schema;
}

std::string ProtobufIdentity(std::string_view text) {
  // Base64 can contain "//".
  if (std::string bytes; absl::Base64Unescape(std::string(text), &bytes)) return std::string(text);
  std::string tokens;
  for (auto token = TakeProtoToken(&text); !token.empty(); token = TakeProtoToken(&text)) {
    tokens.append(token).push_back(' ');
  }
  return tokens.append(text);
}

}  // namespace eventlog::inline v1::kafka
