# Tests of the platform layer of Windows. `./dev check windows` runs them under Wine.
eventlog_test(windows files_test.cc pipes_test.cc)
target_sources(windows_tests PRIVATE headers_test.cc)
