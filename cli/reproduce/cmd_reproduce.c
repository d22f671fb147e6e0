/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_reproduce.c – `winnow reproduce`: runs a trial again as a sweep of its own, with
 * the project files it had, and prints the differences. */
#include "cli/io/io.h"

#include <unistd.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/cli.h"
#include "cli/io/output.h"
#include "cli/local_run.h"
#include "cli/offer.h"
#include "cli/run/place.h"
#include "cli/run/resume.h"
#include "cli/tables/tables.h"
#include "client/connection/results.h"
#include "client/connection/sweep_list.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "client/project/project_send.h"
#include "client/project/sources.h"
#include "client/reports/run_diff.h"
#include "core/record.h"
#include "core/seed_tags.h"
#include "core/spec/population.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_reproduce.h"
#include "core/spec/spec_set.h"
#include "core/suggest/suggest.h"
#include "core/work_files.h"
#include "package/blob.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

#define FILES_SHOWN_MAX 20

struct reproduction {
    struct where where;
    json_t *trial;     /* `show` of the run, owned */
    json_t *sweep;     /* `show` of its sweep, owned */
    json_t *revision;  /* of the sweep's file when the run began, owned */
    bool has_snapshot; /* the project's files of then */
    bool has_texts;    /* see project_select_texts */
    struct spec_file now_file, then_file;
    const struct spec_file *file; /* the one to run */
    json_t *source;               /* `show` of its source as reproduced; or NULL */
    char *new_id;                 /* of the sweep that ran */
    bool held;                    /* a coordinator runs it … */
    char *scratch;                /* … elsewhere: for its package; NULL: none */
};

static void reproduction_fini(struct reproduction *repro)
{
    json_decref(repro->trial);
    json_decref(repro->sweep);
    json_decref(repro->revision);
    json_decref(repro->source);
    spec_file_fini(&repro->now_file);
    spec_file_fini(&repro->then_file);
    mem_free(repro->new_id);
    if (repro->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(repro->scratch, NULL), "it is only left over");
        mem_free(repro->scratch);
    }
}

/* NULL if the text does not parse on its own. */
static struct sweep_spec *spec_of(const json_t *revision)
{
    const char *text = json_text(revision, "text");
    const struct sweep_spec_input input = { .text = text,
                                            .text_len = strlen(text),
                                            .source = "sweep.yaml",
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all };
    struct sweep_spec *spec = NULL;
    return sweep_spec_parse(&input, &spec, NULL) == ERR_OK ? spec : NULL;
}

/* An open space gets a trial's new parameters only after the trial has run. */
static void add_learned_space(json_t *revision, const json_t *revisions)
{
    AUTO_SWEEP_SPEC struct sweep_spec *then = spec_of(revision);
    AUTO_SWEEP_SPEC struct sweep_spec *now =
        spec_of(json_array_get(revisions, json_array_size(revisions) - 1));
    AUTO_FREE char *text =
        then != NULL && now != NULL ? open_space_keep(then, now->space) : NULL;
    if (text != NULL) {
        json_put_str(revision, "text", text);
    }
}

static enum err_code find(struct reproduction *repro, const char *ref, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *revisions = NULL;
    if (look_open(&repro->where, &look, err) != ERR_OK
        || look_ask(look, "show", "ref", ref, &repro->trial, err) != ERR_OK) {
        return err->code;
    }
    best_ref_warn(look, ref, output_say);
    const json_t *first = json_object_get(repro->trial, "stand_in");
    if (first != NULL) {
        AUTO_JSON json_t *trial = repro->trial;
        repro->trial = NULL;
        output_say("the first seed of %s %s; using repeat %lld",
                   json_text(trial, "name"),
                   json_flag(first, "first_failed") ? "failed" : "was removed",
                   (long long)json_int(first, "repeat"));
        if (look_ask(look, "show", "ref", json_text(first, "run_id"), &repro->trial,
                     err)
            != ERR_OK) {
            return err->code;
        }
    }
    repro->held = !where_needs_workers(&repro->where, NULL);
    const char *sweep = json_text(repro->trial, "sweep_id");
    if (json_object_get(repro->trial, "attempts_list") == NULL) {
        return err_set(err, ERR_INVALID,
                       "'%s' is not a trial; expected SWEEP/NUMBER, such as last/3",
                       ref);
    }
    if (trial_last_attempt(repro->trial) == NULL) {
        return err_set(err, ERR_INVALID, "'%s' has not run yet", ref);
    }
    if (look_ask(look, "show", "ref", sweep, &repro->sweep, err) != ERR_OK
        || look_ask(look, "revisions", "sweep", sweep, &revisions, err) != ERR_OK) {
        return err->code;
    }
    repro->revision = trial_revision(revisions, repro->trial);
    if (!revision_has_program(repro->revision)) {
        return err_set(err, ERR_STATE,
                       "cannot reproduce '%s', because its sweep has no command; call "
                       "your function with the parameters that winnow show prints",
                       ref);
    }
    add_learned_space(repro->revision, revisions);
    return ERR_OK;
}

/* ---- the file of the second run ---- */

/* As a text of YAML. */
static char *quote(const char *text)
{
    AUTO_JSON json_t *value = json_string(text);
    return json_dump_line(value);
}

/* As core/repeat.h numbers runs. */
static uint32_t number_of(const json_t *trial)
{
    uint32_t number = (uint32_t)json_int(trial, "number");
    uint32_t run = (uint32_t)json_int(trial, "repeat");
    return run_number(number, run > 0 ? run : 1);
}

/* As `stop.schedule` takes it; owned. */
static char *schedule_text(const json_t *members)
{
    AUTO_JSON json_t *entries = json_array();
    for (size_t i = 1; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        json_push(entries, json_pack("{sIsO}", "step", json_int(member, "source_step"),
                                     "params", json_object_get(member, "params")));
    }
    return json_dump_line(entries);
}

/* The sweep's file with one trial, the run's point, to its end. */
static enum err_code
make_text(const struct reproduction *repro, char **text_out, struct err *err)
{
    const json_t *members = json_object_get(repro->trial, "schedule");
    const json_t *origin = json_array_get(members, 0);
    AUTO_FREE char *schedule = schedule_text(members);
    AUTO_JSON json_t *params =
        trial_chosen_params(origin != NULL ? origin : repro->trial);
    AUTO_FREE char *point = json_dump_line(params);
    AUTO_SWEEP_SPEC struct sweep_spec *newest = spec_of(repro->sweep);
    struct spec_reproduce of = {
        .text = json_text(repro->revision, "text"),
        .name = json_text(repro->sweep, "name"),
        .number = number_of(repro->trial),
        .run_id = json_text(repro->trial, "run_id"),
        .seed = json_str(json_object_get(repro->trial, "tags"), TAG_SEED),
        .point = point,
        .schedule = spec_text_has_population(json_text(repro->revision, "text"))
                        ? schedule
                        : NULL,
        .origin = origin != NULL ? (uint32_t)json_int(origin, "trial")
                                 : number_of(repro->trial),
        .newest = newest,
    };
    enum err_code code = spec_reproduce_text(&of, text_out, err);
    const char *const keys[][2] = {
        { json_str(repro->source, "name"), "continue.points.0.trial" },
        { json_str(repro->source, "run_id"), "continue.points.0.run" },
        { json_str(repro->source, "output_dir"), "continue.points.0.output_dir" },
        { json_str(json_object_get(repro->source, "model"), "path"),
          "continue.points.0.model" }
    };
    for (size_t i = 0; i < ARRAY_LEN(keys) && code == ERR_OK; i++) {
        const char *value = keys[i][0];
        AUTO_FREE char *quoted = value != NULL ? quote(value) : NULL;
        code = quoted != NULL ? spec_text_replace(text_out, keys[i][1], quoted, err)
                              : code;
    }
    return code;
}

/* A package that another machine has comes to a scratch folder; one that is nowhere is
 * an empty answer. */
static enum err_code download(struct reproduction *repro,
                              const struct blob_hash *hash,
                              char **path_out,
                              struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    enum err_code code = project_make_scratch(&repro->scratch, err);
    code = code == ERR_OK ? look_open(&repro->where, &look, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    *path_out = mem_printf("%s/%s.tar", repro->scratch, hash->hex);
    code = look_download(look, hash->hex, *path_out, 0600, err);
    return code == ERR_NOTFOUND ? ERR_OK : code;
}

/* Where the package lies, if it was kept. */
static enum err_code find_archive(struct reproduction *repro,
                                  const struct blob_hash *hash,
                                  char **path_out,
                                  struct err *err)
{
    if (repro->where.connect != NULL) {
        return download(repro, hash, path_out, err);
    }
    AUTO_FREE char *home = NULL;
    enum err_code code = fsx_real_path(repro->where.home, &home, err);
    if (code == ERR_OK) {
        AUTO_FREE char *blobs = fsx_path_join(home, BLOB_FOLDER);
        *path_out = blob_path(blobs, hash);
    }
    return code;
}

/* Names the package that the run had as the project, if it was kept. */
static enum err_code use_then(struct reproduction *repro, char **text, struct err *err)
{
    static const char *const others[] = { "project.path", "project.git", "project.rev",
                                          "project.subdir" };
    struct blob_hash hash;
    if (!blob_hash_parse(str_from(json_text(repro->revision, "project")), &hash)) {
        return ERR_OK;
    }
    AUTO_FREE char *archive = NULL;
    enum err_code code = find_archive(repro, &hash, &archive, err);
    if (code != ERR_OK || !fsx_exists(archive)) {
        return code;
    }
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        IGNORE_ERR(spec_text_replace(text, others[i], NULL, NULL),
                   "it does not say that");
    }
    repro->has_snapshot = true;
    AUTO_FREE char *quoted = quote(archive);
    return spec_text_replace(text, "project.archive", quoted, err);
}

/* Both files; that of now is missing when the project is not there any more. */
static enum err_code
open_files(struct reproduction *repro, bool current, struct err *err)
{
    AUTO_FREE char *text = NULL;
    const char *directory = json_text(repro->sweep, "directory");
    struct err gone = {};
    enum err_code code = make_text(repro, &text, err);
    if (code == ERR_OK) {
        code = current ? inputs_renew(&text, directory, &repro->where, err)
                       : inputs_check(text, directory, &repro->where, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    enum err_code now =
        spec_file_from_text(text, "sweep.yaml", directory, &repro->now_file, &gone);
    repro->now_file.is_local = repro->where.connect == NULL;
    code = use_then(repro, &text, err);
    if (code == ERR_OK && repro->has_snapshot) {
        code =
            spec_file_from_text(text, "sweep.yaml", directory, &repro->then_file, err);
    }
    if (code != ERR_OK || (repro->has_snapshot && !current)) {
        repro->file = &repro->then_file;
        return code;
    }
    repro->file = &repro->now_file;
    if (now == ERR_OK && repro->now_file.project.folder == NULL) {
        return err_set(err, ERR_NOTFOUND, "the project directory '%s' does not exist",
                       directory);
    }
    return now == ERR_OK ? ERR_OK : err_set(err, now, "%s", gone.msg);
}

/* ---- running ---- */

static int run(struct reproduction *repro, const struct opts *opts)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    struct err err = {};
    AUTO_FREE char *cache_dir = NULL;
    AUTO_FREE char *pool = NULL;
    const char *package = json_text(repro->revision, "project");
    struct origin origin = { .package = package };
    struct local_run_config config = {
        .home = repro->where.home,
        .quiet = opt_given(opts, OPT_QUIET),
        .workers.attachment.http = opts->values[OPT_HTTP],
        .request.file = repro->file,
        .request.origin = repro->file == &repro->then_file ? &origin : NULL,
        .request.wish = WISH_NEW,
        .sweep_id_out = &repro->new_id,
    };
    if (place_read_pool(opts, &pool, &err) != ERR_OK
        || where_cache(opts, &cache_dir, &config.workers.cache_bytes_max, &err)
               != ERR_OK
        || spec_file_parse(repro->file, output_say, &spec, &err) != ERR_OK
        || inputs_send(&repro->where, repro->file, spec, &err) != ERR_OK) {
        return output_fail(&err);
    }
    config.workers.cache_dir = cache_dir;
    config.request.spec = spec;
    config.workers.attachment.has_pool = spec->pools_len > 0;
    config.workers.pool = pool;
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    AUTO_FREE char *blobs = fsx_path_join(config.home, BLOB_FOLDER);
    const char *original = json_text(repro->sweep, "id");
    if (config.request.origin == NULL && place_is_pool(opts, config.home, original)) {
        struct spec_file shared = *repro->file;
        shared.is_local = true;
        if (project_pack(&shared, spec, blobs, NULL, &sent, &err) != ERR_OK) {
            return output_fail(&err);
        }
        config.request.origin = &sent.origin;
    }
    int status = place_start(opts, original, &config);
    if (status == 0 && opt_given(opts, OPT_DETACH)) {
        output_say("once the trial has finished: winnow compare %.8s/%lld %s/0",
                   original, (long long)number_of(repro->trial), spec->name);
    }
    return status;
}

/* The coordinator writes the file, unless the project or the source is new. */
static enum err_code
submit(const struct reproduction *repro, bool current, json_t **out, struct err *err)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    if (!current && repro->source == NULL) {
        AUTO_JSON json_t *args =
            json_object_with("sweep", json_text(repro->sweep, "id"));
        json_put_i64(args, "trial", number_of(repro->trial));
        return where_request(&repro->where, "reproduce", args, out, err);
    }
    if (spec_file_parse(repro->file, output_say, &spec, err) != ERR_OK
        || project_send(&repro->where, repro->file, spec, &sent, err) != ERR_OK) {
        return err->code;
    }
    struct ev_submit submit = spec_file_submit(repro->file, true);
    submit.text = spec->text;
    submit.origin = sent.origin;
    return where_submit(&repro->where, &submit, out, err);
}

static int run_there(struct reproduction *repro, const struct opts *opts)
{
    AUTO_JSON json_t *answer = NULL;
    struct err err = {};
    place_warn_unused(opts);
    if (submit(repro, opt_given(opts, OPT_CURRENT), &answer, &err) != ERR_OK) {
        return output_fail(&err);
    }
    repro->new_id = mem_strdup(json_text(answer, "id"));
    enum err_code code =
        follow_sweep(&repro->where, repro->new_id, 1, opt_given(opts, OPT_QUIET), &err);
    return code == ERR_OK ? 0 : output_fail(&err);
}

static enum err_code
compare(struct reproduction *repro, json_t *report, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    const char *current = repro->now_file.project.root;
    if (look_open(&repro->where, &look, err) != ERR_OK
        || run_diff(look, repro->trial, repro->new_id, report, err) != ERR_OK) {
        return err->code;
    }
    if (!repro->has_snapshot || current == NULL) {
        return ERR_OK;
    }
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_CODE_FILTER struct package_filter filter = { .only = NULL };
    if (spec_file_parse(repro->file, NULL, &spec, err) == ERR_OK) {
        filter = code_filter(&repro->now_file, spec);
    }
    filter.may_miss = true;
    return run_diff_files(repro->then_file.project.root, current, &filter, report, err);
}

/* ---- telling ---- */

static void
print_files(const struct reproduction *repro, const json_t *files, struct strbuf *out)
{
    size_t len = json_array_size(files);
    bool ran_then = repro->file == &repro->then_file;
    if (!repro->has_snapshot) {
        if (!repro->has_texts) {
            strbuf_adds(out, "\nThe original project files were not stored, so the "
                             "current files were used.\n");
        }
        AUTO_FREE char *changed =
            repro->where.connect != NULL
                ? NULL
                : project_changed_files(repro->where.home,
                                        json_text(repro->sweep, "id"),
                                        PROJECT_LAST_REVISION);
        if (changed != NULL) {
            strbuf_addf(out, "Changed since the original run: %s\n", changed);
        }
    } else if (len > 0) {
        strbuf_addf(
            out,
            "\n"
            "Project files changed since the original run (used the %s files%s):\n",
            ran_then ? "original" : "current", ran_then ? "; see --current" : "");
    }
    for (size_t i = 0; i < len && i < FILES_SHOWN_MAX; i++) {
        const json_t *row = json_array_get(files, i);
        strbuf_addf(out, "  %-8s ", json_text(row, "change"));
        output_clean(json_text(row, "path"), out);
        strbuf_addc(out, '\n');
    }
    if (len > FILES_SHOWN_MAX) {
        strbuf_addf(out, "  and %zu more\n", len - FILES_SHOWN_MAX);
    }
}

static void
print_table(const struct reproduction *repro, const json_t *report, struct strbuf *out)
{
    static const struct output_column metric_columns[] = {
        { "key", "metric", OUTPUT_TEXT },
        { "then", "original points", OUTPUT_TEXT },
        { "now", "new points", OUTPUT_TEXT },
        { "same", "same", OUTPUT_TEXT },
        { "step", "differs at step", OUTPUT_TEXT },
        { "value_then", "original value", OUTPUT_TEXT },
        { "value_now", "new value", OUTPUT_TEXT },
    };
    static const struct output_column place_columns[] = {
        { "what", "differs", OUTPUT_TEXT },
        { "then", "original", OUTPUT_TEXT },
        { "now", "new", OUTPUT_TEXT },
    };
    bool same = json_flag(report, "same");
    const json_t *places = json_object_get(report, "places");
    strbuf_addf(out, "reproduced %s as %s: %s\n\n", json_text(report, "run"),
                json_text(report, "again"),
                same ? "the metrics are identical" : "the metrics differ");
    output_rows(json_object_get(report, "metrics"), metric_columns,
                ARRAY_LEN(metric_columns), OUTPUT_TABLE, output_width(), out);
    if (json_array_size(places) > 0) {
        strbuf_addc(out, '\n');
        output_rows(places, place_columns, ARRAY_LEN(place_columns), OUTPUT_TABLE,
                    output_width(), out);
    }
    print_files(repro, json_object_get(report, "files"), out);
}

static void locate_files(const struct reproduction *repro)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *sweep = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct err err = {};
    if (look_open(&repro->where, &look, &err) == ERR_OK
        && look_ask(look, "show", "ref", repro->new_id, &sweep, &err) == ERR_OK) {
        const char *changed =
            json_str(json_object_get(sweep, "tags"), TAG_FILES_CHANGED);
        if (changed != NULL) {
            output_say("%s", changed);
        }
        kept_files_warn_replaced(sweep);
        kept_files_warn(look, &repro->where, sweep);
        kept_files_locate(look, &repro->where, sweep, json_text(sweep, "name"), &out);
        output_chatter(strbuf_cstr(&out));
    }
}

static int print_report(struct reproduction *repro, enum output_format format)
{
    AUTO_JSON json_t *report = json_object();
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct err err = {};
    if (compare(repro, report, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format == OUTPUT_TABLE) {
        print_table(repro, report, &out);
    } else {
        output_object(report, format, &out);
    }
    int status = output_flush_as(&out, format);
    return json_flag(report, "same") ? status : 1;
}

/* NOLINTBEGIN(misc-no-recursion): as deep as the chain of sources is long */

static int rerun(struct reproduction *repro, const struct opts *opts, const char *ref);

/* Reproduces the trial that this one continues, or uses its stored files if it was
 * pruned, or its own source is gone. Returns an exit status. */
static int rerun_source(struct reproduction *repro, const struct opts *opts)
{
    AUTO_CONTINUE_SPEC struct continue_spec *continues =
        continue_spec_stored(json_text(repro->revision, "text"));
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *source = NULL;
    struct err err = {};
    const char *id = json_str(json_object_get(repro->trial, "tags"), TAG_SOURCE_RUN);
    if (id == NULL || continues == NULL || !continues->takes_files) {
        return 0;
    }
    if (look_open(&repro->where, &look, &err) != ERR_OK
        || look_ask(look, "show", "ref", id, &source, &err) != ERR_OK) {
        (void)err_wrap(&err, "it continues %s", json_text(repro->trial, "continues"));
        return output_fail(&err);
    }
    const char *before = json_str(json_object_get(source, "tags"), TAG_SOURCE_RUN);
    AUTO_JSON json_t *found = NULL;
    if (strcmp(json_text(source, "state"), "finished") != 0
        || opt_given(opts, OPT_DETACH)
        || (before != NULL
            && look_ask(look, "show", "ref", before, &found, NULL) != ERR_OK)) {
        output_say("starting from the stored files of %s", json_text(source, "name"));
        return source_check_files(look, source, output_say, &err) == ERR_OK
                   ? 0
                   : output_fail(&err);
    }
    output_say("%s continues %s, which is reproduced first",
               json_text(repro->trial, "name"), json_text(source, "name"));
    look_close(mem_take(&look));
    CLEANUP(reproduction_fini) struct reproduction earlier = { .where = repro->where };
    int status = rerun(&earlier, opts, id);
    AUTO_FREE char *again = mem_printf("%s/0", text_or(earlier.new_id, ""));
    return status != 0 ? status
           : where_ask(&repro->where, "show", "ref", again, &repro->source, &err)
                   == ERR_OK
               ? 0
               : output_fail(&err);
}

static int rerun(struct reproduction *repro, const struct opts *opts, const char *ref)
{
    struct err err = {};
    bool current = opt_given(opts, OPT_CURRENT);
    int status = find(repro, ref, &err) == ERR_OK ? rerun_source(repro, opts)
                                                  : output_fail(&err);
    if (status != 0) {
        return status;
    }
    if (project_select_texts(&repro->where, json_text(repro->sweep, "id"), current,
                             &repro->has_texts, &err)
            != ERR_OK
        || open_files(repro, current, &err) != ERR_OK) {
        return output_fail(&err);
    }
    return repro->held ? run_there(repro, opts) : run(repro, opts);
}

/* NOLINTEND(misc-no-recursion) */

static int cmd_reproduce(const struct opts *opts)
{
    CLEANUP(reproduction_fini) struct reproduction repro = { .trial = NULL };
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    where_resolve(opts, &repro.where);
    if (output_format_get(opts, &format, &err) != ERR_OK
        || place_check_options(opts, &err) != ERR_OK) {
        return output_fail(&err);
    }
    int status = rerun(&repro, opts, opts->args[0]);
    /* Interrupted, or never begun: there is nothing to compare. */
    if (repro.new_id != NULL && status <= 1) {
        status = print_report(&repro, format);
        locate_files(&repro);
    }
    return status;
}

/* clang-format off */
const struct verb cli_reproduce = {
    .name = "reproduce", .fn = cmd_reproduce, .args = "RUN [-- ARG...]", .args_min = 1,
    .args_max = OPT_ARGS_MAX,
    .options = OPTS(QUERY_OPTIONS, OPT_SLOTS, OPT_CURRENT, OPT_HTTP, OPT_QUIET),
    .groups = { PLACE_GROUPS },
    .says = { PLACE_SAYS },
    .summary = "Run a trial again and compare the results",
    .text = "Starts a one-trial sweep with the parameters and project files of RUN, without\n"
            "early stopping. It then compares the metrics point by point, and lists\n"
            "differences in the host, the environment and the project files. The trial runs\n"
            "on the agents of `winnow coordinator` if it has any, or else where its sweep did.\n"
            "If RUN continues another trial, that one is reproduced first. A member of a\n"
            "population is trained with its ancestors' schedule.\n\n"
            "Exit status: 0 if the metrics are identical, 1 if they differ.\n\n"
            REF_TEXT,
    .example = "  winnow reproduce last/3\n",
};
/* clang-format on */
