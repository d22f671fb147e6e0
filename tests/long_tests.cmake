# SPDX-License-Identifier: Apache-2.0
# Tests of more than about 15 seconds start first, so that a run does not end waiting for one.
# CTest does this by itself only after an earlier run in the same build directory.
set_tests_properties(
  sim storage_bucket teams_matrix web_analysis web_check web_experiments web_page web_prepare
  PROPERTIES COST 1000)
set_tests_properties(
  cluster_join first_sweep_xgboost http_page models_models_check monitoring_alerts
  monitoring_retraining pools_coordinator_job pools_detach pools_jobs pools_pool_programs
  pools_stranded programs_config programs_init programs_options python_optuna_scripts python_study
  search_stopped_trials serving_differential serving_lifecycle serving_serve storage_backup
  t3000_chaos t3700_away t3800_full_disk t4115_tables t4116_round_trip t6010_python_env
  t6500_metric_files t6520_output t7400_import teams_approvals teams_hidden teams_users
  test_sampler_contract test_sampler_history test_samplers_relate test_samplers_tpe_failures
  test_store_search test_transport tidy_headers_alone web_monitoring web_teams workflows_check_step
  workflows_outputs workflows_reruns
  PROPERTIES COST 500)
