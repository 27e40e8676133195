# Coordinators, which store the leadership record (the current leader and ISR) in an external
# service. Each is a separate target, because each depends on a different client library. A target
# is not built if its library is missing.
if(NOT EVENTLOG_BUILD_KAFKA)
  return()
endif()
find_package(CURL)
find_package(nlohmann_json)
find_path(ZOOKEEPER_INCLUDE_DIR zookeeper/zookeeper.h)

if(CURL_FOUND AND nlohmann_json_FOUND)
  eventlog_component(coordination_etcd
    PUBLIC eventlog_replication
    PRIVATE CURL::libcurl $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
    SOURCES etcd_coordinator.cc)
endif()
if(ZOOKEEPER_INCLUDE_DIR)
  eventlog_component(coordination_zookeeper
    PUBLIC eventlog_replication PRIVATE zookeeper_mt SOURCES zookeeper_coordinator.cc)
endif()
