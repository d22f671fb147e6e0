/* SPDX-License-Identifier: Apache-2.0 */
/* ref.c – resolves references to runs and experiments: ids, id prefixes, names, `last`,
 * experiment:NAME, PARENT/NUMBER and PARENT/best.
 *
 * Names are arbitrary text, so the forms overlap. A sweep and its trials take
 * precedence, then an id, the name of a run, and the name of an experiment.
 *
 * A trial's id is derived from its sweep's, so trials need no index. A full id is
 * tested against each sweep; for a prefix, the ids of all trials are derived again (0.1
 * s for a million). */
#include "store/query/subject.h"

#include "base/base.h"
#include "core/states.h"
#include "store/query/query_matrix.h"

#define REF_BEST          "best"
#define PREFIX_DIGITS_MIN 6
#define RUN_ID_DIGITS     32
/* Numbers after a reference, as in PARENT/3/0. */
#define DEPTH_MAX 16
/* Ids in the error about a shared name. */
#define IDS_LISTED_MAX 8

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
struct ref ref_load(struct store_reader *reader, uint64_t run)
{
    struct ref ref = { .run = run };
    struct stmt *row = stmt_of(&reader->db, SQL_REF_RUN, run);
    if (!stmt_next(row)) {
        db_fail(&reader->db, ERR_CORRUPT, "run %llu is missing from the store",
                (unsigned long long)run);
        return (struct ref){};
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
    AUTO_JSON json_t *keys =
        ref.kind == RUN_CLIENT ? matrix_keys(&reader->db, run) : NULL;
    ref.is_matrix = keys != NULL;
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
    struct hits hits = {};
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

/* `last` and names of sweeps and matrices; 0 when it is none. */
static uint64_t find_sweep_name(struct store_reader *reader, const char *text)
{
    if (strcmp(text, "last") == 0) {
        uint64_t last = stmt_u64(stmt_use(&reader->db, SQL_REF_LAST));
        uint64_t matrix = matrix_of_cell(&reader->db, last);
        return matrix != 0 ? matrix : last;
    }
    struct stmt *row = stmt_use(&reader->db, SQL_REF_NAME);
    bind_text(row, text);
    return stmt_u64(row);
}

/* As with sweeps, the name of a workflow means its newest run, the caller's own
 * first; 0: none. */
static uint64_t find_workflow_name(struct store_reader *reader, const char *text)
{
    struct stmt *row = stmt_use(&reader->db, SQL_WORKFLOW_NEWEST);
    bind_text(row, text);
    return stmt_u64(row);
}

/* Of runs that share a name, the only active one with children is meant. */
static uint64_t
find_run_name(struct store_reader *reader, const char *text, bool *shared_out)
{
    AUTO_STRBUF struct strbuf ids = STRBUF_INIT(ERR_MSG_SIZE);
    uint64_t run = 0;
    size_t count = 0;
    int64_t deleted = 0;
    int64_t childless = 0;
    struct stmt *row = stmt_use(&reader->db, SQL_REF_RUN_NAME);
    bind_text(row, text);
    while (stmt_next(row)) {
        struct run_id id = { "" };
        if (run == 0) {
            run = col_u64(row, 0);
            deleted = col_i64(row, 2);
            childless = col_i64(row, 3);
        }
        bool alike = col_i64(row, 2) == deleted;
        *shared_out = *shared_out || (alike && col_u64(row, 0) != run);
        if (alike && col_i64(row, 3) == childless && ++count <= IDS_LISTED_MAX
            && col_uuid(row, 1, id.hex)) {
            strbuf_addf(&ids, "%s%.8s", count > 1 ? ", " : "", id.hex);
        }
    }
    if (count > 1) {
        db_fail(
            &reader->db, ERR_INVALID,
            "several runs are named '%.60s'; use one of their ids (newest first): %s%s",
            text, strbuf_cstr(&ids), count > IDS_LISTED_MAX ? ", …" : "");
    }
    return run;
}

/* By id if `by_id` allows it, else by name; -1: none. */
static int64_t
find_experiment(struct store_reader *reader, const char *text, bool by_id)
{
    uint64_t id = 0;
    if (by_id && num_parse_u64(str_from(text), &id) == ERR_OK) {
        struct stmt *row = stmt_of(&reader->db, SQL_SUBJECT_EXPERIMENT, id);
        if (stmt_next(row)) {
            stmt_end(row);
            return (int64_t)id;
        }
    }
    struct stmt *row = stmt_use(&reader->db, SQL_EXPERIMENT_BY_NAME);
    bind_text(row, text);
    return stmt_i64(row, -1);
}

static bool has_experiment_prefix(const char *text)
{
    return str_starts(str_from(text), STR_LIT(REF_EXPERIMENT_PREFIX));
}

static struct subject_ref ref_of_run(struct store_reader *reader, uint64_t run)
{
    struct subject_ref ref = { .run = ref_load(reader, run) };
    ref.kind = ref.run.kind == RUN_SWEEP ? SUBJECT_SWEEP : SUBJECT_RUN;
    return ref;
}

/* A reference without a number; false: it names nothing. */
static bool
find_plain(struct store_reader *reader, const char *text, struct subject_ref *out)
{
    int64_t experiment =
        has_experiment_prefix(text)
            ? find_experiment(reader, text + strlen(REF_EXPERIMENT_PREFIX), true)
            : -1;
    bool shared = false;
    /* A full id comes first, so that nobody can capture it by naming a sweep so. */
    uint64_t run = run_id_is_valid(text) ? find_prefix(reader, text) : 0;
    run = run != 0 || experiment >= 0 ? run : find_sweep_name(reader, text);
    run = run != 0 ? run : find_prefix(reader, text);
    /* Programs test by a full id whether a run exists, so that is never a name. */
    if (run == 0 && experiment < 0 && !run_id_is_valid(text) && text[0] != '\0') {
        run = find_workflow_name(reader, text);
        run = run != 0 ? run : find_run_name(reader, text, &shared);
        experiment = run == 0 ? find_experiment(reader, text, false) : -1;
    }
    if (run != 0) {
        *out = ref_of_run(reader, run);
        out->run.shares_name = shared;
    } else if (experiment >= 0) {
        *out = (struct subject_ref){ .kind = SUBJECT_EXPERIMENT,
                                     .experiment = experiment };
    }
    return run != 0 || experiment >= 0;
}

static void fail_not_found(struct store_reader *reader, const char *text)
{
    if (has_experiment_prefix(text)) {
        const char *experiment = text + strlen(REF_EXPERIMENT_PREFIX);
        AUTO_FREE char *near = nearest_name(
            stmt_use(&reader->db, SQL_SUBJECT_EXPERIMENT_NAMES), experiment, "");
        db_fail(&reader->db, ERR_NOTFOUND, "no experiment '%s'%s", experiment, near);
        return;
    }
    AUTO_FREE char *near = nearest_name(stmt_use(&reader->db, SQL_SUBJECT_NAMES), text,
                                        ": there is none yet");
    db_fail(&reader->db, ERR_NOTFOUND, "no sweep or run '%s'%s", text, near);
}

/* "7", or "7.2": the second run of trial 7. */
static bool read_number(struct str text, uint64_t *number, uint64_t *repeat)
{
    size_t dot = str_chr(text, '.');
    *repeat = 1;
    return num_parse_u64(str_sub(text, 0, dot), number) == ERR_OK
           && (dot == text.len
               || num_parse_u64(str_sub(text, dot + 1, text.len), repeat) == ERR_OK)
           && *number <= UINT32_MAX && *repeat >= 1 && *repeat <= UINT32_MAX;
}

static struct subject_ref find_trial(struct store_reader *reader,
                                     const struct ref *sweep,
                                     uint64_t number,
                                     uint64_t repeat)
{
    uint64_t trial = trial_key(reader, sweep->run, (uint32_t)number);
    uint64_t run =
        trial != 0 && repeat > 1 ? trial_key(reader, trial, (uint32_t)repeat) : trial;
    if (trial == 0) {
        db_fail(&reader->db, ERR_NOTFOUND, "sweep '%s' has no trial %llu", sweep->name,
                (unsigned long long)number);
    } else if (run == 0) {
        db_fail(&reader->db, ERR_NOTFOUND, "trial %llu of sweep '%s' has no run %llu",
                (unsigned long long)number, sweep->name, (unsigned long long)repeat);
    }
    return ref_of_run(reader, run);
}

/* The number of the trial that `best` names first. */
static uint64_t find_best(struct store_reader *reader, const struct subject_ref *parent)
{
    AUTO_FREE char *id =
        parent->kind == SUBJECT_EXPERIMENT
            ? mem_printf(REF_EXPERIMENT_PREFIX "%lld", (long long)parent->experiment)
            : mem_strdup(parent->run.run_id.hex);
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &(struct subject_args){ .text = id }, &subject);
    (void)subject_require_goal(&subject);
    AUTO_STANDINGS struct standings standings = subject_standings(&subject, NULL, 1);
    const struct standing *best = standings_best(&standings);
    if (best == NULL) {
        db_fail(&reader->db, ERR_NOTFOUND, "'%s' has no best trial: none %s",
                subject.name,
                standings.ranked == 0 ? "has a result that counts"
                : subject.limits != NULL && subject.limits->spec->fidelity.name != NULL
                    ? "has finished at the full fidelity"
                    : "satisfies the constraints");
    }
    return best != NULL ? best->number : 0;
}

/* `text` is the whole reference, for messages. */
static struct subject_ref find_member(struct store_reader *reader,
                                      const struct subject_ref *parent,
                                      const char *text,
                                      struct str part)
{
    uint64_t number = 0;
    uint64_t repeat = 1;
    matrix_refuse(&reader->db, &parent->run);
    if (str_eq_c(part, REF_BEST)) {
        number = find_best(reader, parent);
    } else if (!read_number(part, &number, &repeat)
               || (repeat > 1 && parent->kind != SUBJECT_SWEEP)) {
        db_fail(&reader->db, ERR_INVALID,
                "'%s': expected a trial number or 'best' after the '/'", text);
    }
    if (parent->kind == SUBJECT_SWEEP) {
        return find_trial(reader, &parent->run, number, repeat);
    }
    const struct members *members =
        members_get(reader, parent->kind, subject_ref_key(parent));
    uint64_t run = members_run(members, number);
    if (run == 0) {
        db_fail(&reader->db, ERR_NOTFOUND,
                "no run '%s': the %s has no active run with the number %llu", text,
                parent->kind == SUBJECT_RUN ? "parent" : "experiment",
                (unsigned long long)number);
    }
    struct subject_ref ref = ref_of_run(reader, run);
    if (run != 0 && ref.run.kind == RUN_CLIENT) {
        uint8_t state =
            members->columns.states[columns_row(&members->columns, (uint32_t)number)];
        ref.run.number = (uint32_t)number;
        ref.run.state = columns_state_name(state);
    }
    ref.run.shares_name = parent->run.shares_name;
    return ref;
}

/* Whether the text starts with SWEEP/NUMBER of an existing trial. */
static bool starts_with_trial(struct store_reader *reader, const char *text)
{
    struct str rest = str_from(text);
    struct str head;
    struct str part;
    uint64_t number = 0;
    uint64_t repeat = 1;
    if (!str_split_next(&rest, '/', &head) || !str_split_next(&rest, '/', &part)
        || !read_number(part, &number, &repeat)) {
        return false;
    }
    AUTO_FREE char *name = mem_strndup(head.ptr, head.len);
    return trial_key(reader, find_sweep_name(reader, name), (uint32_t)number) != 0;
}

/* Resolves the longest part of the text that ends before a slash or at its end, and
 * returns its length. */
static size_t
find_head(struct store_reader *reader, const char *text, struct subject_ref *out)
{
    AUTO_FREE char *head = mem_strdup(text);
    size_t missing = strlen(text); /* the text without trailing numbers */
    if (starts_with_trial(reader, text)) {
        head[strcspn(head, "/")] = '\0';
    }
    for (size_t depth = 0; !find_plain(reader, head, out); depth++) {
        char *slash = strrchr(head, '/');
        uint64_t number = 0;
        uint64_t repeat = 1;
        if (slash == NULL || depth == DEPTH_MAX) {
            AUTO_FREE char *name = mem_strndup(text, missing);
            fail_not_found(reader, name);
            break;
        }
        if (missing == strlen(head)
            && (read_number(str_from(slash + 1), &number, &repeat)
                || strcmp(slash + 1, REF_BEST) == 0)) {
            missing = (size_t)(slash - head);
        }
        *slash = '\0';
    }
    return strlen(head);
}

static struct subject_ref find_any(struct store_reader *reader, const char *text)
{
    struct subject_ref ref = { .kind = SUBJECT_RUN };
    size_t len = find_head(reader, text, &ref);
    struct str rest = text[len] == '/' ? str_from(text + len + 1) : str_from(NULL);
    struct str part;
    while (text[len] == '/' && db_ok(&reader->db)
           && str_split_next(&rest, '/', &part)) {
        struct subject_ref member = find_member(reader, &ref, text, part);
        subject_ref_fini(&ref);
        ref = member;
    }
    return ref;
}

struct ref ref_find(struct store_reader *reader, const char *text)
{
    if (text == NULL) {
        return (struct ref){};
    }
    struct subject_ref ref = find_any(reader, text);
    if (ref.kind == SUBJECT_EXPERIMENT) {
        db_fail(&reader->db, ERR_NOTFOUND, "'%s' is an experiment, not a sweep or run",
                text);
    }
    return ref.run;
}

struct ref ref_find_sweep(struct store_reader *reader, const char *text)
{
    struct ref ref = ref_find(reader, text);
    matrix_refuse(&reader->db, &ref);
    if (text != NULL && ref.kind != RUN_SWEEP) {
        db_fail(&reader->db, ERR_INVALID, "'%s' is a %s, not a sweep", text,
                ref.kind == RUN_TRIAL ? "trial" : "run");
    }
    return ref;
}

uint64_t ref_find_matrix(struct store_reader *reader, const char *text)
{
    CLEANUP(subject_ref_fini) struct subject_ref ref = find_any(reader, text);
    return ref.run.is_matrix ? ref.run.run : 0;
}

struct subject_ref ref_find_subject(struct store_reader *reader, const char *text)
{
    struct subject_ref ref = find_any(reader, text);
    matrix_refuse(&reader->db, &ref.run);
    if (ref.kind == SUBJECT_RUN
        && stmt_u64(stmt_of(&reader->db, SQL_LOGGED_CHILD_ANY, ref.run.run)) == 0) {
        if (find_workflow_name(reader, ref.run.name) != 0) {
            db_fail(&reader->db, ERR_INVALID,
                    "'%.60s' is a workflow; specify one of its steps, as '%.60s.STEP'",
                    text, ref.run.name);
        }
        db_fail(
            &reader->db, ERR_INVALID,
            ref.run.kind == RUN_TRIAL
                ? "'%s' is a trial, not a sweep"
                : "'%s' has no child runs to analyse; specify a sweep, a parent run "
                  "or experiment:NAME",
            text);
    }
    return ref;
}

void subject_ref_fini(struct subject_ref *ref)
{
    ref_fini(&ref->run);
}

uint64_t subject_ref_key(const struct subject_ref *ref)
{
    return ref->kind == SUBJECT_EXPERIMENT ? (uint64_t)ref->experiment : ref->run.run;
}
