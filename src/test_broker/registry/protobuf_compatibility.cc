#include "test_broker/registry/protobuf_compatibility.h"

#include <deque>
#include <set>
#include <string_view>
#include <utility>

#include "fmt/format.h"

namespace eventlog::inline v1::kafka {
namespace {

absl::Status ProtobufDifference(std::string_view difference, std::string_view change) {
  return absl::FailedPreconditionError(fmt::format("{} ({})", change, difference));
}

std::string ProtobufTypeText(const ProtobufField& field) {
  return field.key ? fmt::format("map<{}, {}>", field.key->name, field.type.name) : field.type.name;
}

// Compares pairs of messages from a queue, because fields can chain messages without limit.
class ProtobufComparison {
 public:
  ProtobufComparison(const ProtobufSchema& reader, const ProtobufSchema& writer)
      : readers_(reader.messages), writers_(writer.messages) {}

  absl::Status Run() {
    // Messages of the same name in many packages can make the number of pairs quadratic.
    constexpr std::size_t kMaxWork = 1'000'000;
    if (readers_.front().package != writers_.front().package) {
      return ProtobufDifference("PACKAGE_CHANGED",
                                fmt::format("the package changed from '{}' to '{}'",
                                            writers_.front().package, readers_.front().package));
    }
    Enqueue(0, 0);
    for (std::size_t work = 0; !queue_.empty() && !is_incompatible(); queue_.pop_front()) {
      const Message& reader = readers_[queue_.front().first];
      const Message& writer = writers_[queue_.front().second];
      work += 1 + reader.fields.size() + writer.fields.size() + writer.nested.size();
      if (work > kMaxWork) return absl::UnimplementedError("the schemas are too complex");
      CompareNested(reader, writer);
      CompareFields(reader, writer);
      FindRemovedOneofFields(reader, writer);
      FindMergedFields(reader, writer);
    }
    return result_;
  }

 private:
  using Message = ProtobufMessage;
  using Field = ProtobufField;
  using Kind = ProtobufType::Kind;
  using Label = Field::Label;
  using Pair = std::pair<std::size_t, std::size_t>;

  bool is_incompatible() const { return absl::IsFailedPrecondition(result_); }

  // Keeps the first incompatible difference, or else the first unchecked one.
  void Report(const Message& message, std::string_view member, const absl::Status& status) {
    if (status.ok() || is_incompatible() || status.code() == result_.code()) return;
    result_ = absl::Status(status.code(),
                           fmt::format("{}{}{}: {}", message.name, message.name.empty() ? "" : ".",
                                       member, std::string(status.message())));
  }

  void Enqueue(std::size_t reader, std::size_t writer) {
    if (readers_[reader].is_well_known || writers_[writer].is_well_known) return;
    if (seen_.emplace(reader, writer).second) queue_.emplace_back(reader, writer);
  }

  static const Field* FindField(const Message& message, uint64_t number) {
    const auto found = message.fields.find(number);
    return found == message.fields.end() ? nullptr : &found->second;
  }

  static std::string_view OneofOf(const Message& message, const Field& field) {
    return field.oneof ? std::string_view(message.oneofs[*field.oneof]) : std::string_view();
  }

  static std::set<std::string_view> OneofsOf(const Message& message) {
    std::set<std::string_view> names;
    for (const auto& [number, field] : message.fields) {
      if (field.oneof) names.insert(OneofOf(message, field));
    }
    return names;
  }

  void CompareNested(const Message& reader, const Message& writer) {
    for (const auto& [name, old] : writer.nested) {
      if (writers_[old].is_map_entry) continue;
      if (const auto found = reader.nested.find(name); found != reader.nested.end()) {
        Enqueue(found->second, old);
      } else {
        Report(writer, name, ProtobufDifference("MESSAGE_REMOVED", "the message was removed"));
      }
    }
  }

  void CompareFields(const Message& reader, const Message& writer) {
    for (const auto& [number, field] : reader.fields) {
      const Field* const old = FindField(writer, number);
      if (field.label == Label::kRequired && old == nullptr) {
        Report(reader, field.name,
               ProtobufDifference("REQUIRED_FIELD_ADDED", "the required field is new"));
      }
      if (old == nullptr) continue;
      Report(reader, field.name, CompareField(field, *old));
    }
    for (const auto& [number, old] : writer.fields) {
      if (old.label != Label::kRequired || reader.fields.contains(number)) continue;
      Report(writer, old.name,
             ProtobufDifference("REQUIRED_FIELD_REMOVED", "the required field was removed"));
    }
  }

  // Returns Confluent's name for the incompatible difference between two resolved types, if any.
  std::string_view TypeDifference(const ProtobufType& reader, const ProtobufType& writer) const {
    if ((reader.kind == Kind::kMessage) != (writer.kind == Kind::kMessage))
      return "FIELD_KIND_CHANGED";
    if (reader.kind != writer.kind) return "FIELD_SCALAR_KIND_CHANGED";
    if (reader.kind == Kind::kMessage &&
        readers_[reader.message].name != writers_[writer.message].name) {
      return "FIELD_NAMED_TYPE_CHANGED";
    }
    return {};
  }

  absl::Status CompareField(const Field& reader, const Field& writer) {
    // An unchanged field may use a type that only Confluent's registry predefines.
    if (reader.type.kind == Kind::kUnresolved && writer.type.kind == Kind::kUnresolved &&
        reader.label == writer.label && ProtobufTypeText(reader) == ProtobufTypeText(writer)) {
      return absl::OkStatus();
    }
    for (const Field* field : {&reader, &writer}) {
      if (field->type.kind == Kind::kUnresolved ||
          (field->key && field->key->kind == Kind::kUnresolved)) {
        return absl::UnimplementedError("cannot resolve the type " + ProtobufTypeText(*field));
      }
    }
    std::string_view difference = TypeDifference(reader.type, writer.type);
    if (reader.key.has_value() != writer.key.has_value()) difference = "FIELD_KIND_CHANGED";
    if (difference.empty() && reader.key) difference = TypeDifference(*reader.key, *writer.key);
    if (!difference.empty()) {
      return ProtobufDifference(
          difference, fmt::format("the type changed from {} to {}", ProtobufTypeText(writer),
                                  ProtobufTypeText(reader)));
    }
    if (reader.type.kind == Kind::kMessage) {
      Enqueue(reader.type.message, writer.type.message);
    } else if (reader.type.kind != Kind::kBytes && !reader.key && reader.label != writer.label &&
               reader.label != Label::kImplicit && writer.label != Label::kImplicit) {
      return ProtobufDifference("FIELD_NUMERIC_LABEL_CHANGED",
                                "the label of a numeric field changed");
    }
    return absl::OkStatus();
  }

  // A oneof may disappear with all its fields, but may not lose only some of them.
  void FindRemovedOneofFields(const Message& reader, const Message& writer) {
    std::set<std::string_view> remaining = OneofsOf(reader);
    for (const auto& [number, old] : writer.fields) {
      if (old.oneof && reader.fields.contains(number)) remaining.insert(OneofOf(writer, old));
    }
    for (const auto& [number, old] : writer.fields) {
      if (!old.oneof || reader.fields.contains(number)) continue;
      if (!remaining.contains(OneofOf(writer, old))) continue;
      Report(writer, old.name,
             ProtobufDifference("ONEOF_FIELD_REMOVED", "the field was removed from its oneof"));
    }
  }

  // Fields that could be set together must not end up in one oneof, which keeps only one of them.
  void FindMergedFields(const Message& reader, const Message& writer) {
    struct Origins {
      std::size_t plain_fields = 0;
      std::set<std::string_view> oneofs = {};
    };
    std::map<std::string_view, Origins> by_oneof;
    for (const auto& [number, field] : reader.fields) {
      const Field* const old = FindField(writer, number);
      if (!field.oneof || old == nullptr) continue;
      Origins& origins = by_oneof[OneofOf(reader, field)];
      if (old->oneof) {
        origins.oneofs.insert(OneofOf(writer, *old));
      } else {
        ++origins.plain_fields;
      }
    }
    for (const auto& [oneof, origins] : by_oneof) {
      if (origins.plain_fields > 1) {
        Report(reader, oneof,
               ProtobufDifference("MULTIPLE_FIELDS_MOVED_TO_ONEOF",
                                  "several existing fields moved into the oneof"));
      } else if (origins.plain_fields + origins.oneofs.size() > 1) {
        Report(reader, oneof,
               ProtobufDifference("FIELD_MOVED_TO_EXISTING_ONEOF",
                                  "an existing field moved into the existing oneof"));
      }
    }
  }

  const std::vector<Message>& readers_;
  const std::vector<Message>& writers_;
  std::set<Pair> seen_;
  std::deque<Pair> queue_;
  absl::Status result_;
};

}  // namespace

absl::Status CheckReads(const ProtobufSchema& reader, const ProtobufSchema& writer) {
  return ProtobufComparison(reader, writer).Run();
}

}  // namespace eventlog::inline v1::kafka
