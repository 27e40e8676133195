# eventlog::mqtt: a source for the messages of an MQTT broker, built on src/support/net.
if(NOT TARGET eventlog_net)
  message(STATUS "eventlog::mqtt is not built: it needs Asio and OpenSSL")
  return()
endif()
eventlog_connector(mqtt
  PACKAGES OpenSSL LIBRARIES eventlog_net OpenSSL::SSL
  SOURCES connection.cc packet.cc source.cc)
