/* SPDX-License-Identifier: Apache-2.0 */
/* query_log.c – the `log` query returns a chunk of an attempt's captured output, and
 * `logs` one chunk for each of many trials.
 *
 * A chunk never ends inside a character, so chunks can be concatenated. Invalid UTF-8
 * and NUL become U+FFFD. Where the middle of a log was removed, the chunk contains a
 * note. */
#include "store/query/query.h"

#include <string.h>

#include "base/mem.h"
#include "base/num.h"

/* Bytes of one answer, also when more are asked for. */
#define PIECE_BYTES_DEFAULT ((int64_t)1024 * 1024)
#define PIECE_BYTES_MAX     ((int64_t)4 * 1024 * 1024)

struct piece {
    int64_t attempt;
    int64_t offset;
    int64_t limit;
};

static struct piece read_args(struct json_reader *args)
{
    struct piece piece = { .attempt = arg_attempt(args), .limit = PIECE_BYTES_DEFAULT };
    json_read_opt_i64(args, "offset", &piece.offset);
    json_read_opt_i64(args, "limit", &piece.limit);
    if (piece.attempt == ATTEMPT_ALL) {
        json_reader_fail(args, ERR_INVALID,
                         "attempt: specify a single attempt; each has its own log");
    }
    if (piece.offset < 0 || piece.limit < 0) {
        json_reader_fail(args, ERR_INVALID, "%s: must not be negative",
                         piece.offset < 0 ? "offset" : "limit");
    }
    if (piece.limit > PIECE_BYTES_MAX) {
        piece.limit = PIECE_BYTES_MAX;
    }
    return piece;
}

static bool
attempt_ended(struct store_reader *reader, const struct ref *ref, int64_t attempt)
{
    struct stmt *row = stmt_of(&reader->db, SQL_ATTEMPT_ENDED, ref->run);
    bind_i64(row, attempt);
    int64_t ended = stmt_i64(row, -1);
    if (ended < 0 && attempt == 0) {
        db_fail(&reader->db, ERR_NOTFOUND, "run '%s' has not been started", ref->name);
    } else if (ended < 0) {
        db_fail(&reader->db, ERR_NOTFOUND, "run '%s' has no attempt %lld", ref->name,
                (long long)attempt);
    }
    return ended > 0;
}

/* Length without an incomplete UTF-8 sequence at the end. */
static size_t whole_characters(const char *bytes, size_t len)
{
    for (size_t back = 1; back <= 3 && back < len; back++) {
        unsigned char byte = (unsigned char)bytes[len - back];
        if ((byte & 0xc0) == 0x80) {
            continue;
        }
        size_t need = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : byte >= 0xc0 ? 2 : 1;
        return need > back ? len - back : len;
    }
    return len;
}

void log_put_text(json_t *object, const char *name, char *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (bytes[i] == '\0') {
            bytes[i] = '\xff';
        }
    }
    bytes[len] = '\0';
    json_put_str(object, name, bytes);
}

/* The response: bytes of the log, or a notice in place of discarded bytes. */
struct part {
    int64_t offset, next;
    char *bytes; /* room for one more than len; owned */
    size_t len;
};

static void say_cut(const struct log_cut *cut, struct part *out)
{
    char size[NUM_TEXT_SIZE];
    (void)num_format_size_bytes(cut->to - cut->from, size);
    out->bytes =
        mem_printf("\n[winnow: %s of output were removed here to save space]\n", size);
    out->len = strlen(out->bytes);
    out->offset = (int64_t)cut->from;
    out->next = (int64_t)cut->to;
}

/* `end`: of a log that does not grow. */
static void read_part(const struct log_ref *log,
                      const struct piece *piece,
                      int64_t end,
                      struct part *out)
{
    size_t limit = (size_t)piece->limit;
    out->bytes = mem_alloc(limit + 1);
    out->offset = piece->offset;
    out->len = logs_read(log, (uint64_t)piece->offset, (uint8_t *)out->bytes, limit);
    if (piece->offset + (int64_t)out->len < end) {
        out->len = whole_characters(out->bytes, out->len);
    }
    out->next = piece->offset + (int64_t)out->len;
}

static json_t *read_piece(const struct log_ref *log, struct piece piece, bool ended)
{
    struct part part = {};
    uint64_t size = logs_size(log);
    struct log_cut cut = log_cut_find(log);
    int64_t from = (int64_t)cut.from;
    if (piece.offset >= from && piece.offset < (int64_t)cut.to) {
        say_cut(&cut, &part);
    } else {
        if (piece.offset < from && piece.limit > from - piece.offset) {
            piece.limit = from - piece.offset;
        }
        read_part(log, &piece, ended ? (int64_t)size : INT64_MAX, &part);
    }
    json_t *answer = json_object();
    json_put_i64(answer, "attempt", piece.attempt);
    json_put_i64(answer, "offset", part.offset);
    json_put_i64(answer, "next", part.next);
    json_put_i64(answer, "size", (int64_t)size);
    json_put_bool(answer, "ended", ended);
    log_put_text(answer, "data", part.bytes, part.len);
    mem_free(part.bytes);
    return answer;
}

/* One chunk of a trial's newest attempt. */
static json_t *piece_of_trial(struct store_reader *reader,
                              const struct ref *trial,
                              int64_t limit,
                              bool end)
{
    struct log_ref log = { .db = &reader->db,
                           .dir = reader->logs_dir,
                           .run_id = &trial->run_id,
                           .run = trial->run,
                           .attempt = trial->attempts };
    struct piece piece = { .attempt = trial->attempts, .limit = limit };
    if (end) {
        int64_t size = (int64_t)logs_size(&log);
        piece.offset = size > limit ? size - limit : 0;
    }
    bool ended = attempt_ended(reader, trial, piece.attempt);
    json_t *answer = read_piece(&log, piece, ended);
    json_put_i64(answer, "number", trial->number);
    return answer;
}

json_t *query_logs(struct store_reader *reader, struct json_reader *args)
{
    const char *text = json_read_str(args, "sweep");
    int64_t bytes = PIECE_BYTES_DEFAULT;
    bool end = false;
    json_read_opt_i64(args, "bytes", &bytes);
    json_read_opt_bool(args, "end", &end);
    struct page page = arg_page(args);
    if (bytes <= 0 || bytes > PIECE_BYTES_MAX) {
        json_reader_fail(args, ERR_INVALID, "bytes: expected 1 to %lld",
                         (long long)PIECE_BYTES_MAX);
    }
    AUTO_REF struct ref sweep = ref_find_sweep(reader, text);
    json_t *logs = json_array();
    struct stmt *row = stmt_of(&reader->db, SQL_TRIALS_BEGUN, sweep.run);
    bind_i64(row, page.offset);
    bind_i64(row, page.limit);
    while (stmt_next(row)) {
        struct ref trial = { .run = col_u64(row, 0),
                             .number = col_u32(row, 1),
                             .attempts = col_u32(row, 2) };
        trial.run_id = run_id_of_trial(&sweep.run_id, trial.number);
        json_push(logs, piece_of_trial(reader, &trial, bytes, end));
        reader_spill(reader, logs);
    }
    return logs;
}

json_t *query_log(struct store_reader *reader, struct json_reader *args)
{
    const char *text = json_read_str(args, "run");
    struct piece piece = read_args(args);
    AUTO_REF struct ref ref = ref_find(reader, text);
    if (piece.attempt == ATTEMPT_NONE) {
        piece.attempt = ref.attempts;
    }
    bool ended = attempt_ended(reader, &ref, piece.attempt);
    if (!db_ok(&reader->db)) {
        return NULL;
    }
    struct log_ref log = { .db = &reader->db,
                           .dir = reader->logs_dir,
                           .run_id = &ref.run_id,
                           .run = ref.run,
                           .attempt = (uint32_t)piece.attempt };
    return read_piece(&log, piece, ended);
}
