/* SPDX-License-Identifier: Apache-2.0 */
/* trial_model.c – finds a trial's model among its files, by the times of its reports.
 */
#include "store/query/internal.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "core/spec/results.h"
#include "core/work_files.h"
#include "package/rules/model_choice.h"

/* Of an output directory, which a program may have filled with data. */
#define OUTPUT_FILES_MAX 20000

struct saved_files {
    VEC(struct saved_file) list;
    VEC(char *) paths; /* which it borrows */
};

typedef VEC(struct timed_report) timed_reports;

static void saved_files_fini(struct saved_files *files)
{
    vec_fini(&files->list);
    vec_destroy_all(&files->paths, mem_free);
}

static void add_file(struct saved_files *files, struct saved_file file)
{
    char *path = mem_strdup(file.path);
    file.path = path;
    vec_push(&files->paths, path);
    vec_push(&files->list, file);
}

static void list_artifacts(struct db *db, uint64_t run, struct saved_files *out)
{
    struct stmt *row = stmt_of(db, SQL_ARTIFACT_TIMES, run);
    while (stmt_next(row)) {
        const char *path = col_text(row, 0);
        if (artifact_is_passed_on(path)) {
            add_file(out,
                     (struct saved_file){ path, col_u64(row, 1), col_i64(row, 2),
                                          str_hash64(str_from(col_text(row, 3))) });
        }
    }
}

static void list_output_dir(const char *top, struct saved_files *out)
{
    VEC(char *) dirs = {};
    vec_push(&dirs, mem_strdup(top));
    for (size_t i = 0; i < dirs.len; i++) {
        AUTO_DIR struct dir entries = dir_open(dirs.ptr[i]);
        while (out->list.len + dirs.len < OUTPUT_FILES_MAX && dir_next(&entries)) {
            AUTO_FREE char *path = fsx_path_join(dirs.ptr[i], entries.name);
            struct stat status;
            if (lstat(path, &status) != 0) {
                continue;
            }
            if (S_ISDIR(status.st_mode)) {
                vec_push(&dirs, mem_take(&path));
            } else if (S_ISREG(status.st_mode)) {
                add_file(out, (struct saved_file){
                                  path, (uint64_t)status.st_size,
                                  .time_ms = status.st_mtim.tv_sec * MS_PER_S
                                             + status.st_mtim.tv_nsec / NS_PER_MS });
            }
        }
    }
    vec_destroy_all(&dirs, mem_free);
}

/* `sign` turns a value into a loss. A point that is dated before an earlier one came
 * from a machine with another clock. *attempt_out is that of the last one. */
static timed_reports list_reports(
    struct db *db, uint64_t run, const char *metric, double sign, int64_t *attempt_out)
{
    timed_reports reports = {};
    struct stmt *row = metric_history(db, run, metric);
    for (int64_t time_ms = 0; stmt_next(row);) {
        time_ms = MAX_OF(time_ms, col_i64(row, 2));
        *attempt_out = col_i64(row, 3);
        vec_push(&reports, ((struct timed_report){ col_i64(row, 0), time_ms,
                                                   sign * col_f64(row, 1) }));
    }
    return reports;
}

void put_model(struct db *db,
               json_t *trial,
               uint64_t run,
               const struct sweep_spec *spec)
{
    CLEANUP(saved_files_fini) struct saved_files files = {};
    list_artifacts(db, run, &files);
    if (json_str(trial, "output_dir") != nullptr) {
        list_output_dir(json_str(trial, "output_dir"), &files);
    }
    if (files.list.len == 0) {
        return;
    }
    const struct objective *objective = &spec->objective;
    enum objective_read read = objective_reads(objective);
    double sign = read == READ_MAX   ? -1
                  : read == READ_MIN ? 1
                                     : objective_loss(objective, 1);
    int64_t attempt = 0;
    AUTO_VEC timed_reports reports =
        objective->metric != nullptr
            ? list_reports(db, run, objective->metric, sign, &attempt)
            : (timed_reports){};
    struct model_search search = { reports.ptr, reports.len, files.list.ptr,
                                   files.list.len,
                                   .reads_best = read == READ_MIN || read == READ_MAX };
    struct stmt *lead = stmt_of(db, SQL_TAG_ONE, run);
    bind_text(lead, TAG_SAVES_LEAD);
    if (stmt_next(lead)) {
        char *rest = nullptr;
        search.lead.ms = strtoll(text_or(col_text(lead, 0), ""), &rest, 10);
        search.lead.series = strtoull(rest, nullptr, 10);
        stmt_end(lead);
    }
    struct stmt *span = stmt_of(db, SQL_TRIAL_SPAN, run);
    bind_i64(span, TRIAL_FINISHED);
    bind_i64(span, attempt);
    bind_i64(span, clock_wall().ms);
    if (stmt_next(span)) {
        search.since_ms = spec->continues != nullptr ? col_i64(span, 0) : 0;
        search.now_ms = col_i64(span, 1);
        stmt_end(span);
    }
    struct model_choice choice = model_choose(&search);
    if (choice.file == nullptr) {
        return;
    }
    json_t *model = json_object();
    json_put(trial, "model", model);
    json_put(model, "path", json_stringn(choice.path.ptr, choice.path.len));
    json_put_bool(model, "is_directory", choice.file->path[choice.path.len] != '\0');
    if (choice.report != nullptr) {
        json_put_i64(model, "step", choice.report->step);
        json_put_f64(model, "value", sign * choice.report->loss);
        json_put_bool(model, "is_result", choice.is_result);
    }
}
