# Stands in for Abseil 20210324, which has no absl::any_invocable.
add_library(absl::base INTERFACE IMPORTED)
add_library(absl::status INTERFACE IMPORTED)
