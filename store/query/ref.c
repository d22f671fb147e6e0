/* SPDX-License-Identifier: Apache-2.0 */
/* ref.c – resolves references to runs: ids, id prefixes, names, `last` and
 * SWEEP/NUMBER.
 *
 * A trial's id is derived from its sweep's, so trials need no index. A full id is
 * tested against each sweep; for a prefix, the ids of all trials are derived again (0.1
 * s for a million). */
#include "store/query/reader.h"

#include <string.h>

#include "base/mem.h"
#include "base/num.h"

#define PREFIX_DIGITS_MIN 6
#define RUN_ID_DIGITS     32

void ref_fini(struct ref *ref)
{
    if (ref != NULL) {
        mem_free(ref->name);
        ref->name = NULL;
    }
}

/* A further run of a trial belongs to that trial's sweep. */
static void find_trial_of(struct store_reader *reader, struct ref *ref)
{
    struct stmt *row = stmt_of(&reader->db, SQL_REF_RUN, ref->parent);
    ref->repeat = ref->number;
    if (stmt_next(row)) {
        ref->number = col_u32(row, 2);
        ref->parent = col_u64(row, 3);
        col_uuid(row, 5, ref->parent_id.hex);
        stmt_end(row);
    }
}

/* Everything about the run with this key. */
static struct ref load(struct store_reader *reader, uint64_t run)
{
    struct ref ref = { .run = run };
    struct stmt *row = stmt_of(&reader->db, SQL_REF_RUN, run);
    if (!stmt_next(row)) {
        db_fail(&reader->db, ERR_CORRUPT, "run %llu is missing from the store",
                (unsigned long long)run);
        return (struct ref){ 0 };
    }
    col_uuid(row, 0, ref.run_id.hex);
    ref.kind = (enum run_kind)col_u32(row, 1);
    ref.number = col_u32(row, 2);
    ref.parent = col_u64(row, 3);
    ref.attempts = col_u32(row, 4);
    col_uuid(row, 5, ref.parent_id.hex);
    const char *parent = col_text(row, 6);
    const char *name = col_text(row, 7);
    ref.name = ref.kind == RUN_TRIAL && parent != NULL
                   ? mem_printf("%s/%u", parent, (unsigned)ref.number)
                   : mem_strdup(name != NULL ? name : "");
    stmt_end(row);
    if (ref.kind == RUN_REPEAT) {
        find_trial_of(reader, &ref);
    }
    return ref;
}

static bool is_prefix(const char *text)
{
    size_t len = strlen(text);
    return len >= PREFIX_DIGITS_MIN && len <= RUN_ID_DIGITS
           && strspn(text, "0123456789abcdef") == len;
}

/* What a prefix was found to fit. */
struct hits {
    uint64_t run;    /* the only one so far, when it is not a trial */
    uint64_t sweep;  /* else its sweep's run … */
    uint32_t number; /* … and its number */
    size_t count;
};

static void
find_in_index(struct store_reader *reader, const char *prefix, struct hits *hits)
{
    char low[RUN_ID_DIGITS];
    char high[RUN_ID_DIGITS];
    size_t len = strlen(prefix);
    for (size_t i = 0; i < RUN_ID_DIGITS; i++) {
        low[i] = '0';
        high[i] = 'f';
        if (i < len) {
            low[i] = prefix[i];
            high[i] = prefix[i];
        }
    }
    uint8_t from[16];
    uint8_t to[16];
    uuid_from_hex(low, from);
    uuid_from_hex(high, to);
    struct stmt *row = stmt_use(&reader->db, SQL_REF_UUID);
    bind_blob(row, from, sizeof from);
    bind_blob(row, to, sizeof to);
    while (stmt_next(row)) {
        hits->run = col_u64(row, 0);
        hits->count++;
    }
}

static void find_in_sweep(const char *prefix,
                          const struct run_id *sweep,
                          struct hits *hits,
                          struct stmt *row)
{
    size_t len = strlen(prefix);
    uint32_t last = col_u32(row, 2);
    if (len == RUN_ID_DIGITS) {
        struct run_id whole = { { 0 } };
        uint32_t number = 0;
        memcpy(whole.hex, prefix, len);
        if (run_id_is_trial_of(&whole, sweep, &number) && number <= last) {
            hits->sweep = col_u64(row, 0);
            hits->number = number;
            hits->count++;
        }
        return;
    }
    for (uint32_t number = 0; number <= last && hits->count < 2; number++) {
        struct run_id id = run_id_of_trial(sweep, number);
        if (memcmp(id.hex, prefix, len) == 0) {
            hits->sweep = col_u64(row, 0);
            hits->number = number;
            hits->count++;
        }
    }
}

static void
find_in_trials(struct store_reader *reader, const char *prefix, struct hits *hits)
{
    struct stmt *row = stmt_use(&reader->db, SQL_REF_SWEEPS);
    while (stmt_next(row)) {
        struct run_id sweep = { { 0 } };
        col_uuid(row, 1, sweep.hex);
        if (!col_is_null(row, 2) && run_id_is_valid(sweep.hex)) {
            find_in_sweep(prefix, &sweep, hits, row);
        }
    }
}

static uint64_t trial_key(struct store_reader *reader, uint64_t sweep, uint32_t number)
{
    struct stmt *row = stmt_of(&reader->db, SQL_REF_NUMBER, sweep);
    bind_i64(row, number);
    return stmt_u64(row);
}

/* 0 when nothing fits. */
static uint64_t find_prefix(struct store_reader *reader, const char *prefix)
{
    struct hits hits = { 0 };
    if (!is_prefix(prefix)) {
        return 0;
    }
    find_in_index(reader, prefix, &hits);
    if (hits.count == 0 || strlen(prefix) < RUN_ID_DIGITS) {
        find_in_trials(reader, prefix, &hits);
    }
    if (hits.count > 1) {
        db_fail(&reader->db, ERR_INVALID,
                "'%s' is ambiguous: it matches several runs; use more digits of the id",
                prefix);
    }
    return hits.run == 0 && hits.count == 1 ? trial_key(reader, hits.sweep, hits.number)
                                            : hits.run;
}

/* `last` and names of sweeps; 0 when it is none. */
static uint64_t find_sweep_name(struct store_reader *reader, const char *text)
{
    if (strcmp(text, "last") == 0) {
        return stmt_u64(stmt_use(&reader->db, SQL_REF_LAST));
    }
    struct stmt *row = stmt_use(&reader->db, SQL_REF_NAME);
    bind_text(row, text);
    return stmt_u64(row);
}

/* Without a slash. */
static struct ref find_plain(struct store_reader *reader, const char *text)
{
    uint64_t run = find_sweep_name(reader, text);
    run = run != 0 ? run : find_prefix(reader, text);
    if (run == 0 && db_ok(&reader->db)) {
        AUTO_FREE char *near = nearest_name(stmt_use(&reader->db, SQL_REF_SWEEP_NAMES),
                                            text, ": there is none yet");
        db_fail(&reader->db, ERR_NOTFOUND, "no sweep or run '%s'%s", text, near);
    }
    return load(reader, run);
}

/* "7", or "7.2": the second run of trial 7. */
static bool read_number(const char *text, uint64_t *number, uint64_t *repeat)
{
    const char *dot = strchr(text, '.');
    size_t len = dot != NULL ? (size_t)(dot - text) : strlen(text);
    return num_parse_u64(str_from_n(text, len), number) == ERR_OK
           && (dot == NULL || num_parse_u64(str_from(dot + 1), repeat) == ERR_OK)
           && *number <= UINT32_MAX && *repeat >= 1 && *repeat <= UINT32_MAX;
}

static struct ref
find_trial(struct store_reader *reader, const char *text, const char *slash)
{
    AUTO_FREE char *sweep_text = mem_strndup(text, (size_t)(slash - text));
    uint64_t number = 0;
    uint64_t repeat = 1;
    if (!read_number(slash + 1, &number, &repeat)) {
        db_fail(&reader->db, ERR_INVALID, "'%s': expected a trial number after the '/'",
                text);
    }
    AUTO_REF struct ref sweep = ref_find_sweep(reader, sweep_text);
    uint64_t trial = trial_key(reader, sweep.run, (uint32_t)number);
    uint64_t run =
        trial != 0 && repeat > 1 ? trial_key(reader, trial, (uint32_t)repeat) : trial;
    if (trial == 0) {
        db_fail(&reader->db, ERR_NOTFOUND, "sweep '%s' has no trial %llu", sweep.name,
                (unsigned long long)number);
    } else if (run == 0) {
        db_fail(&reader->db, ERR_NOTFOUND, "trial %llu of sweep '%s' has no run %llu",
                (unsigned long long)number, sweep.name, (unsigned long long)repeat);
    }
    return load(reader, run);
}

struct ref ref_find(struct store_reader *reader, const char *text)
{
    if (text == NULL) {
        return (struct ref){ 0 };
    }
    const char *slash = strrchr(text, '/');
    return slash == NULL ? find_plain(reader, text) : find_trial(reader, text, slash);
}

struct ref ref_find_sweep(struct store_reader *reader, const char *text)
{
    struct ref ref = text != NULL ? find_plain(reader, text) : (struct ref){ 0 };
    if (text != NULL && ref.kind != RUN_SWEEP) {
        db_fail(&reader->db, ERR_INVALID, "'%s' is a %s, not a sweep", text,
                ref.kind == RUN_TRIAL ? "trial" : "run");
    }
    return ref;
}
