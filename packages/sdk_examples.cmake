# Builds the examples that need nothing but the SDK. In the SDK's directory:
#   cmake -S examples -B build -DCMAKE_PREFIX_PATH=$PWD && cmake --build build --target quickstart
cmake_minimum_required(VERSION 3.25...4.4)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
project(eventlog_examples LANGUAGES CXX)
find_package(eventlog REQUIRED)

foreach(name quickstart demo shop activity_tracking awaitable event_loop fault_injection in_memory_test
        job_queue log_aggregation order_service outbox_relay)
  add_executable(${name} ${name}.cc)
  target_link_libraries(${name} PRIVATE eventlog::event_store eventlog::testing)
endforeach()
