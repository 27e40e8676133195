# eventlog::mqtt: a source for the messages of an MQTT broker, built on src/components/net.
if(NOT TARGET eventlog_net)
  message(STATUS "eventlog::mqtt is not built: it needs Asio and OpenSSL")
  return()
endif()
eventlog_connector(mqtt
  PACKAGES OpenSSL LIBRARIES eventlog_net OpenSSL::SSL
  SOURCES connection.cc packet.cc source.cc)
if(TARGET eventlog_mqtt)
  target_include_directories(eventlog_mqtt PRIVATE ${ASIO_INCLUDE_DIR})
  target_compile_definitions(eventlog_mqtt PRIVATE ASIO_STANDALONE)
endif()
