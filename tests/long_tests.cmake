# SPDX-License-Identifier: Apache-2.0
# Tests that take more than about 10 seconds on a busy machine run only in `scripts/test.sh --all`,
# unless their feature has no other. They start first, so that a run does not end waiting for one.
set_tests_properties(
  sim storage_bucket teams_matrix web_analysis web_charts web_check web_experiments web_page web_prepare
  PROPERTIES COST 1000 LABELS slow)
set_tests_properties(
  cluster_join commands_guides commands_tables first_sweep_pytorch first_sweep_xgboost http_page
  http_ui mlflow_experiments mlflow_left_out models_models_add models_models_check
  models_sweep_model monitoring_access monitoring_alerts monitoring_image monitoring_labels
  monitoring_retraining monitoring_sample pools_coordinator_job pools_detach pools_elsewhere
  pools_job_end pools_jobs pools_lost_files pools_ordinary_projects pools_pool_programs
  pools_place pools_run_again pools_stranded programs_checks programs_config programs_constants programs_convert
  programs_init programs_init_lines programs_init_try programs_options programs_series
  programs_values python_optuna_calls python_optuna_repeats python_optuna_subprocesses
  python_optuna_local python_optuna_resume python_optuna_scripts python_optuna_threads
  python_preload
  python_preload_kills python_results python_study python_wheel
  results_browse results_logged_runs results_nested_runs results_one_result results_plot
  results_plot_svg
  search_findings search_follow_up search_guess search_import_optuna search_open_space
  search_shared_study search_stopped_trials serving_check_metrics serving_differential
  serving_lifecycle serving_python_models serving_score serving_score_output serving_serve
  storage_backup storage_bucket_profiles storage_lost_home storage_postgres sweeps_advice
  commands_manual recovery_own_checkpoints sweeps_matrix_histories
  sweeps_random_walk t1010_plan t1015_init
  t1145_logs_sweep t1150_failures t3000_chaos t3100_replay t3200_retry t3400_explain
  t3500_checkpoint t3700_away t3800_full_disk t3900_fixtures t4115_tables t4116_round_trip
  t4120_samplers t6010_python_env t6020_environments t6030_containers t6100_artifacts t6110_projects
  t6200_packages t6210_git t6500_metric_files t6520_output t6530_sklearn t7110_history t7200_inside
  t7400_import t7510_export_mlflow teams_approvals teams_hidden teams_machines teams_references
  test_analysis_importance test_engine_fair test_sampler_contract test_sampler_history
  test_samplers_relate test_samplers_tpe_failures test_source test_store_search test_transport
  tidy_headers_alone web_lineage web_monitoring web_teams web_ui workflows_check_step
  workflows_lineage workflows_outputs workflows_promotion workflows_reruns
  PROPERTIES COST 500 LABELS slow)
