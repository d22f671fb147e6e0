/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_start.c – the requests with which a matrix begins or continues. */
#include "client/start/matrix_start.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "client/connection/parent_run.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "client/project/project_send.h"
#include "client/start/decide.h"
#include "core/matrix_tags.h"
#include "core/spec/input_spec.h"
#include "core/step_tags.h"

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

/* ---- comparing ---- */

static enum err_code
read_stored(struct matrix_start *start, struct look *look, struct err *err)
{
    AUTO_JSON json_t *parent = NULL;
    AUTO_JSON json_t *cells = NULL;
    if (look_ask(look, "show", "ref", start->matrix.name, &parent, NULL) != ERR_OK
        || json_object_get(parent, "matrix") == NULL
        || strcmp(json_text(parent, "name"), start->matrix.name) != 0) {
        return ERR_OK;
    }
    AUTO_JSON json_t *args =
        json_pack("{sssb}", "ref", json_text(parent, "id"), "removed", true);
    enum err_code code = look_query(look, "cells", args, &cells, err);
    for (size_t i = 0; i < json_array_size(cells); i++) {
        json_t *cell = json_array_get(cells, i);
        json_put(start->left_over, json_text(cell, "cell"), json_incref(cell));
    }
    start->parent = mem_take(&parent);
    return code;
}

static bool has_same_data(const struct input_list *was, const struct input_list *now)
{
    bool is_same = was->len == now->len;
    for (size_t i = 0; is_same && i < was->len; i++) {
        const struct input_spec *input =
            input_list_find(now, str_from(was->ptr[i].name));
        is_same =
            input != NULL
            && strcmp(text_or(input->hash, ""), text_or(was->ptr[i].hash, "")) == 0;
    }
    return is_same;
}

static enum err_code compare_cell(struct matrix_start *start,
                                  struct cell_start *cell,
                                  struct look *look,
                                  struct err *err)
{
    AUTO_JSON json_t *sweep = NULL;
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(YAML_BYTES_MAX);
    if (look_ask(look, "show", "ref", json_text(cell->stored, "id"), &sweep, err)
        != ERR_OK) {
        return err->code;
    }
    AUTO_SWEEP_SPEC struct sweep_spec *stored =
        edited_file_parse(&cell->file, json_text(sweep, "text"));
    cell->change = stored != NULL && has_same_data(&stored->inputs, &cell->spec->inputs)
                       ? sweep_spec_change(stored, cell->spec).kind
                       : CHANGE_FIXED;
    if (cell->change < CHANGE_PROGRAM || has_only_failed(cell->stored)) {
        return ERR_OK;
    }
    if (stored == NULL || sweep_spec_diff(stored, cell->spec, &keys) == 0) {
        strbuf_adds(&keys, "project");
    }
    start->must_start_over |= cell->change == CHANGE_FIXED;
    if (start->outdated++ == 0) {
        start->difference =
            mem_printf("%s differs in %s", cell->spec->name, strbuf_cstr(&keys));
    }
    if (!start->keeps_outdated && has_state(sweep, "running")
        && !json_flag(sweep, "interrupted")) {
        return err_set(
            err, ERR_STATE,
            "cell %s is running, and the file differs in %s; pass --continue to keep "
            "its results, or stop it first to start over",
            cell->spec->name, strbuf_cstr(&keys));
    }
    return ERR_OK;
}

static enum err_code load_cell(struct matrix_start *start,
                               size_t index,
                               const struct spec_file *file,
                               const struct where *where,
                               struct err *err)
{
    const struct matrix_cell *of_file = &start->matrix.cells[index];
    struct cell_start *cell = &start->cells[index];
    cell->stored = json_incref(json_object_get(start->left_over, of_file->values));
    json_object_del(start->left_over, of_file->values);
    if (matrix_file_cell(file, of_file, json_str(cell->stored, "name"), &cell->file,
                         &cell->spec, err)
            != ERR_OK
        || spec_file_read_imports(&cell->file, cell->spec, where, cell->stored == NULL,
                                  err)
               != ERR_OK) {
        return err->code;
    }
    uint64_t trials = sweep_spec_trials(cell->spec);
    start->trials =
        trials > 0 && (index == 0 || start->trials > 0) ? start->trials + trials : 0;
    return ERR_OK;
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

enum err_code matrix_start_load(struct spec_file *file,
                                const struct where *where,
                                enum file_wish wish,
                                struct matrix_start *out,
                                struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    enum err_code code = matrix_file_read(file, where->warn, &out->matrix, err);
    if (code != ERR_OK || out->matrix.len == 0) {
        return code;
    }
    code = pin_inputs(file, where, &out->matrix, err);
    out->keeps_outdated = wish == WISH_CONTINUE;
    out->left_over = json_object();
    out->cells = mem_alloc_array(out->matrix.len, sizeof *out->cells);
    if (code == ERR_OK && wish != WISH_NEW) {
        code = look_open(where, &look, err);
        code = code == ERR_OK         ? read_stored(out, look, err)
               : code == ERR_NOTFOUND ? ERR_OK
                                      : code;
    }
    for (size_t i = 0; i < out->matrix.len && code == ERR_OK; i++) {
        code = load_cell(out, i, file, where, err);
        if (code == ERR_OK && out->cells[i].stored != NULL) {
            code = compare_cell(out, &out->cells[i], look, err);
        }
    }
    return code;
}

enum file_decision matrix_start_decide(const struct matrix_start *start, size_t index)
{
    const struct cell_start *cell = &start->cells[index];
    if (cell->stored == NULL) {
        return FILE_NEW;
    }
    if (has_only_failed(cell->stored)
        || (cell->change >= CHANGE_PROGRAM && !start->keeps_outdated)) {
        return FILE_REPLACE;
    }
    return cell->change != CHANGE_NONE           ? FILE_EDIT
           : has_state(cell->stored, "finished") ? FILE_NOTHING
                                                 : FILE_RESUME;
}

void matrix_start_fini(struct matrix_start *start)
{
    for (size_t i = 0; start->cells != NULL && i < start->matrix.len; i++) {
        spec_file_fini(&start->cells[i].file);
        sweep_spec_cleanup(&start->cells[i].spec);
        json_decref(start->cells[i].stored);
    }
    mem_free(start->cells);
    mem_free(start->difference);
    json_decref(start->parent);
    json_decref(start->left_over);
    matrix_fini(&start->matrix);
}

/* ---- submitting ---- */

struct submission {
    const struct matrix_start *start;
    const struct where *where;
    const struct ev_submit *common;
    char *parent_id;
    size_t added, restarted, edited, removed;
};

static enum err_code write_parent(struct submission *self, struct err *err)
{
    const struct matrix_start *start = self->start;
    AUTO_FREE char *keys = json_dump_line(start->matrix.keys);
    if (start->parent == NULL) {
        AUTO_JSON json_t *tags = json_object_with(TAG_MATRIX, keys);
        const struct parent_run run = { .name = start->matrix.name,
                                        .experiment = start->cells[0].spec->experiment,
                                        .start_ms = clock_wall().ms,
                                        .tags = tags };
        return parent_run_create(self->where, &run, &self->parent_id, err);
    }
    self->parent_id = mem_strdup(json_text(start->parent, "id"));
    AUTO_JSON json_t *tag = json_pack("{ssssss}", "run_id", self->parent_id, "key",
                                      TAG_MATRIX, "value", keys);
    AUTO_JSON json_t *response = NULL;
    return where_track(self->where, EP_RUN_SET_TAG, tag, &response, err);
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

static enum err_code
send_cell(struct submission *self, size_t index, bool is_new, struct err *err)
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
    struct ev_submit submit = spec_file_submit(&cell->file, is_new);
    submit.text = cell->spec->text; /* without the password of its project */
    submit.origin = (struct origin){ origin->package, tags, len };
    submit.reserve = self->common->reserve;
    submit.edits = submit.continues = !is_new;
    AUTO_JSON json_t *args = where_submit_args(&submit);
    AUTO_JSON json_t *response = NULL;
    if (where_request(self->where, "submit", args, &response, err) != ERR_OK) {
        return err_wrap(err, "cell %s", cell->spec->name);
    }
    bool is_created = strcmp(json_text(response, "status"), "created") == 0;
    self->added +=
        cell->stored == NULL || (!is_created && json_flag(cell->stored, "removed"));
    self->restarted += cell->stored != NULL && is_created;
    self->edited += json_str(response, "changed") != NULL;
    return ERR_OK;
}

static enum err_code submit_cell(struct submission *self, size_t index, struct err *err)
{
    const struct cell_start *cell = &self->start->cells[index];
    enum file_decision decision = matrix_start_decide(self->start, index);
    if (decision == FILE_NOTHING && !json_flag(cell->stored, "removed")) {
        return ERR_OK;
    }
    enum err_code code =
        send_cell(self, index, decision == FILE_NEW || decision == FILE_REPLACE, err);
    return code == ERR_OK && decision == FILE_REPLACE
               ? remove_cell(self->where, cell->stored, "its cell starts over", err)
               : code;
}

static enum err_code remove_left_over(struct submission *self, struct err *err)
{
    const char *values = NULL;
    json_t *cell = NULL;
    json_object_foreach(self->start->left_over, values, cell)
    {
        if (json_flag(cell, "removed")) {
            continue;
        }
        self->removed++;
        if (remove_cell(self->where, cell, "the file no longer has this cell", err)
            != ERR_OK) {
            return err->code;
        }
    }
    return ERR_OK;
}

static void put_changes(const struct submission *self, json_t *response)
{
    const struct {
        size_t count;
        const char *what;
    } parts[] = { { self->added, "added" },
                  { self->edited, "edited" },
                  { self->restarted, "started over" },
                  { self->removed, "removed from the table, but still stored" } };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < ARRAY_LEN(parts) && self->start->parent != NULL; i++) {
        if (parts[i].count > 0) {
            strbuf_addf(&text, "%s%zu cell%s %s", text.len > 0 ? ", " : "",
                        parts[i].count, parts[i].count == 1 ? "" : "s", parts[i].what);
        }
    }
    json_put_optional(response, "changed_cells",
                      text.len > 0 ? strbuf_cstr(&text) : NULL);
    json_put_bool(response, "added", self->added + self->restarted > 0);
    json_put_str(response, "status",
                 self->start->parent == NULL ? "created"
                 : start_has_ended(response) ? "finished"
                                             : "resumed");
}

enum err_code matrix_start_submit(const struct matrix_start *start,
                                  const struct where *where,
                                  const struct ev_submit *common,
                                  json_t **out,
                                  struct err *err)
{
    struct submission self = { .start = start, .where = where, .common = common };
    AUTO_JSON json_t *service = where_service(where, NULL);
    if (service != NULL && !json_flag(service, "runs_matrices")) {
        return err_set(
            err, ERR_STATE,
            "the coordinator is of an earlier release, which cannot run a matrix");
    }
    enum err_code code = write_parent(&self, err);
    for (size_t i = 0; i < start->matrix.len && code == ERR_OK; i++) {
        code = submit_cell(&self, i, err);
    }
    code = code == ERR_OK ? remove_left_over(&self, err) : code;
    code = code == ERR_OK ? where_ask(where, "guest", "sweep", self.parent_id, out, err)
                          : code;
    if (code == ERR_OK) {
        put_changes(&self, *out);
    }
    mem_free(self.parent_id);
    return code;
}
