# eventlog::kafka_server: serves a log over the Kafka protocol.
if(NOT EVENTLOG_BUILD_KAFKA)
  return()
endif()
find_package(nlohmann_json REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_path(RE2_INCLUDE_DIR re2/re2.h REQUIRED)
find_path(SNAPPY_INCLUDE_DIR snappy.h REQUIRED)
find_path(ZSTD_INCLUDE_DIR zstd.h REQUIRED)

eventlog_component(kafka_server
  PRIVATE eventlog_event_store eventlog_net eventlog_text
          $<BUILD_INTERFACE:nlohmann_json::nlohmann_json> ${EVENTLOG_LZ4}
          OpenSSL::Crypto ZLIB::ZLIB re2 snappy zstd
  SOURCES
    console/console.cc console/console_log.cc console/console_server.cc console/event_stores.cc
    console/group_move.cc console/jobs.cc console/overview.cc console/page.cc
    console/record_search.cc console/text_search.cc groups/classic_group.cc
    groups/consumer_groups.cc groups/groups.cc groups/member_store.cc groups/share_members.cc
    groups/share_offsets.cc groups/share_records.cc groups/share_sessions.cc http/events.cc
    http/json.cc http/metrics.cc http/readiness.cc http/topic_requests.cc kafka_server.cc
    protocol/batch.cc
    protocol/codecs.cc protocol/crc32c.cc protocol/error_code.cc protocol/wire.cc
    replica_router.cc request/brokers.cc request/cluster.cc
    request/exchange.cc request/refusal.cc request/request_json.cc
    request/state_topic.cc request/topic_finder.cc request_handler.cc security/access.cc
    security/acls.cc security/digest.cc security/sasl.cc security/scram.cc security/users.cc
    service.cc topics/broker_settings.cc
    topics/configs.cc topics/fetches.cc topics/known_configs.cc topics/log_size_limit.cc
    topics/metadata.cc topics/pending_produce.cc topics/placement.cc topics/produce_commits.cc
    topics/records.cc topics/topic_access.cc topics/topic_admin.cc topics/topic_configs.cc
    transactions/pending_offsets.cc transactions/producers.cc
    transactions/transaction_coordinator.cc)
# GCC 12 falsely warns that the destructor of an empty std::optional may use its uninitialized value
# (GCC bug 80635).
target_compile_options(eventlog_kafka_server PRIVATE
  $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)

include(console/page.cmake)
target_include_directories(eventlog_kafka_server PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
