/* SPDX-License-Identifier: Apache-2.0 */
/* serving_commands.h – the entries of the model commands in the table of commands.c,
 * which defines the option lists TARGET, QUERY and SEARCH. */
#ifndef CLI_SERVING_COMMANDS_H
#define CLI_SERVING_COMMANDS_H

#include "cli/io/cmd.h"
#include "cli/io/table_options.h"

#define EVALUATE_OPTIONS                                                               \
    OPT_TASK, OPT_POS_LABEL, OPT_CLASSES, OPT_PARAMS, OPT_BATCH, TABLE_OPTIONS
#define CHECK_OPTIONS                                                                  \
    OPT_DATA, OPT_LABEL, OPT_AGAINST, OPT_REQUIRE, OPT_ALIAS, OPT_ENV, OPT_HTTP,       \
        OPT_SERVED, OPT_LABELS, OPT_ID, OPT_QUIET, EVALUATE_OPTIONS

/* clang-format off */
#define MODELS_COMMAND \
    { .name = "models", .fn = cmd_models, .args = "[COMMAND …]", .args_max = OPT_ARGS_MAX, \
      .options = OPTS(QUERY, SEARCH, OPT_MESSAGE, OPT_ARCHIVE, OPT_UNSET, OPT_BY, \
                      OPT_BASE, OPT_PYTHON_ENV, OPT_IMAGE, \
                      OPT_APPROVALS, OPT_ALLOW_UNPINNED, CHECK_OPTIONS, \
                      PERMUTATION_OPTIONS), \
      .says = { { OPT_UNSET, "remove an alias or tag (repeatable)" }, \
                { OPT_METRIC, "metric for importance (default: rmse, log_loss or accuracy)" }, \
                { OPT_REPEATS, "shuffles of each column (default 5)" }, \
                { OPT_SEED, "random seed of the shuffles and the sample (default 0)" }, \
                { OPT_IMAGE, "name of the image (default: localhost/MODEL)", "NAME[:TAG]" }, \
                { OPT_FILTER, "filter, such as \"name LIKE 'digits%'\"" }, \
                { OPT_ORDER_BY, "sort order, such as 'name desc'" } }, \
      .summary = "Manage the model registry: versions, aliases and stages", \
      .text = "Without COMMAND, lists the registered models.\n\n" \
              "  show MODEL              show a model and its versions, or one version\n" \
              "  versions [MODEL]        search the versions of one model or of all\n" \
              "  add NAME DIR            register a model directory as the next version\n" \
              "  add NAME RUN [PATH]     register a run's artifact as the next version\n" \
              "  alias VERSION ALIAS…    set aliases; remove one with --unset ALIAS\n" \
              "  tag MODEL KEY=VALUE…    tag a model or version; remove one with --unset KEY\n" \
              "  describe MODEL TEXT     set the description of a model or version\n" \
              "  stage VERSION STAGE     move to None, Staging, Production or Archived\n" \
              "  check VERSION           evaluate a version on --data, as a trial; the exit\n" \
              "                          status is 1 if a --require condition fails, and 3 if\n" \
              "                          the alias awaits approval; with --served and --labels,\n" \
              "                          measure its monitored predictions instead\n" \
              "  importance VERSION      rank the model's input columns by the loss of a metric\n" \
              "                          when each is shuffled in --data, as a trial\n" \
              "  drift MODEL [WINDOW]    compare the newest monitoring window, or that one, with\n" \
              "                          the data of check; the exit status is 1 for drift and 3\n" \
              "                          for too few rows to tell; -n N lists the last windows\n" \
              "  image VERSION           write a container image on --base to -o FILE.tar,\n" \
              "                          and print its Kubernetes Deployment\n" \
              "  protect MODEL NAME…     reserve aliases or stages for those named with --by\n" \
              "  unprotect MODEL NAME…   lift such protections\n" \
              "  protections [MODEL]     list them\n" \
              "  request VERSION NAME    request a stage or alias; a new alias is @ALIAS\n" \
              "  approve VERSION NAME    approve such a request\n" \
              "  reject VERSION NAME     reject such a request\n" \
              "  withdraw VERSION NAME   withdraw your own request\n" \
              "  requests [MODEL]        list the open requests\n" \
              "  rename MODEL NAME       rename a model\n" \
              "  rm MODEL                delete a model or version\n" \
              "  log [NAME]              show the audit log\n\n" \
              "MODEL is a name or a version: digits/3, digits/latest, digits/Production (the\n" \
              "newest in that stage) or digits@ALIAS. RUN is a run, or the URI of an external\n" \
              "model, such as s3://…; without PATH, the run must have exactly one MLflow model.\n" \
              "DIR contains an MLmodel file, or is an XGBoost, LightGBM or CatBoost model file.\n" \
              "An ambiguous argument is read as a run; write ./DIR for the directory.\n\n" \
              "The metrics of check are accuracy, balanced_accuracy, f1, precision, recall,\n" \
              "roc_auc, average_precision and log_loss, or rmse, mae and r2, and always rows\n" \
              "and rejected. With --served, label_coverage is the share of rows with a label.\n\n" \
              "--filter and --order-by accept name and tags.KEY, and for versions also run_id,\n" \
              "source_path and version_number.\n", \
      .example = "  winnow models add digits last/17 model -m 'more trees'\n" \
                 "  winnow models add digits ./model\n" \
                 "  winnow models alias digits/latest champion\n" \
                 "  winnow models check digits/7 --data held-out.csv --against champion \\\n" \
                 "    --require 'accuracy > champion + 0.002'\n" \
                 "  winnow models importance digits/7 --data held-out.csv\n" \
                 "  winnow models drift digits@champion --require 'missing < 0.01'\n" \
                 "  winnow models check digits@champion --served 30d --labels labels.csv\n" \
                 "  winnow models protect digits champion Production --by @leads --approvals 2\n" \
                 "  winnow models show digits@champion\n" }

#define ALERT_OPTIONS OPT_REQUIRE, OPT_NOTIFY_URL, OPT_NOTIFY_COMMAND, OPT_ON_DRIFT
#define ALERT_REQUIRE_HELP \
    { OPT_REQUIRE, "report drift for columns that fail EXPR, such as 'missing < 0.01'" }

#define SERVE_COMMAND \
    { .name = "serve", .fn = cmd_serve, .args = "MODEL", .args_min = 1, .args_max = 1, \
      .options = OPTS(TARGET, OPT_HTTP, OPT_HTTP_CERT, OPT_HTTP_KEY, \
                      OPT_HTTP_TOKEN_FILE, OPT_NO_AUTH, OPT_REPLICAS, OPT_TIMEOUT, OPT_ENV, \
                      OPT_WATCH, OPT_ID, OPT_KEEP, ALERT_OPTIONS, \
                      OPT_BATCH, OPT_WEB, OPT_ADDRESS, OFFER_OPTIONS, CACHE_OPTIONS, OPT_QUIET), \
      .says = { { OPT_HTTP, "address for prediction requests (default 127.0.0.1:5001)" }, \
                { OPT_SLOTS, "slots of the coordinator, if serve starts it (default: 2 per replica + 2)" }, \
                ALERT_REQUIRE_HELP }, \
      .summary = "Serve a model over HTTP for online inference", \
      .text = "The API is that of MLflow's scoring server: POST /invocations returns\n" \
              "predictions, and /ping, /version and /metrics report on the server. On Ctrl-C,\n" \
              "open requests are completed first.\n\n" \
              "MODEL is a registered model, such as digits@champion, digits/3 or\n" \
              "models:/digits/3, or a directory with an MLmodel file. The workers are trials of\n" \
              "a sweep named `serve-MODEL`. They run on the coordinator's agents, or in this\n" \
              "process if no coordinator is running or it exits. When an alias moves, the new\n" \
              "version takes over once it has predicted its input example, without failing any\n" \
              "request.\n", \
      .example = "  winnow serve digits@champion\n" \
                 "  winnow serve digits@champion --http 0.0.0.0:5001 --http-token-file token \\\n" \
                 "               --replicas 4\n" \
                 "  winnow serve digits@champion --watch 1d --id order\n" \
                 "  winnow serve ./model\n" }

#define SCORE_COMMAND \
    { .name = "score", .fn = cmd_score, .args = "MODEL [FILE]", .args_min = 1, .args_max = 2, \
      .options = OPTS(TARGET, OPT_OUTPUT, OPT_FORMAT, OPT_PARAMS, OPT_BATCH, OPT_KEEP_GOING, \
                      TABLE_OPTIONS, OPT_REPLICAS, OPT_TIMEOUT, OPT_WATCH_FILE, OPT_ID, OPT_KEEP, \
                      ALERT_OPTIONS, \
                      OPT_ENV, OPT_HTTP, OPT_ADDRESS, OFFER_OPTIONS, CACHE_OPTIONS, OPT_QUIET), \
      .says = { { OPT_OUTPUT, "output file (default: stdout)", "FILE" }, \
                { OPT_FORMAT, "output format: csv, tsv or jsonl" }, \
                { OPT_REPLICAS, "number of model workers (default: one per slot)" }, \
                { OPT_TIMEOUT, "timeout for each batch of rows (default 10min)" }, \
                ALERT_REQUIRE_HELP }, \
      .summary = "Run batch inference on a file of any size", \
      .text = "FILE is a CSV or TSV table or JSON lines; - or no FILE reads stdin. The output\n" \
              "has the input columns followed by `prediction`, or by one column per field if\n" \
              "predictions are objects. Its format is that of its extension (.csv, .tsv,\n" \
              ".jsonl) or of --format. If its name ends in .gz, it is compressed.\n\n" \
              "MODEL and the workers are as for `winnow serve`, with one worker per slot by\n" \
              "default. The output file appears only when it is complete. After Ctrl-C, a crash\n" \
              "or fixing an invalid row, the same command resumes where it stopped.\n", \
      .example = "  winnow score digits@champion rows.csv -o out.csv\n" \
                 "  winnow score ./model rows.csv --params '{\"output_margin\": true}' -o out.csv.gz\n" \
                 "  zcat rows.jsonl.gz | winnow score ./model --keep-going >out.jsonl\n" }

#define EVALUATE_COMMAND \
    { .name = "evaluate", .fn = cmd_evaluate, .hidden = true, .args = "FILE [COLUMN]", .args_min = 1, \
      .args_max = 2, .options = OPTS(OPT_TO, EVALUATE_OPTIONS, PERMUTATION_OPTIONS), \
      .summary = "Evaluate a model inside a trial of `winnow models check`" }

#define WORKER_COMMAND \
    { .name = "worker", .fn = cmd_worker, .hidden = true, .args = "DISPATCHER MODEL", .args_min = 2, \
      .args_max = 2, \
      .summary = "Run a model worker inside a trial of `winnow serve`" }
/* clang-format on */

#endif
