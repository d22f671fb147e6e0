/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_start.c – the requests with which a matrix begins or continues. */
#include "client/start/matrix_start.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "client/connection/parent_run.h"
#include "client/project/config_digest.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "client/project/project_send.h"
#include "client/project/spec_load.h"
#include "client/start/decide.h"
#include "core/matrix_tags.h"
#include "core/spec/cell_identity.h"
#include "core/spec/cell_match.h"
#include "core/spec/former_defaults.h"
#include "core/step_tags.h"

#define CREATION_LOCK "matrix.lock"
#define LOCK_POLL_MS  20

static bool has_state(const json_t *sweep, const char *state)
{
    return strcmp(json_text(sweep, "state"), state) == 0;
}

/* Such a cell starts over, and so gets the project as it is after a fix. */
static bool has_only_failed(const json_t *cell)
{
    const json_t *trials = json_object_get(cell, "trials");
    return !has_state(cell, "running") && json_int(trials, "failed") > 0
           && json_int(trials, "finished") + json_int(trials, "pruned")
                      + json_int(trials, "running")
                  == 0;
}

/* Whether --new asks for another matrix, and not for some cells of this one. */
static bool wants_new_matrix(const struct matrix_start *start)
{
    return start->wish == WISH_NEW && !start->matrix.has_selection;
}

/* ---- comparing ---- */

static json_t *find_parent(const struct where *where, const char *name)
{
    AUTO_JSON json_t *parent = NULL;
    bool is_found = where_ask(where, "show", "ref", name, &parent, NULL) == ERR_OK
                    && json_object_get(parent, "matrix") != NULL
                    && strcmp(json_text(parent, "name"), name) == 0;
    return is_found ? mem_take(&parent) : NULL;
}

static enum err_code
read_parent_tags(struct matrix_start *start, struct look *look, struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("run_id", json_text(start->parent, "id"));
    AUTO_JSON json_t *response = NULL;
    enum err_code code = look_track(look, EP_RUN_GET, args, &response, err);
    const json_t *data = json_object_get(json_object_get(response, "run"), "data");
    const json_t *tags = json_object_get(data, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *key = json_text(json_array_get(tags, i), "key");
        start->was_mixed |= strcmp(key, TAG_MATRIX_MIXED) == 0;
        start->had_table |= strcmp(key, TAG_MATRIX_TABLE) == 0;
    }
    return code;
}

/* Adds "text", "project" and "current" to each row. */
static enum err_code
read_stored(struct matrix_start *start, const struct where *where, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    enum err_code code = look_open(where, &look, err);
    start->parent = code == ERR_OK ? find_parent(where, start->matrix.name) : NULL;
    if (start->parent == NULL) {
        return code == ERR_NOTFOUND ? ERR_OK : code;
    }
    AUTO_JSON json_t *seen = json_object();
    AUTO_JSON json_t *args = json_object_with("ref", json_text(start->parent, "id"));
    json_put_bool(args, "replaced", true);
    if (look_query(look, "cells", args, &start->stored, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = json_array_size(start->stored); i-- > 0;) {
        AUTO_JSON json_t *sweep = NULL;
        json_t *row = json_array_get(start->stored, i);
        if (look_ask(look, "show", "ref", json_text(row, "id"), &sweep, err)
            != ERR_OK) {
            return err->code;
        }
        json_copy_member(sweep, "text", row, "text");
        json_copy_member(sweep, "project", row, "project");
        json_put_bool(row, "current",
                      !json_flag(seen, json_text(row, "cell"))
                          && !json_flag(row, "removed"));
        json_put_bool(seen, json_text(row, "cell"), true);
    }
    return read_parent_tags(start, look, err);
}

/* False if the rest of the file needs its own wording, as when `forbid` uses a constant
 * that has only now got a name. */
static bool rebase_cell(struct cell_start *cell,
                        const struct matrix_cell *of_file,
                        const struct sweep_spec *stored)
{
    AUTO_FREE char *text = matrix_cell_rebase(of_file, stored);
    struct sweep_spec *spec = edited_file_parse(&cell->file, text);
    if (spec != NULL) {
        sweep_spec_destroy(cell->spec);
        cell->spec = spec;
    }
    return spec != NULL;
}

static void
take_stored(struct matrix_start *start, size_t index, json_t *row, bool is_same)
{
    struct cell_start *cell = &start->cells[index];
    AUTO_SWEEP_SPEC struct sweep_spec *stored =
        edited_file_parse(&cell->file, json_text(row, "text"));
    json_put_bool(row, "taken", true);
    cell->stored = row;
    cell->facts =
        (struct file_facts){ .route = ROUTE_CELL,
                             .state = has_state(row, "finished") ? SWEEP_FINISHED
                                                                 : SWEEP_RUNNING,
                             .change = CHANGE_FIXED,
                             .is_held = start_is_held(row),
                             .is_empty = has_only_failed(row) };
    if (stored == NULL) {
        cell->cause = mem_strdup("project");
        return;
    }
    mem_free(stored->name); /* the engine renames it first */
    stored->name = mem_strdup(cell->spec->name);
    bool starts_over =
        cell->facts.is_empty
        || (start->wish == WISH_NEW && start->matrix.cells[index].is_selected);
    struct spec_change edit = { .kind = CHANGE_NONE };
    if (is_same && !starts_over && stored->run.checkpoint != CHECKPOINT_NONE) {
        edit = sweep_spec_change(stored, cell->spec); /* no identity has that key */
    }
    if (edit.kind == CHANGE_FIXED) {
        cell->facts.change = CHANGE_FIXED;
        cell->cause = mem_strdup(edit.key);
        return;
    }
    if (is_same
        && (starts_over || rebase_cell(cell, &start->matrix.cells[index], stored))) {
        enum key_change change = sweep_spec_change(stored, cell->spec).kind;
        cell->facts.change = MIN_OF(change, CHANGE_SEARCH);
        if (!start->matrix.cells[index].is_selected) {
            cell->cause = cell_search_difference(stored, cell->spec);
        }
        return;
    }
    cell->facts.change =
        cell_may_continue(stored, cell->spec) ? CHANGE_PROGRAM : CHANGE_FIXED;
    cell->cause = is_same ? mem_strdup("params") : cell_difference(stored, cell->spec);
}

static enum file_decision decide_cell(const struct matrix_start *start, size_t index)
{
    struct file_facts facts = start->cells[index].facts;
    facts.wish = start->wish;
    return !start->matrix.cells[index].is_selected ? FILE_NOTHING
           : start->cells[index].stored == NULL    ? FILE_NEW
                                                   : file_decide(&facts);
}

static void
apply_match(struct matrix_start *start, size_t index, json_t *same, json_t *outdated)
{
    const struct cell_start *cell = &start->cells[index];
    bool is_left_alone = !start->matrix.cells[index].is_selected && outdated != NULL
                         && !json_flag(same, "current");
    json_t *row = same == NULL || is_left_alone ? outdated : same;
    if (row != NULL) {
        take_stored(start, index, row, row == same);
    }
    if (outdated != NULL) {
        json_put_bool(outdated, "has_successor", true);
    }
    bool displaces = row != outdated && start_is_held(outdated);
    if (displaces || decide_cell(start, index) == FILE_REFUSE) {
        const char *name = json_text(displaces ? outdated : row, "name");
        bool may_continue = !displaces && start->wish == WISH_NONE
                            && cell->facts.change == CHANGE_PROGRAM;
        (void)err_set(&start->refusal, ERR_STATE,
                      "cell %s is running, and would be replaced%s%s; %sstop it first",
                      name, cell->cause != NULL ? " because the file differs in " : "",
                      text_or(cell->cause, ""),
                      may_continue ? "pass --continue to keep its results, or " : "");
    }
}

/* `spec` may be NULL. The caller frees the identity. */
static struct cell_match describe_cell(const struct sweep_spec *spec,
                                       const char *digest,
                                       const char *name,
                                       const char *values)
{
    AUTO_FREE char *identity =
        spec != NULL ? cell_identity_with_config(spec, digest) : NULL;
    return (struct cell_match){ .identity = mem_strdup(text_or(identity, "")),
                                .name = name,
                                .values = values };
}

static void match_cells(struct matrix_start *start,
                        const struct spec_file *file,
                        const struct where *where)
{
    CLEANUP(config_bases_fini)
    struct config_bases bases = { .project = file->project.folder,
                                  .home = where->connect == NULL ? where->home : NULL };
    size_t len = start->matrix.len;
    size_t stored_len = json_array_size(start->stored);
    AUTO_FREE struct cell_match *cells =
        mem_alloc_array(len + stored_len, sizeof *cells);
    struct cell_match *stored = cells + len;
    for (size_t i = 0; i < len; i++) {
        const struct matrix_cell *cell = &start->matrix.cells[i];
        AUTO_FREE char *digest = config_digest(&bases, start->cells[i].spec, "");
        cells[i] =
            describe_cell(start->cells[i].spec, digest, cell->name, cell->values);
    }
    for (size_t i = 0; i < stored_len; i++) {
        const json_t *row = json_array_get(start->stored, i);
        AUTO_SWEEP_SPEC struct sweep_spec *spec =
            edited_file_parse(file, json_text(row, "text"));
        AUTO_FREE char *digest = config_digest(&bases, spec, json_text(row, "project"));
        stored[i] =
            describe_cell(spec, digest, json_text(row, "name"), json_text(row, "cell"));
        stored[i].is_current = json_flag(row, "current");
    }
    cells_match(cells, len, stored, stored_len);
    for (size_t i = 0; i < len; i++) {
        size_t same =
            cells[i].same != NULL ? (size_t)(cells[i].same - stored) : SIZE_MAX;
        size_t outdated =
            cells[i].outdated != NULL ? (size_t)(cells[i].outdated - stored) : SIZE_MAX;
        apply_match(start, i, json_array_get(start->stored, same),
                    json_array_get(start->stored, outdated));
    }
    for (size_t i = 0; i < len + stored_len; i++) {
        mem_free(unconst(cells[i].identity));
    }
}

static enum err_code add_selected(struct matrix_start *start,
                                  struct cell_start *cell,
                                  const struct where *where,
                                  struct err *err)
{
    uint64_t trials = sweep_spec_trials(cell->spec);
    bool is_known = trials > 0 && (start->first == NULL || start->trials > 0);
    start->trials = is_known ? start->trials + trials : 0;
    start->first = start->first != NULL ? start->first : cell;
    /* A stored matrix must still resume. */
    if (start->parent == NULL && start->first == cell
        && spec_file_check_params(&cell->file, cell->spec, err) != ERR_OK) {
        return err->code;
    }
    return spec_file_read_imports(&cell->file, cell->spec, where, cell->stored == NULL,
                                  err);
}

/* Once for all cells, but after errors could point at the lines of the user's file. */
static enum err_code pin_inputs(struct spec_file *file,
                                const struct where *where,
                                struct sweep_matrix *matrix,
                                struct err *err)
{
    AUTO_FREE char *before = mem_strdup(file->text);
    enum err_code code = inputs_pin_text(&file->text, file->directory, where, err);
    file->text_len = strlen(file->text);
    if (code != ERR_OK || strcmp(before, file->text) == 0) {
        return code;
    }
    matrix_fini(matrix);
    *matrix = (struct sweep_matrix){ .len = 0 };
    return matrix_file_read(file, NULL, matrix, err);
}

static enum err_code
parse_cells(const struct spec_file *file, struct matrix_start *start, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < start->matrix.len && code == ERR_OK; i++) {
        struct cell_start *cell = &start->cells[i];
        spec_file_fini(&cell->file);
        sweep_spec_cleanup(&cell->spec);
        code = matrix_file_cell(file, start->matrix.cells[i].text, &cell->file,
                                &cell->spec, err);
    }
    return code;
}

/* Cells are matched before the engine could add these keys. New cells get them too, so
 * that all are ranked alike, unless the file has another objective by now. */
static enum err_code keep_former_defaults(struct spec_file *file,
                                          const struct where *where,
                                          struct matrix_start *start,
                                          struct err *err)
{
    AUTO_JSON json_t *revisions = nullptr;
    const json_t *oldest = json_array_get(start->stored, 0);
    AUTO_SWEEP_SPEC struct sweep_spec *stored =
        edited_file_parse(file, json_text(oldest, "text"));
    if (stored == nullptr
        || strcmp(stored->objective.metric, start->cells[0].spec->objective.metric) != 0
        || where_ask(where, "revisions", "sweep", json_text(oldest, "id"), &revisions,
                     nullptr)
               != ERR_OK) {
        return ERR_OK;
    }
    AUTO_FREE char *given = mem_take(&file->text);
    file->text = former_defaults_add(
        given, (uint32_t)json_int(json_array_get(revisions, 0), "rules"));
    file->text_len = strlen(file->text);
    if (strcmp(given, file->text) == 0) {
        return ERR_OK;
    }
    struct sweep_matrix again = {};
    if (matrix_file_read(file, nullptr, &again, err) != ERR_OK) {
        matrix_fini(&again);
        return err->code;
    }
    matrix_fini(&start->matrix);
    start->matrix = again;
    return parse_cells(file, start, err);
}

enum err_code matrix_start_load(struct spec_file *file,
                                const struct where *where,
                                enum file_wish wish,
                                struct matrix_start *out,
                                struct err *err)
{
    enum err_code code = matrix_file_read(file, where->warn, &out->matrix, err);
    if (code != ERR_OK || out->matrix.len == 0) {
        return code;
    }
    code = pin_inputs(file, where, &out->matrix, err);
    if (code == ERR_OK) {
        code = matrix_file_pin(file, where, wish == WISH_NEW, &out->matrix, err);
    }
    out->wish = wish;
    out->cells = mem_alloc_array(out->matrix.len, sizeof *out->cells);
    code = code == ERR_OK ? parse_cells(file, out, err) : code;
    if (code == ERR_OK && !wants_new_matrix(out)) {
        code = read_stored(out, where, err);
    }
    if (code == ERR_OK && out->parent != NULL) {
        code = keep_former_defaults(file, where, out, err);
    }
    if (code == ERR_OK && out->parent != NULL) {
        match_cells(out, file, where);
    }
    for (size_t i = 0; i < out->matrix.len && code == ERR_OK; i++) {
        if (out->matrix.cells[i].is_selected) {
            code = add_selected(out, &out->cells[i], where, err);
        }
    }
    return code;
}

enum file_decision matrix_start_decide(const struct matrix_start *start, size_t index)
{
    enum file_decision decision = decide_cell(start, index);
    return decision == FILE_ASK || decision == FILE_REFUSE ? FILE_REPLACE : decision;
}

void matrix_start_fini(struct matrix_start *start)
{
    for (size_t i = 0; start->cells != NULL && i < start->matrix.len; i++) {
        spec_file_fini(&start->cells[i].file);
        sweep_spec_cleanup(&start->cells[i].spec);
        mem_free(start->cells[i].cause);
    }
    mem_free(start->cells);
    json_decref(start->parent);
    json_decref(start->stored);
    matrix_fini(&start->matrix);
}

/* ---- the cost ---- */

static void
add_count(size_t count, const char *what, const char *cause, struct strbuf *out)
{
    const char *noun = out->len > 0 ? "" : count == 1 ? " cell" : " cells";
    if (count > 0) {
        strbuf_addf(out, "%s%zu%s %s", out->len > 0 ? ", " : "", count, noun, what);
    }
    if (count > 0 && cause != NULL) {
        strbuf_addf(out, " (the file differs in %s)", cause);
    }
}

static size_t count_leaving(const struct matrix_start *start)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(start->stored); i++) {
        const json_t *row = json_array_get(start->stored, i);
        count += json_flag(row, "current") && !json_flag(row, "taken")
                 && !json_flag(row, "has_successor");
    }
    return count;
}

struct matrix_cost matrix_start_cost(const struct matrix_start *start,
                                     struct strbuf *out)
{
    struct matrix_cost cost = { .may_continue = true };
    size_t counts[FILE_REFUSE + 1] = {};
    const char *causes[FILE_REFUSE + 1] = { NULL };
    if (start->parent == NULL) {
        return cost;
    }
    for (size_t i = 0; i < start->matrix.len; i++) {
        enum file_decision decision = matrix_start_decide(start, i);
        counts[decision] += start->matrix.cells[i].is_selected;
        causes[decision] = text_or(causes[decision], start->cells[i].cause);
        if (decide_cell(start, i) == FILE_ASK) {
            cost.outdated++;
            cost.may_continue &= start->cells[i].facts.change != CHANGE_FIXED;
        }
    }
    size_t leaving = count_leaving(start);
    /* With other keys, no label shows which new cell replaces which old one. */
    if (leaving > 0 && counts[FILE_NEW] > 0 && start->wish != WISH_NEW
        && !json_equal(start->matrix.keys, json_object_get(start->parent, "matrix"))) {
        cost = (struct matrix_cost){ .outdated = cost.outdated + leaving };
        causes[FILE_NEW] = "the keys of matrix";
    }
    add_count(counts[FILE_NOTHING], "to keep", NULL, out);
    add_count(counts[FILE_RESUME] + counts[FILE_EDIT], "to continue", causes[FILE_EDIT],
              out);
    add_count(counts[FILE_NEW], "to add", causes[FILE_NEW], out);
    add_count(counts[FILE_REPLACE], "to start over", causes[FILE_REPLACE], out);
    add_count(start->matrix.len - start->matrix.selected, "not selected",
              causes[FILE_NOTHING], out);
    add_count(leaving, "to leave the table but stay stored", NULL, out);
    return cost;
}

/* ---- submitting ---- */

struct submission {
    const struct matrix_start *start;
    const struct where *where;
    const struct ev_submit *common;
    char *parent_id;
    bool joins; /* another command has created the matrix since it was loaded */
    bool has_added;
    json_t *selected;
};

/* Until the descriptor is closed, other commands of this home create no matrix. It is
 * -1 where locks are not available. */
static int lock_creation(const struct where *where)
{
    AUTO_FREE char *path =
        where->connect == NULL ? fsx_path_join(where->home, CREATION_LOCK) : NULL;
    int fd = -1;
    while (path != NULL && fsx_lock(path, &fd, NULL, NULL) == ERR_LOCKED) {
        clock_sleep_ms(LOCK_POLL_MS);
    }
    return fd;
}

static void put_mixed_tag(const struct matrix_start *start, json_t *tags)
{
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(TAG_VALUE_CHARS_MAX);
    CLEANUP(map_str_fini) struct map_str seen = {};
    for (size_t i = 0; i < start->matrix.len; i++) {
        struct str rest = str_from(start->cells[i].cause);
        struct str key;
        while (!start->matrix.cells[i].is_selected
               && str_split_next(&rest, ',', &key)) {
            key = str_trim(key);
            if (key.len > 0 && map_str_set(&seen, key, &keys) == NULL) {
                strbuf_addf(&keys, "%s%.*s", keys.len > 0 ? ", " : "", STR_ARG(key));
            }
        }
    }
    if (keys.len > 0 || start->was_mixed) {
        json_put_str(tags, TAG_MATRIX_MIXED, strbuf_cstr(&keys));
    }
}

static enum err_code write_parent(struct submission *self, struct err *err)
{
    const struct matrix_start *start = self->start;
    AUTO_FREE char *keys = json_dump_line(start->matrix.keys);
    AUTO_FREE char *order = json_dump_line(start->matrix.order);
    AUTO_JSON json_t *tags = json_object_with(TAG_MATRIX, keys);
    json_put_str(tags, TAG_MATRIX_ORDER,
                 strlen(order) <= TAG_VALUE_CHARS_MAX ? order : "{}");
    put_mixed_tag(start, tags);
    AUTO_FREE char *table =
        start->matrix.table != NULL ? json_dump_line(start->matrix.table) : NULL;
    json_put_optional(tags, TAG_MATRIX_TABLE,
                      text_or(table, start->had_table ? "" : NULL));
    AUTO_JSON json_t *parent = start->parent != NULL || wants_new_matrix(start)
                                   ? json_incref(start->parent)
                                   : find_parent(self->where, start->matrix.name);
    if (parent == NULL) {
        const struct parent_run run = { .name = start->matrix.name,
                                        .experiment = start->first->spec->experiment,
                                        .start_ms = clock_wall().ms,
                                        .tags = tags };
        return parent_run_create(self->where, &run, &self->parent_id, err);
    }
    self->joins = start->parent == NULL;
    self->parent_id = mem_strdup(json_text(parent, "id"));
    AUTO_JSON json_t *batch = json_object_with("run_id", self->parent_id);
    AUTO_JSON json_t *response = NULL;
    json_put(batch, "tags", json_pairs(tags, "key", "value"));
    return where_track(self->where, EP_RUN_LOG_BATCH, batch, &response, err);
}

/* Also stops it, unless it has ended. */
static enum err_code remove_cell(const struct where *where,
                                 const json_t *cell,
                                 const char *cause,
                                 struct err *err)
{
    const struct rec_note tag = { .kind = NOTE_TAG,
                                  .name = TAG_CELL_REMOVED,
                                  .value = "true" };
    const struct ev_steer stop = { .verb = STEER_STOP,
                                   .sweep = json_text(cell, "id"),
                                   .cause = cause,
                                   .origin = { .tags = &tag, .tags_len = 1 } };
    AUTO_JSON json_t *response = NULL;
    return where_steer(where, &stop, NULL, &response, err);
}

static enum err_code send_cell(struct submission *self,
                               size_t index,
                               enum file_decision decision,
                               struct err *err)
{
    const struct cell_start *cell = &self->start->cells[index];
    const struct origin *origin = &self->common->origin;
    const struct rec_note own[] = {
        { .kind = NOTE_TAG, .name = TAG_STEP_PARENT, .value = self->parent_id },
        { .kind = NOTE_TAG,
          .name = TAG_CELL,
          .value = self->start->matrix.cells[index].values },
        { .kind = NOTE_TAG, .name = TAG_CELL_OF, .value = self->start->matrix.name },
    };
    struct rec_note tags[ARRAY_LEN(own) + SENT_TAGS_MAX];
    size_t len = ARRAY_LEN(own);
    memcpy(tags, own, sizeof own);
    for (size_t i = 0; i < origin->tags_len; i++) {
        tags[len++] = origin->tags[i];
    }
    bool is_new = decision == FILE_NEW || decision == FILE_REPLACE;
    struct ev_submit submit = spec_file_submit(&cell->file, is_new && !self->joins);
    submit.text = cell->spec->text; /* without the password of its project */
    submit.origin = (struct origin){ origin->package, tags, len };
    submit.reserve = self->common->reserve;
    if (!is_new) {
        submit.cell = json_text(cell->stored, "id");
        submit.only_relabels = decision == FILE_NOTHING;
    }
    submit.edits = submit.continues = !is_new && !submit.only_relabels;
    AUTO_JSON json_t *args = where_submit_args(&submit);
    AUTO_JSON json_t *response = NULL;
    if (where_request(self->where, "submit", args, &response, err) != ERR_OK) {
        return err_wrap(err, "cell %s", cell->spec->name);
    }
    self->has_added |= strcmp(json_text(response, "status"), "created") == 0;
    if (decision != FILE_NOTHING) {
        json_put_bool(self->selected, json_text(response, "id"), true);
    }
    return ERR_OK;
}

static enum err_code submit_cell(struct submission *self, size_t index, struct err *err)
{
    const struct matrix_cell *cell = &self->start->matrix.cells[index];
    const json_t *stored = self->start->cells[index].stored;
    enum file_decision decision = matrix_start_decide(self->start, index);
    bool is_in_place = json_flag(stored, "current")
                       && strcmp(json_text(stored, "cell"), cell->values) == 0;
    if (decision == FILE_NOTHING && cell->is_selected) {
        json_put_bool(self->selected, json_text(stored, "id"), true);
    }
    if (decision == FILE_NOTHING && (stored == NULL || is_in_place)) {
        return ERR_OK;
    }
    enum err_code code = send_cell(self, index, decision, err);
    return code == ERR_OK && decision == FILE_REPLACE
               ? remove_cell(self->where, stored, "its cell starts over", err)
               : code;
}

static enum err_code remove_left_over(const struct submission *self, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(self->start->stored) && code == ERR_OK;
         i++) {
        const json_t *row = json_array_get(self->start->stored, i);
        /* The command that displaced it was killed before it could stop it. */
        bool is_stray = strcmp(json_text(row, "cell"), CELL_UNLABELLED) == 0
                        && !start_has_ended(row);
        if (!json_flag(row, "taken") && (!json_flag(row, "removed") || is_stray)) {
            code =
                remove_cell(self->where, row, "the file no longer has this cell", err);
        }
    }
    return code;
}

enum err_code matrix_start_submit(const struct matrix_start *start,
                                  const struct where *where,
                                  const struct ev_submit *common,
                                  json_t **out,
                                  struct err *err)
{
    AUTO_JSON json_t *selected = json_object();
    struct submission self = {
        .start = start, .where = where, .common = common, .selected = selected
    };
    AUTO_FD int lock = start->parent == NULL ? lock_creation(where) : -1;
    enum err_code code = write_parent(&self, err);
    for (size_t i = 0; i < start->matrix.len && code == ERR_OK; i++) {
        code = submit_cell(&self, i, err);
    }
    code = code == ERR_OK ? remove_left_over(&self, err) : code;
    code = code == ERR_OK ? where_ask(where, "guest", "sweep", self.parent_id, out, err)
                          : code;
    if (code == ERR_OK) {
        json_put_bool(*out, "added", self.has_added);
        json_put_str(*out, "status",
                     start->parent == NULL   ? "created"
                     : start_has_ended(*out) ? "finished"
                                             : "resumed");
    }
    if (code == ERR_OK && start->matrix.has_selection) {
        json_put(*out, "selected", json_incref(selected));
    }
    mem_free(self.parent_id);
    return code;
}
