/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_models.c – `winnow models`: the model registry.
 *
 * Owns the table of its words and those words that change something. Each change is one
 * request of MLflow's registry, made by whoever holds the home. Does not know how
 * models are kept. */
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
    AUTO_MODEL_FILES struct model_files files = { .all = { 0 } };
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

/* ---- names, tags, words ---- */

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

/* That runs trials, of which this room knows nothing. */
static enum err_code check(struct models *models, struct err *err)
{
    UNUSED(err);
    look_close(models->look);
    models->look = NULL;
    models->status = cmd_check(models->opts);
    return ERR_OK;
}

static enum err_code importance(struct models *models, struct err *err)
{
    UNUSED(err);
    look_close(mem_take(&models->look));
    models->status = cmd_feature_importance(models->opts);
    return ERR_OK;
}

/* ---- the words ---- */

#define SEARCH  OPT_FILTER, OPT_ORDER_BY, OPT_LIMIT, OPT_PAGE
#define IMAGE   OPT_BASE, OPT_PYTHON_ENV, OPT_IMAGE
#define PROTECT OPT_BY, OPT_APPROVALS, OPT_ALLOW_UNPINNED
#define CHECK                                                                          \
    OPT_DATA, OPT_LABEL, OPT_AGAINST, OPT_REQUIRE, OPT_ALIAS, OPT_ENV, OPT_HTTP,       \
        OPT_QUIET, OPT_TASK, OPT_POS_LABEL, OPT_CLASSES, OPT_PARAMS, OPT_BATCH,        \
        OPT_SERVED, OPT_LABELS, OPT_ID, TABLE_OPTIONS

struct word {
    const char *name;
    enum err_code (*fn)(struct models *models, struct err *err);
    const char *args; /* for messages */
    size_t args_min, args_max;
    const uint8_t *options; /* OPTS; beside where it looks and --output; NULL: none */
    const char *others;     /* what people say who come from elsewhere */
};

static const struct word words[] = {
    { "ls", models_list, "", 0, 0, OPTS(SEARCH), "list search" },
    { "show", models_show, "MODEL", 1, 1, OPTS(SEARCH), "get" },
    { "versions", models_versions, "[MODEL]", 0, 1, OPTS(SEARCH), "" },
    { "add", models_add, "NAME FOLDER | RUN [PATH]", 2, 3, OPTS(OPT_MESSAGE),
      "register create new" },
    { "check", check, "VERSION", 1, 1, OPTS(CHECK), "evaluate test" },
    { "importance", importance, "VERSION", 1, 1,
      OPTS(OPT_DATA,
           OPT_LABEL,
           OPT_ENV,
           OPT_HTTP,
           OPT_QUIET,
           OPT_TASK,
           OPT_POS_LABEL,
           OPT_CLASSES,
           OPT_PARAMS,
           OPT_BATCH,
           TABLE_OPTIONS,
           PERMUTATION_OPTIONS),
      "explain" },
    { "drift", models_drift, "MODEL [WINDOW]", 1, 2, OPTS(OPT_LIMIT, OPT_REQUIRE),
      "monitor watch" },
    { "image", NULL, "VERSION --base PATH -o FILE.tar", 1, 1, OPTS(IMAGE),
      "build-docker" },
    { "stage", stage, "VERSION STAGE", 2, 2, OPTS(OPT_ARCHIVE),
      "transition promote move" },
    { "request", request, "VERSION STAGE|ALIAS", 2, 2, OPTS(OPT_MESSAGE), "ask" },
    { "approve", approve, "VERSION STAGE|ALIAS", 2, 2, OPTS(OPT_MESSAGE, OPT_ARCHIVE),
      "" },
    { "reject", reject, "VERSION STAGE|ALIAS", 2, 2, OPTS(OPT_MESSAGE), "deny" },
    { "withdraw", withdraw, "VERSION STAGE|ALIAS", 2, 2, OPTS(OPT_MESSAGE), "cancel" },
    { "requests", models_requests, "[MODEL]", 0, 1, NULL, "approvals" },
    { "protect", models_protect, "MODEL STAGE|ALIAS… --by WHO", 2, OPT_ARGS_MAX,
      OPTS(PROTECT), "lock" },
    { "unprotect", models_unprotect, "MODEL STAGE|ALIAS…", 2, OPT_ARGS_MAX, NULL,
      "unlock" },
    { "protections", models_protections, "[MODEL]", 0, 1, NULL, "" },
    { "alias", alias, "VERSION ALIAS…", 1, OPT_ARGS_MAX, OPTS(OPT_UNSET), "" },
    { "tag", tag, "MODEL KEY=VALUE…", 1, OPT_ARGS_MAX, OPTS(OPT_UNSET), "label set" },
    { "describe", describe, "MODEL TEXT", 2, 2, NULL, "annotate" },
    { "rename", rename_model, "MODEL NAME", 2, 2, NULL, "mv" },
    { "rm", rm, "MODEL", 1, 1, NULL, "remove delete del" },
    { "log", models_log, "[NAME]", 0, 1, OPTS(OPT_LIMIT, OPT_PAGE), "history events" },
};

const char *models_word(size_t i)
{
    return i < ARRAY_LEN(words) ? words[i].name : NULL;
}

/* The word that `name` is a misspelling of, or that it means elsewhere; NULL: none. */
static const char *nearest_word(const char *name)
{
    const char *found = NULL;
    size_t len = strlen(name);
    size_t distance = 1 + (len < 3 ? 1 : len / 3); /* as str_nearest */
    for (size_t i = 0; i < ARRAY_LEN(words); i++) {
        AUTO_FREE char *all = mem_printf("%s %s", words[i].name, words[i].others);
        struct str rest = str_from(all);
        struct str one;
        while (str_split_next(&rest, ' ', &one)) {
            size_t here = one.len > 0 ? str_distance(str_from(name), one) : distance;
            found = here < distance ? words[i].name : found;
            distance = here < distance ? here : distance;
        }
    }
    return found;
}

static enum err_code unknown_word(const char *name, struct err *err)
{
    const char *near = nearest_word(name);
    return near != NULL
               ? err_set(err, ERR_USAGE,
                         "models: unknown subcommand '%.60s', did you mean '%s'?", name,
                         near)
               : err_set(err, ERR_USAGE,
                         "models: unknown subcommand '%.60s', see winnow models "
                         "--help; to show a model, run winnow models show %.60s",
                         name, name);
}

/* Checks that the command line has what the word takes. */
static enum err_code
check_word(const struct word *word, const struct opts *opts, struct err *err)
{
    size_t args_len = opts->args_len > 0 ? opts->args_len - 1 : 0;
    if (args_len < word->args_min || args_len > word->args_max) {
        return err_set(err, ERR_USAGE, "expected: winnow models %s %s", word->name,
                       word->args);
    }
    const uint8_t *all = OPTS(SEARCH, CHECK, IMAGE, PERMUTATION_OPTIONS, PROTECT,
                              OPT_MESSAGE, OPT_ARCHIVE, OPT_UNSET);
    for (; *all != OPT_NR; all++) {
        enum opt_id id = (enum opt_id) * all;
        if (opt_given(opts, id) && !opts_have(word->options, id)) {
            return err_set(err, ERR_USAGE, "models %s does not accept %s", word->name,
                           opt_name(id));
        }
    }
    return ERR_OK;
}

static enum err_code run_word(struct models *models, struct err *err)
{
    const struct opts *opts = models->opts;
    const char *name = opts->args_len > 0 ? opts->args[0] : "ls";
    const struct word *word = words;
    while (word < words + ARRAY_LEN(words) && strcmp(word->name, name) != 0) {
        word++;
    }
    if (word == words + ARRAY_LEN(words)) {
        return unknown_word(name, err);
    }
    if (check_word(word, opts, err) != ERR_OK) {
        return err->code;
    }
    if (strcmp(name, "image") == 0) { /* its -o is a file, and it needs no home */
        models->status = cmd_image(opts);
        return ERR_OK;
    }
    if (output_format_get(opts, &models->format, err) != ERR_OK
        || (word->fn == models_add && create_home(models, err) != ERR_OK)
        || look_open(&models->where, &models->look, err) != ERR_OK) {
        return err->code;
    }
    return word->fn(models, err);
}

static int cmd_models(const struct opts *opts)
{
    struct models models = { .opts = opts,
                             .args = opts->args + 1,
                             .args_len = opts->args_len > 0 ? opts->args_len - 1 : 0,
                             .out = STRBUF_INIT(ANSWER_BYTES_MAX) };
    struct err err = { 0 };
    where_resolve(opts, &models.where);
    enum err_code code = run_word(&models, &err);
    int status = code == ERR_OK ? output_flush_as(&models.out, models.format)
                                : output_fail(&err);
    status = status == 0 ? models.status : status;
    strbuf_fini(&models.out);
    look_close(models.look);
    return status;
}

/* clang-format off */
#define CHECK_OPTIONS                                                                  \
    OPT_DATA, OPT_LABEL, OPT_AGAINST, OPT_REQUIRE, OPT_ALIAS, OPT_ENV, OPT_HTTP,       \
        OPT_SERVED, OPT_LABELS, OPT_ID, OPT_QUIET, EVALUATE_OPTIONS

const struct verb cli_models = {
    .name = "models", .fn = cmd_models, .args = "[COMMAND …]", .args_max = OPT_ARGS_MAX,
    .options = OPTS(QUERY_OPTIONS, SEARCH_OPTIONS, OPT_MESSAGE, OPT_ARCHIVE, OPT_UNSET, OPT_BY,
                    OPT_BASE, OPT_PYTHON_ENV, OPT_IMAGE,
                    OPT_APPROVALS, OPT_ALLOW_UNPINNED, CHECK_OPTIONS,
                    PERMUTATION_OPTIONS),
    .says = { { OPT_UNSET, "remove an alias or tag (repeatable)" },
              { OPT_METRIC, "metric for importance (default: rmse, log_loss or accuracy)" },
              { OPT_REPEATS, "shuffles of each column (default 5)" },
              { OPT_SEED, "random seed of the shuffles and the sample (default 0)" },
              { OPT_IMAGE, "name of the image (default: localhost/MODEL)", "NAME[:TAG]" },
              { OPT_FILTER, "filter, such as \"name LIKE 'digits%'\"" },
              { OPT_ORDER_BY, "sort order, such as 'name desc'" } },
    .summary = "Manage the model registry: versions, aliases and stages",
    .text = "Without COMMAND, lists the registered models.\n\n"
            "  show MODEL              show a model and its versions, or one version\n"
            "  versions [MODEL]        search the versions of one model or of all\n"
            "  add NAME DIR            register a model directory as the next version\n"
            "  add NAME RUN [PATH]     register a run's artifact as the next version\n"
            "  alias VERSION ALIAS…    set aliases; remove one with --unset ALIAS\n"
            "  tag MODEL KEY=VALUE…    tag a model or version; remove one with --unset KEY\n"
            "  describe MODEL TEXT     set the description of a model or version\n"
            "  stage VERSION STAGE     move to None, Staging, Production or Archived\n"
            "  check VERSION           evaluate a version on --data, as a trial; the exit\n"
            "                          status is 1 if a --require condition fails, and 3 if\n"
            "                          the alias awaits approval; with --served and --labels,\n"
            "                          measure its monitored predictions instead\n"
            "  importance VERSION      rank the model's input columns by the loss of a metric\n"
            "                          when each is shuffled in --data, as a trial\n"
            "  drift MODEL [WINDOW]    compare the newest monitoring window, or that one, with\n"
            "                          the data of check; the exit status is 1 for drift and 3\n"
            "                          for too few rows to tell; -n N lists the last windows\n"
            "  image VERSION           write a container image on --base to -o FILE.tar,\n"
            "                          and print its Kubernetes Deployment\n"
            "  protect MODEL NAME…     reserve aliases or stages for those named with --by\n"
            "  unprotect MODEL NAME…   lift such protections\n"
            "  protections [MODEL]     list them\n"
            "  request VERSION NAME    request a stage or alias; a new alias is @ALIAS\n"
            "  approve VERSION NAME    approve such a request\n"
            "  reject VERSION NAME     reject such a request\n"
            "  withdraw VERSION NAME   withdraw your own request\n"
            "  requests [MODEL]        list the open requests\n"
            "  rename MODEL NAME       rename a model\n"
            "  rm MODEL                delete a model or version\n"
            "  log [NAME]              show the audit log\n\n"
            "MODEL is a name or a version: digits/3, digits/latest, digits/Production (the\n"
            "newest in that stage) or digits@ALIAS. RUN is a run, or the URI of an external\n"
            "model, such as s3://…; without PATH, the run must have exactly one MLflow model.\n"
            "DIR contains an MLmodel file, or is an XGBoost, LightGBM or CatBoost model file.\n"
            "An ambiguous argument is read as a run; write ./DIR for the directory.\n\n"
            "The metrics of check are accuracy, balanced_accuracy, f1, precision, recall,\n"
            "roc_auc, average_precision and log_loss, or rmse, mae and r2, and always rows\n"
            "and rejected. With --served, label_coverage is the share of rows with a label.\n\n"
            "--filter and --order-by accept name and tags.KEY, and for versions also run_id,\n"
            "source_path and version_number.\n",
    .example = "  winnow models add digits last/17 model -m 'more trees'\n"
               "  winnow models add digits ./model\n"
               "  winnow models alias digits/latest champion\n"
               "  winnow models check digits/7 --data held-out.csv --against champion \\\n"
               "    --require 'accuracy > champion + 0.002'\n"
               "  winnow models importance digits/7 --data held-out.csv\n"
               "  winnow models drift digits@champion --require 'missing < 0.01'\n"
               "  winnow models check digits@champion --served 30d --labels labels.csv\n"
               "  winnow models protect digits champion Production --by @leads --approvals 2\n"
               "  winnow models show digits@champion\n",
};
/* clang-format on */
