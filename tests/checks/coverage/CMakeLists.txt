# clang computes many branch counts as the difference of two counters, so an increment that is lost
# in a race can hide a rare branch or invent one. Atomic counters are too slow for all sources.
if(EVENTLOG_COVERAGE)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS fully_covered.txt)
  file(STRINGS fully_covered.txt patterns REGEX "^src/")
  list(TRANSFORM patterns PREPEND ${PROJECT_SOURCE_DIR}/)
  file(GLOB sources ${patterns})
  set_property(SOURCE ${sources} TARGET_DIRECTORY eventlog
    APPEND PROPERTY COMPILE_OPTIONS -fprofile-update=atomic)
endif()
