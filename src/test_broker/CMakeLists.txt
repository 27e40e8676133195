# eventlog::kafka: the Kafka server, with the test broker.
if(NOT EVENTLOG_BUILD_KAFKA)
  return()
endif()
find_package(nlohmann_json REQUIRED)

eventlog_component(kafka
  PUBLIC eventlog_kafka_server
  PRIVATE eventlog_net eventlog_text $<BUILD_INTERFACE:nlohmann_json::nlohmann_json> re2
  SOURCES
    clients/cluster_errors.cc clients/request_parts.cc clients/slow_partitions.cc
    cluster/acl_rule.cc cluster/outages.cc cluster/setup.cc cluster/simulated_cluster.cc
    control/cluster_routes.cc
    clients/drain.cc clients/faults.cc clients/fetch_positions.cc clients/former_topics.cc
    clients/live_members.cc clients/omitted_topics.cc clients/placeholder_topics.cc
    clients/rejoin_barrier.cc clients/subscriptions.cc control/baseline.cc
    control/control_routes.cc control/group_conditions.cc control/group_status.cc
    control/record_condition.cc control/resetter.cc control/waits.cc fixtures/avro_datum.cc
    fixtures/fixture_loader.cc fixtures/fixture_saver.cc fixtures/fixture_schemas.cc
    fixtures/json_fields.cc fixtures/record_routes.cc fixtures/schema_framing.cc
    fixtures/topic_definition.cc clients/interceptor.cc registry/avro_defaults.cc
    registry/avro_resolution.cc registry/avro_schema.cc registry/avro_text.cc
    registry/json_schema_compatibility.cc registry/json_schema_parser.cc
    registry/json_schema_pattern.cc registry/protobuf_compatibility.cc
    registry/protobuf_descriptor.cc registry/protobuf_parser.cc registry/protobuf_text.cc
    registry/registry_error.cc registry/registry_request.cc registry/registry_routes.cc
    registry/schema.cc registry/schema_json.cc registry/schema_registry.cc test_broker.cc)
# The archive is complete, for programs that name it to the linker themselves.
target_sources(eventlog_kafka PRIVATE $<TARGET_OBJECTS:eventlog_kafka_server>)
# As for eventlog::kafka_server.
target_compile_options(eventlog_kafka PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
