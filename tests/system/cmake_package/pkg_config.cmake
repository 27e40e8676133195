# Compiles and links each program as a Makefile would, with only the flags from pkg-config.
set(ENV{PKG_CONFIG_PATH} ${PREFIX}/${LIBDIR}/pkgconfig)
set(build ${BUILD}/tests/system/cmake_package/pkg_config)
file(REMOVE_RECURSE ${build})
file(MAKE_DIRECTORY ${build})

if(NOT CCACHE)
  set(CCACHE "")
endif()

function(build_and_run program package)
  execute_process(COMMAND ${PKG_CONFIG} --cflags --libs ${ARGN} ${package}
    OUTPUT_VARIABLE flags OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  separate_arguments(flags UNIX_COMMAND ${flags})
  execute_process(COMMAND ${CCACHE} ${COMPILER} -std=c++20 -c ${PACKAGE}/${program}.cc ${flags}
    WORKING_DIRECTORY ${build} COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ${COMPILER} ${program}.o ${flags} -o ${program}
    WORKING_DIRECTORY ${build} COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ./${program} WORKING_DIRECTORY ${build} COMMAND_ERROR_IS_FATAL ANY)
endfunction()

build_and_run(app eventlog --static)
build_and_run(clock eventlog_testing)
build_and_run(streams eventlog_streams)

# Linking every object of a library shows whether its package names all dependencies.
file(WRITE ${build}/empty.cc "int main() {}\n")
execute_process(COMMAND ${COMPILER} -c empty.cc WORKING_DIRECTORY ${build} COMMAND_ERROR_IS_FATAL ANY)
file(GLOB archives ${PREFIX}/${LIBDIR}/libeventlog*.a)
foreach(archive IN LISTS archives)
  string(REGEX REPLACE ".*/lib(.*)[.]a" "\\1" package ${archive})
  execute_process(COMMAND ${PKG_CONFIG} --libs ${package}
    OUTPUT_VARIABLE flags OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  separate_arguments(flags UNIX_COMMAND ${flags})
  execute_process(
    COMMAND ${COMPILER} empty.o -Wl,--whole-archive ${archive} -Wl,--no-whole-archive ${flags}
    WORKING_DIRECTORY ${build} COMMAND_ERROR_IS_FATAL ANY)
endforeach()
