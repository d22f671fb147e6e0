/* SPDX-License-Identifier: Apache-2.0 */
/* points_file.c – loads a file of rows. The format is detected from the content,
 * because a pipe has no file name. */
#include "client/points/points.h"

#include <sys/resource.h>
#include <uv.h>

#include "base/json_reader.h"
#include "base/loose_json.h"
#include "base/minmax.h"
#include "base/plain_text.h"
#include "base/sys/fsx.h"

#define FILE_BYTES_MAX ((size_t)256 * 1024 * 1024)
/* The memory that importing takes, with the points that are made of the rows. */
#define ROW_MEMORY  800
#define CELL_MEMORY 330

/* A cell that is the text of a Python dict, as pandas saves it: W&B's `config` and
 * `summary`, scikit-learn's `params`. */
static void unfold_cells(struct csv_table *table)
{
    static const char *const names[] = { "params", "config", "metrics", "summary" };
    for (size_t i = 0; i < json_array_size(table->rows) * ARRAY_LEN(names); i++) {
        json_t *row = json_array_get(table->rows, i / ARRAY_LEN(names));
        const char *name = names[i % ARRAY_LEN(names)];
        const char *text = json_str(row, name);
        AUTO_STRBUF struct strbuf strict = STRBUF_INIT(JSON_BYTES_MAX);
        json_t *value = NULL;
        if (text == NULL || text[0] != '{') {
            continue;
        }
        loose_json_add(str_from(text), &strict);
        if (json_parse(strbuf_cstr(&strict), strict.len, &value, NULL) == ERR_OK) {
            json_put(row, name, value);
        }
    }
}

/* ---- files ---- */

static enum err_code read_text(const char *path, struct strbuf *text, struct err *err)
{
    const char *file = strcmp(path, "-") == 0 ? "/dev/stdin" : path;
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_STRBUF struct strbuf decoded = STRBUF_INIT(2 * FILE_BYTES_MAX);
    enum err_code code = fsx_read_file(file, &bytes, err);
    if (code != ERR_OK) {
        return code;
    }
    struct table_file *decoder = table_file_create();
    code = table_file_feed(decoder, strbuf_str(&bytes), &decoded, err);
    code = code == ERR_OK ? table_file_feed(decoder, STR_LIT(""), &decoded, err) : code;
    table_file_destroy(decoder);
    if (code != ERR_OK) {
        (void)err_wrap(err, "%s", path);
        return code;
    }
    plain_text_add(strbuf_str(&decoded), text);
    return text->toobig ? err_set(err, ERR_TOOBIG, "'%s' is too large", path) : ERR_OK;
}

/* Of the machine, the control group or `ulimit -v`; 0: unknown. */
static uint64_t memory_limit(void)
{
    struct rlimit space = { .rlim_cur = RLIM_INFINITY };
    uint64_t group = uv_get_constrained_memory();
    (void)getrlimit(RLIMIT_AS, &space);
    return MIN_OF(MIN_OF(uv_get_total_memory(), space.rlim_cur),
                  group > 0 ? group : UINT64_MAX);
}

static enum err_code check_memory(struct str text, bool is_json, struct err *err)
{
    uint64_t rows = 0;
    uint64_t cells = 0;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        rows += c == (is_json ? '{' : '\n');
        cells += is_json ? c == ':' : c == ',' || c == ';' || c == '\t' || c == '\n';
    }
    uint64_t needed = rows * ROW_MEMORY + cells * CELL_MEMORY;
    uint64_t limit = needed > FILE_BYTES_MAX ? memory_limit() : 0;
    if (limit == 0 || needed <= limit) {
        return ERR_OK;
    }
    return err_set(
        err, ERR_TOOBIG,
        "its %llu rows need about %llu MiB of memory, more than the limit of "
        "%llu MiB: import the table in parts",
        (unsigned long long)rows, (unsigned long long)(needed >> 20),
        (unsigned long long)(limit >> 20));
}

enum err_code points_file_parse(struct str text,
                                const struct map_str *known,
                                const struct table_options *options,
                                struct points_file *out,
                                struct err *err)
{
    static const struct table_options detect;
    struct points_file file = { .unit = "line",
                                .options = options != NULL ? options : &detect };
    struct str trimmed = str_trim(text);
    file.is_json = trimmed.len > 0 && (trimmed.ptr[0] == '[' || trimmed.ptr[0] == '{');
    if (check_memory(text, file.is_json, err) != ERR_OK) {
        return ERR_TOOBIG;
    }
    enum err_code code =
        file.is_json
            ? json_rows_read(text, &file.table, &file.unit, err)
            : csv_parse(text, known, file.options->delimiter, &file.table, err);
    if (code != ERR_OK) {
        return code;
    }
    if (!file.is_json) {
        unfold_cells(&file.table);
    }
    *out = file;
    return ERR_OK;
}

/* Takes the study. */
static struct points_file file_of_study(json_t *study)
{
    struct points_file file = { .table.rows = json_array(),
                                .is_json = true,
                                .is_sweep = true,
                                .unit = "trial",
                                .study = study };
    const json_t *trials = json_object_get(study, "trials");
    for (size_t i = 0; i < json_array_size(trials); i++) {
        const json_t *trial = json_array_get(trials, i);
        json_t *row = json_object_with("state", json_text(trial, "state"));
        int64_t step = 0;
        json_copy_member(trial, "params", row, "params");
        json_put(row, "metrics", json_object());
        if (optuna_trial_last_step(trial, &step)) {
            json_put_i64(row, "step", step);
        }
        json_push(file.table.rows, row);
        vec_push(&file.table.lines, (size_t)json_int(trial, "number"));
    }
    return file;
}

enum err_code points_file_read(const char *path,
                               struct study_choice study,
                               const struct map_str *known,
                               const struct table_options *options,
                               struct points_file *out,
                               struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(2 * FILE_BYTES_MAX);
    AUTO_FREE char *shown = optuna_display_path(path);
    AUTO_FREE char *file = optuna_resolve_path(NULL, path);
    json_t *found = NULL;
    AUTO_JSON json_t *experiments = ray_find_experiments(path);
    if (experiments != NULL) {
        return ray_read_rows(experiments, study, &text, err) == ERR_OK
                   ? points_file_parse(str_from(strbuf_cstr(&text)), known, options,
                                       out, err)
                   : err->code;
    }
    if (fsx_is_dir(path)) {
        return err_set(err, ERR_INVALID,
                       "'%s' is a directory, and has no results of Ray Tune's trials",
                       path);
    }
    enum err_code code = optuna_read_database(path, study, &found, err);
    if (code == ERR_OK && found == NULL) {
        code = read_text(file, &text, err);
        if (code != ERR_OK) {
            return code;
        }
        code = optuna_read_text(strbuf_str(&text), study, &found, err);
    }
    if (found != NULL) {
        *out = file_of_study(found);
    } else if (code == ERR_OK && study.name != NULL) {
        code = err_set(err, ERR_INVALID,
                       "a study is named, but the file is not an Optuna storage");
    } else if (code == ERR_OK) {
        code = points_file_parse((struct str){ strbuf_cstr(&text), text.len }, known,
                                 options, out, err);
    }
    if (code != ERR_OK) {
        (void)err_wrap(err, "%s", shown);
    }
    return code;
}

void points_file_fini(struct points_file *file)
{
    csv_table_fini(&file->table);
    json_decref(mem_take(&file->study));
}
