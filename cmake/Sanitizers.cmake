# SPDX-License-Identifier: Apache-2.0
# Sanitizers, coverage and hardening by preset.
include(CheckLinkerFlag)
# For test programs only: with a warm compiler cache, linking is most of a build.
check_linker_flag(C -fuse-ld=lld WINNOW_HAS_LLD)
check_linker_flag(C -fuse-ld=gold WINNOW_HAS_GOLD)
if(WINNOW_HAS_LLD)
  # The build already uses every core, and a build id is a hash of the whole program.
  set(WINNOW_FAST_LINKER -fuse-ld=lld -Wl,--threads=1,--build-id=none)
elseif(WINNOW_HAS_GOLD)
  set(WINNOW_FAST_LINKER -fuse-ld=gold)
endif()
if(WINNOW_SANITIZE)
  # Stack traces need only line numbers, and full debug information would double the time to link.
  add_compile_options(
    "-fsanitize=${WINNOW_SANITIZE}" -fno-sanitize-recover=all -fno-omit-frame-pointer -g1)
  # With -Og, instrumented code compiles in half the time of -O1. The directories in which tests
  # spend their time add WINNOW_HOT_CODE_OPTIONS.
  add_compile_options(-Og)
  set(WINNOW_HOT_CODE_OPTIONS -O1)
  add_link_options("-fsanitize=${WINNOW_SANITIZE}" ${WINNOW_FAST_LINKER})
  # The tests start the program thousands of times. The tables behind the messages about
  # undefined behaviour, and loading the runtime as a library, each add to every start.
  if(WINNOW_SANITIZE_TRAP)
    add_compile_options(-fsanitize-undefined-trap-on-error)
    add_link_options(-fsanitize-undefined-trap-on-error)
  endif()
  if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
    add_link_options(
      "$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-static-libasan;-static-libubsan>")
  endif()
elseif(CMAKE_BUILD_TYPE STREQUAL "Release")
  # Fortify needs optimisation and disturbs the sanitizers' interceptors.
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
endif()
if(WINNOW_FUZZ)
  if(NOT CMAKE_C_COMPILER_ID MATCHES "Clang")
    message(FATAL_ERROR "the fuzz preset needs clang: apt-get install clang-22")
  endif()
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(WINNOW_COVERAGE)
  add_compile_options(--coverage -fprofile-update=atomic)
  add_link_options(--coverage)
endif()
