/* SPDX-License-Identifier: Apache-2.0 */
/* follow_up.c – drafts the sweep file that continues from the results of an earlier
 * sweep. Each change (changes.c) is kept only if the file still parses. */
#include "client/follow_up/follow_up.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/printable.h"
#include "base/sys/fsx.h"
#include "client/follow_up/internal.h"
#include "client/points/points.h"
#include "client/project/spec_file.h"
#include "core/spec/results.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_set.h"
#include "core/spec/spec_space.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

#define DEFAULT_FILE "sweep.yaml"

struct follow_up {
    const struct follow_up_config *config;
    /* Responses about the earlier sweep. */
    json_t *sweep, *findings, *importance, *best, *revisions;
    struct spec_file file; /* its newest revision */
    struct sweep_spec *spec;
    bool command_optional; /* its MLproject file is not on this machine */
    char *name, *path;     /* of the new sweep and its file */
    char *text;            /* of the new file, without the new comments */
    struct change *changes;
    bool guesses;  /* the best trial is the guess */
    json_t *notes; /* as comments_add takes them */
};

static void follow_up_fini(struct follow_up *next)
{
    json_decref(next->sweep);
    json_decref(next->findings);
    json_decref(next->importance);
    json_decref(next->best);
    json_decref(next->revisions);
    json_decref(next->notes);
    spec_file_fini(&next->file);
    sweep_spec_destroy(next->spec);
    mem_free(next->name);
    mem_free(next->path);
    mem_free(next->text);
    mem_free(next->changes);
}

/* ---- the earlier sweep ---- */

static enum err_code parse(const struct follow_up *next,
                           const char *text,
                           struct sweep_spec **spec_out,
                           struct err *err)
{
    const struct sweep_spec_input input = {
        .text = text,
        .text_len = strlen(text),
        .source = "the new file",
        .mlproject = next->file.mlproject,
        .mlproject_len = next->file.mlproject_len,
        .mlproject_source = next->file.mlproject_source,
        .samplers = &sampler_registry_all,
        .pruners = &pruner_registry_all,
        .command_optional = next->command_optional,
    };
    return sweep_spec_parse(&input, spec_out, err);
}

/* Prefixes of the comments of an earlier `init --from` that do not apply to the next
 * file. Stored sweeps contain them, so they must not change. */
static const char *const outdated_notes[] = {
    "# made by `winnow init --from",
    "# the guesses are trial",
    "# no guess",
    "# nothing is narrowed",
    "# narrowed: in",
    "# widened: the best trials",
    "# the best trials of",
    "# unchanged, because",
    "# about the best trial: ",
    "# earlier results: ",
    "# a new seed",
};

static enum err_code read_spec(struct follow_up *next, struct err *err)
{
    AUTO_FREE char *text = comments_remove(json_text(next->sweep, "text"),
                                           outdated_notes, ARRAY_LEN(outdated_notes));
    const char *name = json_text(next->sweep, "name");
    if (spec_file_from_text(text, name, json_text(next->sweep, "directory"),
                            &next->file, err)
        != ERR_OK) {
        return err->code;
    }
    next->text = mem_strdup(text);
    if (parse(next, text, &next->spec, err) == ERR_OK) {
        return next->spec->continues == NULL
                   ? ERR_OK
                   : err_set(
                       err, ERR_USAGE,
                       "'%s' only continues trials of '%s'; follow up on that search",
                       name, next->spec->continues->sweep);
    }
    next->command_optional = true;
    return parse(next, text, &next->spec, err);
}

static enum err_code
read_sweep(struct look *look, struct follow_up *next, struct err *err)
{
    const char *ref = next->config->sweep;
    AUTO_JSON json_t *args = json_object_with("sweep", ref);
    json_put_bool(args, "ranges", true);
    if (look_query(look, "findings", args, &next->findings, err) != ERR_OK
        || look_ask(look, "show", "ref", ref, &next->sweep, err) != ERR_OK) {
        return err->code;
    }
    const char *id = json_text(next->sweep, "id");
    const json_t *trial = json_object_get(next->findings, "trial");
    if (trial == NULL) {
        return err_set(
            err, ERR_STATE,
            "sweep '%s' has no best trial to start from: none has a finite value%s; "
            "see winnow trials %s",
            json_text(next->sweep, "name"),
            json_object_get(next->sweep, "constraints") != NULL
                ? " and meets the constraints"
                : "",
            ref);
    }
    AUTO_FREE char *best =
        mem_printf("%s/%lld", id, (long long)json_integer_value(trial));
    if (look_ask(look, "show", "ref", best, &next->best, err) != ERR_OK
        || look_ask(look, "revisions", "sweep", id, &next->revisions, err) != ERR_OK
        || look_ask(look, "importance", "sweep", id, &next->importance, err)
               != ERR_OK) {
        return err->code;
    }
    /* A new training starts as the first ancestor of a copy did. */
    json_copy_member(json_array_get(json_object_get(next->best, "schedule"), 0),
                     "params", next->best, "params");
    return read_spec(next, err);
}

/* ---- names and paths ---- */

char *follow_up_name_after(const char *name)
{
    const char *dash = strrchr(name, '-');
    uint64_t number = 1;
    size_t stem = strlen(name);
    if (dash != NULL && strlen(dash) <= 3 && dash[1] != '0'
        && num_parse_u64(str_from(dash + 1), &number) == ERR_OK) {
        stem = (size_t)(dash - name);
    }
    return mem_printf("%.*s-%llu", (int)stem, name, (unsigned long long)number + 1);
}

/* Names in use are skipped. */
static char *next_name(struct look *look, const char *name)
{
    for (char *next = follow_up_name_after(name);;) {
        AUTO_JSON json_t *found = NULL;
        if (look_ask(look, "resolve", "ref", next, &found, NULL) != ERR_OK) {
            return next;
        }
        AUTO_FREE char *taken = next;
        next = follow_up_name_after(taken);
    }
}

static enum err_code choose_path(struct follow_up *next, struct err *err)
{
    const char *given = next->config->path;
    next->path = given != NULL              ? mem_strdup(given)
                 : fsx_exists(DEFAULT_FILE) ? mem_printf("%s.yaml", next->name)
                                            : mem_strdup(DEFAULT_FILE);
    if (strcmp(next->path, "-") != 0 && fsx_exists(next->path)
        && !next->config->force) {
        return err_set(err, ERR_EXISTS,
                       "'%s' already exists: use -o FILE to write another file, or "
                       "--force to replace it",
                       next->path);
    }
    return ERR_OK;
}

static void add_note(struct follow_up *next, const char *key, const char *note)
{
    AUTO_FREE char *notes = mem_printf("%s%s\n", json_text(next->notes, key), note);
    json_put_str(next->notes, key, notes);
}

static enum err_code
set_string(struct follow_up *next, const char *key, const char *string, struct err *err)
{
    AUTO_STRBUF struct strbuf value = STRBUF_INIT(YAML_BYTES_MAX);
    json_emit_str(str_from(string), &value);
    return spec_text_replace(&next->text, key, strbuf_cstr(&value), err);
}

/* The new file is not in the directory of the old one, if that is on this machine. */
static bool has_moved(const struct follow_up *next)
{
    const char *slash = strrchr(next->path, '/');
    AUTO_FREE char *parent =
        slash != NULL ? mem_strndup(next->path, (size_t)(slash - next->path) + 1)
                      : mem_strdup(".");
    AUTO_FREE char *here = NULL;
    AUTO_FREE char *there = NULL;
    return fsx_real_path(parent, &here, NULL) == ERR_OK
           && fsx_real_path(json_text(next->sweep, "directory"), &there, NULL) == ERR_OK
           && strcmp(here, there) != 0;
}

/* A path of the old file as the new one must write it. Owned. */
static char *moved_path(const struct follow_up *next, const char *path)
{
    const char *directory = json_text(next->sweep, "directory");
    return path[0] == '/' || !has_moved(next) ? mem_strdup(path)
           : strcmp(path, ".") == 0           ? mem_strdup(directory)
                                              : fsx_path_join(directory, path);
}

static enum err_code
move_path(struct follow_up *next, const char *key, const char *path, struct err *err)
{
    AUTO_FREE char *moved = path != NULL ? moved_path(next, path) : NULL;
    AUTO_FREE char *section = mem_strndup(key, strcspn(key, "."));
    if (moved == NULL || strcmp(moved, path) == 0) {
        return ERR_OK;
    }
    add_note(next, section,
             "the path is absolute, because the earlier file is in another directory");
    return set_string(next, key, moved, err);
}

static enum err_code move_paths(struct follow_up *next, struct err *err)
{
    const struct project *project = &next->spec->project;
    bool local_git = project->git != NULL && strchr(project->git, ':') == NULL;
    bool in_place = project->git == NULL && project->archive == NULL;
    if (move_path(next, "project.path", in_place ? project->path : NULL, err) != ERR_OK
        || move_path(next, "project.git", local_git ? project->git : NULL, err)
               != ERR_OK
        || move_path(next, "project.archive", project->archive, err) != ERR_OK) {
        return err->code;
    }
    return move_path(next, "run.checkpoint.path", next->spec->run.checkpoint_path, err);
}

/* ---- the space ---- */

/* Replaces the key in the text, unless the file would not be valid then. */
static enum err_code
try_key(struct follow_up *next, const char *key, const char *value, struct err *err)
{
    AUTO_FREE char *text = mem_strdup(next->text);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    if (spec_text_replace(&text, key, value, err) != ERR_OK
        || parse(next, text, &spec, err) != ERR_OK) {
        return err->code;
    }
    mem_free(next->text);
    next->text = mem_take(&text);
    return ERR_OK;
}

/* With the changes of the first `changed` parameters. */
static enum err_code try_space(struct follow_up *next, size_t changed, struct err *err)
{
    const struct space *space = next->spec->space;
    AUTO_STRBUF struct strbuf value = STRBUF_INIT(YAML_BYTES_MAX);
    strbuf_addc(&value, '{');
    for (size_t p = 0; p < space->len; p++) {
        struct change change =
            p < changed ? next->changes[p] : change_dropped(&next->changes[p]);
        if (!next->guesses && !change.fixed) {
            change.guess = (double)NAN;
        }
        strbuf_adds(&value, p > 0 ? ", " : "");
        json_emit_str(str_from(space->params[p].name), &value);
        strbuf_adds(&value, ": ");
        change_print(space, p, &change, &value);
    }
    for (size_t p = space->len; p < space_len_all(space); p++) {
        strbuf_addf(&value, ", %s: ", space->params[p].name);
        sweep_spec_print_param(space, p, &value);
    }
    strbuf_addc(&value, '}');
    return try_key(next, "space", strbuf_cstr(&value), err);
}

/* A parser message without its position, which refers to no file that the user sees. */
static const char *reason_of(const struct err *err)
{
    const char *after = strstr(err->msg, ": ");
    return after != NULL ? after + 2 : err->msg;
}

static void change_param(struct follow_up *next, size_t p)
{
    const struct param *param = &next->spec->space->params[p];
    struct change *change = &next->changes[p];
    AUTO_STRBUF struct strbuf note = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *key = mem_printf("space.%s", param->name);
    struct err parse_error = {};
    if (next->guesses && isnan(change->guess) && !param->is_fidelity
        && json_object_get(json_object_get(next->best, "params"), param->name)
               != NULL) {
        next->config->where->warn(
            "%s has no guess: an edit has excluded its value in the best trial",
            param->name);
        strbuf_adds(&note,
                    "no guess: an edit has excluded its value in the best trial\n");
    }
    if (change_alters_range(change) && try_space(next, p + 1, &parse_error) != ERR_OK) {
        strbuf_adds(&note,
                    "unchanged, because the new range would make this file invalid: ");
        printable_add(str_from(reason_of(&parse_error)), "", &note);
        *change = change_dropped(change);
    } else {
        change_explain(param, change, json_text(next->sweep, "name"), &note);
    }
    add_note(next, key, strbuf_cstr(&note));
}

static bool mixes_programs(const struct follow_up *next)
{
    return json_object_get(next->findings, "edit") != NULL;
}

static void note_space(struct follow_up *next, const struct err *parse_error)
{
    AUTO_STRBUF struct strbuf note = STRBUF_INIT(YAML_BYTES_MAX);
    const char *name = json_text(next->sweep, "name");
    const json_t *trials = json_object_get(next->sweep, "trials");
    long long results = json_int(trials, "finished") + json_int(trials, "pruned");
    if (next->guesses) {
        strbuf_addf(&note, "the guesses are trial %lld of %s, the best%s\n",
                    (long long)json_int(next->best, "number"), name,
                    next->spec->more_len > 0 ? " in the first objective" : "");
    } else {
        strbuf_adds(&note,
                    "no guesses, because the best trial is not valid in this file: ");
        printable_add(str_from(reason_of(parse_error)), "", &note);
        strbuf_addc(&note, '\n');
    }
    if (results < (long long)RANGES_TRIALS_MIN) {
        strbuf_addf(
            &note,
            "nothing is narrowed or fixed: that needs %u results, and %s has %lld",
            RANGES_TRIALS_MIN, name, results);
    } else if (mixes_programs(next)) {
        strbuf_adds(
            &note,
            "nothing is narrowed or fixed: the program was changed during the sweep");
    } else if (results_len(next->spec) > 1) {
        strbuf_adds(&note,
                    "nothing is narrowed: with several objectives or constraints, the "
                    "best trade-off may be anywhere in the space");
    }
    add_note(next, "space", strbuf_cstr(&note));
}

/* Warns of reasons to distrust the best trial. */
static void warn_of_best(struct follow_up *next)
{
    const json_t *notes = json_object_get(next->findings, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const json_t *note = json_array_get(notes, i);
        const char *kind = json_text(note, "kind");
        if (strcmp(kind, "runs") == 0 || strcmp(kind, "erratic") == 0
            || strcmp(kind, "edit") == 0 || strcmp(kind, "imported") == 0) {
            next->config->where->warn("%s", json_text(note, "text"));
            AUTO_FREE char *text =
                mem_printf("about the best trial: %s", json_text(note, "text"));
            add_note(next, "space", text);
        }
    }
}

static enum err_code change_space(struct follow_up *next, struct err *err)
{
    const struct space *space = next->spec->space;
    const struct change_evidence evidence = { next->findings, next->importance,
                                              json_object_get(next->best, "params") };
    struct err parse_error = {};
    next->changes = mem_alloc_array(space->len + 1, sizeof *next->changes);
    for (size_t p = 0; p < space->len; p++) {
        next->changes[p] = change_find(space, p, &evidence);
    }
    next->guesses = true;
    if (try_space(next, 0, &parse_error) != ERR_OK) {
        next->guesses = false;
        if (try_space(next, 0, err) != ERR_OK) {
            return err->code;
        }
    }
    warn_of_best(next);
    note_space(next, &parse_error);
    for (size_t p = 0; p < space->len; p++) {
        change_param(next, p);
    }
    return ERR_OK;
}

/* ---- earlier results ---- */

/* The old sweep's own sources of the same task still count. */
static void print_old_imports(const struct follow_up *next, struct strbuf *out)
{
    for (size_t i = 0; i < next->spec->imports_len; i++) {
        const struct import_source *source = &next->spec->imports[i];
        if (source->related) {
            continue;
        }
        const char *directory =
            has_moved(next) ? json_text(next->sweep, "directory") : NULL;
        AUTO_FREE char *file =
            source->file != NULL ? optuna_resolve_path(directory, source->file) : NULL;
        strbuf_adds(out, file != NULL ? ", {file: " : ", {sweep: ");
        json_emit_str(str_from(file != NULL ? file : source->sweep), out);
        if (source->metric != NULL) {
            strbuf_adds(out, ", metric: ");
            json_emit_str(str_from(source->metric), out);
        }
        if (source->study != NULL) {
            strbuf_adds(out, ", study: ");
            json_emit_str(str_from(source->study), out);
        }
        strbuf_addc(out, '}');
    }
}

/* Trials with other values of a fixed parameter are not points of the new space, so
 * only the best ones are carried over, as those of a related task. The same is done
 * when some are of an earlier program. */
static void import_results(struct follow_up *next)
{
    AUTO_STRBUF struct strbuf value = STRBUF_INIT(YAML_BYTES_MAX);
    struct err parse_error = {};
    bool related = mixes_programs(next);
    for (size_t p = 0; p < next->spec->space->len; p++) {
        related = related || next->changes[p].fixed;
    }
    strbuf_addf(&value, "[{sweep: \"%s\"%s}", json_text(next->sweep, "id"),
                related ? ", related: true" : "");
    if (!related) {
        print_old_imports(next, &value);
    }
    strbuf_addc(&value, ']');
    if (next->spec->sampler->learns
        && try_key(next, "import", strbuf_cstr(&value), &parse_error) == ERR_OK) {
        AUTO_FREE char *note =
            mem_printf(related ? "earlier results: the best points of %s run first; "
                                 "remove this to run in another home"
                               : "earlier results: the sampler learns from the trials "
                                 "of %s; remove this if the program or its data has "
                                 "changed, or to run in another home",
                       json_text(next->sweep, "name"));
        add_note(next, "import", note);
    }
}

/* ---- the file ---- */

static char *list_changes(const struct follow_up *next)
{
    const struct space *space = next->spec->space;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t p = 0; p < space->len; p++) {
        const struct change *change = &next->changes[p];
        bool widened =
            (change->on_bound[SIDE_LOWER] && !isnan(change->bounds[SIDE_LOWER]))
            || (change->on_bound[SIDE_UPPER] && !isnan(change->bounds[SIDE_UPPER]));
        if (change_alters_range(change)) {
            strbuf_addf(&text, "%s%s %s", text.len > 0 ? ", " : "",
                        space->params[p].name,
                        change->fixed            ? "fixed"
                        : change->gets_log_scale ? "on a log scale"
                        : widened                ? "widened"
                                                 : "narrowed");
        }
    }
    return mem_strdup(strbuf_cstr(&text));
}

/* A seed that the file gives would repeat the earlier points and the seeds of their
 * runs. */
static enum err_code change_seed(struct follow_up *next, struct err *err)
{
    AUTO_FREE char *seed =
        mem_printf("%llu", (unsigned long long)(next->spec->seed % INT32_MAX) + 1);
    add_note(next, "search", "a new seed, so that the earlier runs are not repeated");
    return spec_text_replace(&next->text, "search.seed", seed, err);
}

/* A limit that the file states, even `all`, is kept. */
static enum err_code limit_parallel(struct follow_up *next, struct err *err)
{
    struct yaml_node *AUTO_YAML root = NULL;
    const struct spec_reader reader = { .source = "" };
    if (yaml_parse(next->text, strlen(next->text), "", &root, err) != ERR_OK) {
        return err->code;
    }
    struct spec_item run = spec_get(spec_item(&reader, root, NULL), "run");
    if (spec_get(run, "parallel").node != NULL || !next->spec->sampler->learns) {
        return ERR_OK;
    }
    add_note(next, "run", "limits concurrent trials, so that the sampler can learn");
    return spec_text_replace(&next->text, "run.parallel", "auto", err);
}

static enum err_code
print_file(struct follow_up *next, struct strbuf *out, struct err *err)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    const char *state = json_text(next->sweep, "state");
    if (set_string(next, "name", next->name, err) != ERR_OK
        || parse(next, next->text, &spec, err) != ERR_OK) {
        return err_wrap(err, "cannot name the sweep '%s'; give another --name",
                        next->name);
    }
    if ((spec->seed == next->spec->seed && change_seed(next, err) != ERR_OK)
        || move_paths(next, err) != ERR_OK || change_space(next, err) != ERR_OK
        || limit_parallel(next, err) != ERR_OK) {
        return err->code;
    }
    import_results(next);
    AUTO_FREE char *origin =
        mem_printf("made by `winnow init --from %s`%s", json_text(next->sweep, "name"),
                   strcmp(state, "finished") == 0 ? "" : ", which had not finished");
    add_note(next, "name", origin);
    if (comments_add(next->text, next->file.text, next->notes, out, err) != ERR_OK) {
        return err->code;
    }
    AUTO_SWEEP_SPEC struct sweep_spec *written = NULL;
    return parse(next, strbuf_cstr(out), &written, err);
}

static enum err_code draft(struct follow_up *next, struct strbuf *out, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    const char *name = next->config->name;
    enum err_code code = look_open(next->config->where, &look, err);
    code = code == ERR_OK ? read_sweep(look, next, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    if (next->spec->space->open) {
        return err_set(err, ERR_UNSUPPORTED,
                       "sweep '%s' has an open space, whose ranges are set by its "
                       "program; change them there, and run the file with --new",
                       json_text(next->sweep, "name"));
    }
    next->name = name != NULL ? mem_strdup(name)
                              : next_name(look, json_text(next->sweep, "name"));
    return choose_path(next, err) == ERR_OK ? print_file(next, out, err) : err->code;
}

enum err_code follow_up_draft(const struct follow_up_config *config,
                              struct follow_up_file *out,
                              struct err *err)
{
    struct follow_up CLEANUP(follow_up_fini)
        next = { .config = config, .notes = json_object() };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code = draft(&next, &text, err);
    if (code == ERR_OK) {
        out->changes = list_changes(&next);
        out->name = mem_take(&next.name);
        out->path = mem_take(&next.path);
        out->text = strbuf_take(&text);
    }
    return code;
}

void follow_up_file_fini(struct follow_up_file *file)
{
    mem_free(file->name);
    mem_free(file->path);
    mem_free(file->text);
    mem_free(file->changes);
}
