# eventlog's driver for `./dev bench peers`. run.sh builds the drivers of the other systems.
add_executable(logs_eventlog
  eventlog/commands.cc eventlog/job.cc eventlog/latency.cc eventlog/load.cc eventlog/main.cc
  eventlog/throughput.cc)
target_link_libraries(logs_eventlog PRIVATE
  eventlog::eventlog eventlog::event_store eventlog_compile)
