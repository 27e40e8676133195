# Tests of the features, the services, the test broker and the CLI.
foreach(folder replication remote testing coordination connect mqtt mysql postgres streams pipeline
  net text kafka registry kafka_client event_store continuous_backup cli)
  add_subdirectory(${folder})
endforeach()
