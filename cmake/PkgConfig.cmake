# Installs a pkg-config file for each installed library, generated from what its target links.
# Absolute directories are kept, and the others are relative to the .pc file.
cmake_path(RELATIVE_PATH CMAKE_INSTALL_PREFIX
  BASE_DIRECTORY ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig OUTPUT_VARIABLE pc_prefix)
cmake_path(APPEND pc_libdir "\${prefix}" ${CMAKE_INSTALL_LIBDIR})
cmake_path(APPEND pc_includedir "\${prefix}" ${CMAKE_INSTALL_INCLUDEDIR})

# <part of a CMake target's name>=<its pkg-config package>
set(pc_packages CURL=libcurl LZ4=liblz4 lz4=liblz4 MariaDB=libmariadb OpenSSL::Crypto=libcrypto
  "OpenSSL::SSL=libssl libcrypto" PostgreSQL=libpq pugixml=pugixml RdKafka=rdkafka SQLite=sqlite3
  ZLIB=zlib)

function(eventlog_install_pc target)
  set(requires "")
  set(libraries "")
  get_target_property(links ${target} INTERFACE_LINK_LIBRARIES)
  list(TRANSFORM links REPLACE "^\\$<LINK_ONLY:(.*)>$" "\\1")
  list(FILTER links EXCLUDE REGEX "BUILD_INTERFACE|^::@|^$|NOTFOUND")
  # pkgconf before 1.9 walks every path through the dependencies, which takes seconds. Leave out
  # the packages that another one requires.
  if(links MATCHES "eventlog_(connect|kafka_server|net|replication|testing)")
    list(REMOVE_ITEM links eventlog)
  endif()
  if(absl::statusor IN_LIST links)
    list(REMOVE_ITEM links absl::status absl::cord absl::strings)
  endif()
  foreach(link IN LISTS links)
    set(required "")
    foreach(pair IN LISTS pc_packages)
      string(REPLACE = ";" pair "${pair}")
      list(POP_FRONT pair part package)
      if(link MATCHES ${part})
        set(required ${package})
      endif()
    endforeach()
    if(link MATCHES "^eventlog")
      string(APPEND requires " ${link} = ${PROJECT_VERSION}")
    elseif(link MATCHES "^absl::(.*)")
      string(APPEND requires " absl_${CMAKE_MATCH_1}")
    elseif(required)
      string(APPEND requires " ${required}")
    elseif(link STREQUAL "Threads::Threads")
      string(APPEND libraries " -pthread")
    else()
      string(APPEND libraries " -l${link}")
    endif()
  endforeach()
  configure_file(${PROJECT_SOURCE_DIR}/cmake/eventlog.pc.in ${PROJECT_BINARY_DIR}/${target}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/${target}.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT eventlog_library)
endfunction()

eventlog_install_pc(eventlog)
foreach(name testing replication remote connect continuous_backup event_store streams text net lz4
        kafka kafka_server replication_tcp coordination_etcd coordination_zookeeper ${connectors})
  if(TARGET eventlog_${name})
    eventlog_install_pc(eventlog_${name})
  endif()
endforeach()
