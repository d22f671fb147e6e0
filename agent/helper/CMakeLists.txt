# SPDX-License-Identifier: Apache-2.0
# winnow-trial: static and libc only, so that it forks and starts quickly. No folder of
# winnow is linked. Under a sanitizer a static program does not link, and a sanitizer's
# runtime would have to survive fork without exec and the trial's memory limit, so the
# helper is built plain there: same code, without instrumentation.
add_executable(winnow-trial
  container.c delegate.c idle_pool.c main.c memory.c payload.c preload.c server.c spawn.c
  srun.c stale_copies.c subreaper.c tree.c verbs.c wire.c)
# For clone flags, pidfds, close_range, SCM_RIGHTS with CLOEXEC, affinity: all Linux.
target_compile_definitions(winnow-trial PRIVATE _GNU_SOURCE)
target_compile_options(winnow-trial PRIVATE -fno-pie)
target_link_options(winnow-trial PRIVATE -static -no-pie)
if(WINNOW_SANITIZE)
  target_compile_options(winnow-trial PRIVATE -fno-sanitize=all)
  target_link_options(winnow-trial PRIVATE -fno-sanitize=all)
endif()
if(WINNOW_FUZZ)
  target_compile_options(winnow-trial PRIVATE -fno-sanitize=fuzzer-no-link)
endif()

# The library that trials load (flush.c, writes.c), as bytes within the agent: it must be there
# wherever the program is copied. Its flags are its own, since it is loaded into programs
# of any kind. Each segment is a mapping and a page fault in every program, so it has two
# and not five. Where the compiler makes no 32 bits, those programs get an empty file.
#
# Some programs, such as Go's, are loaded dynamically but link no libc, and the loader ends them
# if a symbol is missing. So all symbols are made weak, also those that the compiler has added,
# and `-z defs` fails the build if one is still required.
include(Embed)
set(weakener "${CMAKE_OBJCOPY}")
if(weakener MATCHES "llvm-objcopy") # it leaves undefined symbols as they are
  find_program(GNU_OBJCOPY objcopy REQUIRED)
  set(weakener "${GNU_OBJCOPY}")
endif()
set(flush_flags -O2 -Wall -Wextra -fPIC -nostdlib -ffreestanding -fno-stack-protector
  -fno-asynchronous-unwind-tables)
set(flush_link_flags -shared -nostdlib -Wl,-z,defs -Wl,-z,noexecstack -Wl,--build-id=none
  -Wl,-z,noseparate-code -Wl,-z,norelro -s)
set(flush_files)
foreach(bits 64 32)
  set(file "${CMAKE_CURRENT_BINARY_DIR}/flush${bits}.so")
  set(sources "${CMAKE_CURRENT_SOURCE_DIR}/flush.c")
  if(bits EQUAL 32)
    set(flag -m32)
  else()
    # Programs may pass NULL where libc's headers forbid it, and expect EFAULT.
    set(flag "-I${PROJECT_SOURCE_DIR}" -D_GNU_SOURCE -fno-delete-null-pointer-checks)
    list(APPEND sources "${CMAKE_CURRENT_SOURCE_DIR}/writes.c")
  endif()
  execute_process(
    COMMAND "${CMAKE_C_COMPILER}" ${flag} ${flush_flags} -r -o "${file}.o" ${sources}
    RESULT_VARIABLE failed OUTPUT_QUIET ERROR_QUIET)
  if(failed AND bits EQUAL 32)
    add_custom_command(OUTPUT "${file}" COMMAND "${CMAKE_COMMAND}" -E touch "${file}")
  else()
    add_custom_command(OUTPUT "${file}"
      COMMAND "${CMAKE_C_COMPILER}" ${flag} ${flush_flags} -r -o "${file}.o" ${sources}
      COMMAND "${weakener}" --weaken "${file}.o"
      COMMAND "${CMAKE_C_COMPILER}" ${flag} ${flush_link_flags} -o "${file}" "${file}.o"
      DEPENDS ${sources} writes.h "${PROJECT_SOURCE_DIR}/package/rules/entry_names.h" VERBATIM)
  endif()
  list(APPEND flush_files "${file}")
endforeach()
embed_files(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/flush_bytes.c" PREFIX flush FILES ${flush_files})
add_library(flush_bytes STATIC "${CMAKE_CURRENT_BINARY_DIR}/flush_bytes.c")

# The tests stand where all tests stand, but know this target.
if(WINNOW_TESTS)
  add_subdirectory("${PROJECT_SOURCE_DIR}/tests/unit/helper"
    "${PROJECT_BINARY_DIR}/tests/unit/helper")
endif()

# bench_spawn HELPER: trials per second beside a bare posix_spawn loop.
add_executable(bench_spawn EXCLUDE_FROM_ALL "${PROJECT_SOURCE_DIR}/bench/cluster/spawn.c")
target_compile_definitions(bench_spawn PRIVATE _GNU_SOURCE)
