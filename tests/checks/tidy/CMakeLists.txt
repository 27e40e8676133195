# Does not depend on the library, so that it runs even if the library does not build.
add_executable(tidy_tests
  checks_test.cc documents.cc layers.cc layout.cc mutants.cc outline.cc outline_test.cc
  public_comments.cc rules.cc sizes.cc source.cc source_test.cc tidy_test.cc unreached.cc
  words.cc)
target_include_directories(tidy_tests PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(tidy_tests PRIVATE eventlog_test_main eventlog_test_paths eventlog_compile)
catch_discover_tests(tidy_tests TEST_PREFIX "tidy: " PROPERTIES LABELS tidy TIMEOUT 300)
