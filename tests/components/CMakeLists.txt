# Tests of the optional components in src/components/.
foreach(folder replication testing coordination connect mqtt mysql postgres streams pipeline net
  text kafka registry kafka_client event_store cli)
  add_subdirectory(${folder})
endforeach()
