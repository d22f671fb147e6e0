/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_reproduce.c – `winnow reproduce RUN`: a trial once more, and what differs.
 * Owns the sweep file of the second run, the project's files of then while it lasts,
 * and the comparison. Knows the look-ups and how sweeps are run (local_run.h). Does not
 * know how files or histories are compared (project/package/manifest.h, metric_diff.h).
 */
#include "cli/io/cmd.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/follow.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/local_run.h"
#include "coordinator/reports/metric_diff.h"
#include "core/record.h"
#include "core/spec/spec_reproduce.h"
#include "core/spec/spec_set.h"
#include "project/package/blob.h"
#include "project/package/manifest.h"
#include "project/project_send.h"

#define FILES_SHOWN_MAX 20

struct again {
    struct where where;
    json_t *trial;    /* `show` of the run, owned */
    json_t *sweep;    /* `show` of its sweep, owned */
    json_t *revision; /* of the sweep's file when the run began, owned */
    bool kept;        /* the project's files of then */
    struct spec_file now_file, then_file;
    const struct spec_file *file; /* the one to run */
    char *new_id;                 /* of the sweep that ran */
    bool held;                    /* a coordinator runs it … */
    char *scratch;                /* … elsewhere: for its package; NULL: none */
};

static void again_fini(struct again *again)
{
    json_decref(again->trial);
    json_decref(again->sweep);
    json_decref(again->revision);
    spec_file_fini(&again->now_file);
    spec_file_fini(&again->then_file);
    mem_free(again->new_id);
    if (again->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(again->scratch, NULL), "it is only left over");
        mem_free(again->scratch);
    }
}

/* ---- what ran ---- */

static const json_t *last_attempt(const json_t *trial)
{
    const json_t *list = json_object_get(trial, "attempts_list");
    return json_array_get(list, json_array_size(list) - 1);
}

/* The newest revision that is not younger than the run's last attempt. */
static json_t *revision_of(const json_t *revisions, const json_t *trial)
{
    json_int_t start =
        json_integer_value(json_object_get(last_attempt(trial), "assigned_time"));
    json_t *found = NULL;
    json_int_t newest = -1;
    size_t i = 0;
    json_t *revision = NULL;
    json_array_foreach(revisions, i, revision)
    {
        json_int_t time = json_integer_value(json_object_get(revision, "time"));
        if (found == NULL || (time <= start && time >= newest)) {
            found = revision;
            newest = time;
        }
    }
    return json_incref(found);
}

static enum err_code find(struct again *again, const char *ref, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *revisions = NULL;
    if (look_open(&again->where, &look, err) != ERR_OK
        || look_ask(look, "show", "ref", ref, &again->trial, err) != ERR_OK) {
        return err->code;
    }
    again->held = look_is_held(look);
    const char *sweep = json_text(again->trial, "sweep_id");
    if (json_object_get(again->trial, "attempts_list") == NULL) {
        return err_set(err, ERR_INVALID, "'%s' is not a trial, expected one as last/3",
                       ref);
    }
    if (last_attempt(again->trial) == NULL) {
        return err_set(err, ERR_INVALID, "'%s' has not run yet", ref);
    }
    if (look_ask(look, "show", "ref", sweep, &again->sweep, err) != ERR_OK
        || look_ask(look, "revisions", "sweep", sweep, &revisions, err) != ERR_OK) {
        return err->code;
    }
    again->revision = revision_of(revisions, again->trial);
    return ERR_OK;
}

/* ---- the file of the second run ---- */

/* As a text of YAML. */
static char *quote(const char *text)
{
    AUTO_JSON json_t *value = json_string(text);
    return json_dump_line(value);
}

/* What the sweep chose for the trial; its file does not know
 * what the program logged besides. Owned. */
static char *point_of(const json_t *trial)
{
    AUTO_JSON json_t *params = json_copy(json_object_get(trial, "params"));
    const json_t *logged = json_object_get(trial, "logged_params");
    for (size_t i = 0; i < json_array_size(logged); i++) {
        IGNORE_ERR(
            json_object_del(params, json_string_value(json_array_get(logged, i))),
            "it is there");
    }
    return json_dump_line(params);
}

/* As core/repeat.h numbers runs. */
static uint32_t number_of(const json_t *trial)
{
    uint32_t number = (uint32_t)json_integer_value(json_object_get(trial, "number"));
    uint32_t run = (uint32_t)json_integer_value(json_object_get(trial, "repeat"));
    return run_number(number, run > 0 ? run : 1);
}

/* The sweep's file with one trial, the run's point, to its end. */
static enum err_code
make_text(const struct again *again, char **text_out, struct err *err)
{
    AUTO_FREE char *point = point_of(again->trial);
    struct spec_reproduce of = {
        .text = json_text(again->revision, "text"),
        .name = json_text(again->sweep, "name"),
        .number = number_of(again->trial),
        .run_id = json_text(again->trial, "run_id"),
        .point = point,
    };
    return spec_reproduce_text(&of, text_out, err);
}

/* A package that another machine has comes to a scratch folder; one that is nowhere is
 * an empty answer. */
static enum err_code download(struct again *again,
                              const struct blob_hash *hash,
                              char **path_out,
                              struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    enum err_code code = project_make_scratch(&again->scratch, err);
    code = code == ERR_OK ? look_open(&again->where, &look, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    *path_out = mem_printf("%s/%s.tar", again->scratch, hash->hex);
    AUTO_FD int fd = open(*path_out, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot write '%s'", *path_out);
    }
    code = look_receive(look, hash->hex, fd, err);
    if (code == ERR_NOTFOUND) {
        unlink(*path_out);
        return ERR_OK;
    }
    return code;
}

/* Where the package lies, if it was kept. */
static enum err_code find_archive(struct again *again,
                                  const struct blob_hash *hash,
                                  char **path_out,
                                  struct err *err)
{
    if (again->where.connect != NULL) {
        return download(again, hash, path_out, err);
    }
    AUTO_FREE char *home = NULL;
    enum err_code code = fsx_real_path(again->where.home, &home, err);
    if (code == ERR_OK) {
        AUTO_FREE char *blobs = fsx_path_join(home, BLOB_FOLDER);
        *path_out = blob_path(blobs, hash);
    }
    return code;
}

/* Names the package that the run had as the project, if it was kept. */
static enum err_code use_then(struct again *again, char **text, struct err *err)
{
    static const char *const others[] = { "project.path", "project.git", "project.rev",
                                          "project.subdir" };
    struct blob_hash hash;
    if (!blob_hash_parse(str_from(json_text(again->revision, "project")), &hash)) {
        return ERR_OK;
    }
    AUTO_FREE char *archive = NULL;
    enum err_code code = find_archive(again, &hash, &archive, err);
    if (code != ERR_OK || !fsx_exists(archive)) {
        return code;
    }
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        IGNORE_ERR(spec_text_replace(text, others[i], NULL, NULL),
                   "it does not say that");
    }
    again->kept = true;
    AUTO_FREE char *quoted = quote(archive);
    return spec_text_replace(text, "project.archive", quoted, err);
}

/* Both files; that of now is missing when the project is not there any more. */
static enum err_code open_files(struct again *again, bool current, struct err *err)
{
    AUTO_FREE char *text = NULL;
    const char *directory = json_text(again->sweep, "directory");
    struct err gone = { 0 };
    enum err_code code = make_text(again, &text, err);
    if (code != ERR_OK) {
        return code;
    }
    enum err_code now =
        spec_file_from_text(text, "sweep.yaml", directory, &again->now_file, &gone);
    code = use_then(again, &text, err);
    if (code == ERR_OK && again->kept) {
        code =
            spec_file_from_text(text, "sweep.yaml", directory, &again->then_file, err);
    }
    if (code != ERR_OK || (again->kept && !current)) {
        again->file = &again->then_file;
        return code;
    }
    again->file = &again->now_file;
    if (now == ERR_OK && again->now_file.project.folder == NULL) {
        return err_set(err, ERR_NOTFOUND, "the project's folder '%s' is not there",
                       directory);
    }
    return now == ERR_OK ? ERR_OK : err_set(err, now, "%s", gone.msg);
}

/* ---- running ---- */

static int run(struct again *again, const struct opts *opts)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    struct err err = { 0 };
    AUTO_FREE char *cache_dir = NULL;
    const char *package = json_text(again->revision, "project");
    struct origin origin = { .package = package };
    struct local_run_config config = {
        .home = again->where.home,
        .quiet = opt_given(opts, OPT_QUIET),
        .http = opts->values[OPT_HTTP],
        .file = again->file,
        .origin = again->file == &again->then_file ? &origin : NULL,
        .force_new = true,
        .sweep_id_out = &again->new_id,
    };
    if (offer_read(opts, &config.offer, &err) != ERR_OK
        || where_cache(opts, &cache_dir, &config.cache_bytes_max, &err) != ERR_OK
        || spec_file_parse(again->file, output_say, &spec, &err) != ERR_OK) {
        return output_fail(&err);
    }
    config.cache_dir = cache_dir;
    config.spec = spec;
    return local_run(&config);
}

/* The coordinator makes the file by itself; with the files of now it gets both. */
static enum err_code
ask(const struct again *again, bool current, json_t **out, struct err *err)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_SENT_PROJECT struct sent_project sent = { .diff = { "" } };
    if (!current) {
        AUTO_JSON json_t *args = json_object();
        json_put_str(args, "sweep", json_text(again->sweep, "id"));
        json_put_i64(args, "trial", number_of(again->trial));
        return where_request(&again->where, "reproduce", args, out, err);
    }
    if (spec_file_parse(again->file, output_say, &spec, err) != ERR_OK
        || project_send(&again->where, again->file, spec, &sent, err) != ERR_OK) {
        return err->code;
    }
    struct ev_submit submit = spec_file_submit(again->file, true);
    submit.text = spec->text;
    submit.origin = sent.origin;
    return where_submit(&again->where, &submit, out, err);
}

static int run_there(struct again *again, const struct opts *opts)
{
    AUTO_JSON json_t *answer = NULL;
    struct err err = { 0 };
    if (ask(again, opt_given(opts, OPT_CURRENT), &answer, &err) != ERR_OK) {
        return output_fail(&err);
    }
    again->new_id = mem_strdup(json_text(answer, "id"));
    enum err_code code =
        follow_sweep(&again->where, again->new_id, 1, opt_given(opts, OPT_QUIET), &err);
    return code == ERR_OK ? 0 : output_fail(&err);
}

/* ---- what differs ---- */

static void put_both(json_t *rows, const char *what, const char *then, const char *now)
{
    if (strcmp(then, now) != 0) {
        json_t *row = json_object();
        json_push(rows, row);
        json_put_str(row, "what", what);
        json_put_str(row, "then", then);
        json_put_str(row, "now", now);
    }
}

/* Where and in what the two ran. */
static json_t *compare_places(const json_t *then, const json_t *now)
{
    static const struct {
        const char *tag, *what;
    } tags[] = {
        { "mlflow.project.env", "kind of environment" },
        { "winnow.env.hash", "environment" },
        { "winnow.env.packages", "installed packages" },
    };
    json_t *rows = json_array();
    put_both(rows, "state", json_text(then, "state"), json_text(now, "state"));
    put_both(rows, "host", json_text(last_attempt(then), "host"),
             json_text(last_attempt(now), "host"));
    for (size_t i = 0; i < ARRAY_LEN(tags); i++) {
        put_both(rows, tags[i].what,
                 json_text(json_object_get(then, "tags"), tags[i].tag),
                 json_text(json_object_get(now, "tags"), tags[i].tag));
    }
    return rows;
}

static void push_changes(const struct manifest_changes *changes, json_t *rows)
{
    for (size_t i = 0; i < changes->all.len; i++) {
        const struct manifest_change *change = &changes->all.ptr[i];
        const struct manifest_entry *entry =
            change->is != NULL ? change->is : change->was;
        json_t *row = json_object();
        json_push(rows, row);
        json_put_str(row, "path", entry->path);
        json_put_str(row, "change",
                     change->was == NULL  ? "added"
                     : change->is == NULL ? "removed"
                                          : "changed");
    }
}

/* Files that were changed since; none when one side is not there. */
static enum err_code compare_files(struct again *again, json_t *rows, struct err *err)
{
    struct manifest then = { .place = NULL };
    struct manifest now = { .place = NULL };
    struct manifest_changes changes = { .all = { 0 } };
    if (!again->kept || again->now_file.project.folder == NULL) {
        return ERR_OK;
    }
    enum err_code code =
        manifest_read_folder(again->then_file.project.folder, &then, err);
    if (code == ERR_OK) {
        code = manifest_read_folder(again->now_file.project.folder, &now, err);
    }
    if (code == ERR_OK) {
        manifest_compare(&then, &now, &changes);
        push_changes(&changes, rows);
    }
    vec_fini(&changes.all);
    manifest_fini(&then);
    manifest_fini(&now);
    return code;
}

static struct metric_run metric_run_of(const json_t *trial)
{
    const char *state = json_text(trial, "state");
    return (struct metric_run){
        .id = json_text(trial, "run_id"),
        .ended = strcmp(state, "pruned") != 0 && strcmp(state, "cancelled") != 0,
        .thinned =
            json_integer_value(json_object_get(last_attempt(trial), "points_thinned"))
            > 0,
    };
}

static enum err_code compare(struct again *again, json_t *report, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *trials = NULL;
    AUTO_JSON json_t *now = NULL;
    json_t *metrics = json_array();
    json_t *files = json_array();
    bool same = false;
    json_put(report, "metrics", metrics);
    json_put(report, "files", files);
    if (look_open(&again->where, &look, err) != ERR_OK
        || look_ask(look, "trials", "sweep", again->new_id, &trials, err) != ERR_OK
        || look_ask(look, "show", "ref", json_text(json_array_get(trials, 0), "run_id"),
                    &now, err)
               != ERR_OK) {
        return err->code;
    }
    const struct metric_run runs[] = { metric_run_of(again->trial),
                                       metric_run_of(now) };
    json_put_str(report, "run", json_text(again->trial, "name"));
    json_put_str(report, "again", json_text(now, "name"));
    json_put(report, "places", compare_places(again->trial, now));
    enum err_code code = metric_diff(look, &runs[0], &runs[1], metrics, &same, err);
    json_put_bool(report, "same", same);
    return code == ERR_OK ? compare_files(again, files, err) : code;
}

/* ---- telling ---- */

static void
print_files(const struct again *again, const json_t *files, struct strbuf *out)
{
    size_t len = json_array_size(files);
    bool ran_then = again->file == &again->then_file;
    if (!again->kept) {
        strbuf_adds(out, "\nThe project's files were not kept; those of now ran.\n");
    } else if (len > 0) {
        strbuf_addf(out, "\nFiles of the project that differ since (%s ran%s):\n",
                    ran_then ? "those of then" : "those of now",
                    ran_then ? "; --current runs those of now" : "");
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
print_table(const struct again *again, const json_t *report, struct strbuf *out)
{
    static const struct output_column metric_columns[] = {
        { "key", "metric", OUTPUT_TEXT },
        { "then", "points then", OUTPUT_TEXT },
        { "now", "points now", OUTPUT_TEXT },
        { "same", "same", OUTPUT_TEXT },
        { "step", "from step", OUTPUT_TEXT },
        { "value_then", "value then", OUTPUT_TEXT },
        { "value_now", "value now", OUTPUT_TEXT },
    };
    static const struct output_column place_columns[] = {
        { "what", "differs", OUTPUT_TEXT },
        { "then", "then", OUTPUT_TEXT },
        { "now", "now", OUTPUT_TEXT },
    };
    bool same = json_is_true(json_object_get(report, "same"));
    const json_t *places = json_object_get(report, "places");
    strbuf_addf(out, "%s again, as %s: %s\n\n", json_text(report, "run"),
                json_text(report, "again"),
                same ? "the same metrics" : "the metrics differ");
    output_rows(json_object_get(report, "metrics"), metric_columns,
                ARRAY_LEN(metric_columns), OUTPUT_TABLE, output_width(), out);
    if (json_array_size(places) > 0) {
        strbuf_addc(out, '\n');
        output_rows(places, place_columns, ARRAY_LEN(place_columns), OUTPUT_TABLE,
                    output_width(), out);
    }
    print_files(again, json_object_get(report, "files"), out);
}

static int tell(struct again *again, enum output_format format)
{
    AUTO_JSON json_t *report = json_object();
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct err err = { 0 };
    if (compare(again, report, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format == OUTPUT_TABLE) {
        print_table(again, report, &out);
    } else {
        output_object(report, format, &out);
    }
    int status = output_flush_as(&out, format);
    return json_is_true(json_object_get(report, "same")) ? status : 1;
}

int cmd_reproduce(const struct opts *opts)
{
    struct again again = { .trial = NULL };
    enum output_format format = OUTPUT_TABLE;
    struct err err = { 0 };
    where_resolve(opts, &again.where);
    bool done = output_format_get(opts, &format, &err) == ERR_OK
                && find(&again, opts->args[0], &err) == ERR_OK
                && open_files(&again, opt_given(opts, OPT_CURRENT), &err) == ERR_OK;
    int status = !done        ? output_fail(&err)
                 : again.held ? run_there(&again, opts)
                              : run(&again, opts);
    /* Interrupted, or never begun: there is nothing to compare. */
    if (done && again.new_id != NULL && status <= 1) {
        status = tell(&again, format);
    }
    again_fini(&again);
    return status;
}
