# Runs one row of hosts.cmake.
if(CCACHE)
  set(ENV{CMAKE_CXX_COMPILER_LAUNCHER} ${CCACHE})
  set(ENV{CCACHE_SLOPPINESS} pch_defines,time_macros)
endif()
set(build ${BUILD}/tests/system/cmake_package/hosts/${FOLDER})
file(REMOVE_RECURSE ${build})
string(REPLACE | ";" arguments "${VARIABLES}")
list(TRANSFORM arguments PREPEND -D)

# step(<command>...): runs the command, unless an earlier one has failed.
set(failed 0)
macro(step)
  if(NOT failed)
    execute_process(COMMAND ${ARGN} RESULT_VARIABLE failed OUTPUT_VARIABLE output ERROR_VARIABLE output)
  endif()
endmacro()

step(${CMAKE_COMMAND} -S ${PACKAGE}/host -B ${build} -G ${GENERATOR} -DCMAKE_PREFIX_PATH=${PREFIX}
  -DCMAKE_CXX_COMPILER=${COMPILER} -DEVENTLOG_SOURCE=${SOURCE} ${arguments})
if(NOT CONFIGURE_ONLY)
  step(${CMAKE_COMMAND} --build ${build} --parallel 2)
  step(./app WORKING_DIRECTORY ${build})
endif()

string(REGEX REPLACE "[ \n]+" " " one_line "${output}")
if(FAILS AND NOT (failed AND one_line MATCHES "${FAILS}"))
  message(FATAL_ERROR "expected the error '${FAILS}', but got:\n${output}")
elseif(failed AND NOT FAILS)
  message(FATAL_ERROR "${failed}\n${output}")
endif()
