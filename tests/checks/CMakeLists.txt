# Checks of the source tree, the public headers, the budgets and the documentation. `./dev mutants`
# and `./dev coverage` run the other two folders.
foreach(folder tidy headers budget docs)
  add_subdirectory(${folder})
endforeach()
