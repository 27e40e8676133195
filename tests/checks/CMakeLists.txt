# Checks of the source tree, the public headers, the budgets and the documentation. `./dev mutants`
# and `./dev coverage` run the checks of the tests themselves.
foreach(folder tidy headers budget docs coverage)
  add_subdirectory(${folder})
endforeach()
