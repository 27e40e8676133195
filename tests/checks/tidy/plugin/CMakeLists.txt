# A project of its own, which `./dev tidy` builds.
cmake_minimum_required(VERSION 3.25)
project(tidy_plugin LANGUAGES CXX)
add_library(skip_system_headers MODULE skip_system_headers.cc)
target_compile_features(skip_system_headers PRIVATE cxx_std_17)
target_include_directories(skip_system_headers SYSTEM PRIVATE /usr/lib/llvm-19/include)
