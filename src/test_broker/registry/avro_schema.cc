#include "test_broker/registry/avro_schema.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "eventlog/status_macros.h"
#include "test_broker/registry/avro_defaults.h"
#include "test_broker/registry/avro_text.h"
#include "test_broker/registry/schema_json.h"
#include "text/json_text.h"

namespace eventlog::inline v1::kafka {
namespace {

using nlohmann::json;

constexpr std::string_view kPrimitives[] = {"null",  "boolean", "int",   "long",
                                            "float", "double",  "bytes", "string"};

absl::Status InvalidAvro(const std::string& why) { return absl::InvalidArgumentError(why); }

// Accepts non-ASCII letters, as Java's Avro does.
absl::Status CheckName(const std::string& name) {
  const bool is_good = !name.empty() && !absl::ascii_isdigit(static_cast<unsigned char>(name[0])) &&
                       std::all_of(name.begin(), name.end(), [](unsigned char letter) {
                         return letter == '_' || letter > 127 || absl::ascii_isalnum(letter);
                       });
  if (is_good) return absl::OkStatus();
  return InvalidAvro("invalid name \"" + name +
                     "\": use letters, digits and _, with no digit first");
}

absl::Status CheckFullName(const std::string& full_name) {
  const std::vector<std::string> parts = absl::StrSplit(full_name, '.');
  for (const std::string& part : parts) EVENTLOG_RETURN_IF_ERROR(CheckName(part));
  return absl::OkStatus();
}

bool IsPrimitive(const std::string& name) {
  return std::count(std::begin(kPrimitives), std::end(kPrimitives), name) > 0;
}

std::string FullName(const std::string& name, const std::string& space) {
  if (name.starts_with('.')) return name.substr(1);  // the null namespace
  return space.empty() || name.find('.') != std::string::npos ? name : space + "." + name;
}

absl::StatusOr<std::string> TextAt(const json& object, const std::string& attribute) {
  const auto found = object.find(attribute);
  if (found != object.end() && found->is_string()) return found->get<std::string>();
  return InvalidAvro("\"" + attribute + "\" is missing or not a string");
}

// Returns an empty list if the attribute is missing.
absl::StatusOr<std::vector<std::string>> TextsAt(const json& object, const std::string& attribute) {
  const json texts = object.value(attribute, json::array());
  const auto is_text = [](const json& each) { return each.is_string(); };
  if (texts.is_array() && std::all_of(texts.begin(), texts.end(), is_text)) {
    return texts.get<std::vector<std::string>>();
  }
  return InvalidAvro("\"" + attribute + "\" is not an array of strings");
}

absl::Status CanonicalizeOrder(json* field) {
  if (!field->contains("order")) return absl::OkStatus();
  const std::string order = absl::AsciiStrToLower(TextAt(*field, "order").value_or(""));
  (*field)["order"] = order;
  if (order == "ascending") field->erase("order");
  if (order == "ascending" || order == "descending" || order == "ignore") return absl::OkStatus();
  return InvalidAvro("\"order\" must be ascending, descending or ignore");
}

// Removes the standard attributes that do not apply to the type's kind, as Java's Avro does.
void RemoveIgnoredAttributes(json* type, const std::string& kind, bool is_named) {
  if (!is_named) {
    for (const char* const attribute : {"name", "namespace", "aliases", "doc"})
      type->erase(attribute);
  }
  if (kind != "record" && kind != "error") type->erase("fields");
  if (kind != "enum") type->erase("symbols");
  if (kind != "fixed") type->erase("size");
  if (kind != "array") type->erase("items");
  if (kind != "map") type->erase("values");
  if (!TextAt(*type, "doc").ok()) type->erase("doc");
  if (kind == "enum" && !TextAt(*type, "default").ok()) type->erase("default");
}

// The parse functions also rewrite their JSON input to the canonical form, in which the definition
// of a named type is replaced by its full name. `space` is the enclosing namespace.
class AvroParser {
 public:
  AvroParser() {
    for (const std::string_view kind : kPrimitives) {
      names_.emplace(kind, Add({.kind = std::string(kind)}));
    }
  }

  absl::StatusOr<std::size_t> Parse(json* type, const std::string& space) {
    if (type->is_string()) return Find(type, space);
    if (type->is_array()) return ParseUnion(type, space);
    if (!type->is_object()) return InvalidAvro("a type must be a name, an object or an array");
    EVENTLOG_ASSIGN_OR_RETURN(const std::string kind, TextAt(*type, "type"));
    const bool is_named = kind == "record" || kind == "error" || kind == "enum" || kind == "fixed";
    RemoveIgnoredAttributes(type, kind, is_named);
    if (kind == "array") return ParseContainer(type, kind, "items", space);
    if (kind == "map") return ParseContainer(type, kind, "values", space);
    if (is_named) return ParseNamed(type, kind == "error" ? "record" : kind, space);
    if (type->size() > 1 && IsPrimitive(kind)) return names_.at(kind);
    *type = kind;
    return Find(type, space);
  }

  // Parses the main schema, after the schemas whose types it may use.
  absl::StatusOr<AvroSchema> ParseMain(std::string_view commented) && {
    std::set<std::string> known;
    for (const auto& [name, definition] : definitions_) known.insert(name);
    const std::string plain = WithoutComments(commented);
    EVENTLOG_ASSIGN_OR_RETURN(const json original, ParseShallowJson("the schema", plain));
    json root = original;
    AvroSchema schema;
    EVENTLOG_ASSIGN_OR_RETURN(schema.root, Parse(&root, ""));
    for (const AvroType& type : types_) {
      if (type.kind.empty()) return InvalidAvro("unknown type \"" + type.name + "\"");
    }
    EVENTLOG_ASSIGN_OR_RETURN(schema.text, WriteAvro(root, definitions_, known));
    EVENTLOG_ASSIGN_OR_RETURN(const json rewritten, ParseShallowJson("the schema", schema.text));
    // Only the original text has the order of custom attributes and the exact digits of numbers.
    if (rewritten == original) schema.text = text::CompactJson(plain);
    schema.resolved_text = WriteAvro(root, definitions_, {});
    schema.identity = root.dump();
    for (const std::string& name : NamesUsedBy(schema.root)) {
      schema.identity += definitions_.at(name).dump();
    }
    schema.validation = Validate();
    schema.types = std::move(types_);
    return schema;
  }

 private:
  std::size_t Add(AvroType type) {
    types_.push_back(std::move(type));
    return types_.size() - 1;
  }

  // Returns the index of a named type. Its kind is empty until its definition is reached.
  std::size_t Declare(const std::string& name) {
    const auto [found, is_new] = names_.emplace(name, types_.size());
    if (is_new) Add({.name = name});
    return found->second;
  }

  std::size_t Find(json* name, const std::string& space) {
    const std::string written = name->get<std::string>();
    std::string full_name = IsPrimitive(written) ? written : FullName(written, space);
    if (!names_.contains(full_name) && names_.contains(written)) full_name = written;
    *name = full_name;
    return Declare(full_name);
  }

  // Returns the named types that are reachable from the type `root`.
  std::set<std::string> NamesUsedBy(std::size_t root) const {
    std::set<std::string> names;
    for (std::vector<std::size_t> left = {root}; !left.empty();) {
      const AvroType& type = types_[left.back()];
      left.pop_back();
      if (!type.name.empty() && !names.insert(type.name).second) continue;
      left.insert(left.end(), type.parts.begin(), type.parts.end());
      for (const AvroType::Field& field : type.fields) left.push_back(field.type);
    }
    return names;
  }

  absl::Status Validate() const {
    for (const auto& [name, definition] : definitions_) {
      const AvroType& type = types_[names_.at(name)];
      absl::Status status = CheckFullName(name);
      for (const std::string& alias : type.aliases) status.Update(CheckFullName(alias));
      for (std::size_t i = 0; i < type.fields.size() && status.ok(); ++i) {
        const AvroType::Field& field = type.fields[i];
        if (!field.has_default) continue;
        const json& value = definition.at("fields").at(i).at("default");
        if (IsValidDefault(types_, field.type, value)) continue;
        status = InvalidAvro("field " + field.name + ": the default " + value.dump() +
                             " is not a value of type " +
                             definition.at("fields").at(i).at("type").dump());
      }
      if (!status.ok()) return internal::Annotate(status, name);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::size_t> ParseUnion(json* branches, const std::string& space) {
    AvroType all = {.kind = "union"};
    std::set<std::string> seen;
    for (json& branch : *branches) {
      EVENTLOG_ASSIGN_OR_RETURN(all.parts.emplace_back(), Parse(&branch, space));
      const AvroType& type = types_[all.parts.back()];
      if (type.kind == "union")
        return InvalidAvro("a union must not directly contain another union");
      const std::string& name = type.name.empty() ? type.kind : type.name;
      if (!seen.insert(name).second) return InvalidAvro("a union has " + name + " twice");
    }
    return Add(std::move(all));
  }

  absl::StatusOr<std::size_t> ParseContainer(json* type, const std::string& kind,
                                             const std::string& attribute,
                                             const std::string& space) {
    if (!type->contains(attribute)) return InvalidAvro("\"" + attribute + "\" is missing");
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t inner, Parse(&(*type)[attribute], space));
    return Add({.kind = kind, .parts = {inner}});
  }

  absl::StatusOr<std::size_t> ParseNamed(json* type, const std::string& kind, std::string space) {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string written, TextAt(*type, "name"));
    space = TextAt(*type, "namespace").value_or(space);
    AvroType named = {.kind = kind, .name = FullName(written, space)};
    space = AvroNamespaceOf(named.name);
    EVENTLOG_RETURN_IF_ERROR(CheckName(named.name.substr(space.empty() ? 0 : space.size() + 1)));
    EVENTLOG_ASSIGN_OR_RETURN(named.aliases, TextsAt(*type, "aliases"));
    type->erase("namespace");
    type->erase("aliases");
    (*type)["name"] = named.name;
    for (std::string& alias : named.aliases) {
      alias = FullName(alias, space);
      (*type)["aliases"].push_back(space.empty() || !AvroNamespaceOf(alias).empty() ? alias
                                                                                    : "." + alias);
    }
    if (IsPrimitive(named.name))
      return InvalidAvro(named.name + " is the name of a primitive type");
    // Declare the type before parsing its fields, because they may refer to it.
    const std::size_t place = Declare(named.name);
    types_[place].kind = kind;
    const absl::Status read = kind == "record" ? ReadFields(type, &named)
                              : kind == "enum" ? ReadSymbols(*type, &named)
                                               : ReadSize(*type, &named);
    if (!read.ok()) return internal::Annotate(read, named.name);
    // A definition may be repeated, but not changed.
    if (definitions_.emplace(named.name, *type).first->second != *type) {
      return InvalidAvro(named.name + " is defined twice");
    }
    *type = named.name;
    types_[place] = std::move(named);
    return place;
  }

  absl::Status ReadFields(json* type, AvroType* record) {
    json& fields = (*type)["fields"];
    if (!fields.is_array()) return InvalidAvro("\"fields\" is missing or not an array");
    std::set<std::string> seen;
    for (json& written : fields) {
      if (!written.is_object()) return InvalidAvro("a field must be an object");
      AvroType::Field& field = record->fields.emplace_back();
      EVENTLOG_ASSIGN_OR_RETURN(field.name, TextAt(written, "name"));
      EVENTLOG_RETURN_IF_ERROR(CheckName(field.name));
      if (!seen.insert(field.name).second) return InvalidAvro("duplicate field name " + field.name);
      EVENTLOG_ASSIGN_OR_RETURN(field.aliases, TextsAt(written, "aliases"));
      const auto parsed = Parse(&written["type"], AvroNamespaceOf(record->name));
      if (!parsed.ok()) return internal::Annotate(parsed.status(), "field " + field.name);
      field.type = *parsed;
      field.has_default = written.contains("default");
      if (field.aliases.empty()) written.erase("aliases");
      if (!TextAt(written, "doc").ok()) written.erase("doc");
      const absl::Status order = CanonicalizeOrder(&written);
      if (!order.ok()) return internal::Annotate(order, "field " + field.name);
    }
    return absl::OkStatus();
  }

  static absl::Status ReadSymbols(const json& type, AvroType* choice) {
    if (!type.contains("symbols")) return InvalidAvro("\"symbols\" is missing");
    EVENTLOG_ASSIGN_OR_RETURN(choice->symbols, TextsAt(type, "symbols"));
    std::set<std::string> seen;
    for (const std::string& symbol : choice->symbols) {
      EVENTLOG_RETURN_IF_ERROR(CheckName(symbol));
      if (!seen.insert(symbol).second) return InvalidAvro("duplicate symbol " + symbol);
    }
    choice->has_default = TextAt(type, "default").ok();
    if (choice->has_default && !seen.contains(TextAt(type, "default").value_or(""))) {
      return InvalidAvro("the enum's default is not one of its symbols");
    }
    return absl::OkStatus();
  }

  static absl::Status ReadSize(const json& type, AvroType* fixed) {
    const json size = type.value("size", json());
    if (!size.is_number_unsigned() || !std::in_range<int32_t>(size.get<uint64_t>())) {
      return InvalidAvro("\"size\" is missing or not a valid number of bytes");
    }
    fixed->size = size.get<int64_t>();
    return absl::OkStatus();
  }

  std::vector<AvroType> types_;
  std::map<std::string, std::size_t> names_;
  AvroDefinitions definitions_;
};

}  // namespace

absl::StatusOr<AvroSchema> ParseAvro(std::string_view text,
                                     absl::Span<const std::string_view> known) {
  AvroParser parser;
  for (const std::string_view other : known) {
    EVENTLOG_ASSIGN_OR_RETURN(json type, ParseShallowJson("a reference", other));
    EVENTLOG_RETURN_IF_ERROR(parser.Parse(&type, "").status());
  }
  return std::move(parser).ParseMain(text);
}

}  // namespace eventlog::inline v1::kafka
