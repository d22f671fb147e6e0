/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_edit.c – `winnow edit`: another file for a sweep that exists.
 * Owns the new text until the engine has it. Knows the three ways to give it: a file,
 * single keys, an editor. Does not know what may be edited
 * (coordinator/engine/commands/engine_edit.c). */
#include "base/yaml.h"
#include "cli/gpu_request.h"
#include "cli/io/io.h"

#include <string.h>
#include <unistd.h>

#include "agent/prepare/code_files.h"
#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/cli.h"
#include "cli/editor.h"
#include "cli/io/interrupted.h"
#include "cli/io/output.h"
#include "cli/snapshot.h"
#include "cli/tables/tables.h"
#include "client/connection/sweep_list.h"
#include "client/project/config_digest.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "client/project/project_send.h"
#include "client/project/sources.h"
#include "client/project/spec_file.h"
#include "client/project/spec_load.h"
#include "client/start/decide.h"
#include "core/spec/input_spec.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_secret.h"
#include "core/spec/spec_set.h"
#include "package/manifest.h"
#include "package/rules/file_rules.h"
#include "package/show.h"

/* The sweep as it is, and its new file. */
struct edited {
    json_t *shown;                            /* the answer of `show`, owned */
    const char *id, *name, *directory, *text; /* borrowed from it */
    int64_t revision;
    struct spec_file file;    /* given as FILE, or read because of its project */
    bool whole;               /* FILE was given */
    char *changed;            /* by keys or in the editor, owned */
    char *kept;               /* the editor's file, owned */
    struct sent_project sent; /* the project as it is now; empty: it stays as it was */
};

static void edited_fini(struct edited *edited)
{
    sent_project_fini(&edited->sent);
    json_decref(edited->shown);
    spec_file_fini(&edited->file);
    mem_free(edited->changed);
    mem_free(edited->kept);
}

static enum err_code
show(const struct where *where, const char *ref, struct edited *edited, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("ref", ref);
    if (where_call(where, "show", args, &edited->shown, err) != ERR_OK) {
        return err->code;
    }
    if (json_object_get(edited->shown, "matrix") != NULL) {
        return err_set(err, ERR_USAGE,
                       "'%s' is a matrix: change its file and run that again",
                       json_text(edited->shown, "name"));
    }
    if (json_object_get(edited->shown, "revision") == NULL) {
        return err_set(err, ERR_INVALID, "'%s' is not a sweep", ref);
    }
    struct json_reader r = json_reader(edited->shown, err);
    edited->id = json_read_str(&r, "id");
    edited->name = json_read_str(&r, "name");
    edited->directory = json_read_str(&r, "directory");
    edited->revision = json_read_i64(&r, "revision");
    edited->text = json_read_str(&r, "text");
    return r.code;
}

/* ---- the new text ---- */

/* One --set or --unset. */
static enum err_code
change_key(char **text, bool set, const char *word, struct err *err)
{
    struct strbuf AUTO_STRBUF out = STRBUF_INIT(YAML_BYTES_MAX);
    const char *equals = set ? strchr(word, '=') : NULL;
    if (set && (equals == NULL || equals[1] == '\0')) {
        return err_set(err, ERR_USAGE,
                       "edit: --set '%s': expected KEY=VALUE, such as "
                       "budget.trials=500",
                       word);
    }
    if (set && str_starts(str_from(word), STR_LIT("inputs."))) {
        return spec_override_apply(text, word, err);
    }
    AUTO_FREE char *key =
        set ? mem_strndup(word, (size_t)(equals - word)) : mem_strdup(word);
    enum err_code code =
        spec_text_set(*text, "sweep.yaml", key, set ? equals + 1 : NULL, &out, err);
    if (code == ERR_OK && out.toobig) {
        code = err_set(err, ERR_TOOBIG, "the sweep file would be too large");
    }
    if (code == ERR_OK) {
        mem_free(*text);
        *text = strbuf_take(&out);
    }
    return code;
}

static enum err_code
change_keys(const struct opts *opts, struct edited *edited, struct err *err)
{
    enum err_code code = ERR_OK;
    edited->changed = mem_strdup(edited->text);
    for (size_t i = 0; i < opts->repeats_len && code == ERR_OK; i++) {
        code = change_key(&edited->changed, opts->repeats[i].id == OPT_SET,
                          opts->repeats[i].value, err);
    }
    return code;
}

/* FILE, keys, the present text for --resume alone, else the editor. */
static enum err_code
make_text(const struct opts *opts, struct edited *edited, struct err *err)
{
    if (opts->args_len > 1 && opts->repeats_len > 0) {
        return err_set(err, ERR_USAGE,
                       "edit: give FILE or --set and --unset, not both");
    }
    edited->whole = opts->args_len > 1;
    if (edited->whole) {
        enum err_code code =
            spec_file_read_for(opts->args[1], edited->directory, &edited->file, err);
        if (code == ERR_OK) {
            spec_file_use_mlproject(&edited->file, edited->text);
        }
        if (code == ERR_OK && project_is_frozen(edited->text)) {
            spec_file_isolate(&edited->file, NULL); /* as `run` did */
        }
        if (code == ERR_OK) {
            struct where where;
            where_resolve(opts, &where);
            gpu_request_add(&edited->file, (struct gpu_wish){ .home = where.home,
                                                              .edited = edited->text });
        }
        return code;
    }
    if (opts->repeats_len > 0 || opt_given(opts, OPT_RESUME)) {
        return change_keys(opts, edited, err);
    }
    if (isatty(STDIN_FILENO) == 0 || isatty(STDOUT_FILENO) == 0) {
        return err_set(err, ERR_USAGE,
                       "edit: expected FILE, --set KEY=VALUE or --unset KEY; an editor "
                       "needs a terminal");
    }
    return editor_run(edited->text, &edited->kept, &edited->changed, err);
}

/* ---- the project and the inputs ---- */

static bool changes_key(const struct edited *edited, const char *text, const char *key)
{
    AUTO_YAML struct yaml_node *before = NULL;
    AUTO_YAML struct yaml_node *after = NULL;
    if (yaml_parse(edited->text, strlen(edited->text), "", &before, NULL) != ERR_OK
        || yaml_parse(text, strlen(text), "", &after, NULL) != ERR_OK) {
        return false; /* the engine reports that */
    }
    const struct yaml_node *was = yaml_get(before, key);
    const struct yaml_node *is = yaml_get(after, key);
    return was == NULL || is == NULL ? was != is : !yaml_equal(was, is);
}

/* The engine refuses an input whose hash has changed. */
static enum err_code pin_inputs(const struct opts *opts,
                                const struct where *where,
                                struct edited *edited,
                                struct err *err)
{
    CLEANUP(input_list_fini) struct input_list inputs = { .len = 0 };
    char **text = edited->whole ? &edited->file.text : &edited->changed;
    if (!changes_key(edited, *text, "inputs")) {
        return opt_given(opts, OPT_RESUME)
                   ? inputs_check(edited->text, edited->directory, where, err)
                   : ERR_OK;
    }
    enum err_code code = inputs_pin_text(text, edited->directory, where, err);
    edited->file.text_len = edited->whole ? strlen(*text) : 0;
    code = code == ERR_OK ? input_list_of_text(*text, &inputs, err) : code;
    for (size_t i = 0; code == ERR_OK && i < inputs.len; i++) {
        code = input_send(&inputs.ptr[i], edited->directory, where, err);
    }
    return code;
}

static bool names_another(const struct edited *edited, const char *text)
{
    struct project was = { .path = NULL };
    struct project is = { .path = NULL };
    bool read =
        sweep_spec_parse_project(edited->text, strlen(edited->text), "", &was, NULL)
            == ERR_OK
        && sweep_spec_parse_project(text, strlen(text), "", &is, NULL) == ERR_OK;
    bool differs = read && !project_same_place(&was, &is);
    project_fini(&was);
    project_fini(&is);
    return differs;
}

static bool
read_package(const struct where *where, const char *package, struct manifest *out)
{
    struct blob_hash hash;
    if (where->connect != NULL || package == NULL
        || !blob_hash_parse(str_from(package), &hash)) {
        return false;
    }
    AUTO_FREE char *blobs = fsx_path_join(where->home, BLOB_FOLDER);
    AUTO_FREE char *tar = blob_path(blobs, &hash);
    return manifest_read_package(tar, out, NULL) == ERR_OK;
}

/* Whether the sweep's agents already take files from its directory. */
static bool shares_directory(const struct where *where, const json_t *sweep)
{
    CLEANUP(manifest_fini) struct manifest manifest = { .place = NULL };
    return read_package(where, json_str(sweep, "project"), &manifest)
           && manifest.left_out.directory != NULL;
}

static bool is_sweep_file_or_log(const struct edited *edited,
                                 const struct manifest_entry *entry)
{
    AUTO_FREE char *path = fsx_path_join(edited->file.project.root, entry->path);
    return file_role_of(entry->path, entry->executable) == ROLE_LOG
           || file_is_sweep_file(path)
           || strcmp(text_base_name(path), text_base_name(edited->file.source)) == 0;
}

/* The paths in which `package` differs from the sweep's, as keys; NULL: unknown. The
 * sweep file and redirected output are often in the project, but do not count. */
static json_t *changed_files(const struct where *where,
                             const struct edited *edited,
                             const char *package)
{
    CLEANUP(manifest_fini) struct manifest was = { .place = NULL };
    CLEANUP(manifest_fini) struct manifest is = { .place = NULL };
    struct manifest_changes changes = {};
    if (!read_package(where, json_str(edited->shown, "project"), &was)
        || !read_package(where, package, &is)) {
        return NULL;
    }
    json_t *paths = json_object();
    manifest_compare(&was, &is, &changes);
    for (size_t i = 0; i < changes.all.len; i++) {
        const struct manifest_change *change = &changes.all.ptr[i];
        const struct manifest_entry *entry =
            change->is != NULL ? change->is : change->was;
        if (!is_sweep_file_or_log(edited, entry)) {
            json_put_bool(paths, show_path(entry->path).text, true);
        }
    }
    vec_fini(&changes.all);
    for (size_t i = 0; i < is.left_out.entries.len; i++) { /* new data needs a link */
        const char *path = is.left_out.entries.ptr[i].path;
        if (!left_out_has(&was.left_out, path) && file_role_of(path, false) != ROLE_LOG
            && name_kind_of(text_base_name(path), true) == NAME_ORDINARY) {
            json_put_bool(paths, show_path(path).text, true);
        }
    }
    if (json_object_size(paths) == 0
        && !str_eq(str_from(was.left_out.git_head), str_from(is.left_out.git_head))) {
        json_put_bool(paths, ".git/HEAD", true); /* trials can read their commit */
    }
    return paths;
}

static bool only_sweep_file_changed(const struct where *where,
                                    const struct edited *edited)
{
    AUTO_JSON json_t *paths = changed_files(where, edited, edited->sent.origin.package);
    return paths != NULL && json_object_size(paths) == 0;
}

/* Without a package that the sweep has already, or that the new file asks for, nothing
 * is packed: it runs in its folder. */
static enum err_code send_project(const struct where *where,
                                  struct edited *edited,
                                  bool another,
                                  struct err *err)
{
    struct sweep_spec *spec = NULL;
    struct err why = {};
    bool packed = json_object_get(edited->shown, "project") != NULL;
    if (edited->file.project.folder == NULL || (!another && !packed)
        || spec_file_parse(&edited->file, output_say, &spec, NULL) != ERR_OK) {
        return ERR_OK; /* the engine says what is wrong with the file */
    }
    edited->file.is_local = shares_directory(where, edited->shown);
    enum err_code code = project_send(where, &edited->file, spec, &edited->sent, &why);
    sweep_spec_destroy(spec);
    if (code != ERR_OK && another) {
        return err_set(err, code, "%s", why.msg);
    }
    if (code != ERR_OK) {
        output_say("the project was not updated: %s", why.msg);
    }
    if (code != ERR_OK || (!another && only_sweep_file_changed(where, edited))) {
        sent_project_fini(&edited->sent);
    }
    return ERR_OK;
}

/* A whole new file takes the project as it is now; single keys only if they name
 * another, or other files of it. */
static enum err_code
renew_project(const struct where *where, struct edited *edited, struct err *err)
{
    const char *text = edited->whole ? edited->file.text : edited->changed;
    bool another = names_another(edited, text) || changes_key(edited, text, "code");
    enum err_code code = ERR_OK;
    if (!edited->whole && !another) {
        return ERR_OK;
    }
    if (!edited->whole) {
        code = spec_file_from_text(text, "sweep.yaml", edited->directory, &edited->file,
                                   err);
    }
    return code == ERR_OK ? send_project(where, edited, another, err) : code;
}

/* The coordinator does not see the base config file. The warnings of a whole file are
 * printed when its project is sent. */
static enum err_code check_config(struct edited *edited, struct err *err)
{
    return edited->whole ? spec_config_check_file(&edited->file, NULL, err)
                         : spec_config_check_edit(edited->text, &edited->changed,
                                                  edited->directory, output_say, err);
}

/* ---- the answer ---- */

static void
print_table(const json_t *answer, bool dry_run, bool held, struct strbuf *out)
{
    const char *status = json_str(answer, "status");
    const char *changed = json_str(answer, "changed");
    long long cancelled = json_int(answer, "cancelled");
    long long queued = json_int(answer, "queued");
    long long revision = json_int(answer, "revision");
    const char *state = json_text(answer, "state");
    strbuf_addf(out, "%s %s, ", json_str(answer, "name"),
                !held && strcmp(state, "running") == 0 ? "waiting" : state);
    if (strcmp(status != NULL ? status : "", "unchanged") == 0) {
        strbuf_adds(out, "unchanged\n");
        return;
    }
    if (json_str(answer, "replaces") != NULL) {
        strbuf_addf(
            out,
            dry_run ? "a new sweep would replace %.8s, which has no results, and change"
                    : "replaces %.8s, which had no results: changed",
            json_text(answer, "replaces"));
    } else {
        strbuf_addf(out, dry_run ? "would change" : "revision %lld: changed", revision);
    }
    strbuf_addc(out, ' ');
    output_clean(changed != NULL ? changed : "", out);
    strbuf_addc(out, '\n');
    if (queued > 0) {
        strbuf_addf(out, "%lld of %lld queued trials %s outside the space%s\n",
                    cancelled, queued, cancelled == 1 ? "is" : "are",
                    cancelled == 0 ? ""
                    : dry_run      ? " and would be cancelled"
                                   : " and cancelled");
    }
}

static int print_answer(const struct opts *opts,
                        const struct where *where,
                        const json_t *answer,
                        enum output_format format,
                        bool held)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *state = json_str(answer, "state");
    if (format == OUTPUT_TABLE) {
        print_table(answer, opt_given(opts, OPT_DRY_RUN), held, &out);
    } else {
        output_object(answer, format, &out);
    }
    int status = output_flush_as(&out, format);
    if (json_str(answer, "warning") != NULL) {
        output_say("warning: %s", json_str(answer, "warning"));
    }
    if (!held && !opt_given(opts, OPT_DRY_RUN) && state != NULL
        && strcmp(state, "running") == 0) {
        interrupted_say(where, json_text(answer, "id"));
    }
    return status;
}

/* ---- snapshots ---- */

/* The cells of a matrix share their package, so it is made and compared once. */
struct snapshot {
    const struct where *where;
    struct snapshot_request request;
    struct sent_project sent;
    json_t *changes; /* the result of changed_files for each earlier package */
    json_t *taken;   /* its keys are paths */
};

static enum err_code
pack_snapshot(struct snapshot *self, struct edited *edited, struct err *err)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    edited->file.is_local =
        self->request.is_local || shares_directory(self->where, edited->shown);
    return spec_file_parse(&edited->file, NULL, &spec, err) == ERR_OK
               ? project_send(self->where, &edited->file, spec, &self->sent, err)
               : err->code;
}

/* Whether the edited base file gives the sweep's trials the same values. */
static bool has_same_config(const struct where *where, const struct edited *edited)
{
    CLEANUP(config_bases_fini)
    struct config_bases bases = { .project = edited->file.project.folder,
                                  .home = where->home };
    AUTO_SWEEP_SPEC struct sweep_spec *was =
        edited_file_parse(&edited->file, edited->text);
    AUTO_SWEEP_SPEC struct sweep_spec *now =
        edited_file_parse(&edited->file, edited->file.text);
    AUTO_FREE char *before =
        config_digest(&bases, was, json_text(edited->shown, "project"));
    AUTO_FREE char *after = config_digest(&bases, now, "");
    return before != NULL && after != NULL && strcmp(before, after) == 0;
}

static enum err_code
update_sweep(struct snapshot *self, const char *ref, struct err *err)
{
    CLEANUP(edited_fini) struct edited edited = { .id = NULL };
    if (show(self->where, ref, &edited, err) != ERR_OK) {
        return err->code;
    }
    const char *package = json_str(edited.shown, "project");
    bool reopens = self->request.resumes
                   && strcmp(json_text(edited.shown, "state"), "stopped") == 0;
    if (package == NULL
        || (start_has_ended(edited.shown) && !reopens && !self->request.retries)) {
        return ERR_OK;
    }
    if (spec_file_from_text(edited.text, "sweep.yaml", edited.directory, &edited.file,
                            err)
            != ERR_OK
        || edited.file.project.folder == NULL
        || (self->sent.origin.package == NULL
            && pack_snapshot(self, &edited, err) != ERR_OK)) {
        return err->code;
    }
    if (json_object_get(self->changes, package) == NULL) {
        json_t *found = changed_files(self->where, &edited, self->sent.origin.package);
        json_put(self->changes, package, found != NULL ? found : json_object());
    }
    json_t *paths = json_object_get(self->changes, package);
    if (self->request.keeps_config && edited.file.config_changed) {
        if (json_object_size(paths) <= 1) { /* only the base file has changed */
            return ERR_OK;
        }
        if (!has_same_config(self->where, &edited)) {
            output_say("cell %s keeps its old snapshot, because it needs the config "
                       "file that it started with",
                       edited.name);
            return ERR_OK;
        }
    }
    AUTO_JSON json_t *response = NULL;
    /* The file's text has the present hash of its base config file. */
    const struct ev_steer steer = { .verb = STEER_EDIT,
                                    .sweep = edited.id,
                                    .cause = "its files have changed",
                                    .edit = { .text = edited.file.text,
                                              .source = edited.file.source,
                                              .mlproject = edited.file.mlproject,
                                              .revision = (uint32_t)edited.revision,
                                              .resume = reopens,
                                              .origin = self->sent.origin } };
    if (json_object_size(paths) > 0
        && where_steer(self->where, &steer, NULL, &response, err) != ERR_OK) {
        return err->code;
    }
    json_object_update(self->taken, paths);
    return ERR_OK;
}

void snapshot_update(const struct where *where,
                     const char *ref,
                     struct snapshot_request request)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *changes = json_object();
    AUTO_JSON json_t *taken = json_object();
    struct snapshot self = {
        .where = where, .request = request, .changes = changes, .taken = taken
    };
    struct err err = {};
    enum err_code code = look_open(where, &look, &err);
    AUTO_JSON json_t *sweeps = code == ERR_OK ? sweep_list(look, ref) : NULL;
    for (size_t i = 0; i < json_array_size(sweeps) && code == ERR_OK; i++) {
        code = update_sweep(&self, json_text(json_array_get(sweeps, i), "id"), &err);
    }
    AUTO_FREE char *files = project_paths_list(taken);
    if (code != ERR_OK) {
        output_say("the sweep keeps its old snapshot: %s", err.msg);
    } else if (files != NULL) {
        output_say("updated the sweep's snapshot with the changed files (%s)", files);
    }
    sent_project_fini(&self.sent);
}

/* ---- the verb ---- */

static enum err_code send_edit(const struct opts *opts,
                               const struct where *where,
                               const struct edited *edited,
                               bool *held_out,
                               json_t **answer_out,
                               struct err *err)
{
    bool whole = edited->whole;
    const char *given = whole ? edited->file.text : edited->changed;
    AUTO_FREE char *text = spec_text_without_secret(given, strlen(given));
    struct ev_steer steer = { .verb = STEER_EDIT,
                              .sweep = edited->id,
                              .cause = "edited from the command line" };
    steer.edit = (struct steer_edit){
        .text = text,
        .source = whole ? edited->file.source : edited->kept,
        .mlproject = edited->file.mlproject,
        .revision = whole ? 0 : (uint32_t)edited->revision,
        .resume = opt_given(opts, OPT_RESUME),
        .dry_run = opt_given(opts, OPT_DRY_RUN),
        .origin = edited->sent.origin,
    };
    if (steer.edit.source == NULL) {
        steer.edit.source = "sweep.yaml";
    }
    enum err_code code = where_steer(where, &steer, held_out, answer_out, err);
    const char *id = json_text(*answer_out, "id");
    if (code == ERR_OK && strcmp(id, edited->id) != 0) {
        *held_out = !where_needs_workers(where, id);
    }
    return code;
}

/* The editor's file goes when it is no longer needed. */
static void keep_or_remove(const struct edited *edited, bool done)
{
    if (edited->kept != NULL && done) {
        IGNORE_ERR(unlink(edited->kept), "it is only left over");
    } else if (edited->kept != NULL) {
        output_say("your edits are saved in %s", edited->kept);
    }
}

static void say_freed(uint64_t before, uint64_t after, const char *keys)
{
    char size[NUM_TEXT_SIZE];
    if (after < before) {
        num_format_size_about(before - after, size);
        output_say("deleted %s of files that keep_files no longer keeps", size);
    } else if (before > 0 && strcmp(keys, "keep_files.best") == 0) {
        output_say("no files were deleted: the smallest ones of every trial stay, up "
                   "to keep_files.others");
    }
}

static int cmd_edit(const struct opts *opts)
{
    AUTO_JSON json_t *answer = NULL;
    struct edited edited = { .id = NULL };
    struct where where;
    struct err err = {};
    bool held = true;
    enum output_format format = OUTPUT_TABLE;
    where_resolve(opts, &where);
    bool done =
        output_format_get(opts, &format, &err) == ERR_OK
        && show(&where, opts->args[0], &edited, &err) == ERR_OK
        && make_text(opts, &edited, &err) == ERR_OK
        && (!edited.whole || sources_pin(&edited.file, &where, false, &err) == ERR_OK)
        && pin_inputs(opts, &where, &edited, &err) == ERR_OK
        && check_config(&edited, &err) == ERR_OK
        && renew_project(&where, &edited, &err) == ERR_OK;
    bool may_free =
        done
        && changes_key(&edited, edited.whole ? edited.file.text : edited.changed,
                       "keep_files");
    uint64_t stored = may_free ? kept_files_size(&where, edited.id) : 0;
    done = done && send_edit(opts, &where, &edited, &held, &answer, &err) == ERR_OK;
    int status = !done ? output_fail(&err)
                 : opt_given(opts, OPT_QUIET) /* by `resume`, which reports itself */
                     ? 0
                     : print_answer(opts, &where, answer, format, held);
    say_freed(stored, done && may_free ? kept_files_size(&where, edited.id) : stored,
              json_text(answer, "changed"));
    keep_or_remove(&edited, done);
    edited_fini(&edited);
    return status;
}

/* clang-format off */
const struct verb cli_edit = {
    .name = "edit", .fn = cmd_edit, .args = "SWEEP [FILE]", .args_min = 1, .args_max = 2,
    .options = OPTS(QUERY_OPTIONS, OPT_SET, OPT_UNSET, OPT_RESUME, OPT_DRY_RUN),
    .says = { { OPT_SET, "set a key, such as budget.trials=500 (repeatable)" } },
    .summary = "Change the budget, search space or other settings of a sweep",
    .text = "Pass a complete sweep file (- is stdin), or change single keys with --set and\n"
            "--unset; values are YAML. With neither, the current file opens in $VISUAL or\n"
            "$EDITOR. The sweep keeps all its trials and all revisions of its file\n"
            "(`winnow show SWEEP --revisions`). The name and the experiment cannot be\n"
            "changed, and the objective only before the first result, by a new sweep that\n"
            "replaces this one. Of an edited grid, only the points without a trial run.\n\n"
            "Running attempts continue with the revision they started with. Queued trials\n"
            "outside the new space are cancelled. A finished sweep runs again if its budget\n"
            "is no longer exhausted. A paused sweep stays paused without --resume, and a\n"
            "stopped or failed sweep can only be edited with --resume.\n\n"
            REF_TEXT,
    .example = "  winnow edit last --set budget.trials=500 --set run.parallel=4\n"
               "  winnow edit svm --set 'space.C={float: [1e-4, 1e4], scale: log}' --dry-run\n"
               "  winnow edit svm sweep.yaml\n",
};
/* clang-format on */
