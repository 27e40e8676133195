# Unlike the other tests, this one builds on every supported system, and without Catch2.
add_executable(selftest selftest.cc)
target_link_libraries(selftest PRIVATE eventlog::event_store eventlog_compile)
set(name "selftest: killed writers lose nothing, and backups and erasure work")
add_test(NAME ${name} COMMAND sh -c [[rm -rf logs && "$0" run logs]] $<TARGET_FILE:selftest>)
set_tests_properties(${name} PROPERTIES LABELS selftest TIMEOUT 900)
