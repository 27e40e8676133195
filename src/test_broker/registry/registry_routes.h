// The subset of the Confluent Schema Registry API that serializers and test suites use.
//
// The routes, each with its query parameters:
// - GET /subjects: subjectPrefix, deleted, deletedOnly, offset, limit
// - POST /subjects/{subject}: normalize, deleted, format
// - DELETE /subjects/{subject}, .../versions/{version}: permanent
// - GET /subjects/{subject}/versions: deleted, deletedOnly, offset, limit
// - POST /subjects/{subject}/versions: normalize
// - GET /subjects/{subject}/versions/{version}, .../schema: deleted, format
// - GET /subjects/{subject}/versions/{version}/referencedby: offset, limit
// - GET /schemas: subjectPrefix, deleted, latestOnly, ruleType, offset, limit
// - GET /schemas/ids/{id}, .../schema: format, fetchMaxId
// - GET /schemas/ids/{id}/subjects, .../versions: deleted, offset, limit
// - GET /schemas/guids/{guid}: format
// - GET /schemas/guids/{guid}/ids
// - GET /schemas/types
// - POST /compatibility/subjects/{subject}/versions, .../{version}: normalize, verbose
// - GET, PUT, DELETE /config, /config/{subject}: defaultToGlobal
// - GET /mode, /mode/{subject}: defaultToGlobal
// - GET /contexts: offset, limit
//
// A path can end with a slash. The /config routes support the settings compatibility, normalize and
// validateNewSchemas. The response to a registration contains the schema's id and guid, and its
// version in the subject. format=resolved returns an Avro schema with its referenced types defined
// inline. deleted_only, which Python's client sends, is the same as deletedOnly.
//
// A request fails with 42205 if it uses findTags, requests a Protobuf schema with
// format=ignore_extensions, requests .proto text with format=serialized, or contains an unsupported
// body field such as ruleSet, metadata, compatibilityPolicy or id. The query parameters subject,
// referenceFormat and aliases have no effect, because the registry has only the default context and
// no subject aliases. Unknown parameters are ignored.
//
// Every error, including 404 for an unsupported route, has Confluent's form:
// {"error_code": 40401, "message": "Subject 'prices-value' not found."}
#pragma once

#include <vector>

#include "net/http_message.h"
#include "test_broker/registry/schema_registry.h"

namespace eventlog::inline v1::kafka {

// `registry` must outlive the routes, and is used on the loop thread.
std::vector<net::HttpRoute> RegistryRoutes(SchemaRegistry* registry);

}  // namespace eventlog::inline v1::kafka
