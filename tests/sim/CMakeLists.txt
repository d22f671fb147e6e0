# SPDX-License-Identifier: Apache-2.0
# The whole cluster under a virtual clock; see docs/internals/simulation.md.
add_library(sim_objects OBJECT
  bundles.c commands.c coord.c derive.c digest.c disk.c faults.c files.c folder.c frames.c home.c lab.c main.c matrix.c net.c node.c
  oracle.c oracle_aside.c oracle_checkpoint.c oracle_end.c oracle_files.c oracle_holds.c oracle_hosts.c oracle_jobs.c oracle_keep.c oracle_lab.c oracle_packing.c oracle_population.c oracle_promote.c oracle_records.c oracle_returns.c oracle_runs.c oracle_stop.c
  outage.c plan.c posted.c prep.c proc.c receive.c sim.c site.c spool.c storage.c takeover.c trial_model.c users.c vfs.c
  workload.c)
target_link_libraries(sim_objects PUBLIC samplers pruners agent agent_core coordinator store base_sys
  PkgConfig::sqlite)
add_executable(winnow-sim)
target_link_libraries(winnow-sim PRIVATE sim_objects)
# One trial's saves.
add_library(sim_saves_objects OBJECT saves/attempt.c saves/disk.c saves/main.c saves/model.c
  saves/oracle.c saves/program.c)
target_link_libraries(sim_saves_objects PUBLIC agent)
add_executable(winnow-sim-saves)
target_link_libraries(winnow-sim-saves PRIVATE sim_saves_objects)
set_target_properties(winnow-sim winnow-sim-saves PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin")

# Sanitizers make a seed four times as slow, so that build takes fewer, and other ones.
if(WINNOW_SANITIZE)
  add_test(NAME sim COMMAND winnow-sim --seeds 301..380)
  add_test(NAME sim_saves COMMAND winnow-sim-saves 3001 3300)
else()
  add_test(NAME sim COMMAND winnow-sim --seeds 1..300)
  add_test(NAME sim_saves COMMAND winnow-sim-saves 1 3000)
endif()
add_test(NAME sim_same COMMAND
  "${CMAKE_CURRENT_SOURCE_DIR}/same.sh" $<TARGET_FILE:winnow-sim>)
set_tests_properties(sim sim_saves sim_same PROPERTIES
  LABELS sim ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT}")
label_tests(both_builds sim sim_saves)
label_tests(no_sanitizers sim_same)

# The test of the test: the object of the changed file takes the place of the library's.
# Sanitizers have nothing to find in programs that are wrong on purpose.
if(WINNOW_SANITIZE)
  return()
endif()
include(mutants.cmake)
foreach(name ${mutants})
  set(source "${PROJECT_SOURCE_DIR}/${mutant_${name}_file}")
  set(changed "${CMAKE_CURRENT_BINARY_DIR}/mutants/${name}.c")
  add_custom_command(OUTPUT "${changed}"
    COMMAND "${CMAKE_COMMAND}" "-DINPUT=${source}" "-DOUTPUT=${changed}"
      "-DRULES=${CMAKE_CURRENT_SOURCE_DIR}/mutants.cmake" "-DNAME=${name}"
      -P "${CMAKE_CURRENT_SOURCE_DIR}/mutate.cmake"
    DEPENDS "${source}" mutants.cmake mutate.cmake)
  add_executable(winnow-sim-${name} "${changed}")
  target_compile_options(winnow-sim-${name} PRIVATE -w)
  if(mutant_${name}_file MATCHES "^agent/saves/")
    target_link_libraries(winnow-sim-${name} PRIVATE sim_saves_objects)
    set(seeds 1 1000)
  else()
    target_link_libraries(winnow-sim-${name} PRIVATE sim_objects)
    set(seeds --seeds 1..1000)
  endif()
  set_target_properties(winnow-sim-${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin/mutants")
  add_test(NAME sim_mutant_${name} COMMAND
    winnow-sim-${name} ${seeds} --expect-caught ${mutant_${name}_options})
  set_tests_properties(sim_mutant_${name} PROPERTIES
    LABELS "sim;sim_mutants" ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT}")
endforeach()
