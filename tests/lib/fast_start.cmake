# SPDX-License-Identifier: Apache-2.0
# The tests start the program more than ten thousand times, and starting is most of what a short
# command does. This shortens it for the sanitized program and for winnow-observer. The release
# build of winnow is left as users get it.
enable_language(ASM)

set(lazy_functions "")
foreach(library archive gnutls microhttpd zmq)
  get_target_property(paths PkgConfig::${library} INTERFACE_LINK_LIBRARIES)
  list(GET paths 0 path)
  file(REAL_PATH "${path}" path)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${path}")
  execute_process(COMMAND "${CMAKE_NM}" --dynamic --defined-only "${path}"
    OUTPUT_VARIABLE symbols COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCHALL " T (archive|gnutls|MHD|zmq)_[A-Za-z0-9_]+" functions "${symbols}")
  list(REMOVE_DUPLICATES functions)
  list(TRANSFORM functions REPLACE " T (.*)" "lazy_function .L${library}, \\1\n")
  string(APPEND lazy_functions "lazy_library .L${library}, \"${path}\"\n" ${functions})
endforeach()
file(CONFIGURE OUTPUT lazy_functions.inc CONTENT "${lazy_functions}")

add_library(lazy_calls OBJECT lazy_calls.S lazy_resolve.c)
target_include_directories(lazy_calls PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")

add_library(fast_start OBJECT fast_start.c)
target_compile_options(fast_start PRIVATE -fno-sanitize=all) # it runs before their runtime

add_library(sqlite_heap STATIC sqlite_heap.c)
target_compile_options(sqlite_heap PRIVATE -O2 -fno-sanitize=all)
target_link_libraries(sqlite_heap PRIVATE PkgConfig::sqlite)
target_link_options(sqlite_heap INTERFACE
  "LINKER:--wrap=sqlite3_exec,--wrap=sqlite3_prepare_v2,--wrap=sqlite3_prepare_v3")

if(WINNOW_SANITIZE MATCHES "address")
  target_link_libraries(store INTERFACE sqlite_heap)
  target_sources(winnow PRIVATE $<TARGET_OBJECTS:fast_start> $<TARGET_OBJECTS:lazy_calls>)
  # ASan looks for the C++ runtime only when it starts, and needs it when XGBoost throws.
  target_link_options(winnow PRIVATE
    "LINKER:--wrap=__asan_init,--no-as-needed,-l:libstdc++.so.6,--as-needed")
elseif(TARGET winnow-observer)
  target_link_libraries(winnow-observer PRIVATE lazy_calls)
  target_link_options(winnow-observer PRIVATE "LINKER:-z,lazy,--as-needed")
endif()
