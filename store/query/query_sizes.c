/* SPDX-License-Identifier: Apache-2.0 */
/* query_sizes.c – the `sizes` query: the bytes of the artifacts, logs and checkpoints
 * of runs, with the runs below them. It visits them all, so it is no part of `ls`. */
#include "store/query/query_matrix.h"

#include "base/sys/fsx.h"
#include "store/checkpoint_dirs.h"
#include "store/offloaded.h"

/* A file has its row also if it was refused or is still on its way. Only large ones are
 * looked for, because each look is a round trip on a network file system. */
#define CHECKED_BYTES_MIN (INT64_C(64) * 1024)

static bool is_stored(const struct store_reader *reader, const char *hex)
{
    AUTO_FREE char *path = mem_printf("%s/artifacts/%.2s/%s", reader->home, hex, hex);
    return fsx_exists(path) || offloaded_find(reader->home, hex, NULL);
}

static int64_t log_bytes(struct store_reader *reader, const char *roots)
{
    uint64_t bytes = 0;
    struct stmt *row = stmt_use(&reader->db, SQL_SIZES_OF_LOGS);
    bind_text(row, roots);
    while (stmt_next(row)) {
        uint64_t size = col_u64(row, 2);
        if (size >= LOG_HEAD_BYTES) {
            AUTO_REF struct ref ref = ref_load(reader, col_u64(row, 0));
            const struct log_ref log = { &reader->db, reader->logs_dir, &ref.run_id,
                                         ref.run, col_u32(row, 1) };
            struct log_cut cut = log_cut_find(&log);
            size = logs_size(&log);
            size -= cut.to <= size ? cut.to - cut.from : 0;
        }
        bytes += size;
    }
    return (int64_t)bytes;
}

static json_t *measure(struct store_reader *reader, const json_t *runs, bool with_freed)
{
    AUTO_FREE char *roots = json_dump_line(runs);
    int64_t artifacts = 0;
    int64_t unshared = 0;
    struct stmt *row = stmt_use(&reader->db, SQL_SIZES_OF_ARTIFACTS);
    bind_text(row, roots);
    bind_i64(row, with_freed);
    while (stmt_next(row)) {
        int64_t size = col_i64(row, 1);
        if (size < CHECKED_BYTES_MIN || is_stored(reader, col_text(row, 0))) {
            artifacts += size;
            unshared += col_i64(row, 2) != 0 ? size : 0;
        }
    }
    int64_t logs = log_bytes(reader, roots);
    json_t *sizes = json_object();
    json_put_i64(sizes, "size", artifacts + logs);
    json_put_i64(sizes, "artifacts", artifacts);
    json_put_i64(sizes, "logs", logs);
    if (with_freed) {
        json_put_i64(sizes, "freed", unshared + logs);
    }
    return sizes;
}

/* By the id of each experiment, with its deleted runs. */
static json_t *measure_experiments(struct store_reader *reader)
{
    json_t *each = json_object();
    for (struct stmt *row = stmt_use(&reader->db, SQL_EXPERIMENT_IDS);
         stmt_next(row);) {
        AUTO_JSON json_t *runs = json_array();
        AUTO_FREE char *id = mem_printf("%lld", (long long)col_i64(row, 0));
        struct stmt *top = stmt_of(&reader->db, SQL_SIZES_ROOTS, col_u64(row, 0));
        while (stmt_next(top)) {
            json_push(runs, json_integer(col_i64(top, 0)));
        }
        json_put(each, id, measure(reader, runs, false));
    }
    return each;
}

/* Of a sweep, or of all cells of a matrix. */
static int64_t checkpoint_bytes(struct store_reader *reader,
                                const struct checkpoint_dirs *dirs,
                                const struct ref *ref)
{
    if (dirs->paths.len == 0 || !db_ok(&reader->db)) {
        return 0;
    }
    uint64_t bytes = checkpoint_dirs_size(dirs, ref->run_id.hex);
    for (struct stmt *row = stmt_of(&reader->db, SQL_CELLS_ALL, ref->run);
         stmt_next(row);) {
        AUTO_REF struct ref cell = ref_load(reader, col_u64(row, CELL_RUN));
        bytes += db_ok(&reader->db) ? checkpoint_dirs_size(dirs, cell.run_id.hex) : 0;
    }
    return (int64_t)bytes;
}

static json_t *with_checkpoints(json_t *sizes, int64_t bytes)
{
    json_put_i64(sizes, "checkpoints", bytes);
    return sizes;
}

json_t *query_sizes(struct store_reader *reader, struct json_reader *args)
{
    if (json_object_get(args->object, "runs") == NULL) {
        return measure_experiments(reader);
    }
    struct str rest = str_from(json_read_str(args, "runs"));
    int64_t together = 0;
    json_read_opt_i64(args, "together", &together);
    AUTO_JSON json_t *each = json_object();
    AUTO_JSON json_t *runs = json_array();
    AUTO_CHECKPOINT_DIRS struct checkpoint_dirs dirs =
        checkpoint_dirs_find(reader->home);
    int64_t total = 0;
    for (struct str word; db_ok(&reader->db) && str_split_next(&rest, ',', &word);) {
        AUTO_FREE char *text = mem_strndup(word.ptr, word.len);
        AUTO_REF struct ref ref = ref_find(reader, text);
        json_push(runs, json_integer((json_int_t)ref.run));
        int64_t bytes = checkpoint_bytes(reader, &dirs, &ref);
        total += bytes;
        if (together == 0 && db_ok(&reader->db)) {
            json_put(each, ref.run_id.hex,
                     with_checkpoints(measure(reader, runs, false), bytes));
            json_array_clear(runs);
        }
    }
    return together != 0 ? with_checkpoints(measure(reader, runs, true), total)
                         : json_incref(each);
}
