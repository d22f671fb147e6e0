/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_check.c – `winnow models check`: evaluates a version, beside another one, and
 * gives it an alias if all holds that is required.
 *
 * Owns the order: what can be wrong with the command line is found before a trial
 * begins, and the alias moves last. Does not know how versions are evaluated
 * (check_trial.h), or what a requirement says (serving/measure/require.h). */
#include "cli/io/cmd.h"

#include <math.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "cli/io/where_options.h"
#include "cli/mlflow/check_tags.h"
#include "coordinator/local_cluster/cluster_thread.h"
#include "serving/check/check.h"
#include "serving/check/held_out.h"

/* Both versions are evaluated at once. */
#define SLOTS 2

static void side_fini(struct side *side)
{
    check_trial_fini(&side->trial);
    model_folder_close(&side->folder);
    json_decref(side->version);
    model_ref_fini(&side->ref);
    mem_free(side->run);
}

static void check_fini(struct check *check)
{
    for (size_t i = 0; i < check->demands.len; i++) {
        requirement_destroy(check->demands.ptr[i].requirement);
    }
    vec_fini(&check->demands);
    side_fini(&check->own);
    side_fini(&check->other);
    mem_free(check->label);
}

/* ---- what was typed ---- */

static enum err_code
find_side(struct look *look, const char *text, struct side *side, struct err *err)
{
    AUTO_JSON json_t *answer = NULL;
    enum err_code code = model_find_version(look, text, &side->ref, err);
    if (code == ERR_OK) {
        AUTO_JSON json_t *request = model_ref_args(&side->ref);
        code = look_track(look, EP_VERSION_GET, request, &answer, err);
    }
    side->version = json_incref(json_object_get(answer, "model_version"));
    return code;
}

/* `--against champion` is an alias of the same model, `5` a version of it. */
static enum err_code find_other(struct check *check, struct look *look, struct err *err)
{
    const char *text = check->opts->values[OPT_AGAINST];
    if (text == NULL) {
        return ERR_OK;
    }
    bool is_whole = strpbrk(text, "/@") != NULL;
    bool is_number = text[strspn(text, "0123456789")] == '\0';
    AUTO_FREE char *name = is_whole ? mem_strdup(text)
                                    : mem_printf("%s%c%s", check->own.ref.name,
                                                 is_number ? '/' : '@', text);
    bool is_alias = !is_whole && !is_number;
    check->other_name = is_alias ? text : "other";
    if (is_alias && check->alias == NULL && opt_given(check->opts, OPT_REQUIRE)) {
        check->alias = text;
    }
    enum err_code code = find_side(look, name, &check->other, err);
    bool is_itself = code == ERR_OK
                     && check->other.ref.version == check->own.ref.version
                     && strcmp(check->other.ref.name, check->own.ref.name) == 0;
    return is_itself ? err_set(err, ERR_STATE, "'%s' is %s/%lld itself", name,
                               check->own.ref.name, (long long)check->own.ref.version)
                     : code;
}

static enum err_code require(struct check *check, const char *text, struct err *err)
{
    struct demand demand = { .holds = false };
    enum err_code code =
        requirement_parse(text, check->other_name, &demand.requirement, err);
    if (code == ERR_OK) {
        vec_push(&check->demands, demand);
    }
    return code;
}

/* Metrics say nothing of rows that were rejected, so these must not become more without
 * a word from the user. */
static enum err_code read_requirements(struct check *check, struct err *err)
{
    const struct opts *opts = check->opts;
    enum err_code code = ERR_OK;
    bool named = !opt_given(opts, OPT_REQUIRE);
    for (size_t i = 0; i < opts->repeats_len && code == ERR_OK; i++) {
        code = require(check, opts->repeats[i].value, err);
    }
    for (size_t i = 0; i < check->demands.len; i++) {
        named =
            named
            || requirement_names(check->demands.ptr[i].requirement, METRIC_REJECTED);
    }
    if (code != ERR_OK || named) {
        return code;
    }
    AUTO_FREE char *usual =
        check->other_name != NULL
            ? mem_printf("rejected <= %s.rejected", check->other_name)
            : mem_strdup("rejected == 0");
    return require(check, usual, err);
}

static enum err_code read_options(struct check *check, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    const struct opts *opts = check->opts;
    check->data.path = opts->values[OPT_DATA];
    check->alias = opts->values[OPT_ALIAS];
    if (check->data.path == NULL) {
        return err_set(err, ERR_USAGE,
                       "models check: expected --data FILE, rows whose right answers "
                       "are known");
    }
    if (check->alias != NULL && !opt_given(opts, OPT_REQUIRE)) {
        return err_set(err, ERR_USAGE,
                       "models check: --alias needs --require, which says when it may "
                       "move");
    }
    if (look_open(&check->where, &look, err) != ERR_OK
        || find_side(look, opts->args[1], &check->own, err) != ERR_OK
        || find_other(check, look, err) != ERR_OK) {
        return err->code;
    }
    return read_requirements(check, err);
}

/* ---- evaluating ---- */

static enum err_code
open_folder(struct check *check, struct side *side, struct err *err)
{
    AUTO_FREE char *name =
        mem_printf("%s/%lld", side->ref.name, (long long)side->ref.version);
    return model_folder_open(&check->where, name, &side->folder, err);
}

/* Finds the column with the right answers. */
static enum err_code read_data(struct check *check, struct err *err)
{
    struct held_out *file = NULL;
    uint64_t size = 0;
    enum err_code code =
        held_out_open(check->data.path, check->own.folder.model.signature,
                      check->opts->values[OPT_LABEL], &file, err);
    if (code == ERR_OK) {
        check->label = mem_strdup(held_out_label(file));
        check->data.label = check->label;
        code = blob_of_file(check->data.path, &check->data.hash, &size, err);
    }
    held_out_close(file);
    return code;
}

static enum err_code
begin(struct check *check, const struct lab *lab, struct side *side, struct err *err)
{
    const struct check_wish wish = { .folder = &side->folder,
                                     .data = &check->data,
                                     .env = check->opts->values[OPT_ENV],
                                     .is_remote = lab_is_remote(lab) };
    return check_trial_begin(&check->where, &wish, &side->trial, err);
}

static enum err_code
begin_other(struct check *check, const struct lab *lab, struct err *err)
{
    struct side *other = &check->other;
    const char *run = version_tag(other->version, CHECK_TAG_RUN);
    if (other->ref.model == NULL) {
        return ERR_OK;
    }
    if (check_trial_kept(&check->where, run, &check->data, &other->metrics)) {
        other->run = mem_strdup(run);
        return ERR_OK;
    }
    enum err_code code = open_folder(check, other, err);
    return code == ERR_OK ? begin(check, lab, other, err) : code;
}

static enum err_code end(struct check *check, struct side *side, struct err *err)
{
    struct err cause = { 0 };
    bool quiet = opt_given(check->opts, OPT_QUIET);
    if (side->trial.sweep == NULL) {
        return ERR_OK;
    }
    enum err_code code =
        check_trial_end(&check->where, &side->trial, quiet, &side->metrics, &cause);
    if (code != ERR_OK) {
        return err_set(err, code, "%s/%lld cannot be evaluated: %s", side->ref.name,
                       (long long)side->ref.version, cause.msg);
    }
    side->run = mem_strdup(side->trial.run);
    return ERR_OK;
}

static enum err_code evaluate_both(struct check *check, struct err *err)
{
    struct lab *lab = NULL;
    enum err_code code = lab_open(check->opts, &check->where, SLOTS, &lab, err);
    if (code == ERR_OK) {
        code = begin(check, lab, &check->own, err);
    }
    if (code == ERR_OK) {
        code = begin_other(check, lab, err);
    }
    if (code == ERR_OK) {
        code = end(check, &check->own, err);
    }
    if (code == ERR_OK) {
        code = end(check, &check->other, err);
    }
    lab_close(lab);
    return code;
}

/* ---- keeping ---- */

static enum err_code set_tag(const struct check *check,
                             const struct side *side,
                             const char *key,
                             const char *value,
                             struct err *err)
{
    AUTO_JSON json_t *request = model_ref_args(&side->ref);
    AUTO_JSON json_t *answer = NULL;
    json_put_str(request, "key", key);
    json_put_str(request, "value", value);
    return where_track(&check->where, EP_VERSION_SET_TAG, request, &answer, err);
}

/* Short numbers: the run has them whole. */
static void add_metrics(const struct metrics *metrics, struct strbuf *out)
{
    for (enum metric i = 0; i < METRIC_NR; i++) {
        char number[NUM_TEXT_SIZE];
        if (!isnan(metrics->values[i])) {
            num_format_f64_about(metrics->values[i], number);
            strbuf_addf(out, "%s%s=%s", out->len > 0 ? " " : "", metric_name(i),
                        number);
        }
    }
}

static enum err_code
keep(const struct check *check, const struct side *side, struct err *err)
{
    AUTO_STRBUF struct strbuf metrics = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *slash = strrchr(check->data.path, '/');
    if (side->trial.sweep == NULL) {
        return ERR_OK;
    }
    add_metrics(&side->metrics, &metrics);
    enum err_code code = set_tag(check, side, CHECK_TAG_DATA,
                                 slash != NULL ? slash + 1 : check->data.path, err);
    if (code == ERR_OK) {
        code = set_tag(check, side, CHECK_TAG_METRICS, strbuf_cstr(&metrics), err);
    }
    return code == ERR_OK ? set_tag(check, side, CHECK_TAG_RUN, side->run, err) : code;
}

/* ---- the gate ---- */

static enum err_code judge(struct check *check, struct err *err)
{
    const struct metrics *other =
        check->other_name != NULL ? &check->other.metrics : NULL;
    check->passed = check->demands.len > 0;
    for (size_t i = 0; i < check->demands.len; i++) {
        struct demand *demand = &check->demands.ptr[i];
        enum err_code code = requirement_holds(demand->requirement, &check->own.metrics,
                                               other, &demand->holds, err);
        if (code != ERR_OK) {
            return code;
        }
        check->passed = check->passed && demand->holds;
    }
    AUTO_FREE char *result = check_result(check);
    return check->demands.len > 0
               ? set_tag(check, &check->own, CHECK_TAG_RESULT, result, err)
               : ERR_OK;
}

/* Whoever has the alias now must be the one that was compared. */
static enum err_code check_unmoved(const struct check *check, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_MODEL struct model_ref now = { .model = NULL };
    const char *against = check->opts->values[OPT_AGAINST];
    AUTO_FREE char *name = mem_printf("%s@%s", check->own.ref.name, check->alias);
    if (against == NULL || strcmp(against, check->alias) != 0) {
        return ERR_OK;
    }
    enum err_code code = look_open(&check->where, &look, err);
    if (code == ERR_OK) {
        code = model_find_version(look, name, &now, err);
    }
    return code == ERR_OK && now.version != check->other.ref.version ? err_set(
               err, ERR_STATE,
               "'%s' means version %lld since the check began, which compared "
               "with %lld: check again",
               name, (long long)now.version, (long long)check->other.ref.version)
                                                                     : code;
}

static enum err_code move_alias(struct check *check, struct err *err)
{
    AUTO_JSON json_t *answer = NULL;
    if (!check->passed || check->alias == NULL) {
        return ERR_OK;
    }
    enum err_code code = check_unmoved(check, err);
    if (code == ERR_OK) {
        AUTO_JSON json_t *request = model_ref_args(&check->own.ref);
        json_put_str(request, "alias", check->alias);
        code = where_track(&check->where, EP_ALIAS_SET, request, &answer, err);
    }
    check->moved = code == ERR_OK;
    return code;
}

static enum err_code run(struct check *check, struct err *err)
{
    if (read_options(check, err) != ERR_OK
        || open_folder(check, &check->own, err) != ERR_OK
        || read_data(check, err) != ERR_OK || evaluate_both(check, err) != ERR_OK
        || keep(check, &check->own, err) != ERR_OK
        || keep(check, &check->other, err) != ERR_OK || judge(check, err) != ERR_OK) {
        return err->code;
    }
    return move_alias(check, err);
}

int cmd_check(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct check check = { .opts = opts };
    enum output_format format = OUTPUT_TABLE;
    struct err err = { 0 };
    where_resolve(opts, &check.where);
    enum err_code code = output_format_get(opts, &format, &err);
    if (code == ERR_OK) {
        code = run(&check, &err);
    }
    if (code == ERR_OK) {
        check_print(&check, format, &out);
    }
    int status = code == ERR_OK ? output_flush_as(&out, format) : output_fail(&err);
    bool failed = check.demands.len > 0 && !check.passed;
    check_fini(&check);
    return status == 0 && failed ? 1 : status;
}
