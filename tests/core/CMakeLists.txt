# Tests of the core library: one folder per folder of src/.
foreach(folder base io format segment journal partition catalog group backup engine client inspect
  multiprocess)
  add_subdirectory(${folder})
endforeach()
