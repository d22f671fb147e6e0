# SPDX-License-Identifier: Apache-2.0
# End-to-end tests, with a directory for each feature. Each script has its own temporary directory
# and ports (tests/lib/lab.py), so all can run concurrently.
set(here "${CMAKE_CURRENT_SOURCE_DIR}")

add_python_tests("${here}/python")
set_property(TEST python_api python_module python_results APPEND PROPERTY
  ENVIRONMENT_MODIFICATION "PYTHONPATH=path_list_prepend:${PROJECT_SOURCE_DIR}/python")
set_property(TEST python_api python_module APPEND PROPERTY
  ENVIRONMENT "WINNOW_PROGRAM=$<TARGET_FILE:winnow>")
foreach(kind pytorch keras r cpp xgboost)
  add_program_test(first_sweep_${kind} Python3::Interpreter "${here}/examples/first_sweep.py" ${kind})
endforeach()
get_directory_property(tests_so_far TESTS)
label_tests(no_sanitizers ${tests_so_far})

add_program_test(t2000_cluster Python3::Interpreter "${here}/cluster/t2000_cluster.py" plain)
add_program_test(t2000_cluster_curve Python3::Interpreter "${here}/cluster/t2000_cluster.py" curve)
file(GLOB features CONFIGURE_DEPENDS LIST_DIRECTORIES true "${here}/*")
foreach(feature ${features})
  if(NOT EXISTS "${feature}/CMakeLists.txt")
    add_python_tests("${feature}")
  endif()
endforeach()

add_executable(send_request teams/send_request.c)
target_link_libraries(send_request PRIVATE client)
target_link_options(send_request PRIVATE ${WINNOW_FAST_LINKER})
set_property(TEST teams_transports APPEND PROPERTY
  ENVIRONMENT "SEND_REQUEST=$<TARGET_FILE:send_request>")

label_tests(no_sanitizers monitoring_image monitoring_retraining pools_pool_programs
  pools_pool_slurm pools_pool_ssh programs_convert programs_options
  search_import_optuna serving_differential storage_released_answers sweeps_advice
  storage_bucket_profiles t1000_help t1001_docs commands_manual
  t3900_fixtures t4115_tables t4116_round_trip t4120_samplers t6010_python_env t6030_containers
  t6210_git t6530_sklearn t7110_history t7130_web_pages teams_hidden teams_matrix workflows_examples
  workflows_reruns)
label_tests(sanitized t2000_cluster_curve commands_top t7100_api t7000_tracking t7500_models
  monitoring_drift pools_pool_jobs programs_init_try t6200_packages t2010_kill t3000_chaos
  results_corrections t5000_stop serving_serve storage_backup t1100_run teams_users workflows_run)
label_tests(web t7130_web_pages)
label_tests(root cluster_join_far serving_remote_workers storage_home_owner t2050_other_users
  t3800_full_disk t6110_projects t6210_git t6400_resources t7140_other_users teams_identity teams_matrix)
label_tests(system pools_coordinator_job pools_detached_command pools_pool_slurm pools_pool_ssh
  pools_together_on_slurm)
label_tests(disk t1110_resume t2010_kill t3000_chaos t3600_restarts t7010_tracking_kill
  workflows_kills)
label_tests(both_builds t2010_kill t3000_chaos)

add_subdirectory(web)
if(TARGET winnow_shared)
  add_subdirectory(install)
endif()
