# Tests of the whole library and its packages. `./dev check` runs the scripts in platforms/.
foreach(folder language_packages python scenario embedding errors crash fuzz limits modes syscalls
  cli_faults health stress released_data cmake_package platforms/macos replica_set)
  add_subdirectory(${folder})
endforeach()
