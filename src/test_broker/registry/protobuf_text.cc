#include "test_broker/registry/protobuf_text.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "fmt/format.h"

namespace eventlog::inline v1::kafka {
namespace {

bool IsProtoWordCharacter(char character) {
  return absl::ascii_isalnum(static_cast<unsigned char>(character)) || character == '_';
}

// Stops at a block comment that does not end.
std::string_view SkipProtoBlanksAndComments(std::string_view text) {
  while (!text.empty()) {
    if (absl::ascii_isspace(static_cast<unsigned char>(text.front()))) {
      text.remove_prefix(1);
    } else if (text.starts_with("//")) {
      text.remove_prefix(std::min(text.find('\n'), text.size()));
    } else if (text.starts_with("/*") && text.find("*/", 2) != std::string_view::npos) {
      text.remove_prefix(text.find("*/", 2) + 2);
    } else {
      break;
    }
  }
  return text;
}

// A recursive descent parser. Each function returns false at the first token that it cannot parse.
class ProtoTextParser {
 public:
  ProtoTextParser(std::string_view text, ProtobufSchema* schema)
      : text_(text), rest_(text), messages_(schema->messages) {}

  absl::Status Parse() {
    const std::size_t file = messages_.size();
    messages_.emplace_back();
    Advance();
    bool is_valid = true;
    while (is_valid && !token_.empty()) is_valid = ParseFileStatement(file);
    if (is_valid && rest_.empty()) return absl::OkStatus();
    const std::string_view parsed = text_.substr(0, text_.size() - rest_.size());
    return absl::UnimplementedError(
        fmt::format("cannot parse line {} of the .proto text",
                    1 + std::count(parsed.begin(), parsed.end(), '\n')));
  }

 private:
  using Label = ProtobufField::Label;

  void Advance() { token_ = TakeProtoToken(&rest_); }

  bool Take(std::string_view expected) {
    if (token_ != expected) return false;
    Advance();
    return true;
  }

  bool AppendWord(std::string* to) {
    if (token_.empty() || !IsProtoWordCharacter(token_.front())) return false;
    *to += token_;
    Advance();
    return true;
  }

  bool TakeDottedName(std::string* name) {
    if (Take(".")) *name += '.';
    while (AppendWord(name)) {
      if (!Take(".")) return true;
      *name += '.';
    }
    return false;
  }

  bool TakeNumber(uint64_t* number) {
    std::string word;
    if (!AppendWord(&word)) return false;
    const bool is_hex = word.starts_with("0x") || word.starts_with("0X");
    const int base = word.front() == '0' ? 8 : 10;
    const char* const end = word.data() + word.size();
    const auto read = std::from_chars(&word[is_hex ? 2 : 0], end, *number, is_hex ? 16 : base);
    return read.ec == std::errc() && read.ptr == end;
  }

  // Skips past the next `last` that is outside brackets and braces.
  bool SkipPast(std::string_view last) {
    for (std::size_t depth = 0; !token_.empty(); Advance()) {
      if (depth == 0 && Take(last)) return true;
      if (token_ == "{" || token_ == "[") ++depth;
      if ((token_ == "}" || token_ == "]") && depth-- == 0) return false;
    }
    return false;
  }

  bool SkipBlock(std::string* name) { return TakeDottedName(name) && Take("{") && SkipPast("}"); }

  bool ParseFileStatement(std::size_t file) {
    if (Take("syntax") || Take("edition") || Take("import") || Take("option")) return SkipPast(";");
    if (!Take("package")) return Take(";") || ParseDeclaration(file, 0);
    std::string& package = messages_[file].package;
    return package.empty() && TakeDottedName(&package) && Take(";");
  }

  bool ParseDeclaration(std::size_t parent, int depth) {
    std::string name;
    if (Take("extend") || Take("service")) return SkipBlock(&name);
    if (!Take("export")) Take("local");
    if (Take("enum")) return SkipBlock(&messages_[parent].enums.emplace_back());
    if (!Take("message") || !AppendWord(&name) || !Take("{")) return false;
    const std::size_t message = messages_.size();
    if (depth == kMaxProtobufNesting || message >= kMaxProtobufMessages) return false;
    if (!messages_[parent].nested.emplace(name, message).second) return false;
    messages_.push_back({.name = std::move(name)});
    while (!Take("}")) {
      if (!ParseMessageStatement(message, depth + 1)) return false;
    }
    return true;
  }

  bool ParseMessageStatement(std::size_t message, int depth) {
    for (const std::string_view keyword : {"message", "enum", "extend", "export", "local"}) {
      if (token_ == keyword) return ParseDeclaration(message, depth);
    }
    if (Take("option")) {
      if (Take("map_entry") && Take("=")) messages_[message].is_map_entry = Take("true");
      return SkipPast(";");
    }
    if (Take("reserved") || Take("extensions")) return SkipPast(";");
    if (Take("oneof")) return ParseOneof(&messages_[message]);
    return Take(";") || ParseField({}, &messages_[message]);
  }

  bool ParseOneof(ProtobufMessage* message) {
    const std::size_t oneof = message->oneofs.size();
    if (!AppendWord(&message->oneofs.emplace_back()) || !Take("{")) return false;
    while (!Take("}")) {
      if (Take(";")) continue;
      if (!(Take("option") ? SkipPast(";") : ParseField({.oneof = oneof}, message))) return false;
    }
    return true;
  }

  bool ParseField(ProtobufField field, ProtobufMessage* message) {
    if (Take("optional")) {
      field.label = Label::kOptional;
    } else if (Take("required")) {
      field.label = Label::kRequired;
    } else if (Take("repeated")) {
      field.label = Label::kRepeated;
    }
    if (!TakeDottedName(&field.type.name)) return false;
    if (field.type.name == "map" && Take("<")) {
      field.key = ProtobufType{};
      field.type.name.clear();
      if (!AppendWord(&field.key->name) || !Take(",")) return false;
      if (!TakeDottedName(&field.type.name) || !Take(">")) return false;
    }
    uint64_t number = 0;
    if (!AppendWord(&field.name) || !Take("=") || !TakeNumber(&number)) return false;
    if (Take("[") && !SkipPast("]")) return false;
    return Take(";") && message->fields.emplace(number, std::move(field)).second;
  }

  const std::string_view text_;
  std::string_view token_;
  std::string_view rest_;  // follows token_
  std::vector<ProtobufMessage>& messages_;
};

}  // namespace

std::string_view TakeProtoToken(std::string_view* text) {
  *text = SkipProtoBlanksAndComments(*text);
  const std::string_view rest = *text;
  if (rest.empty() || rest.starts_with("/*")) return {};
  const char first = rest.front();
  std::size_t size = 1;
  if (first == '"' || first == '\'') {
    while (size < rest.size() && rest[size] != first) size += rest[size] == '\\' ? 2U : 1U;
    if (++size > rest.size()) return {};
  } else if (IsProtoWordCharacter(first)) {
    while (size < rest.size() && IsProtoWordCharacter(rest[size])) ++size;
  }
  text->remove_prefix(size);
  return rest.substr(0, size);
}

absl::Status AppendProtoText(std::string_view text, ProtobufSchema* schema) {
  return ProtoTextParser(text, schema).Parse();
}

}  // namespace eventlog::inline v1::kafka
