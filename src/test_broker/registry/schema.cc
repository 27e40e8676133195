#include "test_broker/registry/schema.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka/security/digest.h"
#include "test_broker/registry/avro_resolution.h"
#include "test_broker/registry/json_schema_compatibility.h"
#include "test_broker/registry/protobuf_compatibility.h"
#include "test_broker/registry/protobuf_parser.h"
#include "test_broker/registry/registry_error.h"
#include "test_broker/registry/schema_json.h"
#include "text/json_text.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1::kafka {
namespace {

// Bounds the recursion of saving and of destroying a chain of schemas.
constexpr int kMaxReferenceDepth = 200;

std::string GuidOf(const std::string& content) {
  return FormatGuid(Digest(Sha::k256, content).substr(0, kGuidBytes));
}

// Returns the texts of all directly and indirectly referenced schemas, each after the schemas that
// it depends on.
std::vector<std::string_view> DependenciesOf(const Schema& schema) {
  std::vector<std::string_view> texts;
  std::set<std::string_view> seen;
  std::vector<std::pair<const Schema*, std::size_t>> path = {{&schema, 0}};
  while (true) {
    const Schema* const current = path.back().first;
    if (const std::size_t next = path.back().second++; next < current->referenced.size()) {
      const Schema* const other = current->referenced[next].get();
      if (seen.insert(other->guid).second) path.emplace_back(other, 0);
      continue;
    }
    path.pop_back();
    if (path.empty()) return texts;
    texts.push_back(current->text);
  }
}

// Returns the texts of all directly and indirectly referenced schemas, by reference name.
std::map<std::string_view, std::string_view> ReferencedTextsOf(const Schema& schema) {
  std::map<std::string_view, std::string_view> texts;
  for (std::vector<const Schema*> left = {&schema}; !left.empty();) {
    const Schema* const current = left.back();
    left.pop_back();
    for (std::size_t i = 0; i < current->references.size(); ++i) {
      const Schema* const other = current->referenced[i].get();
      if (texts.emplace(current->references[i].name, other->text).second) left.push_back(other);
    }
  }
  return texts;
}

// Fails with FailedPrecondition if the schemas are incompatible, and with another code if they
// cannot be checked.
absl::Status CheckSchemaReads(const Schema& reader, const Schema& writer) {
  if (reader.avro != nullptr) return CheckReads(*reader.avro, *writer.avro);
  const auto check = [&](auto parse) -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(const auto reading, parse(reader.text, ReferencedTextsOf(reader)));
    EVENTLOG_ASSIGN_OR_RETURN(const auto writing, parse(writer.text, ReferencedTextsOf(writer)));
    return CheckReads(reading, writing);
  };
  return reader.type == "JSON" ? check(ParseJsonSchema) : check(ParseProtobuf);
}

// Validates the schema's text, rewrites it to the form that clients receive, and returns its
// canonical form.
absl::StatusOr<std::string> Canonicalize(Schema* schema) {
  // Strip any byte order mark, which clients could not parse.
  EVENTLOG_RETURN_IF_ERROR(text::TextDecoder().Decode(/*all=*/true, 0, &schema->text));
  if (schema->type == "AVRO") {
    EVENTLOG_ASSIGN_OR_RETURN(AvroSchema avro, ParseAvro(schema->text, DependenciesOf(*schema)));
    std::string canonical = std::move(avro.identity);
    schema->text = std::move(avro.text);
    schema->avro = std::make_shared<const AvroSchema>(std::move(avro));
    return canonical;
  }
  if (schema->type == "JSON") {
    EVENTLOG_ASSIGN_OR_RETURN(const auto rules, ParseShallowJson("the schema", schema->text));
    if (!rules.is_object() && !rules.is_boolean()) {
      return absl::InvalidArgumentError("a JSON Schema must be an object or a boolean");
    }
    schema->text = text::CompactJson(schema->text);
    return rules.dump();
  }
  if (schema->type == "PROTOBUF") {
    const std::string_view trimmed = text::WithoutBlanks(schema->text);
    if (trimmed.empty()) return absl::InvalidArgumentError("the schema is empty");
    return ProtobufIdentity(trimmed);
  }
  return absl::InvalidArgumentError("schemaType must be AVRO, JSON or PROTOBUF, not " +
                                    schema->type);
}

}  // namespace

std::string FormatGuid(std::string_view bytes) {
  std::string guid = absl::BytesToHexString(internal::ToAbsl(bytes));
  for (const std::size_t dash : {8U, 13U, 18U, 23U}) guid.insert(dash, 1, '-');
  return guid;
}

absl::StatusOr<std::shared_ptr<const Schema>> ParseSchema(SchemaText text,
                                                          Schema::List referenced) {
  const auto schema = std::make_shared<Schema>(Schema{std::move(text)});
  schema->referenced = std::move(referenced);
  for (const auto& other : schema->referenced) {
    schema->reference_depth = std::max(schema->reference_depth, other->reference_depth + 1);
  }
  if (schema->reference_depth > kMaxReferenceDepth) {
    return absl::InvalidArgumentError(
        fmt::format("the references are nested more than {} levels deep", kMaxReferenceDepth));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const std::string canonical, Canonicalize(schema.get()));
  std::string resolved = schema->type;
  std::string locations;
  for (std::size_t i = 0; i < schema->references.size(); ++i) {
    const auto& [name, subject, version] = schema->references[i];
    // The canonical form of an Avro schema already includes the referenced types.
    if (schema->avro == nullptr) resolved += name + '\0' + schema->referenced[i]->resolved_guid;
    locations +=
        name + '\0' + subject + '\0' + std::to_string(version) + '\0' + schema->referenced[i]->guid;
  }
  schema->resolved_guid = GuidOf(resolved + '\n' + canonical);
  schema->guid = GuidOf(schema->resolved_guid + locations);
  return schema;
}

absl::StatusOr<std::string> FormatSchema(const Schema& schema, std::string_view format) {
  if (schema.avro != nullptr && format == "resolved") return schema.avro->resolved_text;
  if (schema.type != "PROTOBUF") return schema.text;
  std::string descriptor;
  if (format == "ignore_extensions" ||
      (format == "serialized" && !absl::Base64Unescape(schema.text, &descriptor))) {
    return RegistryError(RegistryCode::kNotPermitted,
                         "this registry returns a Protobuf schema as it was registered, and cannot "
                         "convert it to the format " +
                             std::string(format));
  }
  return schema.text;
}

absl::StatusOr<std::vector<std::string>> FindIncompatibilities(const Schema& reader,
                                                               const Schema& writer) {
  std::vector<std::string> reasons;
  if (reader.resolved_guid == writer.resolved_guid) return reasons;
  const absl::Status reads = CheckSchemaReads(reader, writer);
  if (reads.ok()) return reasons;
  if (!absl::IsFailedPrecondition(reads)) return reads;
  reasons.emplace_back(reads.message());
  return reasons;
}

}  // namespace eventlog::inline v1::kafka
