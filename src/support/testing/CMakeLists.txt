# eventlog::testing, for application tests: a manual clock and a file system with fault injection.
# (MemoryFileSystem is part of the core, because memory logs use it.)
eventlog_component(testing SOURCES fault_file_system.cc manual_clock.cc)
