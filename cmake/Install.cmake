# Rules for `cmake --install`. The installed tree is relocatable: it contains no paths outside
# itself. If eventlog is a subproject and uses the parent's Abseil targets, install(EXPORT) requires
# the parent to export those too.
include(CMakePackageConfigHelpers)

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/eventlog)

install(TARGETS eventlog eventlog_testing eventlog_replication eventlog_remote eventlog_connect
  EXPORT eventlog
  ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT eventlog_library)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/eventlog
  DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT eventlog_library FILES_MATCHING PATTERN "*.h")
install(FILES ${PROJECT_BINARY_DIR}/abi/$<CONFIG>/eventlog_built_abi.h
  DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/eventlog/internal COMPONENT eventlog_library)
foreach(name continuous_backup event_store streams text net lz4)  # the last three are internal
  if(TARGET eventlog_${name})
    install(TARGETS eventlog_${name} EXPORT eventlog
      ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT eventlog_library)
  endif()
endforeach()
if(TARGET eventlog_kafka)
  install(TARGETS eventlog_kafka eventlog_kafka_server eventlog_replication_tcp
    EXPORT eventlog_kafka
    ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT eventlog_library)
  install(EXPORT eventlog_kafka NAMESPACE eventlog:: FILE eventlogKafkaTargets.cmake
    DESTINATION ${package_dir} COMPONENT eventlog_library)
endif()
foreach(name etcd zookeeper)
  if(TARGET eventlog_coordination_${name})
    install(TARGETS eventlog_coordination_${name} EXPORT eventlog_coordination_${name}
      ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT eventlog_library)
    install(EXPORT eventlog_coordination_${name} NAMESPACE eventlog::
      FILE eventlogCoordination_${name}.cmake
      DESTINATION ${package_dir} COMPONENT eventlog_library)
  endif()
endforeach()
# Each connector has a config file that first finds its dependencies.
get_property(connectors GLOBAL PROPERTY EVENTLOG_CONNECTORS)
foreach(name IN LISTS connectors)
  install(TARGETS eventlog_${name} EXPORT eventlog_${name}
    ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT eventlog_library)
  install(EXPORT eventlog_${name} NAMESPACE eventlog:: FILE eventlogConnectorTargets_${name}.cmake
    DESTINATION ${package_dir} COMPONENT eventlog_library)
  get_target_property(packages eventlog_${name} EVENTLOG_PACKAGES)
  list(TRANSFORM packages REPLACE "(.+)" "find_dependency(\\1)\n")
  string(CONCAT finds ${packages})
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/eventlogConnector_${name}.cmake @ONLY CONTENT
    "@finds@include(\${CMAKE_CURRENT_LIST_DIR}/eventlogConnectorTargets_@name@.cmake)\n")
  install(FILES ${PROJECT_BINARY_DIR}/eventlogConnector_${name}.cmake
    DESTINATION ${package_dir} COMPONENT eventlog_library)
endforeach()
if(TARGET eventlog_tool)
  install(TARGETS eventlog_tool
    RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT eventlog_tool)
endif()

# The documentation, in a layout that preserves its links, and the examples.
set(pages_dir ${CMAKE_INSTALL_DATAROOTDIR}/doc/eventlog)
install(FILES
  ${PROJECT_SOURCE_DIR}/LICENSE ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/CHANGELOG.md
  ${PROJECT_SOURCE_DIR}/SECURITY.md
  DESTINATION ${pages_dir} COMPONENT eventlog_library)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs ${PROJECT_SOURCE_DIR}/examples
  DESTINATION ${pages_dir} COMPONENT eventlog_library
  PATTERN tests EXCLUDE PATTERN node_modules EXCLUDE PATTERN target EXCLUDE
  PATTERN __pycache__ EXCLUDE PATTERN "*.cmake" EXCLUDE PATTERN CMakeLists.txt EXCLUDE
  PATTERN Doxyfile EXCLUDE PATTERN "*.awk" EXCLUDE)
install(CODE "
  set(eventlog_pages ${pages_dir})
  cmake_path(ABSOLUTE_PATH eventlog_pages BASE_DIRECTORY \"\${CMAKE_INSTALL_PREFIX}\")
  string(PREPEND eventlog_pages \"\$ENV{DESTDIR}\")
  include(\"${PROJECT_SOURCE_DIR}/cmake/installed_pages.cmake\")"
  COMPONENT eventlog_library)

# For find_package(eventlog).
install(EXPORT eventlog NAMESPACE eventlog:: FILE eventlogTargets.cmake DESTINATION ${package_dir}
  COMPONENT eventlog_library)
configure_package_config_file(${PROJECT_SOURCE_DIR}/cmake/eventlogConfig.cmake.in
  ${PROJECT_BINARY_DIR}/eventlogConfig.cmake
  INSTALL_DESTINATION ${package_dir} NO_SET_AND_CHECK_MACRO)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/eventlogConfigVersion.cmake
  COMPATIBILITY AnyNewerVersion)
install(FILES
  ${PROJECT_BINARY_DIR}/eventlogConfig.cmake ${PROJECT_BINARY_DIR}/eventlogConfigVersion.cmake
  ${PROJECT_SOURCE_DIR}/cmake/FindLZ4.cmake ${PROJECT_SOURCE_DIR}/cmake/FindMariaDB.cmake
  ${PROJECT_SOURCE_DIR}/cmake/FindRdKafka.cmake
  DESTINATION ${package_dir} COMPONENT eventlog_library)

include(${CMAKE_CURRENT_LIST_DIR}/PkgConfig.cmake)
