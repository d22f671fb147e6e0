/* SPDX-License-Identifier: Apache-2.0 */
/* points_for.c – loads rows from a file or a sweep, and marks the duplicates. */
#include "client/points/points.h"

#include "base/json_reader.h"
#include "client/connection/results.h"
#include "core/spec/population.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

/* Trials per query. */
#define TRIALS_PAGE 10000

void points_for_fini(struct points_for *points)
{
    for (size_t i = 0; points->repeats != NULL && i < points->file.table.lines.len;
         i++) {
        mem_free(points->repeats[i]);
    }
    mem_free(points->repeats);
    point_columns_fini(&points->columns);
    points_file_fini(&points->file);
}

/* ---- duplicates ---- */

/* The row's run id as a string, or NULL. */
static char *run_of(const struct points_for *points, size_t row)
{
    const char *column = points->columns.run;
    const json_t *rows = points->file.table.rows;
    const json_t *cell =
        column != NULL ? json_object_get(json_array_get(rows, row), column) : NULL;
    return cell == NULL || json_is_null(cell) ? NULL : json_dump_line(cell);
}

/* Whether row b has a later step than row a. */
static bool continues_run(const struct points_for *points, size_t a, size_t b)
{
    const json_t *rows = points->file.table.rows;
    int64_t before = 0;
    int64_t after = 0;
    return point_columns_step(&points->columns, json_array_get(rows, a), &before)
           && point_columns_step(&points->columns, json_array_get(rows, b), &after)
           && after > before;
}

/* Marks duplicate rows of a run, and all but the last row of a run's history. Other
 * rows with the same id, such as folds, are separate results. */
static void find_repeats(struct points_for *points)
{
    const json_t *rows = points->file.table.rows;
    size_t len = points->file.table.lines.len;
    struct map_str newest = {};
    points->repeats = mem_alloc_array(len, sizeof *points->repeats);
    for (size_t i = 0; i < len; i++) {
        AUTO_FREE char *run = run_of(points, i);
        size_t before =
            run != NULL ? (uintptr_t)map_str_get(&newest, str_from(run)) : 0;
        bool same =
            before > 0
            && json_equal(json_array_get(rows, before - 1), json_array_get(rows, i));
        if (same || (before > 0 && continues_run(points, before - 1, i))) {
            points->repeats[same ? i : before - 1] =
                mem_printf("%s %zu has the same run id", points->file.unit,
                           points->file.table.lines.ptr[same ? before - 1 : i]);
        }
        if (run != NULL && !same) {
            /* The map stores a number. NOLINTNEXTLINE(performance-no-int-to-ptr) */
            map_str_set(&newest, str_from(run), (void *)(i + 1));
        }
    }
    map_str_fini(&newest);
}

enum err_code points_for_find_origins(struct points_for *points,
                                      const struct where *where,
                                      const char *sweep_id,
                                      struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *origins = NULL;
    const json_t *rows = points->file.table.rows;
    const char *column = points->columns.run;
    enum err_code code = column != NULL ? look_open(where, &look, err) : ERR_OK;
    if (code == ERR_NOTFOUND && sweep_id == NULL) {
        return ERR_OK;
    }
    if (code == ERR_OK && column != NULL) {
        code = run_origins_find(look, rows, column, &origins, err);
    }
    for (size_t i = 0; i < json_array_size(rows) && origins != NULL; i++) {
        json_t *row = json_array_get(rows, i);
        const char *run = json_str(row, column);
        const json_t *origin = run != NULL ? json_object_get(origins, run) : NULL;
        const char *sweep = json_str(origin, "sweep");
        const char *metric = json_str(origin, "metric");
        if (sweep != NULL && sweep_id != NULL && strcmp(sweep, sweep_id) == 0
            && points->repeats[i] == NULL) {
            points->repeats[i] = mem_strdup("it is a trial of this sweep");
        } else if (metric != NULL) {
            point_columns_set_objective(&points->columns, metric, row);
        }
    }
    return code;
}

/* ---- loading ---- */

enum err_code stored_sweep_read(const struct where *where,
                                const char *sweep,
                                struct sweep_spec **spec_out,
                                char **id_out,
                                struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *shown = NULL;
    const char *text = NULL;
    json_put_str(args, "ref", sweep);
    enum err_code code = look_open(where, &look, err);
    if (code == ERR_OK) {
        code = look_query(look, "show", args, &shown, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (json_object_get(shown, "revision") == NULL) {
        (void)err_set(err, ERR_INVALID, "'%s' is not a sweep", sweep);
        return ERR_INVALID;
    }
    AUTO_JSON json_t *revisions = NULL;
    code = json_get_str(shown, "text", "", &text, err);
    if (code == ERR_OK) {
        code = look_ask(look, "revisions", "sweep", json_text(shown, "id"), &revisions,
                        err);
    }
    if (code != ERR_OK) {
        return code;
    }
    uint32_t rules = (uint32_t)json_int(json_array_get(revisions, 0), "rules");
    struct sweep_spec_input input = { .text = text,
                                      .text_len = strlen(text),
                                      .source = sweep,
                                      .samplers = &sampler_registry_all,
                                      .pruners = &pruner_registry_all,
                                      .command_optional = true,
                                      .rules = &rules };
    code = sweep_spec_parse(&input, spec_out, err);
    if (code == ERR_OK) {
        *id_out = mem_strdup(json_str(shown, "id"));
    }
    return code;
}

enum err_code points_for_load(const struct sweep_spec *spec,
                              const char *path,
                              struct study_choice study,
                              const struct table_options *options,
                              struct points_for *points,
                              struct err *err)
{
    struct map_str known = {};
    points->spec = spec;
    points->path = path;
    point_columns_known(spec, &known);
    enum err_code code =
        points_file_read(path, study, &known, options, &points->file, err);
    map_str_fini(&known);
    return code;
}

enum err_code points_for_find_columns(struct points_for *points, struct err *err)
{
    if (point_columns_find(points->spec, &points->file, &points->columns, err)
        != ERR_OK) {
        return err_wrap(err, "%s", points->path);
    }
    find_repeats(points);
    return ERR_OK;
}

/* Rejects unknown parameters in JSON points. MLflow runs and the trials of a sweep may
 * have extra ones. */
enum err_code points_for_check_names(const struct points_for *points,
                                     const json_t *row,
                                     struct err *err)
{
    const json_t *params = json_object_get(row, "params");
    bool strict = points->file.is_json && !points->file.is_sweep
                  && json_is_object(params) && json_object_get(row, "metrics") == NULL;
    return strict ? point_columns_strict(points->spec, params, err) : ERR_OK;
}

/* The trials of another sweep that are not excluded, in pages. A copy in a population
 * is left out too: its result is mostly that of its ancestors' parameters. */
static enum err_code
trials_of(const struct where *where, const char *sweep, json_t *rows, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *revisions = NULL;
    enum err_code code = look_open(where, &look, err);
    /* Fails unless it is a sweep: for other logged runs, the objective may only be a
     * guess. */
    if (code == ERR_OK) {
        code = look_ask(look, "revisions", "sweep", sweep, &revisions, err);
    }
    bool has_copies =
        spec_text_has_population(json_text(json_array_get(revisions, 0), "text"));
    for (int64_t offset = 0; code == ERR_OK; offset += TRIALS_PAGE) {
        AUTO_JSON json_t *args = json_object();
        AUTO_JSON json_t *page = NULL;
        json_put_str(args, "sweep", sweep);
        json_put_i64(args, "limit", TRIALS_PAGE);
        json_put_i64(args, "offset", offset);
        code = look_query(look, "trials", args, &page, err);
        for (size_t i = 0; i < json_array_size(page); i++) {
            json_t *trial = json_array_get(page, i);
            if (!json_flag(trial, "excluded")
                && !(has_copies && json_str(trial, "continues") != NULL)) {
                json_push(rows, json_incref(trial));
            }
        }
        if (json_array_size(page) < TRIALS_PAGE) {
            break;
        }
    }
    return code;
}

enum err_code points_for_read_sweep(const struct sweep_spec *spec,
                                    const struct where *where,
                                    const char *sweep,
                                    struct points_for *points,
                                    struct err *err)
{
    points->spec = spec;
    points->path = sweep;
    points->file =
        (struct points_file){ .is_json = true, .is_sweep = true, .unit = "trial" };
    points->file.table.rows = json_array();
    enum err_code code = trials_of(where, sweep, points->file.table.rows, err);
    for (size_t i = 0; i < json_array_size(points->file.table.rows); i++) {
        vec_push(&points->file.table.lines, i);
    }
    if (code == ERR_OK) {
        code = point_columns_find(spec, &points->file, &points->columns, err);
    }
    if (code == ERR_OK) {
        find_repeats(points);
    }
    return code;
}
