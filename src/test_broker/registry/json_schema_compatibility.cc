#include "test_broker/registry/json_schema_compatibility.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <utility>

#include "fmt/format.h"
#include "test_broker/registry/json_schema_pattern.h"

namespace eventlog::inline v1::kafka {
namespace {

// The result of comparing two subschemas.
struct JsonVerdict {
  enum Level { kCompatible, kUnchecked, kIncompatible };

  static JsonVerdict Unchecked(std::string_view why) { return {kUnchecked, std::string(why)}; }
  static JsonVerdict Incompatible(std::string_view difference, std::string_view change) {
    return {kIncompatible, fmt::format("{} ({})", change, difference)};
  }

  // Keeps the worse of the two verdicts. `other` applies to the path `keyword`/`name` below this.
  void Merge(JsonVerdict other, std::string_view keyword = {}, std::string_view name = {}) {
    constexpr std::size_t kMaxSegmentBytes = 200;
    if (other.level <= level) return;
    *this = std::move(other);
    for (const std::string_view segment : {name, keyword}) {
      if (segment.empty()) continue;
      path = fmt::format("/{}{}", segment.size() > kMaxSegmentBytes ? "..." : segment, path);
    }
  }

  Level level = kCompatible;
  std::string message = {};
  std::string path = {};
};

// Returns the size of a maximum matching in a bipartite graph. `edges[i][j]` is the verdict for
// two subschemas, and only verdicts up to `worst` count as edges.
class SubschemaMatching {
 public:
  using Edges = std::vector<std::vector<JsonVerdict::Level>>;

  static std::size_t Size(const Edges& edges, JsonVerdict::Level worst) {
    if (edges.empty()) return 0;
    SubschemaMatching matching(edges, worst);
    std::size_t size = 0;
    for (std::size_t row = 0; row < edges.size() && size < edges[row].size(); ++row) {
      matching.visited_.assign(edges[row].size(), false);
      if (matching.Augment(row)) ++size;
    }
    return size;
  }

 private:
  SubschemaMatching(const Edges& edges, JsonVerdict::Level worst)
      : edges_(edges), worst_(worst), partners_(edges.front().size()) {}

  bool Augment(std::size_t row) {
    for (std::size_t column = 0; column < partners_.size(); ++column) {
      if (edges_[row][column] > worst_ || visited_[column]) continue;
      visited_[column] = true;
      if (partners_[column] && !Augment(*partners_[column])) continue;
      partners_[column] = row;
      return true;
    }
    return false;
  }

  const Edges& edges_;
  const JsonVerdict::Level worst_;
  std::vector<std::optional<std::size_t>> partners_;
  std::vector<bool> visited_;
};

JsonVerdict CompareMultipleOf(double reader, double writer) {
  if (reader == writer) return {};
  if (reader <= 0 || writer <= 0) return JsonVerdict::Unchecked("a factor is not positive");
  // Confluent's registry divides decimal numbers, so allow for the error of binary ones.
  const auto divides = [](double factor, double number) {
    const double quotient = number / factor;
    return std::abs(quotient - std::round(quotient)) <= quotient * 1e-15;
  };
  if (divides(reader, writer)) return {};
  return JsonVerdict::Incompatible(
      divides(writer, reader) ? "MULTIPLE_OF_EXPANDED" : "MULTIPLE_OF_CHANGED",
      fmt::format("the factor changed from {} to {}", writer, reader));
}

JsonVerdict CompareJsonLimit(std::string_view keyword, double reader, const double* writer) {
  // Confluent's names start with the keyword in upper snake case.
  std::string name;
  for (const char letter : keyword) {
    name += letter < 'a' ? std::string{'_', letter} : std::string{static_cast<char>(letter - 32)};
  }
  if (writer == nullptr)
    return JsonVerdict::Incompatible(name + "_ADDED", fmt::format("the limit {} is new", reader));
  if (keyword == "multipleOf") return CompareMultipleOf(reader, *writer);
  const bool is_maximum = keyword.starts_with("max") || keyword.ends_with("Maximum");
  if (is_maximum ? reader >= *writer : reader <= *writer) return {};
  return JsonVerdict::Incompatible(name + (is_maximum ? "_DECREASED" : "_INCREASED"),
                                   fmt::format("the limit changed from {} to {}", *writer, reader));
}

bool IncludesAllStrings(const std::set<std::string>& all, const std::set<std::string>& some) {
  return std::includes(all.begin(), all.end(), some.begin(), some.end());
}

// Compares the constraints that contain no subschemas.
JsonVerdict CompareJsonScalars(const JsonSchemaNode& reader, const JsonSchemaNode& writer) {
  JsonVerdict verdict;
  const auto reject = [&verdict](std::string_view difference, std::string_view change,
                                 std::string_view keyword, std::string_view name = {}) {
    verdict.Merge(JsonVerdict::Incompatible(difference, change), keyword, name);
  };
  for (const auto& [keyword, limit] : reader.limits) {
    const auto old = writer.limits.find(keyword);
    verdict.Merge(
        CompareJsonLimit(keyword, limit, old == writer.limits.end() ? nullptr : &old->second),
        keyword);
  }
  if (reader.is_integer && !writer.is_integer)
    reject("TYPE_NARROWED", "the type changed from number to integer", "");
  if (reader.pattern && !writer.pattern) reject("PATTERN_ADDED", "the pattern is new", "pattern");
  if (reader.pattern && reader.pattern != writer.pattern)
    reject("PATTERN_CHANGED", "the pattern changed", "pattern");
  if (reader.has_unique_items && !writer.has_unique_items)
    reject("UNIQUE_ITEMS_ADDED", "the items must now be unique", "uniqueItems");
  if (!IncludesAllStrings(reader.values, writer.values)) {
    reject(IncludesAllStrings(writer.values, reader.values) ? "ENUM_ARRAY_NARROWED"
                                                            : "ENUM_ARRAY_CHANGED",
           "a value is no longer allowed",
           reader.kind == JsonSchemaNode::Kind::kEnum ? "enum" : "const");
  }
  for (const auto& [name, needed] : reader.dependent_required) {
    const auto old = writer.dependent_required.find(name);
    if (old == writer.dependent_required.end()) {
      reject("DEPENDENCY_ARRAY_ADDED", "the dependency is new", "dependencies", name);
    } else if (!IncludesAllStrings(old->second, needed)) {
      reject(IncludesAllStrings(needed, old->second) ? "DEPENDENCY_ARRAY_EXTENDED"
                                                     : "DEPENDENCY_ARRAY_CHANGED",
             "the dependency requires another property", "dependencies", name);
    }
  }
  return verdict;
}

// Returns an estimate of the work to compare a node, without its subschemas.
std::size_t JsonNodeWeight(const JsonSchemaNode& node) {
  std::size_t weight = 1 + node.parts.size();
  const auto count = [&weight](const std::string& text) { weight += 1 + text.size() / 64; };
  if (node.pattern) count(*node.pattern);
  for (const std::string& value : node.values) count(value);
  for (const std::string& name : node.required) count(name);
  for (const auto& entry : node.properties) count(entry.first);
  for (const auto& entry : node.dependent_schemas) count(entry.first);
  for (const auto& [name, needed] : node.dependent_required) {
    count(name);
    for (const std::string& other : needed) count(other);
  }
  return weight;
}

class JsonComparison {
 public:
  JsonComparison(const JsonSchema& reader, const JsonSchema& writer)
      : readers_(&reader.nodes), writers_(&writer.nodes) {}

  JsonVerdict Compare(std::size_t reader_at, std::size_t writer_at) {
    constexpr int kMaxDepth = 100;
    if (depth_ == kMaxDepth) return Verdict::Unchecked("the schemas are nested too deeply");
    bool is_approximate = false;
    const Node& reader = Dereference(*readers_, reader_at, &is_approximate);
    const Node& writer = Dereference(*writers_, writer_at, &is_approximate);
    if (!Spend(1)) return TooComplex();
    if (compatible_.contains({&reader, &writer})) return {};
    if (!Spend(JsonNodeWeight(reader) + JsonNodeWeight(writer))) return TooComplex();
    const std::size_t known = compatible_order_.size();
    ++depth_;
    Verdict verdict = CompareNodes(reader, writer);
    --depth_;
    if (verdict.level == Verdict::kCompatible) {
      if (compatible_.insert({&reader, &writer}).second)
        compatible_order_.emplace_back(&reader, &writer);
      return verdict;
    }
    // The results below this pair may have assumed that it is compatible.
    for (; compatible_order_.size() > known; compatible_order_.pop_back())
      compatible_.erase(compatible_order_.back());
    if (is_approximate) return UnsupportedForm();
    return verdict;
  }

 private:
  using Node = JsonSchemaNode;
  using Kind = Node::Kind;
  using Verdict = JsonVerdict;
  using Pair = std::pair<const Node*, const Node*>;

  static Verdict TooComplex() { return Verdict::Unchecked("the schemas are too complex"); }
  static Verdict UnsupportedForm() {
    return Verdict::Unchecked("a reference or a combination of keywords is not supported");
  }

  static bool IsCombination(const Node& node) {
    return node.kind == Kind::kAllOf || node.kind == Kind::kAnyOf || node.kind == Kind::kOneOf;
  }

  static std::string_view TypeName(const Node& node) {
    constexpr std::pair<Kind, std::string_view> kNames[] = {
        {Kind::kEmpty, "any"},       {Kind::kFalse, "false"},   {Kind::kNull, "null"},
        {Kind::kBoolean, "boolean"}, {Kind::kString, "string"}, {Kind::kNumber, "number"},
        {Kind::kArray, "array"},     {Kind::kObject, "object"}, {Kind::kEnum, "enum"},
        {Kind::kConst, "const"},     {Kind::kNot, "not"},       {Kind::kConditional, "if"},
        {Kind::kAllOf, "allOf"},     {Kind::kAnyOf, "anyOf"},   {Kind::kOneOf, "oneOf"}};
    for (const auto& [kind, name] : kNames) {
      if (kind == node.kind) return node.is_integer ? "integer" : name;
    }
    return "unknown";
  }

  static Verdict TypeChanged(std::string_view difference, const Node& reader, const Node& writer) {
    return Verdict::Incompatible(difference, fmt::format("the type changed from {} to {}",
                                                         TypeName(writer), TypeName(reader)));
  }

  // Follows references. Confluent's registry follows only one, so a chain is approximate.
  static const Node& Dereference(const std::vector<Node>& nodes, std::size_t at,
                                 bool* is_approximate) {
    constexpr int kMaxReferences = 16;
    for (int followed = 0;; ++followed) {
      *is_approximate |= nodes[at].is_approximate || followed > 1;
      if (nodes[at].kind != Kind::kReference || followed == kMaxReferences) return nodes[at];
      at = nodes[at].parts.front();
    }
  }

  bool Spend(uint64_t work) {
    budget_ -= std::min(work, budget_);
    return budget_ > 0;
  }

  static std::size_t IndexOf(const Node& node, const std::vector<Node>* nodes) {
    return static_cast<std::size_t>(&node - nodes->data());
  }

  Verdict CompareNodes(const Node& reader, const Node& writer) {
    if (reader.kind == Kind::kEmpty || writer.kind == Kind::kFalse) return {};
    if (reader.kind <= Kind::kReference || writer.kind <= Kind::kReference)
      return UnsupportedForm();
    const bool both_combine = IsCombination(reader) && IsCombination(writer);
    if (reader.kind != writer.kind && !both_combine) return CompareKinds(reader, writer);
    // Like Confluent's registry, end a cycle at a writer schema that is already being compared.
    if (!active_.insert(&writer).second) return {};
    Verdict verdict = CompareJsonScalars(reader, writer);
    if (both_combine) verdict.Merge(CompareCombinations(reader, writer));
    if (reader.kind == Kind::kNot) verdict.Merge(CompareNegations(reader, writer), "not");
    if (reader.kind == Kind::kArray) verdict.Merge(CompareArrays(reader, writer));
    if (reader.kind == Kind::kObject) verdict.Merge(CompareObjects(reader, writer));
    active_.erase(&writer);
    return verdict;
  }

  // Different kinds are compatible only if one is a combination with a suitable subschema.
  Verdict CompareKinds(const Node& reader, const Node& writer) {
    if (reader.is_connect_bytes && writer.is_connect_bytes) return {};
    if (!writer.values.empty() && IncludesAllStrings(reader.values, writer.values))
      return Verdict::Unchecked("the schema changed between const and enum");
    Verdict best = TypeChanged("TYPE_CHANGED", reader, writer);
    const bool in_reader = IsCombination(reader);
    const Node& combination = in_reader ? reader : writer;
    if (!IsCombination(combination)) return best;
    if (combination.parts.size() != 1 && (combination.kind == Kind::kAllOf) == in_reader)
      return best;
    for (const std::size_t part : combination.parts) {
      Verdict verdict = in_reader ? Compare(part, IndexOf(writer, writers_))
                                  : Compare(IndexOf(reader, readers_), part);
      if (verdict.level < best.level) best = std::move(verdict);
      if (best.level == Verdict::kCompatible) break;
    }
    return best;
  }

  Verdict CompareCombinations(const Node& reader, const Node& writer) {
    const std::size_t updated = reader.parts.size();
    const std::size_t original = writer.parts.size();
    if (reader.kind != writer.kind && reader.kind != Kind::kAnyOf &&
        !(original == 1 && (updated == 1 || reader.kind == Kind::kOneOf)) &&
        !(updated == 1 && writer.kind == Kind::kAllOf)) {
      return TypeChanged("COMBINED_TYPE_CHANGED", reader, writer);
    }
    if (updated > original && reader.kind == Kind::kAllOf)
      return Verdict::Incompatible("PRODUCT_TYPE_EXTENDED", "a constraint was added");
    if (updated < original && writer.kind != Kind::kAllOf)
      return Verdict::Incompatible("SUM_TYPE_NARROWED", "an alternative was removed");
    constexpr uint64_t kMaxPairs = 100'000;
    if (uint64_t{updated} * original > kMaxPairs) return TooComplex();
    SubschemaMatching::Edges edges(std::min(updated, original));
    for (std::size_t i = 0; i < updated; ++i) {
      for (std::size_t j = 0; j < original; ++j) {
        edges[updated < original ? i : j].push_back(
            Compare(reader.parts[i], writer.parts[j]).level);
      }
    }
    if (SubschemaMatching::Size(edges, Verdict::kCompatible) == edges.size()) return {};
    if (budget_ == 0 || SubschemaMatching::Size(edges, Verdict::kUnchecked) == edges.size())
      return Verdict::Unchecked("a subschema of the combination could not be checked");
    return Verdict::Incompatible("COMBINED_TYPE_SUBSCHEMAS_CHANGED",
                                 "a subschema has no compatible counterpart");
  }

  Verdict CompareNegations(const Node& reader, const Node& writer) {
    std::swap(readers_, writers_);
    Verdict verdict = Compare(writer.parts.front(), reader.parts.front());
    std::swap(readers_, writers_);
    if (verdict.level != Verdict::kIncompatible) return verdict;
    return Verdict::Incompatible("NOT_TYPE_EXTENDED", "more values are excluded");
  }

  // `what` is "PROPERTIES" or "ITEMS".
  Verdict CompareAdditional(const Node& reader, const Node& writer, std::string_view what) {
    if (!writer.allows_additional) return {};
    if (!reader.allows_additional) {
      return Verdict::Incompatible(fmt::format("ADDITIONAL_{}_REMOVED", what),
                                   "additional content is no longer allowed");
    }
    if (!reader.additional) return {};
    if (writer.additional) return Compare(*reader.additional, *writer.additional);
    return Verdict::Incompatible(fmt::format("ADDITIONAL_{}_NARROWED", what),
                                 "additional content must now match a schema");
  }

  static bool IsOpen(const Node& node) {
    return node.allows_additional && !node.additional && node.pattern_properties.empty();
  }

  // Finds the schema that applies to an undeclared property or item, if any. Returns false if a
  // pattern is unsupported, or if several match.
  bool FindCover(const Node& node, std::string_view name, std::optional<std::size_t>* cover) {
    for (const auto& [pattern, schema] : node.pattern_properties) {
      if (!Spend(1 + uint64_t{pattern.size() + 1} * (name.size() + 16) / 64)) return false;
      const std::optional<bool> matches = SearchPropertyPattern(pattern, name);
      if (!matches || (*matches && *cover)) return false;
      if (*matches) *cover = schema;
    }
    if (!*cover) *cover = node.additional;
    return true;
  }

  static Verdict UnknownCover() {
    return Verdict::Unchecked("cannot determine which of the patternProperties applies");
  }

  // Checks a property or tuple item that only the reader declares. `what` is "PROPERTY" or "ITEM".
  Verdict CheckAdded(std::size_t added, const Node& writer, std::string_view what,
                     std::string_view name) {
    if (IsOpen(writer)) {
      const Node& node = (*readers_)[added];
      if (node.kind == Kind::kEmpty) return {};
      if (node.is_approximate || node.kind == Kind::kUnknown) return UnsupportedForm();
      return Verdict::Incompatible(fmt::format("{}_ADDED_TO_OPEN_CONTENT_MODEL", what),
                                   "the reader adds a schema where the writer allows any value");
    }
    std::optional<std::size_t> cover;
    if (!FindCover(writer, name, &cover)) return UnknownCover();
    if (!cover) return {};
    Verdict verdict = Compare(added, *cover);
    if (verdict.level != Verdict::kIncompatible) return verdict;
    return Verdict::Incompatible(
        fmt::format("{}_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", what),
        "the added schema rejects additional content that the writer allows");
  }

  // Checks a property or tuple item that only the writer declares.
  Verdict CheckRemoved(const Node& reader, std::size_t removed, std::string_view what,
                       std::string_view name) {
    if (IsOpen(reader) || (*writers_)[removed].kind == Kind::kFalse) return {};
    std::optional<std::size_t> cover;
    if (!FindCover(reader, name, &cover)) return UnknownCover();
    if (!cover) {
      return Verdict::Incompatible(fmt::format("{}_REMOVED_FROM_CLOSED_CONTENT_MODEL", what),
                                   "the reader no longer declares this content");
    }
    Verdict verdict = Compare(*cover, removed);
    if (verdict.level != Verdict::kIncompatible) return verdict;
    return Verdict::Incompatible(
        fmt::format("{}_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", what),
        "the removed content does not match the reader's schema for additional content");
  }

  Verdict CompareArrays(const Node& reader, const Node& writer) {
    Verdict verdict;
    if (reader.items) {
      verdict.Merge(writer.items
                        ? Compare(*reader.items, *writer.items)
                        : Verdict::Incompatible("SCHEMA_ADDED", "items must now match a schema"),
                    "items");
    }
    for (std::size_t i = 0; i < std::max(reader.parts.size(), writer.parts.size()); ++i) {
      verdict.Merge(i >= writer.parts.size()   ? CheckAdded(reader.parts[i], writer, "ITEM", "")
                    : i >= reader.parts.size() ? CheckRemoved(reader, writer.parts[i], "ITEM", "")
                                               : Compare(reader.parts[i], writer.parts[i]),
                    "items", std::to_string(i));
    }
    verdict.Merge(CompareAdditional(reader, writer, "ITEMS"), "additionalItems");
    return verdict;
  }

  // Checks a property that only the reader requires.
  Verdict CheckRequired(std::size_t property, std::string_view difference) {
    const Node& node = (*readers_)[property];
    bool is_approximate = false;
    const Node& target = Dereference(*readers_, property, &is_approximate);
    if (node.kind != Kind::kReference && node.has_default) return {};
    if (node.has_default || target.has_default || target.kind == Kind::kUnknown)
      return Verdict::Unchecked("the default of a required property depends on a reference");
    return Verdict::Incompatible(difference, "the property is now required, and has no default");
  }

  Verdict CompareObjects(const Node& reader, const Node& writer) {
    Verdict verdict;
    for (const auto& [name, schema] : reader.properties) {
      if (verdict.level == Verdict::kIncompatible) return verdict;
      const bool is_required = reader.required.contains(name);
      if (const auto old = writer.properties.find(name); old != writer.properties.end()) {
        if (is_required && !writer.required.contains(name))
          verdict.Merge(CheckRequired(schema, "REQUIRED_ATTRIBUTE_ADDED"), "required", name);
        verdict.Merge(Compare(schema, old->second), "properties", name);
        continue;
      }
      verdict.Merge(CheckAdded(schema, writer, "PROPERTY", name), "properties", name);
      if (!is_required || IsOpen(writer)) continue;
      verdict.Merge(CheckRequired(schema, "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL"),
                    "properties", name);
    }
    for (const auto& [name, schema] : writer.properties) {
      if (!reader.properties.contains(name))
        verdict.Merge(CheckRemoved(reader, schema, "PROPERTY", name), "properties", name);
    }
    for (const auto& [name, schema] : reader.dependent_schemas) {
      const auto old = writer.dependent_schemas.find(name);
      verdict.Merge(old != writer.dependent_schemas.end()
                        ? Compare(schema, old->second)
                        : Verdict::Incompatible("DEPENDENCY_SCHEMA_ADDED", "the dependency is new"),
                    "dependencies", name);
    }
    verdict.Merge(CompareAdditional(reader, writer, "PROPERTIES"), "additionalProperties");
    return verdict;
  }

  // The two are swapped below "not".
  const std::vector<Node>* readers_;
  const std::vector<Node>* writers_;
  std::set<const Node*> active_;
  std::set<Pair> compatible_;
  std::vector<Pair> compatible_order_;  // the elements of compatible_, in insertion order
  int depth_ = 0;
  uint64_t budget_ = 1'000'000;  // references and combinations can multiply the work exponentially
};

}  // namespace

absl::Status CheckReads(const JsonSchema& reader, const JsonSchema& writer) {
  const JsonVerdict verdict = JsonComparison(reader, writer).Compare(0, 0);
  if (verdict.level == JsonVerdict::kCompatible) return absl::OkStatus();
  const std::string message =
      fmt::format("#{}: {}", verdict.path.empty() ? "/" : verdict.path, verdict.message);
  return verdict.level == JsonVerdict::kUnchecked ? absl::UnimplementedError(message)
                                                  : absl::FailedPreconditionError(message);
}

}  // namespace eventlog::inline v1::kafka
