#include "test_broker/registry/avro_text.h"

#include <cstddef>
#include <initializer_list>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"

namespace eventlog::inline v1::kafka {
namespace {

// `space` is the enclosing namespace, and `depth` counts the enclosing JSON values.
class AvroWriter {
 public:
  using Json = nlohmann::json;

  AvroWriter(const AvroDefinitions& definitions, std::set<std::string> defined)
      : definitions_(definitions), defined_(std::move(defined)) {}

  bool is_too_deep() const { return is_too_deep_; }

  std::string Type(const Json& type, const std::string& space, int depth) {
    constexpr int kMaxDepth = 200;
    is_too_deep_ = is_too_deep_ || depth > kMaxDepth;
    if (is_too_deep_) return "null";
    if (type.is_string()) {
      const auto found = definitions_.find(type.get<std::string>());
      if (found == definitions_.end()) return type.dump();
      if (defined_.insert(found->first).second) return Definition(found->second, space, depth);
      return Json(Reference(found->first, space)).dump();
    }
    if (type.is_array()) {
      std::vector<std::string> branches;
      for (const Json& branch : type) branches.push_back(Type(branch, space, depth + 1));
      return "[" + absl::StrJoin(branches, ",") + "]";
    }
    Members members = MembersOf(type);
    for (const char* const name : {"items", "values"}) {
      if (type.contains(name)) members[name] = Type(type[name], space, depth + 1);
    }
    return Object(std::move(members), {"type", "items", "values"});
  }

 private:
  using Members = std::map<std::string, std::string>;  // JSON text by name

  static Members MembersOf(const Json& object) {
    Members members;
    for (const auto& member : object.items()) members[member.key()] = member.value().dump();
    return members;
  }

  // Writes the members named in `first`, then the others, and then the one named `last`.
  static std::string Object(Members members, std::initializer_list<const char*> first,
                            const char* last = nullptr) {
    std::vector<std::string> texts;
    const auto write = [&texts](Members::node_type member) {
      if (!member.empty()) texts.push_back(Json(member.key()).dump() + ":" + member.mapped());
    };
    for (const char* const name : first) write(members.extract(name));
    Members::node_type trailing = last != nullptr ? members.extract(last) : Members::node_type();
    while (!members.empty()) write(members.extract(members.begin()));
    write(std::move(trailing));
    return "{" + absl::StrJoin(texts, ",") + "}";
  }

  static std::string RelativeName(const std::string& full_name, const std::string& space) {
    if (space.empty() || AvroNamespaceOf(full_name) != space) return full_name;
    const std::string name = full_name.substr(space.size() + 1);
    for (const char* const keyword :
         {"null", "boolean", "int", "long", "float", "double", "bytes", "string", "record", "enum",
          "array", "map", "union", "fixed"}) {
      if (name == keyword) return full_name;
    }
    return name;
  }

  std::string Reference(const std::string& full_name, const std::string& space) const {
    // A type of the enclosing namespace can hide a type that has no namespace.
    const bool is_hidden =
        AvroNamespaceOf(full_name).empty() && definitions_.contains(space + "." + full_name);
    return is_hidden ? "." + full_name : RelativeName(full_name, space);
  }

  std::string Definition(const Json& type, const std::string& outer_space, int depth) {
    const std::string full_name = type["name"];
    const std::string space = AvroNamespaceOf(full_name);
    Members members = MembersOf(type);
    members["name"] = Json(full_name.substr(full_name.rfind('.') + 1)).dump();
    if (space != outer_space) members["namespace"] = Json(space).dump();
    if (type.contains("aliases")) {
      Json aliases;
      for (const Json& alias : type["aliases"]) aliases.push_back(RelativeName(alias, space));
      members["aliases"] = aliases.dump();
    }
    if (type.contains("fields")) {
      std::vector<std::string> fields;
      for (const Json& field : type["fields"]) {
        Members parts = MembersOf(field);
        parts["type"] = Type(field["type"], space, depth + 3);
        fields.push_back(
            Object(std::move(parts), {"name", "type", "doc", "default", "order", "aliases"}));
      }
      members["fields"] = "[" + absl::StrJoin(fields, ",") + "]";
    }
    return Object(std::move(members),
                  {"type", "name", "namespace", "doc", "fields", "symbols", "size", "default"},
                  "aliases");
  }

  const AvroDefinitions& definitions_;
  std::set<std::string> defined_;
  bool is_too_deep_ = false;
};

}  // namespace

std::string WithoutComments(std::string_view text) {
  std::string result(text);
  std::size_t end_of_tokens = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size();) {
    const std::string_view start = text.substr(at, 2);
    if (!in_string && (start == "//" || start == "/*")) {
      const std::size_t close =
          start == "//" ? text.find_first_of("\r\n", at) : text.find("*/", at + 2);
      if (close == std::string_view::npos) break;
      const std::size_t size = close - at + (start == "//" ? 0 : 2);
      result.replace(at, size, size, ' ');
      at += size;
      continue;
    }
    const char letter = text[at];
    if (letter == '"') in_string = !in_string;
    at += in_string && letter == '\\' ? start.size() : 1;
    if (!absl::ascii_isspace(static_cast<unsigned char>(letter))) end_of_tokens = at;
  }
  return result.substr(0, end_of_tokens).append(text.substr(end_of_tokens));
}

std::string AvroNamespaceOf(const std::string& full_name) {
  const std::size_t dot = full_name.rfind('.');
  return dot == std::string::npos ? "" : full_name.substr(0, dot);
}

absl::StatusOr<std::string> WriteAvro(const nlohmann::json& root,
                                      const AvroDefinitions& definitions,
                                      std::set<std::string> defined) {
  AvroWriter writer(definitions, std::move(defined));
  std::string text = writer.Type(root, "", 0);
  if (!writer.is_too_deep()) return text;
  return absl::InvalidArgumentError("the types are nested too deeply to be defined inline");
}

}  // namespace eventlog::inline v1::kafka
