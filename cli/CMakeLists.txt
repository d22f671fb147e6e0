# SPDX-License-Identifier: Apache-2.0
# Everything but main.c is a library, so that tests can link it.
add_library(cli STATIC
  answers/answers.c
  answers/cmd_failures.c
  answers/cmd_importance.c
  ask/ask_tell.c
  check/check_print.c
  check/check_trial.c
  check/cmd_check.c
  check/cmd_evaluate.c
  check/evaluate.c
  check/held_out.c
  chaos/chaos_audit.c
  chaos/chaos_disk.c
  chaos/chaos_faults.c
  chaos/chaos_proc.c
  chaos/chaos_record.c
  chaos/chaos_relay.c
  chaos/chaos_run.c
  chaos/chaos_trial.c
  io/cell_text.c
  cmd_agent.c
  cmd_agents.c
  cmd_artifacts.c
  ask/cmd_ask_tell.c
  chaos/cmd_chaos.c
  cmd_coordinator.c
  cmd_compare.c
  cmd_doctor.c
  cmd_edit.c
  cmd_explain.c
  cmd_export.c
  cmd_backup.c
  cmd_gc.c
  cmd_inside.c
  cmd_keygen.c
  cmd_logs.c
  offload/cmd_offload.c
  offload/offload.c
  cmd_look.c
  mlflow/cmd_models.c
  cmd_plan.c
  cmd_project.c
  cmd_points.c
  pool/cmd_pool.c
  cmd_replay.c
  again/cmd_confirm.c
  again/cmd_reproduce.c
  cmd_retry.c
  cmd_runs.c
  cmd_submit.c
  cmd_version.c
  io/csv.c
  io/csv_cell.c
  io/http_token.c
  complete/cmd_complete.c
  complete/place.c
  complete/stored.c
  curves_file.c
  editor.c
  explain_text.c
  file_doubts.c
  follow.c
  mlflow/check_tags.c
  mlflow/export_mlflow.c
  git.c
  git_fetch.c
  helper_path.c
  mlflow/import_files.c
  mlflow/import_mlflow.c
  mlflow/import_registry.c
  mlflow/import_runs.c
  io/json_rows.c
  io/access.c
  io/access_watch.c
  io/folder_home.c
  jobs/job.c
  jobs/task.c
  join/cmd_invite.c
  join/joining.c
  keep_project.c
  end_signals.c
  pool/coordinator_job.c
  pool/launch.c
  pool/local_pool.c
  in_process.c
  local_run.c
  log_view.c
  manual/cmd_manual.c
  manual/man_page.c
  again/metric_diff.c
  mlflow/model_files.c
  mlflow/models_add.c
  mlflow/model_ref.c
  mlflow/models_look.c
  mlflow/models_shape.c
  offer.c
  pool/pool_text.c
  pool/waiting.c
  io/opt.c
  io/output.c
  io/pages.c
  plan_rungs.c
  plot/chart.c
  plot/cmd_plot.c
  plot/param_axis.c
  plot/plot_bars.c
  plot/plot_contour.c
  plot/plot_curves.c
  plot/plot_front.c
  plot/plot_history.c
  plot/plot_slice.c
  plot/scale.c
  plot/text_cells.c
  plot/trials.c
  plan_simulate.c
  param_cell.c
  point_columns.c
  points_file.c
  progress.c
  project_check.c
  project_send.c
  project_source.c
  spec_file.c
  report/cmd_report.c
  run/attach.c
  run/background.c
  run/cmd_coordinator_job.c
  run/cmd_move_home.c
  run/cmd_run.c
  run/cmd_steer.c
  run/resume.c
  run/start.c
  serve/cmd_serve.c
  serve/cmd_worker.c
  serve/example.c
  serve/keeper.c
  serve/lab.c
  serve/model_folder.c
  serve/note.c
  serve/prometheus.c
  serve/service.c
  serve/workers.c
  start/cmd_convert.c
  start/cmd_init.c
  start/command_draft.c
  start/convert_nni.c
  start/convert_wandb.c
  start/draft.c
  start/entry_point.c
  start/find.c
  start/foreign.c
  start/guess.c
  start/help_about.c
  start/help_hydra.c
  start/help_text.c
  start/help_usage.c
  start/passed.c
  start/program.c
  start/settings.c
  start/source.c
  start/source_objective.c
  start/spread.c
  start/sweep_check.c
  mlflow/tracker.c
  tables/ending.c
  tables/layout.c
  tables/list.c
  tables/note.c
  tables/pager.c
  tables/run_tree.c
  tables/table.c
  top/canvas.c
  top/cmd_top.c
  top/failures.c
  top/fetch.c
  top/glyphs.c
  top/course.c
  top/layout.c
  top/model.c
  top/news.c
  top/plot.c
  top/screen.c
  top/view.c
  top/view_trial.c
  top/view_trials.c
  try/cmd_try.c
  try/origin.c
  try/try_text.c
  ask/told_values.c
  io/upload.c
  score/answer.c
  score/cmd_score.c
  score/course.c
  score/row_columns.c
  score/flow.c
  score/form.c
  score/journal.c
  score/object_rows.c
  score/pace.c
  score/piece.c
  score/predictions.c
  score/reader.c
  score/table_rows.c
  score/titles.c
  score/writer.c
  verbs.c
  io/shell_word.c
  io/run_origins.c
  io/where.c)
# The schema version is the number of migrations.
file(GLOB migrations CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/store/migrations/*.sql")
list(LENGTH migrations schema_version)
target_compile_definitions(cli PRIVATE
  WINNOW_VERSION="${PROJECT_VERSION}"
  WINNOW_STORE_SCHEMA=${schema_version}
  WINNOW_ZMQ_VERSION="${zmq_VERSION}"
  WINNOW_SQLITE_VERSION="${sqlite_VERSION}"
  WINNOW_PROTOBUF_C_VERSION="${protobuf_c_VERSION}"
  WINNOW_SODIUM_VERSION="${sodium_VERSION}")
# statfs of doctor, RLIMIT_NPROC and window sizes are not in POSIX.
set_source_files_properties(cmd_doctor.c tables/pager.c PROPERTIES COMPILE_DEFINITIONS _DEFAULT_SOURCE)
target_link_libraries(cli PUBLIC base base_sys core samplers pruners store mlflow proto packages agent
  store_verify coordinator client serving_measure serving_worker
  $<TARGET_PROPERTY:PkgConfig::ncurses,INTERFACE_LINK_LIBRARIES>)
# Its flags switch on more of the C library than the rest is written for.
set_source_files_properties(top/screen.c PROPERTIES
  COMPILE_OPTIONS "$<TARGET_PROPERTY:PkgConfig::ncurses,INTERFACE_COMPILE_OPTIONS>"
  INCLUDE_DIRECTORIES "$<TARGET_PROPERTY:PkgConfig::ncurses,INTERFACE_INCLUDE_DIRECTORIES>")
set_source_files_properties(top/glyphs.c PROPERTIES COMPILE_DEFINITIONS _XOPEN_SOURCE=700)

add_executable(winnow main.c)
target_link_libraries(winnow PRIVATE cli)
# As an installation has them in share/winnow/pools.
file(CREATE_LINK "${PROJECT_SOURCE_DIR}/packaging/pools" "${PROJECT_BINARY_DIR}/pools" SYMBOLIC)
# The agent starts the helper that lies beside the program.
add_dependencies(winnow winnow-trial)
