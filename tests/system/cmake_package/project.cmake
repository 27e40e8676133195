# Configures, builds and tests PROJECT, a subfolder of this folder, from scratch.
if(CCACHE)
  set(ENV{CMAKE_CXX_COMPILER_LAUNCHER} ${CCACHE})
  set(ENV{CCACHE_SLOPPINESS} pch_defines,time_macros)
endif()
set(build ${BUILD}/tests/system/cmake_package/${PROJECT})
file(REMOVE_RECURSE ${build})
execute_process(
  COMMAND ${CMAKE_COMMAND} -S ${PACKAGE}/${PROJECT} -B ${build} -G ${GENERATOR}
    -DCMAKE_PREFIX_PATH=${PREFIX} -DCMAKE_CXX_COMPILER=${COMPILER} -DEVENTLOG_SOURCE=${SOURCE}
    -DOWN_FMT=${OWN_FMT} --no-warn-unused-cli
  OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${CMAKE_COMMAND} --build ${build} --parallel 2
  COMMAND_ERROR_IS_FATAL ANY)
execute_process(
  COMMAND ${CMAKE_CTEST_COMMAND} --test-dir ${build} --output-on-failure --no-tests=error
  COMMAND_ERROR_IS_FATAL ANY)
