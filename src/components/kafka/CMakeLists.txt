# eventlog::kafka: serves a log over the Kafka protocol.
if(NOT EVENTLOG_BUILD_KAFKA)
  return()
endif()
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_path(RE2_INCLUDE_DIR re2/re2.h REQUIRED)
find_path(SNAPPY_INCLUDE_DIR snappy.h REQUIRED)
find_path(ZSTD_INCLUDE_DIR zstd.h REQUIRED)

eventlog_component(kafka
  PRIVATE eventlog_event_store eventlog_net eventlog_text
          $<BUILD_INTERFACE:nlohmann_json::nlohmann_json> ${EVENTLOG_LZ4}
          OpenSSL::Crypto ZLIB::ZLIB re2 snappy zstd
  SOURCES
    console/console.cc console/console_log.cc console/console_server.cc console/event_stores.cc
    console/group_move.cc
    console/jobs.cc console/overview.cc console/page.cc console/record_search.cc
    console/text_search.cc
    control/baseline.cc control/control_routes.cc control/group_conditions.cc
    control/group_status.cc control/record_condition.cc control/resetter.cc control/waits.cc
    fixtures/avro_datum.cc fixtures/fixture_loader.cc fixtures/fixture_saver.cc
    fixtures/fixture_schemas.cc fixtures/json_fields.cc fixtures/record_routes.cc
    fixtures/schema_framing.cc fixtures/topic_definition.cc groups/classic_group.cc
    groups/consumer_groups.cc groups/drain.cc groups/fetch_positions.cc groups/groups.cc
    groups/live_members.cc groups/omitted_topics.cc groups/rejoin_barrier.cc groups/subscriptions.cc
    groups/member_store.cc groups/share_members.cc groups/share_offsets.cc groups/share_records.cc
    groups/share_sessions.cc http/events.cc http/json.cc http/metrics.cc http/topic_requests.cc
    kafka_server.cc protocol/batch.cc protocol/codecs.cc protocol/crc32c.cc protocol/error_code.cc
    protocol/wire.cc registry/avro_defaults.cc registry/avro_resolution.cc registry/avro_schema.cc
    registry/avro_text.cc registry/json_schema_compatibility.cc registry/json_schema_parser.cc
    registry/json_schema_pattern.cc registry/protobuf_compatibility.cc
    registry/protobuf_descriptor.cc registry/protobuf_parser.cc registry/protobuf_text.cc
    registry/registry_error.cc registry/registry_request.cc registry/registry_routes.cc
    registry/schema.cc registry/schema_json.cc registry/schema_registry.cc request/brokers.cc
    request/exchange.cc request/faults.cc request/refusal.cc request/request_json.cc
    request/state_topic.cc request/topic_finder.cc request_handler.cc security/access.cc
    security/acls.cc security/digest.cc security/sasl.cc security/scram.cc security/users.cc
    service.cc test_broker.cc topics/configs.cc topics/fetches.cc topics/former_topics.cc
    topics/known_configs.cc topics/metadata.cc topics/placeholder_topics.cc topics/placement.cc
    topics/log_size_limit.cc topics/pending_produce.cc topics/produce_commits.cc
    topics/records.cc topics/topic_access.cc topics/topic_admin.cc topics/topic_configs.cc
    transactions/pending_offsets.cc transactions/producers.cc
    transactions/transaction_coordinator.cc)
# GCC 12 falsely warns that the destructor of an empty std::optional may use its uninitialized value
# (GCC bug 80635).
target_compile_options(eventlog_kafka PRIVATE
  $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)

include(console/page.cmake)
target_include_directories(eventlog_kafka PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
