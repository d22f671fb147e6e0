/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_models.c – `winnow models`: the table of its subcommands, and those that change
 * the model registry. Each change is one request to an MLflow registry endpoint. */
#include "cli/io/io.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/sys/fsx.h"
#include "cli/mlflow/models.h"
#include "serving/registry/registry.h"
#include "store/store.h"

/* As in cmd_look.c. */
#define ANSWER_BYTES_MAX ((size_t)512 * 1024 * 1024)

/* Creates a missing home if what is added can exist without one: files or a URI. A
 * mistyped path leaves nothing behind. */
static enum err_code create_home(const struct models *models, struct err *err)
{
    AUTO_MODEL_FILES struct model_files files = { .all = {} };
    const struct where *where = &models->where;
    const char *from = models->args[1];
    const char *path = model_path(from) != NULL ? model_path(from) : from;
    bool is_files = model_path(from) != NULL || fsx_exists(from);
    bool is_uri = strstr(from, "://") != NULL;
    struct store *store = NULL;
    if (models->args_len > 2 || (!is_files && !is_uri)
        || where_check_home(where, NULL) != ERR_NOTFOUND) {
        return ERR_OK;
    }
    if ((is_files && model_files_find(path, where->warn, &files, err) != ERR_OK)
        || where_prepare_home(where, err) != ERR_OK
        || fsx_mkdirs(where->home, 0700, err) != ERR_OK) {
        return err->code;
    }
    enum err_code code = store_open(where->home, &store, err);
    if (code == ERR_OK) {
        store_close(store);
    }
    return code == ERR_LOCKED ? ERR_OK : code; /* another command was faster */
}

static enum err_code models_add(struct models *models, struct err *err)
{
    struct model_ref ref = { .name = models->args[0] };
    const struct model_add add = { .where = &models->where,
                                   .look = models->look,
                                   .name = ref.name,
                                   .from = models->args[1],
                                   .path =
                                       models->args_len > 2 ? models->args[2] : NULL,
                                   .description = models->opts->values[OPT_MESSAGE] };
    enum err_code code = model_add_version(&add, &ref.version, err);
    return code == ERR_OK ? models_tell(models, &ref, "added", err) : code;
}

/* ---- stages ---- */

static enum err_code stage(struct models *models, struct err *err)
{
    return models_move(models, EP_VERSION_STAGE, err);
}

static enum err_code request(struct models *models, struct err *err)
{
    return models_move(models, EP_REQUEST_CREATE, err);
}

static enum err_code approve(struct models *models, struct err *err)
{
    return models_move(models, EP_REQUEST_APPROVE, err);
}

static enum err_code reject(struct models *models, struct err *err)
{
    return models_move(models, EP_REQUEST_REJECT, err);
}

static enum err_code withdraw(struct models *models, struct err *err)
{
    return models_move(models, EP_REQUEST_WITHDRAW, err);
}

/* ---- aliases, tags, descriptions and names ---- */

/* --unset NAME of aliases or tags. */
static enum err_code unset(struct models *models,
                           const struct model_ref *ref,
                           enum endpoint_id id,
                           const char *field,
                           struct err *err)
{
    const struct opts *opts = models->opts;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < opts->repeats_len && code == ERR_OK; i++) {
        AUTO_JSON json_t *request = model_ref_args(ref);
        json_put_str(request, field, opts->repeats[i].value);
        code = models_change(models, id, request, err);
    }
    return code;
}

static enum err_code check_changes(const struct models *models, struct err *err)
{
    return models->args_len > 1 || models->opts->repeats_len > 0
               ? ERR_OK
               : err_set(err, ERR_USAGE,
                         "nothing to change: specify a value to set, or --unset NAME");
}

static enum err_code alias(struct models *models, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    bool sets = models->args_len > 1;
    enum err_code code = check_changes(models, err);
    if (code != ERR_OK) {
        return code;
    }
    code = sets ? model_find_version(models->look, models->args[0], &ref, err)
                : model_find(models->look, models->args[0], &ref, err);
    for (size_t i = 1; i < models->args_len && code == ERR_OK; i++) {
        AUTO_JSON json_t *request = model_ref_args(&ref);
        json_put_str(request, "alias", models->args[i]);
        code = models_change(models, EP_ALIAS_SET, request, err);
    }
    if (code == ERR_OK) {
        code = unset(models, &ref, EP_ALIAS_DELETE, "alias", err);
    }
    AUTO_FREE char *what =
        sets ? mem_printf("is now %s@%s", ref.name, models->args[1])
             : mem_printf("no longer has the alias %s", models->opts->repeats[0].value);
    return code == ERR_OK ? models_tell(models, &ref, what, err) : code;
}

static enum err_code tag(struct models *models, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    enum err_code code = check_changes(models, err);
    for (size_t i = 1; i < models->args_len && code == ERR_OK; i++) {
        if (strchr(models->args[i], '=') == NULL) {
            code = err_set(err, ERR_USAGE, "'%.100s': expected KEY=VALUE",
                           models->args[i]);
        }
    }
    if (code == ERR_OK) {
        code = model_find(models->look, models->args[0], &ref, err);
    }
    bool whole = ref.version == 0;
    for (size_t i = 1; i < models->args_len && code == ERR_OK; i++) {
        size_t equals = str_chr(str_from(models->args[i]), '=');
        AUTO_FREE char *key = mem_strndup(models->args[i], equals);
        AUTO_JSON json_t *request = model_ref_args(&ref);
        json_put_str(request, "key", key);
        json_put_str(request, "value", models->args[i] + equals + 1);
        code = models_change(models, whole ? EP_MODEL_SET_TAG : EP_VERSION_SET_TAG,
                             request, err);
    }
    if (code == ERR_OK) {
        code = unset(models, &ref, whole ? EP_MODEL_DELETE_TAG : EP_VERSION_DELETE_TAG,
                     "key", err);
    }
    return code == ERR_OK ? models_tell(models, &ref, "tagged", err) : code;
}

static enum err_code describe(struct models *models, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    enum err_code code = model_find(models->look, models->args[0], &ref, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_JSON json_t *request = model_ref_args(&ref);
    json_put_str(request, "description", models->args[1]);
    code = models_change(models, ref.version != 0 ? EP_VERSION_UPDATE : EP_MODEL_UPDATE,
                         request, err);
    return code == ERR_OK ? models_tell(models, &ref, "described", err) : code;
}

static enum err_code rename_model(struct models *models, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    if (model_find(models->look, models->args[0], &ref, err) != ERR_OK) {
        return err->code;
    }
    if (ref.version != 0) {
        return err_set(
            err, ERR_USAGE,
            "cannot rename a single version: to rename the model, specify '%.100s'",
            ref.name);
    }
    AUTO_JSON json_t *request = model_ref_args(&ref);
    json_put_str(request, "new_name", models->args[1]);
    enum err_code code = models_change(models, EP_MODEL_RENAME, request, err);
    AUTO_FREE char *what = mem_printf("was renamed from %s", ref.name);
    struct model_ref renamed = { .name = models->args[1] };
    return code == ERR_OK ? models_tell(models, &renamed, what, err) : code;
}

/* ---- rm ---- */

static enum err_code rm(struct models *models, struct err *err)
{
    AUTO_MODEL struct model_ref ref = { .model = NULL };
    if (model_find(models->look, models->args[0], &ref, err) != ERR_OK
        || model_check_unused(models->look, &ref, models->args[0], err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *request = model_ref_args(&ref);
    enum err_code code = models_change(
        models, ref.version != 0 ? EP_VERSION_DELETE : EP_MODEL_DELETE, request, err);
    if (code == ERR_OK && models->format == OUTPUT_TABLE) {
        return models_tell(models, &ref, "removed", err);
    }
    if (code == ERR_OK) {
        output_object(request, models->format, &models->out);
    }
    return code;
}

/* ---- check ---- */

/* A check runs trials, and opens the home itself. */
static enum err_code check(struct models *models, struct err *)
{
    look_close(models->look);
    models->look = NULL;
    models->status = cmd_check(models->opts);
    return ERR_OK;
}

static enum err_code importance(struct models *models, struct err *)
{
    look_close(mem_take(&models->look));
    models->status = cmd_feature_importance(models->opts);
    return ERR_OK;
}

/* ---- dispatch ---- */

/* The `data` of a subcommand. */
struct action {
    enum err_code (*fn)(struct models *models, struct err *err);
};

static enum err_code unknown_subcommand(const char *name, struct err *err)
{
    return subcommand_nearest(&cli_models, name) != NULL
               ? subcommand_unknown(&cli_models, name, err)
               : err_set(err, ERR_USAGE,
                         "models: unknown subcommand '%.60s', see winnow models "
                         "--help; to show a model, run winnow models show %.60s",
                         name, name);
}

static enum err_code run_subcommand(struct models *models, struct err *err)
{
    const struct opts *opts = models->opts;
    const char *name = opts->args_len > 0 ? opts->args[0] : "ls";
    const struct verb *sub = subcommand_find(&cli_models, name);
    if (sub == NULL) {
        return unknown_subcommand(name, err);
    }
    if (subcommand_check(sub, opts, err) != ERR_OK) {
        return err->code;
    }
    if (sub->fn != NULL) { /* `image`, whose -o is a file and which needs no home */
        models->status = sub->fn(opts);
        return ERR_OK;
    }
    const struct action *action = sub->data;
    if (output_format_get(opts, &models->format, err) != ERR_OK
        || (action->fn == models_add && create_home(models, err) != ERR_OK)
        || look_open(&models->where, &models->look, err) != ERR_OK) {
        return err->code;
    }
    return action->fn(models, err);
}

static int cmd_models(const struct opts *opts)
{
    struct models models = { .opts = opts,
                             .args = opts->args + 1,
                             .args_len = opts->args_len > 0 ? opts->args_len - 1 : 0,
                             .out = STRBUF_INIT(ANSWER_BYTES_MAX) };
    struct err err = {};
    where_resolve(opts, &models.where);
    enum err_code code = run_subcommand(&models, &err);
    int status = code == ERR_OK ? output_flush_as(&models.out, models.format)
                                : output_fail(&err);
    status = status == 0 ? models.status : status;
    strbuf_fini(&models.out);
    look_close(models.look);
    return status;
}

/* clang-format off */
#define ACTION(function) .data = &(const struct action){ function }
#define TRIAL_OPTIONS QUERY_OPTIONS, OPT_DATA, OPT_LABEL, OPT_QUIET
#define EVALUATE_GROUP { "evaluation options", OPTS(OPT_ENV, OPT_HTTP, EVALUATE_OPTIONS) }
#define SEARCH_HELP { OPT_FILTER, "filter, such as \"name LIKE 'digits%'\"" }, \
                    { OPT_ORDER_BY, "sort order, such as 'name desc'" }
#define COMMENT_HELP { OPT_MESSAGE, "comment on the request" }
#define VERSION_TEXT \
    "VERSION is digits/3, digits/latest, digits/Production (the newest in that stage)\n" \
    "or digits@ALIAS.\n"
#define VERSION_SEARCH_TEXT \
    "--filter and --order-by accept name, tags.KEY, run_id, source_path and\n" \
    "version_number.\n"

static const struct verb subcommands[] = {
    { "models ls", ACTION(models_list), .synonyms = "list search",
      .options = OPTS(QUERY_OPTIONS, SEARCH_OPTIONS), .says = { SEARCH_HELP },
      .summary = "List the registered models (the default)",
      .text = "--filter and --order-by accept name and tags.KEY.\n" },
    { "models show", ACTION(models_show), .synonyms = "get",
      .args = "MODEL", .args_min = 1, .args_max = 1,
      .options = OPTS(QUERY_OPTIONS, SEARCH_OPTIONS), .says = { SEARCH_HELP },
      .summary = "Show a model and its versions, or one version",
      .text = VERSION_SEARCH_TEXT,
      .example = "  winnow models show digits@champion\n" },
    { "models versions", ACTION(models_versions), .args = "[MODEL]", .args_max = 1,
      .options = OPTS(QUERY_OPTIONS, SEARCH_OPTIONS), .says = { SEARCH_HELP },
      .summary = "Search the versions of one model or of all",
      .text = VERSION_SEARCH_TEXT },
    { "models add", ACTION(models_add), .synonyms = "register create new",
      .args = "MODEL DIR|RUN [PATH]", .args_min = 2, .args_max = 3,
      .options = OPTS(QUERY_OPTIONS, OPT_MESSAGE),
      .says = { { OPT_MESSAGE, "description of the new version" } },
      .summary = "Register a directory or a run's artifact as a model's next version",
      .text = "DIR contains an MLmodel file, or is an XGBoost, LightGBM or CatBoost model file.\n"
              "RUN is a run, or the URI of an external model, such as s3://…; without PATH, the\n"
              "run must have exactly one MLflow model. An ambiguous argument is read as a run;\n"
              "write ./DIR for the directory.\n",
      .example = "  winnow models add digits last/17 model -m 'more trees'\n"
                 "  winnow models add digits ./model\n" },
    { "models alias", ACTION(alias),
      .args = "VERSION ALIAS…", .args_min = 1, .args_max = OPT_ARGS_MAX,
      .options = OPTS(QUERY_OPTIONS, OPT_UNSET),
      .says = { { OPT_UNSET, "remove an alias (repeatable)", "ALIAS" } },
      .summary = "Set or remove aliases",
      .text = VERSION_TEXT,
      .example = "  winnow models alias digits/latest champion\n"
                 "  winnow models alias digits --unset champion\n" },
    { "models tag", ACTION(tag), .synonyms = "label set",
      .args = "MODEL TAG=VALUE…", .args_min = 1, .args_max = OPT_ARGS_MAX,
      .options = OPTS(QUERY_OPTIONS, OPT_UNSET),
      .says = { { OPT_UNSET, "remove a tag (repeatable)", "TAG" } },
      .summary = "Set or remove tags of a model or version",
      .example = "  winnow models tag digits/3 team=vision\n" },
    { "models describe", ACTION(describe), .synonyms = "annotate",
      .args = "MODEL TEXT", .args_min = 2, .args_max = 2, .options = OPTS(QUERY_OPTIONS),
      .summary = "Set the description of a model or version" },
    { "models stage", ACTION(stage), .synonyms = "transition promote move",
      .args = "VERSION STAGE", .args_min = 2, .args_max = 2,
      .options = OPTS(QUERY_OPTIONS, OPT_ARCHIVE),
      .summary = "Move a version to None, Staging, Production or Archived",
      .text = VERSION_TEXT,
      .example = "  winnow models stage digits/3 Production --archive\n" },
    { "models check", ACTION(check), .synonyms = "evaluate test",
      .args = "VERSION", .args_min = 1, .args_max = 1,
      .options = OPTS(TRIAL_OPTIONS, OPT_AGAINST, OPT_REQUIRE, OPT_ALIAS),
      .groups = { { "monitoring options", OPTS(OPT_SERVED, OPT_LABELS, OPT_ID) }, EVALUATE_GROUP },
      .summary = "Evaluate a version on labelled data",
      .text = "Evaluates the version on --data, as a trial. With --served and --labels, it\n"
              "measures the version's monitored predictions instead. The exit status is 1 if a\n"
              "--require condition fails, and 3 if the alias awaits approval.\n\n"
              "The metrics are accuracy, balanced_accuracy, f1, precision, recall, roc_auc,\n"
              "average_precision and log_loss, or rmse, mae and r2, and always rows and\n"
              "rejected. With --served, label_coverage is the share of rows with a label.\n",
      .example = "  winnow models check digits/7 --data held-out.csv --against champion \\\n"
                 "    --require 'accuracy > champion + 0.002'\n"
                 "  winnow models check digits@champion --served 30d --labels labels.csv\n" },
    { "models importance", ACTION(importance), .synonyms = "explain",
      .args = "VERSION", .args_min = 1, .args_max = 1,
      .options = OPTS(TRIAL_OPTIONS, PERMUTATION_OPTIONS), .groups = { EVALUATE_GROUP },
      .says = { { OPT_METRIC, "metric for importance (default: rmse, log_loss or accuracy)" },
                { OPT_REPEATS, "shuffles of each column (default 5)" },
                { OPT_SEED, "random seed of the shuffles and the sample (default 0)" },
                { OPT_TASK, "classification or regression (default: detected)" } },
      .summary = "Rank a version's input columns by permutation importance",
      .text = "Measures how much a metric worsens when each column of --data is shuffled. This\n"
              "runs as a trial.\n",
      .example = "  winnow models importance digits/7 --data held-out.csv\n" },
    { "models drift", ACTION(models_drift), .synonyms = "monitor watch",
      .args = "MODEL [WINDOW]", .args_min = 1, .args_max = 2,
      .options = OPTS(QUERY_OPTIONS, OPT_LIMIT, OPT_REQUIRE),
      .says = { { OPT_LIMIT, "list the last N windows" }, ALERT_REQUIRE_HELP },
      .summary = "Report drift in the rows that a model has served",
      .text = "Compares the newest monitoring window, or WINDOW, with the data of `winnow models\n"
              "check`. The exit status is 1 for drift, and 3 if there are too few rows.\n",
      .example = "  winnow models drift digits@champion --require 'missing < 0.01'\n" },
    { "models image", .fn = cmd_image, .synonyms = "build-docker",
      .args = "VERSION --base PATH -o FILE.tar", .args_min = 1, .args_max = 1,
      .options = OPTS(QUERY_OPTIONS, OPT_BASE, OPT_PYTHON_ENV, OPT_IMAGE),
      .says = { { OPT_OUTPUT, "the tar file to write", "FILE" },
                { OPT_IMAGE, "name of the image (default: localhost/MODEL)", "NAME[:TAG]" } },
      .summary = "Write a container image, and print its Kubernetes Deployment",
      .text = VERSION_TEXT,
      .example = "  winnow models image digits@champion --base base.tar -o digits.tar\n" },
    { "models protect", ACTION(models_protect), .synonyms = "lock",
      .args = "MODEL STAGE|ALIAS… --by WHO", .args_min = 2, .args_max = OPT_ARGS_MAX,
      .options = OPTS(QUERY_OPTIONS, OPT_BY, OPT_APPROVALS, OPT_ALLOW_UNPINNED),
      .summary = "Reserve stages or aliases for certain users and groups",
      .text = "Other users can then propose a version with `winnow models request`.\n",
      .example = "  winnow models protect digits champion Production --by @leads --approvals 2\n" },
    { "models unprotect", ACTION(models_unprotect), .synonyms = "unlock",
      .args = "MODEL STAGE|ALIAS…", .args_min = 2, .args_max = OPT_ARGS_MAX,
      .options = OPTS(QUERY_OPTIONS), .summary = "Remove the protection of stages or aliases" },
    { "models protections", ACTION(models_protections), .args = "[MODEL]", .args_max = 1,
      .options = OPTS(QUERY_OPTIONS), .summary = "List the protected stages and aliases" },
    { "models request", ACTION(request), .synonyms = "ask",
      .args = "VERSION STAGE|ALIAS", .args_min = 2, .args_max = 2,
      .options = OPTS(QUERY_OPTIONS, OPT_MESSAGE), .says = { COMMENT_HELP },
      .summary = "Request a stage or alias for a version",
      .text = "Write a new alias as @ALIAS.\n",
      .example = "  winnow models request digits/7 champion -m 'better recall'\n" },
    { "models approve", ACTION(approve),
      .args = "VERSION STAGE|ALIAS", .args_min = 2, .args_max = 2,
      .options = OPTS(QUERY_OPTIONS, OPT_MESSAGE, OPT_ARCHIVE), .says = { COMMENT_HELP },
      .summary = "Approve a request for a stage or alias" },
    { "models reject", ACTION(reject), .synonyms = "deny",
      .args = "VERSION STAGE|ALIAS", .args_min = 2, .args_max = 2,
      .options = OPTS(QUERY_OPTIONS, OPT_MESSAGE), .says = { COMMENT_HELP },
      .summary = "Reject a request for a stage or alias" },
    { "models withdraw", ACTION(withdraw), .synonyms = "cancel",
      .args = "VERSION STAGE|ALIAS", .args_min = 2, .args_max = 2,
      .options = OPTS(QUERY_OPTIONS, OPT_MESSAGE), .says = { COMMENT_HELP },
      .summary = "Withdraw your own request" },
    { "models requests", ACTION(models_requests), .synonyms = "approvals",
      .args = "[MODEL]", .args_max = 1, .options = OPTS(QUERY_OPTIONS),
      .summary = "List the open requests" },
    { "models rename", ACTION(rename_model), .synonyms = "mv",
      .args = "MODEL NAME", .args_min = 2, .args_max = 2, .options = OPTS(QUERY_OPTIONS),
      .summary = "Rename a model" },
    { "models rm", ACTION(rm), .synonyms = "remove delete del",
      .args = "MODEL", .args_min = 1, .args_max = 1, .options = OPTS(QUERY_OPTIONS),
      .summary = "Delete a model or version" },
    { "models log", ACTION(models_log), .synonyms = "history events",
      .args = "[MODEL]", .args_max = 1, .options = OPTS(QUERY_OPTIONS, OPT_LIMIT, OPT_PAGE),
      .summary = "Show the audit log of one model or of all" },
};

const struct verb cli_models = {
    .name = "models", .fn = cmd_models, .args = "[SUBCOMMAND …]", .args_max = OPT_ARGS_MAX,
    .options = OPTS(QUERY_OPTIONS, SEARCH_OPTIONS), .says = { SEARCH_HELP },
    SUBCOMMANDS(subcommands),
    .summary = "Manage the model registry: versions, aliases and stages",
    .text = "The subcommands take a MODEL, which is a name such as digits or a VERSION.\n"
            VERSION_TEXT,
    .example = "  winnow models add digits last/best\n"
               "  winnow models alias digits/latest champion\n",
};
/* clang-format on */
