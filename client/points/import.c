/* SPDX-License-Identifier: Apache-2.0 */
/* import.c – converts a sweep or a file to results for the sampler, or to points to
 * enqueue. The engine makes the final check against the search space. */
#include "client/points/points.h"

#include <math.h>

#include "base/json_reader.h"
#include "client/points/internal.h"
#include "core/spec/input_spec.h"
#include "core/suggest/suggest.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

/* ---- results to learn from ---- */

/* The first further objective that `values` lacks; NULL: none. */
static const char *missing_objective(const struct sweep_spec *spec,
                                     const json_t *values)
{
    for (size_t i = 0; i < spec->more_len; i++) {
        if (json_object_get(values, spec->more[i].metric) == NULL) {
            return spec->more[i].metric;
        }
    }
    return NULL;
}

/* Appends the row as {"params", "value", "values"?, "state", "step"?}, or counts it. */
static void add_result(const struct points_for *points,
                       size_t at,
                       const struct row_result *result,
                       json_t *items,
                       json_t *report)
{
    const struct point_columns *columns = &points->columns;
    const json_t *row = json_array_get(points->file.table.rows, at);
    AUTO_JSON json_t *values = point_columns_results(columns, row);
    const char *missing = missing_objective(points->spec, values);
    json_t *params = NULL;
    int64_t step = 0;
    struct err why = {};
    if (missing != NULL && !result->pruned) {
        AUTO_FREE char *reason = mem_printf("it has no value for '%s'", missing);
        import_row_skip(points, at, "no_value", reason, report);
        return;
    }
    if (points_for_check_names(points, row, &why) != ERR_OK
        || point_columns_point(columns, row, &params, &why) != ERR_OK) {
        import_row_skip(points, at, "outside", why.msg, report);
        return;
    }
    if (points->spec->space->open && json_object_size(params) == 0) {
        json_decref(params);
        import_row_skip(points, at, "outside", "it has no parameter of this sweep",
                        report);
        return;
    }
    json_t *item = json_object();
    json_put(item, "params", params);
    json_put_f64(item, "value", result->value);
    if (values != NULL) {
        json_put(item, "values", mem_take(&values));
    }
    json_put_str(item, "state", result->pruned ? "pruned" : "finished");
    if (point_columns_step(columns, row, &step)) {
        json_put_i64(item, "step", step);
    }
    json_push(items, item);
}

/* Whether a column, or a key of the row's parameter object, is marked as a parameter
 * but is not in the sweep's space. A column without a prefix may be anything. */
static bool is_foreign_param(const struct point_columns *columns, const char *name)
{
    const struct space *space = columns->spec->space;
    if (columns->nested != NULL) {
        return space_find_all(space, name) < 0;
    }
    for (size_t i = 0; i < space_len_all(space); i++) {
        if (columns->params[i] != NULL && strcmp(columns->params[i], name) == 0) {
            return false;
        }
    }
    return columns->prefix[0] != '\0'
           && str_starts(str_from(name), str_from(columns->prefix));
}

/* Results that depend on a parameter which the sweep lacks mislead the sampler. `seen`
 * has the first value of each such parameter, or null once it has been reported. */
static void warn_of_foreign_params(const struct point_columns *columns,
                                   json_t *row,
                                   json_t *seen,
                                   json_t *report)
{
    json_t *cells =
        columns->nested != NULL ? json_object_get(row, columns->nested) : row;
    const char *name = NULL;
    json_t *cell = NULL;
    json_object_foreach(cells, name, cell)
    {
        const json_t *first = json_object_get(seen, name);
        const char *text = json_string_value(cell);
        if (json_is_null(first) || json_is_null(cell) || json_is_object(cell)
            || (text != NULL && cell_is_missing(str_from(text)))
            || !is_foreign_param(columns, name)) {
            continue;
        }
        AUTO_JSON json_t *value = point_columns_plain(columns, cell);
        if (first == NULL) {
            json_put(seen, name, mem_take(&value));
        } else if (json_is_number(first) && json_is_number(value)
                       ? json_number_value(first) != json_number_value(value)
                       : json_equal(first, value) == 0) {
            json_put(seen, name, json_null());
            import_report_note(
                report,
                "warning: '%s' varies but is not a parameter of this sweep, so the "
                "sampler treats its effect as noise: add it to the space, or import "
                "with --related ('related: true')",
                name);
        }
    }
}

/* A table may have a row for each epoch. `items` from `first` on are its results. */
static void warn_of_equal_points(const struct points_for *points,
                                 const json_t *items,
                                 size_t first,
                                 json_t *report)
{
    AUTO_JSON json_t *seen = json_object();
    size_t len = json_array_size(items) - first;
    for (size_t i = 0; i < len && !points->file.is_sweep; i++) {
        AUTO_FREE char *point =
            json_dump_line(json_object_get(json_array_get(items, first + i), "params"));
        json_put_bool(seen, point, true);
    }
    if (!points->file.is_sweep && json_object_size(seen) < len) {
        import_report_note(
            report,
            "%zu rows have only %zu different points; each counts as a final "
            "result, so remove rows of intermediate epochs",
            len, json_object_size(seen));
    }
}

/* `guessed` has the parameters that were reported already. */
static void note_guesses(const struct point_columns *columns,
                         const json_t *row,
                         const json_t *params,
                         bool *guessed,
                         json_t *report)
{
    const struct space *space = columns->spec->space;
    for (size_t i = 0; i < space->len; i++) {
        const char *name = space->params[i].name;
        const json_t *guess = json_object_get(columns->guesses, name);
        if (guess != nullptr && !guessed[i] && json_object_get(params, name) != nullptr
            && point_columns_fit(columns, row, i, &(double){}) == FIT_MISSING) {
            AUTO_FREE char *text = json_dump_line(guess);
            guessed[i] = true;
            import_report_note(report,
                               "results without '%s' count as results of its guess, %s",
                               name, text);
        }
    }
}

static enum err_code add_results(const struct points_for *points,
                                 json_t *items,
                                 json_t *report,
                                 struct err *err)
{
    AUTO_JSON json_t *seen = json_object();
    size_t first = json_array_size(items);
    AUTO_FREE bool *guessed =
        mem_alloc_array(points->spec->space->len, sizeof *guessed);
    size_t pruned = 0;
    for (size_t i = 0; i < points->file.table.lines.len; i++) {
        struct row_result result;
        size_t before = json_array_size(items);
        enum err_code code = import_row_read(points, i, report, &result, err);
        if (code != ERR_OK) {
            return code;
        }
        if (result.usable) {
            add_result(points, i, &result, items, report);
        }
        if (json_array_size(items) > before) {
            pruned += result.pruned ? 1 : 0;
            json_t *row = json_array_get(points->file.table.rows, i);
            warn_of_foreign_params(&points->columns, row, seen, report);
            note_guesses(&points->columns, row,
                         json_object_get(json_array_get(items, before), "params"),
                         guessed, report);
        }
    }
    warn_of_equal_points(points, items, first, report);
    if (pruned > 0) {
        import_report_note(report, "%zu row%s imported as pruned, not as finished",
                           pruned, pruned == 1 ? " is" : "s are");
    }
    return ERR_OK;
}

/* ---- open spaces ---- */

/* The source's parameters that an open sweep can add; NULL: none. Known parameters keep
 * their ranges. New reference. */
static json_t *new_params(const struct sweep_spec *spec, json_t *space)
{
    AUTO_JSON json_t *params = json_object();
    const char *name = NULL;
    json_t *param = NULL;
    json_object_foreach(space, name, param)
    {
        if (open_space_grows(spec) && space_find(spec->space, name) < 0) {
            json_put(params, name, json_incref(param));
        }
    }
    return json_object_size(params) > 0 ? mem_take(&params) : NULL;
}

/* {NAME: as in a sweep file}, without conditions. New reference. */
static json_t *space_as_json(const struct space *space)
{
    json_t *params = json_object();
    for (size_t i = 0; i < space->len; i++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
        json_t *param = NULL;
        taken_print_spec(space, i, &text);
        if (json_parse(strbuf_cstr(&text), text.len, &param, NULL) == ERR_OK) {
            json_put(params, space->params[i].name, param);
        }
    }
    return params;
}

/* The spec as it will be once the engine has added the new parameters. */
static enum err_code extend_spec(const struct sweep_spec *spec,
                                 const json_t *params,
                                 struct sweep_spec **out,
                                 struct err *err)
{
    AUTO_FREE char *text = NULL;
    enum err_code code = open_space_extend(spec, params, &text, err);
    if (code != ERR_OK) {
        return code;
    }
    const struct sweep_spec_input input = { .text = text,
                                            .text_len = strlen(text),
                                            .source = spec->name,
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all,
                                            .command_optional = true,
                                            .rules = &spec->rules };
    return sweep_spec_parse(&input, out, err);
}

/* ---- sources ---- */

/* A source while it is read. */
struct reading {
    struct sweep_spec *other;     /* of a sweep */
    char *path;                   /* of a file */
    char *shown;                  /* the file's name in messages */
    struct study_ranking ranking; /* of a related Optuna study */
    struct sweep_spec view; /* the target's spec with the source's objectives; borrows
                               all that it points to */
    json_t *new_params;     /* that the source adds to an open space; or NULL */
    struct sweep_spec *extended; /* the target's spec with them */
    struct points_for points;
};

static void reading_fini(struct reading *reading)
{
    points_for_fini(&reading->points);
    sweep_spec_destroy(reading->other);
    mem_free(reading->path);
    mem_free(reading->shown);
    study_ranking_fini(&reading->ranking);
    json_decref(reading->new_params);
    sweep_spec_destroy(reading->extended);
}

/* Rows are read with the parameters that the source's `space` adds to an open sweep. */
static enum err_code extend_view(const struct sweep_spec *spec,
                                 json_t *space,
                                 struct reading *reading,
                                 json_t *report,
                                 struct err *err)
{
    reading->new_params = new_params(spec, space);
    size_t len = json_object_size(reading->new_params);
    enum err_code code =
        len > 0 ? extend_spec(spec, reading->new_params, &reading->extended, err)
                : ERR_OK;
    if (len > 0 && code == ERR_OK) {
        reading->view.space = reading->extended->space;
        import_report_note(report, "the import adds %zu parameter%s to the open space",
                           len, len == 1 ? "" : "s");
    }
    return code == ERR_OK ? code
                          : err_wrap(err, "cannot add the source's parameters (list "
                                          "the wanted ones in `space` instead)");
}

/* The first hashed input of `a` whose content `b` lacks under any name. */
static const struct input_spec *find_other_data(const struct input_list *a,
                                                const struct input_list *b)
{
    for (size_t i = 0; i < a->len; i++) {
        bool found = !input_is_pinned(&a->ptr[i]);
        for (size_t k = 0; k < b->len && !found; k++) {
            found = !input_is_pinned(&b->ptr[k])
                    || strcmp(a->ptr[i].hash, b->ptr[k].hash) == 0;
        }
        if (!found) {
            return &a->ptr[i];
        }
    }
    return NULL;
}

/* Values that were measured on other data would be ranked with the sweep's own. */
static enum err_code check_same_data(const struct sweep_spec *spec,
                                     const struct sweep_spec *other,
                                     json_t *report,
                                     struct err *err)
{
    const struct input_spec *input = find_other_data(&spec->inputs, &other->inputs);
    input = input != NULL ? input : find_other_data(&other->inputs, &spec->inputs);
    if (input != NULL && spec->inputs.len > 0 && other->inputs.len > 0) {
        return err_set(
            err, ERR_INVALID,
            "sweep '%s' ran on other data (input '%s' differs), so its values are not "
            "comparable; "
            "import it with --related ('related: true') to try its best points again",
            other->name, input->name);
    }
    if (input != NULL) {
        import_report_note(
            report,
            "warning: only one of the sweeps has 'inputs', so their data may differ; "
            "if it does, import with --related ('related: true')");
    }
    return ERR_OK;
}

/* A successor with the same metrics knows better in which direction they improve. */
static bool corrects_goals(const struct sweep_spec *spec,
                           const struct sweep_spec *other)
{
    bool same =
        strcmp(spec->name, other->name) == 0 && spec->more_len == other->more_len;
    for (size_t i = 0; same && i < objectives_len(spec); i++) {
        same = strcmp(results_at(spec, i)->metric, results_at(other, i)->metric) == 0;
    }
    return same;
}

static enum err_code read_sweep(const struct import_target *target,
                                const struct import_source *source,
                                struct reading *reading,
                                json_t *report,
                                struct err *err)
{
    AUTO_FREE char *id = NULL;
    struct sweep_spec *view = &reading->view;
    enum err_code code =
        stored_sweep_read(target->where, source->sweep, &reading->other, &id, err);
    if (code != ERR_OK) {
        return code;
    }
    const struct sweep_spec *other = reading->other;
    if (source->related) {
        if (!corrects_goals(view, other)) {
            view->objective = other->objective;
            view->more = other->more;
            view->more_len = other->more_len;
        }
        view->constraints = other->constraints;
        view->constraints_len = other->constraints_len;
    } else if (strcmp(view->objective.metric, other->objective.metric) != 0) {
        return err_set(err, ERR_INVALID,
                       "sweep '%s' optimizes '%s', but '%s' optimizes '%s': import it "
                       "with --related or, if the metrics are equivalent, import a "
                       "table of its trials without the column run_id",
                       source->sweep, other->objective.metric, view->name,
                       view->objective.metric);
    } else if (check_same_data(target->spec, other, report, err) != ERR_OK) {
        return err->code;
    }
    AUTO_JSON json_t *space = space_as_json(other->space);
    code = extend_view(target->spec, space, reading, report, err);
    return code == ERR_OK ? points_for_read_sweep(view, target->where, source->sweep,
                                                  &reading->points, err)
                          : code;
}

/* A study has its own objectives, as a sweep does. */
static enum err_code map_study(const struct import_target *target,
                               const struct import_source *source,
                               struct reading *reading,
                               json_t *report,
                               struct err *err)
{
    struct points_file *file = &reading->points.file;
    reading->view = *target->spec;
    enum err_code code = extend_view(
        target->spec, json_object_get(file->study, "space"), reading, report, err);
    if (code == ERR_OK && source->related) {
        code = import_study_ranking(file->study, source, &reading->ranking,
                                    &reading->view, err);
    }
    return code == ERR_OK
               ? import_study_results(&reading->view, source, file, report, err)
               : code;
}

static enum err_code read_file(const struct import_target *target,
                               const struct import_source *source,
                               struct reading *reading,
                               json_t *report,
                               struct err *err)
{
    struct sweep_spec *view = &reading->view;
    struct points_for *points = &reading->points;
    reading->path = optuna_resolve_path(target->directory, source->file);
    reading->shown = optuna_display_path(source->file);
    if (source->metric != NULL) {
        view->objective.metric = source->metric;
    }
    if (source->has_goal) {
        view->objective.goal = source->goal;
        view->more_len = 0;
        view->constraints_len = 0;
    }
    const struct study_choice study = { source->study, target->where->warn,
                                        target->may_sample };
    enum err_code code =
        points_for_load(view, reading->path, study, target->options, points, err);
    points->path = reading->shown;
    double share = json_num(points->file.study, "sample_share");
    if (share > 0) {
        json_put_f64(report, "sample_share", share);
    }
    if (code == ERR_OK && points->file.study != NULL
        && map_study(target, source, reading, report, err) != ERR_OK) {
        return err_wrap(err, "%s", reading->shown);
    }
    code = code == ERR_OK ? points_for_find_columns(points, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    points->columns.metric_named = source->metric != NULL;
    if (json_array_size(points->file.table.rows) == 0) {
        return err_set(err, ERR_INVALID, "%s: the file has no rows", reading->shown);
    }
    code = point_columns_check_values(&points->columns, err);
    return code == ERR_OK ? ERR_OK : err_wrap(err, "%s", reading->shown);
}

static void note_numbered_values(const struct point_columns *columns, json_t *report)
{
    for (size_t i = 0; i < columns->numbered_len; i++) {
        import_report_note(report, "values_%zu is read as '%s'", i,
                           results_at(columns->spec, i)->metric);
    }
}

static void put_guesses(const struct space *space, json_t *guesses)
{
    for (size_t i = 0; i < space->len; i++) {
        const struct param *param = &space->params[i];
        if (param->has_guess) {
            AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
            json_t *guess = nullptr;
            value_print_json(space_value(space, i, param->guess), &text);
            IGNORE_ERR(json_parse(strbuf_cstr(&text), text.len, &guess, nullptr),
                       "it was just printed");
            json_put(guesses, param->name, guess);
        }
    }
}

/* The values of parameters that were added since the source ran. A follow-up sweep
 * guesses the best trial, and lists its sources from the newest on: the sweep that
 * added a parameter still has the value of the older ones. `other` may be NULL. */
static json_t *guesses_for(const struct import_target *target,
                           const struct sweep_spec *other)
{
    json_t *guesses = json_object();
    put_guesses(target->spec->space, guesses);
    json_object_update(guesses, target->guesses);
    for (size_t i = 0; other != nullptr && i < space_len_all(other->space); i++) {
        json_object_del(guesses, other->space->params[i].name);
    }
    if (other != nullptr && target->guesses != nullptr) {
        put_guesses(other->space, target->guesses);
    }
    return guesses;
}

enum err_code import_read(const struct import_target *target,
                          const struct import_source *source,
                          json_t *items,
                          json_t *report,
                          struct err *err)
{
    CLEANUP(reading_fini) struct reading reading = { .view = *target->spec };
    enum err_code code = source->sweep != NULL
                             ? read_sweep(target, source, &reading, report, err)
                             : read_file(target, source, &reading, report, err);
    if (code == ERR_OK) {
        code = points_for_find_origins(&reading.points, target->where, target->id, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (reading.view.space->len == 0) {
        return err_set(
            err, ERR_INVALID,
            "sweep '%s' has no parameters yet, and the source defines none: list "
            "them under 'space', with 'open: true'",
            reading.view.name);
    }
    AUTO_JSON json_t *guesses = guesses_for(target, reading.other);
    reading.points.columns.guesses = guesses;
    note_numbered_values(&reading.points.columns, report);
    const char *task = source->sweep != NULL ? reading.other->name : reading.shown;
    size_t first = json_array_size(items);
    code = source->related ? import_related(&reading.points, task, items, report, err)
                           : add_results(&reading.points, items, report, err);
    if (reading.new_params != NULL && json_array_size(items) > first) {
        json_put(json_array_get(items, first), "space", mem_take(&reading.new_params));
    }
    return code;
}

/* Reading a large study is slow, so a sample first shows whether its results can fit.
 */
static enum err_code read_within_limit(const struct import_target *target,
                                       const struct import_source *source,
                                       json_t *items,
                                       json_t *report,
                                       struct err *err)
{
    struct import_target sampling = *target;
    sampling.may_sample = !source->related;
    AUTO_JSON json_t *found = json_array();
    enum err_code code = import_read(&sampling, source, found, report, err);
    double share = json_num(report, "sample_share");
    if (!(share > 0)) {
        json_array_extend(items, found);
        return code;
    }
    AUTO_FREE char *text = json_dump_line(found);
    double count = (double)json_array_size(found);
    /* Two standard errors less: the exact check decides close cases. */
    double bytes = (double)strlen(text) / share * (1 - 2 / sqrt(count + 1));
    if (code == ERR_OK && bytes > (double)IMPORT_BYTES_MAX) {
        return err_set(err, ERR_TOOBIG,
                       "the study has about %.0f results, more than fit into one "
                       "request: use winnow import instead",
                       count / share);
    }
    json_object_clear(report);
    return import_read(target, source, items, report, err);
}

enum err_code import_read_all(const struct import_target *target,
                              json_t *items,
                              json_t *lines,
                              struct err *err)
{
    AUTO_JSON json_t *guesses = json_object();
    struct import_target current = *target;
    current.guesses = guesses;
    AUTO_SWEEP_SPEC struct sweep_spec *extended = NULL;
    for (size_t i = 0; i < target->spec->imports_len; i++) {
        const struct import_source *source = &target->spec->imports[i];
        AUTO_JSON json_t *report = json_object();
        AUTO_STRBUF struct strbuf line = STRBUF_INIT(JSON_BYTES_MAX);
        size_t before = json_array_size(items);
        AUTO_FREE char *name = source->sweep != NULL
                                   ? mem_strdup(source->sweep)
                                   : optuna_display_path(source->file);
        strbuf_addf(&line, "import of %s '%s'",
                    source->sweep != NULL ? "sweep" : "file", name);
        if (source->file != nullptr && optuna_path_has_password(source->file)) {
            return err_set(err, ERR_INVALID,
                           "%s: the URL has a password, which would be stored with the "
                           "sweep: pass it in a variable such as PGPASSWORD",
                           strbuf_cstr(&line));
        }
        enum err_code code = read_within_limit(&current, source, items, report, err);
        import_report_add(report, "imported",
                          (long long)(json_array_size(items) - before));
        /* After several follow-up sweeps, the ranges may exclude all old results. */
        bool outgrown =
            before > 0 && json_int(report, "outside") > 0 && source->sweep != NULL;
        if (code != ERR_OK
            || (!outgrown && import_report_check(report, err) != ERR_OK)) {
            return err_wrap(err, "%s", strbuf_cstr(&line));
        }
        strbuf_adds(&line, ": ");
        import_report_print(report, &line);
        json_push(lines, json_utf8(strbuf_cstr(&line)));
        import_report_details(report, lines);
        /* Later sources are read with the parameters that this one adds. */
        const json_t *added = json_object_get(json_array_get(items, before), "space");
        if (added != NULL) {
            AUTO_SWEEP_SPEC struct sweep_spec *previous = mem_take(&extended);
            if (extend_spec(current.spec, added, &extended, err) != ERR_OK) {
                return ERR_INVALID;
            }
            current.spec = extended;
        }
    }
    return ERR_OK;
}
