# SPDX-License-Identifier: Apache-2.0
# Tests of more than about 15 seconds start first, so that a run does not end waiting for one.
# CTest does this by itself only after an earlier run in the same build directory.
set_tests_properties(
  answer_bucket sim teams_matrix web_analysis web_check web_experiments web_page web_prepare
  PROPERTIES COST 1000)
set_tests_properties(
  answer_backup answer_jobs answer_join answer_page coordinator_job detach pool_programs
  serving_differential serving_serve stopped_trials stranded t3000_chaos t3700_away t3800_full_disk
  t4115_tables t4116_round_trip t6010_python_env t6500_metric_files t6520_output t7400_import
  test_sampler_contract test_sampler_history test_samplers_relate teams_approvals teams_hidden
  teams_users workflow_check_step workflow_outputs workflow_reruns first_sweep_xgboost models_check
  monitoring_alerts programs_config programs_init programs_options python_optuna_scripts python_study
  serving_lifecycle test_samplers_tpe_failures web_monitoring web_teams tidy_headers_alone
  test_store_search test_transport monitoring_retraining
  PROPERTIES COST 500)
