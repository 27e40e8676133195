if(NOT TARGET eventlog_mqtt)
  return()
endif()
eventlog_test(mqtt packet_test.cc errors_test.cc)
target_link_libraries(mqtt_tests PRIVATE eventlog_mqtt)

# `./dev setup servers` installs mosquitto in this location.
find_program(MOSQUITTO mosquitto HINTS $ENV{HOME}/.cache/eventlog/mosquitto/usr/sbin /usr/sbin)
if(NOT MOSQUITTO)
  message(STATUS "MqttSource is not tested against mosquitto: ./dev setup servers installs it")
  return()
endif()
target_sources(mqtt_tests PRIVATE kills_test.cc source_test.cc)
target_compile_definitions(mqtt_tests PRIVATE EVENTLOG_MOSQUITTO="${MOSQUITTO}")
