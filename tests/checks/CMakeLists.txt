# Checks of the source tree, the documentation and the budgets. `./dev mutants` and `./dev coverage`
# run the other two folders.
foreach(folder tidy budget docs)
  add_subdirectory(${folder})
endforeach()
