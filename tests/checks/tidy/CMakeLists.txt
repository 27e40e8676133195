# Does not depend on the library, so that it runs even if the library does not build.
set(checks
  documents.cc layers.cc layout.cc mutants.cc rules.cc sizes.cc
  source.cc unreached.cc words.cc)
# Unlike other test code, the checks are optimized, because each scans the whole tree. They come
# first, so that the linker keeps their copies of inline functions.
add_executable(tidy_tests ${checks} checks_test.cc source_test.cc tidy_test.cc)
set_source_files_properties(${checks} PROPERTIES COMPILE_OPTIONS -O1)
target_include_directories(tidy_tests PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(tidy_tests PRIVATE eventlog_test_main eventlog_test_paths eventlog_compile)
catch_discover_tests(tidy_tests TEST_PREFIX "tidy: " PROPERTIES LABELS tidy TIMEOUT 300)
