#include "test_broker/registry/json_schema_parser.h"

#include <algorithm>
#include <deque>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "test_broker/registry/schema_json.h"

namespace eventlog::inline v1::kafka {
namespace {

// kModern is 2019-09 and later.
enum class JsonDialect { kDraft4, kDraft6, kDraft7, kModern };

// A keyword that applies to one kind of node, in the dialects from `first` to `last`.
struct JsonKeyword {
  std::string_view name;
  JsonSchemaNode::Kind kind;
  bool is_limit = false;
  JsonDialect first = JsonDialect::kDraft4;
  JsonDialect last = JsonDialect::kModern;
};

const std::vector<JsonKeyword>& JsonKeywords() {
  using Kind = JsonSchemaNode::Kind;
  static const auto* const keywords = new std::vector<JsonKeyword>{
      {"minLength", Kind::kString, true},
      {"maxLength", Kind::kString, true},
      {"pattern", Kind::kString},
      {"format", Kind::kString, false, JsonDialect::kDraft4, JsonDialect::kDraft7},
      {"minimum", Kind::kNumber, true},
      {"maximum", Kind::kNumber, true},
      {"multipleOf", Kind::kNumber, true},
      {"exclusiveMinimum", Kind::kNumber, true, JsonDialect::kDraft6},
      {"exclusiveMaximum", Kind::kNumber, true, JsonDialect::kDraft6},
      {"exclusiveMinimum", Kind::kNumber, false, JsonDialect::kDraft4, JsonDialect::kDraft4},
      {"exclusiveMaximum", Kind::kNumber, false, JsonDialect::kDraft4, JsonDialect::kDraft4},
      {"minItems", Kind::kArray, true},
      {"maxItems", Kind::kArray, true},
      {"uniqueItems", Kind::kArray},
      {"items", Kind::kArray},
      {"additionalItems", Kind::kArray, false, JsonDialect::kDraft4, JsonDialect::kDraft7},
      {"contains", Kind::kArray, false, JsonDialect::kDraft6},
      {"prefixItems", Kind::kArray, false, JsonDialect::kModern},
      {"unevaluatedItems", Kind::kArray, false, JsonDialect::kModern},
      {"minProperties", Kind::kObject, true},
      {"maxProperties", Kind::kObject, true},
      {"properties", Kind::kObject},
      {"required", Kind::kObject},
      {"patternProperties", Kind::kObject},
      {"additionalProperties", Kind::kObject},
      {"dependencies", Kind::kObject, false, JsonDialect::kDraft4, JsonDialect::kDraft7},
      {"propertyNames", Kind::kObject, false, JsonDialect::kDraft6},
      {"dependentRequired", Kind::kObject, false, JsonDialect::kModern},
      {"dependentSchemas", Kind::kObject, false, JsonDialect::kModern},
      {"unevaluatedProperties", Kind::kObject, false, JsonDialect::kModern},
      {"if", Kind::kConditional, false, JsonDialect::kDraft7},
      {"then", Kind::kConditional, false, JsonDialect::kDraft7},
      {"else", Kind::kConditional, false, JsonDialect::kDraft7}};
  return *keywords;
}

// Returns the string `key` of a schema, or an empty string.
std::string_view JsonSchemaText(const nlohmann::json& schema, const char* key) {
  const auto found = schema.find(key);
  if (found == schema.end() || !found->is_string()) return {};
  return found->get_ref<const std::string&>();
}

JsonDialect JsonDialectOf(const nlohmann::json& document, JsonDialect otherwise) {
  const std::string uri(JsonSchemaText(document, "$schema"));
  if (absl::StrContains(uri, "json-schema.org/draft-04/schema")) return JsonDialect::kDraft4;
  if (absl::StrContains(uri, "json-schema.org/draft-06/schema")) return JsonDialect::kDraft6;
  if (absl::StrContains(uri, "json-schema.org/draft-07/schema")) return JsonDialect::kDraft7;
  return absl::StrContains(uri, "json-schema.org/draft/20") ? JsonDialect::kModern : otherwise;
}

// Returns the value at a JSON Pointer in URI fragment form, or null.
const nlohmann::json* FollowJsonPointer(const nlohmann::json* at, std::string_view fragment) {
  std::string pointer;
  for (std::size_t i = 0; i < fragment.size(); ++i) {
    int byte = 0;
    const bool is_escape = fragment[i] == '%' && i + 2 < fragment.size() &&
                           absl::SimpleHexAtoi(std::string(fragment.substr(i + 1, 2)), &byte);
    pointer += is_escape ? static_cast<char>(byte) : fragment[i];
    if (is_escape) i += 2;
  }
  if (pointer.empty()) return at;
  if (pointer.front() != '/') return nullptr;
  const std::vector<std::string> tokens = absl::StrSplit(pointer.substr(1), '/');
  for (const std::string& token : tokens) {
    const auto found = at->find(absl::StrReplaceAll(token, {{"~1", "/"}, {"~0", "~"}}));
    std::size_t index = 0;
    if (found != at->end()) {
      at = &*found;
    } else if (at->is_array() && absl::SimpleAtoi(token, &index) && index < at->size()) {
      at = &(*at)[index];
    } else {
      return nullptr;
    }
  }
  return at;
}

// Adds the subschemas that have an anchor, by its name. ParseShallowJson bounds the recursion.
void FindJsonAnchors(const nlohmann::json& at,
                     std::map<std::string_view, const nlohmann::json*>* anchors) {
  if (!at.is_structured()) return;
  if (const auto name = JsonSchemaText(at, "$anchor"); !name.empty()) anchors->emplace(name, &at);
  for (const char* const keyword : {"$id", "id"}) {  // before 2019-09
    const std::string_view id = JsonSchemaText(at, keyword);
    if (id.starts_with('#')) anchors->emplace(id.substr(1), &at);
  }
  for (const nlohmann::json& child : at) FindJsonAnchors(child, anchors);
}

// Builds nodes from a queue instead of recursively, because references can nest without limit.
class JsonSchemaBuilder {
 public:
  JsonSchemaBuilder(nlohmann::json root,
                    const std::map<std::string_view, std::string_view>& references)
      : dialect_(JsonDialectOf(root, JsonDialect::kDraft7)) {
    documents_.emplace("", std::move(root));
    for (const auto& [name, text] : references) {
      absl::StatusOr<Json> document = ParseShallowJson(name, text);
      if (!document.ok() || JsonDialectOf(*document, dialect_) != dialect_) continue;
      documents_.emplace(name.substr(name.starts_with("./") ? 2 : 0), *std::move(document));
    }
  }

  absl::StatusOr<JsonSchema> Build() {
    constexpr std::size_t kMaxNodes = 100'000;
    document_ = &*documents_.find("");
    NodeFor(document_->second);
    // Confluent's registry compares the target of "#" as a separate schema in these dialects.
    if (!is_modern()) indexes_.clear();
    for (; !queue_.empty() && error_.empty(); queue_.pop_front()) {
      if (nodes_.size() > kMaxNodes) {
        return absl::UnimplementedError(
            fmt::format("the schema has more than {} subschemas", kMaxNodes));
      }
      document_ = queue_.front().document;
      Node node = Convert(*queue_.front().schema);
      nodes_[queue_.front().index] = std::move(node);
    }
    if (!error_.empty()) return absl::UnimplementedError(error_);
    if (is_modern()) MarkFlattenedCombinations();
    return JsonSchema{std::move(nodes_)};
  }

 private:
  using Json = nlohmann::json;
  using Node = JsonSchemaNode;
  using Kind = Node::Kind;
  using Document = std::pair<const std::string, Json>;

  struct Pending {
    const Json* schema;
    const Document* document;
    std::size_t index;
  };

  bool is_modern() const { return dialect_ == JsonDialect::kModern; }

  bool InDialect(const JsonKeyword& keyword) const {
    return keyword.first <= dialect_ && dialect_ <= keyword.last;
  }

  void Expect(bool holds, std::string_view what, std::string_view expected, const Json& actual) {
    if (holds || !error_.empty()) return;
    error_ = fmt::format(
        "{} must be {}, but is {}", what, expected,
        actual.is_structured() ? std::string("an ") + actual.type_name() : actual.dump());
  }

  // Returns the value of `keyword`, or null if it is absent or does not have the expected type.
  const Json* Find(const Json& schema, std::string_view keyword, Json::value_t type) {
    const auto found = schema.find(std::string(keyword));
    if (found == schema.end()) return nullptr;
    const bool fits =
        type == Json::value_t::number_float ? found->is_number() : found->type() == type;
    Expect(fits, fmt::format("\"{}\"", keyword), fmt::format("of type {}", Json(type).type_name()),
           *found);
    return fits ? &*found : nullptr;
  }

  std::size_t Add(Node node) {
    nodes_.push_back(std::move(node));
    return nodes_.size() - 1;
  }

  std::size_t NodeFor(const Json& schema, const Document* document = nullptr) {
    const auto [known, is_new] = indexes_.try_emplace(&schema, nodes_.size());
    if (is_new) queue_.push_back({&schema, document != nullptr ? document : document_, Add({})});
    return known->second;
  }

  Node Convert(const Json& schema) {
    if (schema.is_boolean()) return {.kind = schema.get<bool>() ? Kind::kEmpty : Kind::kFalse};
    Expect(schema.is_object(), "a schema", "an object or a boolean", schema);
    if (is_modern() && (schema.contains("$dynamicRef") || schema.contains("$recursiveRef")))
      return {};
    std::vector<Node> parts;
    if (const Json* uri = Find(schema, "$ref", Json::value_t::string))
      parts.push_back({.kind = Kind::kReference, .parts = {Resolve(uri->get<std::string>())}});
    // Before 2019-09, the keywords next to "$ref" are ignored.
    if (parts.empty() || is_modern()) {
      AddValueConstraints(schema, &parts);
      AddCombinations(schema, &parts);
      AddTypes(schema, &parts);
    }
    Node node = {.kind = parts.empty() ? Kind::kEmpty : Kind::kAllOf};
    if (parts.size() == 1) {
      node = std::move(parts.front());
    } else {
      for (Node& part : parts) node.parts.push_back(Add(std::move(part)));
    }
    node.has_default = schema.contains("default");
    node.is_connect_bytes = JsonSchemaText(schema, "connect.type") == "bytes";
    // An embedded "$id" changes the base of the references below it.
    if (is_modern() && &schema != &document_->second && schema.contains("$id"))
      node.is_approximate = true;
    return node;
  }

  const Document* FindDocument(std::string_view uri) const {
    if (uri.empty()) return document_;
    const Document& root = *documents_.find("");
    const std::string_view id =
        JsonSchemaText(root.second, dialect_ == JsonDialect::kDraft4 ? "id" : "$id");
    if (uri == id) return &root;
    for (const std::string_view prefix : {id.substr(0, id.rfind('/') + 1), {"./"}}) {
      if (uri.starts_with(prefix) && !documents_.contains(std::string(uri)))
        uri.remove_prefix(prefix.size());
    }
    const std::string directory = document_->first.substr(0, document_->first.rfind('/') + 1);
    auto found = documents_.find(directory + std::string(uri));
    if (found == documents_.end()) found = documents_.find(std::string(uri));
    return found == documents_.end() ? nullptr : &*found;
  }

  std::size_t Resolve(std::string_view uri) {
    const std::size_t hash = std::min(uri.find('#'), uri.size());
    const Document* document = FindDocument(uri.substr(0, hash));
    if (document == nullptr) return Add({});
    const std::string_view fragment = uri.substr(std::min(hash + 1, uri.size()));
    const Json* target = FollowJsonPointer(&document->second, fragment);
    if (target != nullptr) return NodeFor(*target, document);
    const auto [anchors, is_new] = anchors_.try_emplace(document);
    if (is_new) FindJsonAnchors(document->second, &anchors->second);
    const auto anchor = anchors->second.find(fragment);
    return anchor != anchors->second.end() ? NodeFor(*anchor->second, document) : Add({});
  }

  static std::string Canonical(const Json& value) {
    return value.is_number() ? Json(value.get<double>()).dump() : value.dump();
  }

  void AddValueConstraints(const Json& schema, std::vector<Node>* parts) {
    if (const Json* values = Find(schema, "enum", Json::value_t::array)) {
      parts->push_back({.kind = Kind::kEnum});
      for (const Json& value : *values) parts->back().values.insert(Canonical(value));
    }
    if (dialect_ != JsonDialect::kDraft4 && schema.contains("const"))
      parts->push_back({.kind = Kind::kConst, .values = {Canonical(schema["const"])}});
  }

  void AddCombinations(const Json& schema, std::vector<Node>* parts) {
    constexpr std::pair<std::string_view, Kind> kCombinations[] = {
        {"allOf", Kind::kAllOf}, {"anyOf", Kind::kAnyOf}, {"oneOf", Kind::kOneOf}};
    for (const auto& [keyword, kind] : kCombinations) {
      const Json* subschemas = Find(schema, keyword, Json::value_t::array);
      if (subschemas == nullptr) continue;
      parts->push_back({.kind = kind});
      std::set<std::string> seen;
      for (const Json& subschema : *subschemas) {
        if (seen.insert(subschema.dump()).second) parts->back().parts.push_back(NodeFor(subschema));
      }
    }
    if (schema.contains("not"))
      parts->push_back({.kind = Kind::kNot, .parts = {NodeFor(schema["not"])}});
  }

  // Adds a node for "type", and one for each kind of keyword that "type" does not cover.
  void AddTypes(const Json& schema, std::vector<Node>* parts) {
    std::set<Kind> covered;
    if (const auto type = schema.find("type"); type != schema.end() && type->is_array()) {
      Node any = {.kind = Kind::kAnyOf};
      std::set<std::string> seen;
      for (const Json& name : *type) {
        if (error_.empty() && seen.insert(name.dump()).second)
          any.parts.push_back(Add(NamedType(schema, name, &covered)));
      }
      parts->push_back(std::move(any));
    } else if (type != schema.end()) {
      parts->push_back(NamedType(schema, *type, &covered));
    }
    for (const JsonKeyword& keyword : JsonKeywords()) {
      if (!InDialect(keyword) || !schema.contains(std::string(keyword.name))) continue;
      if (!covered.insert(keyword.kind).second) continue;
      parts->push_back(Constraints(schema, keyword.kind));
      parts->back().is_approximate = is_modern();
    }
  }

  Node NamedType(const Json& schema, const Json& name, std::set<Kind>* covered) {
    constexpr std::pair<const char*, Kind> kTypes[] = {
        {"null", Kind::kNull},     {"boolean", Kind::kBoolean}, {"string", Kind::kString},
        {"number", Kind::kNumber}, {"integer", Kind::kNumber},  {"array", Kind::kArray},
        {"object", Kind::kObject}};
    for (const auto& [known, kind] : kTypes) {
      if (name != known) continue;
      covered->insert(kind);
      Node node = Constraints(schema, kind);
      node.is_integer = name == "integer";
      return node;
    }
    Expect(false, "\"type\"", "null, boolean, string, number, integer, array or object", name);
    return {};
  }

  Node Constraints(const Json& schema, Kind kind) {
    Node node = {.kind = kind};
    for (const JsonKeyword& keyword : JsonKeywords()) {
      if (keyword.kind != kind || !keyword.is_limit || !InDialect(keyword)) continue;
      if (const Json* limit = Find(schema, keyword.name, Json::value_t::number_float))
        node.limits[keyword.name] = limit->get<double>();
    }
    if (kind == Kind::kArray) ReadArray(schema, &node);
    if (kind == Kind::kObject) ReadObject(schema, &node);
    if (kind != Kind::kString) return node;
    if (const Json* pattern = Find(schema, "pattern", Json::value_t::string))
      node.pattern = pattern->get<std::string>();
    return node;
  }

  void ReadAdditional(const Json& schema, const char* keyword, Node* node) {
    const auto found = schema.find(keyword);
    if (found == schema.end()) return;
    if (found->is_boolean()) {
      node->allows_additional = found->get<bool>();
    } else {
      node->additional = NodeFor(*found);
    }
  }

  void ReadArray(const Json& schema, Node* node) {
    if (const Json* unique = Find(schema, "uniqueItems", Json::value_t::boolean))
      node->has_unique_items = unique->get<bool>();
    const auto tuple = schema.find(is_modern() ? "prefixItems" : "items");
    if (tuple != schema.end() && tuple->is_array()) {
      for (const Json& item : *tuple) node->parts.push_back(NodeFor(item));
    }
    if (!is_modern()) ReadAdditional(schema, "additionalItems", node);
    const auto items = schema.find("items");
    if (items == schema.end()) return;
    if (is_modern() && (items->is_boolean() || !node->parts.empty())) {
      ReadAdditional(schema, "items", node);
    } else if (is_modern() || !items->is_array()) {
      node->items = NodeFor(*items);
    }
  }

  std::set<std::string> Names(const Json& list) {
    std::set<std::string> names;
    for (const Json& name : list) {
      Expect(name.is_string(), "the name of a required property", "a string", name);
      if (name.is_string()) names.insert(name.get<std::string>());
    }
    return names;
  }

  void ReadObject(const Json& schema, Node* node) {
    if (const Json* properties = Find(schema, "properties", Json::value_t::object)) {
      const std::string_view id = dialect_ == JsonDialect::kDraft4 ? "id" : "$id";
      for (const auto& entry : properties->items()) {
        // Confluent's registry reads this as the identifier of "properties", not as a property.
        if (!is_modern() && entry.key() == id && !entry.value().is_object()) continue;
        node->properties[entry.key()] = NodeFor(entry.value());
      }
    }
    if (const Json* patterns = Find(schema, "patternProperties", Json::value_t::object)) {
      for (const auto& entry : patterns->items())
        node->pattern_properties[entry.key()] = NodeFor(entry.value());
    }
    if (const Json* required = Find(schema, "required", Json::value_t::array))
      node->required = Names(*required);
    ReadAdditional(schema, "additionalProperties", node);
    ReadDependencies(schema, is_modern() ? "dependentRequired" : "dependencies", node);
    if (is_modern()) ReadDependencies(schema, "dependentSchemas", node);
  }

  void ReadDependencies(const Json& schema, std::string_view keyword, Node* node) {
    const Json* dependencies = Find(schema, keyword, Json::value_t::object);
    if (dependencies == nullptr) return;
    for (const auto& entry : dependencies->items()) {
      if (!entry.value().is_array()) {
        node->dependent_schemas[entry.key()] = NodeFor(entry.value());
      } else if (!entry.value().empty()) {
        node->dependent_required[entry.key()] = Names(entry.value());
      }
    }
  }

  // Since 2019-09, Confluent's registry merges some nested allOf nodes into their parent.
  void MarkFlattenedCombinations() {
    for (Node& node : nodes_) {
      if (node.kind != Kind::kAllOf && node.kind != Kind::kAnyOf && node.kind != Kind::kOneOf)
        continue;
      for (const std::size_t part : node.parts) {
        if (nodes_[part].kind == Kind::kAllOf || nodes_[part].is_approximate)
          node.is_approximate = true;
      }
    }
  }

  const JsonDialect dialect_;
  std::map<std::string, Json> documents_;  // by reference name; the root's name is empty
  const Document* document_ = nullptr;     // contains the schema that is being converted
  std::map<const Json*, std::size_t> indexes_;
  std::map<const Document*, std::map<std::string_view, const Json*>> anchors_;
  std::deque<Pending> queue_;
  std::vector<Node> nodes_;
  std::string error_;
};

}  // namespace

absl::StatusOr<JsonSchema> ParseJsonSchema(
    std::string_view text, const std::map<std::string_view, std::string_view>& references) {
  EVENTLOG_ASSIGN_OR_RETURN(nlohmann::json root, ParseShallowJson("the schema", text));
  if (!root.is_object() && !root.is_boolean())
    return absl::InvalidArgumentError("a JSON Schema must be an object or a boolean");
  return JsonSchemaBuilder(std::move(root), references).Build();
}

}  // namespace eventlog::inline v1::kafka
