/* SPDX-License-Identifier: Apache-2.0 */
/* query_timeline.c – the `timeline` query: when agents worked on a sweep.
 *
 *     {"from_time": …, "to_time": …,
 *      "agents": [{"agent": "node7", "attempts": 40, "busy": [1.5, …],
 *                  "ended": [3, …], "failed": [0, …]}],
 *      "attempts": [{"trial": 3, "attempt": 1, "agent": "node7", "start_time": …,
 *                    "end_time": …, "end": "exited"}, …]}
 *
 * The time is divided into `buckets` equal intervals. `busy` is the mean number of
 * running attempts in each, and `ended` and `failed` count attempts. `attempts` is
 * omitted when there are more than `limit`. A logged run counts as one attempt of the
 * agent "runs". */
#include "store/query/subject.h"

#include "base/base.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "core/states.h"

#define BUCKETS_DEFAULT     120
#define BUCKETS_MAX         2000
#define ATTEMPTS_LISTED     500
#define ATTEMPTS_LISTED_MAX 20000
#define AGENTS_LISTED       200
/* A logged run that is RUNNING without logging for so long was probably killed. */
#define SILENCE_MS_MAX (INT64_C(60) * 60 * 1000)

struct stretch {
    int64_t agent;
    int64_t trial, attempt;
    int64_t start, end; /* ms */
    int end_kind;       /* END_NONE: it still runs */
};

struct lane {
    int64_t agent;
    char *name; /* owned */
    int64_t attempts;
    double *busy;
    int64_t *ended;
    int64_t *failed;
};

struct timeline {
    VEC(struct stretch) all;
    VEC(struct lane) lanes;
    int64_t from, to;
    size_t buckets;
};

static struct lane *lane_of(struct timeline *t, int64_t agent)
{
    for (size_t i = 0; i < t->lanes.len; i++) {
        if (t->lanes.ptr[i].agent == agent) {
            return &t->lanes.ptr[i];
        }
    }
    return NULL;
}

static struct lane *
add_lane(struct store_reader *reader, struct timeline *t, int64_t agent)
{
    if (t->lanes.len == AGENTS_LISTED) {
        return NULL;
    }
    struct stmt *row = stmt_of(&reader->db, SQL_AGENT_NAME, (uint64_t)agent);
    bool known = stmt_next(row);
    char *name = mem_strdup(known ? col_text(row, 0) : agent == 0 ? "runs" : "");
    if (known) {
        stmt_end(row);
    }
    vec_push(&t->lanes,
             ((struct lane){ .agent = agent,
                             .name = name,
                             .busy = mem_alloc_array(t->buckets, sizeof(double)),
                             .ended = mem_alloc_array(t->buckets, sizeof(int64_t)),
                             .failed = mem_alloc_array(t->buckets, sizeof(int64_t)) }));
    return &t->lanes.ptr[t->lanes.len - 1];
}

static void
add_stretch(struct store_reader *reader, struct timeline *t, struct stretch s)
{
    s.end = MAX_OF(s.start, s.end);
    t->from = t->all.len == 0 || s.start < t->from ? s.start : t->from;
    t->to = MAX_OF(s.end, t->to);
    vec_push(&t->all, s);
    struct lane *lane = lane_of(t, s.agent);
    lane = lane != NULL ? lane : add_lane(reader, t, s.agent);
    if (lane != NULL) {
        lane->attempts++;
    }
}

static void read_all(struct store_reader *reader, uint64_t run, struct timeline *t)
{
    int64_t now = clock_wall().ms;
    struct stmt *row = trials_of(&reader->db, SQL_TIMELINE, SQL_TIMELINE_PASSED, run);
    while (stmt_next(row)) {
        struct stretch s = { .agent = col_i64(row, 0),
                             .trial = col_i64(row, 1),
                             .attempt = col_i64(row, 2),
                             .start = col_i64(row, 3),
                             .end = col_is_null(row, 4) ? now : col_i64(row, 4),
                             .end_kind = (int)col_i64(row, 5) };
        add_stretch(reader, t, s);
    }
}

/* For a run without an end time: now while it is active, else its last activity. */
static int64_t estimate_end(struct db *db, const struct columns *columns, size_t row)
{
    int64_t now = clock_wall().ms;
    int64_t last =
        stmt_i64(stmt_of(db, SQL_MEMBER_LAST_ACTIVITY, columns->runs[row]), 0);
    last = MAX_OF(last, columns->starts[row]);
    return columns->states[row] == TRIAL_RUNNING && now - last < SILENCE_MS_MAX ? now
                                                                                : last;
}

static void read_members(struct subject *subject, struct timeline *t)
{
    static const enum attempt_end ends[COLUMNS_EXCLUDED + 1] = {
        [COLUMNS_EXCLUDED] = END_EXITED,   [TRIAL_FINISHED] = END_EXITED,
        [TRIAL_PRUNED] = END_PRUNED,       [TRIAL_FAILED] = END_FAILED,
        [TRIAL_CANCELLED] = END_CANCELLED,
    };
    const struct columns *columns = subject_runs(subject);
    for (size_t i = 0; i < columns->rows; i++) {
        if (columns->starts[i] <= 0 || columns->attempts[i] == 0) {
            continue;
        }
        struct stretch s = {
            .agent = (int64_t)columns->agents[i],
            .trial = columns->numbers[i],
            .attempt = columns->attempts[i],
            .start = columns->starts[i],
            .end = columns->ends[i] > 0
                       ? columns->ends[i]
                       : estimate_end(&subject->reader->db, columns, i),
            .end_kind = (int)ends[columns->states[i] % ARRAY_LEN(ends)],
        };
        add_stretch(subject->reader, t, s);
    }
}

static bool is_failure(int end)
{
    return end == END_FAILED || end == END_LOST || end == END_TIMEOUT || end == END_OOM;
}

/* Adds what the attempt covers of each bucket. */
static void cover(struct timeline *t, const struct stretch *s)
{
    struct lane *lane = lane_of(t, s->agent);
    double width = (double)(t->to - t->from) / (double)t->buckets;
    width = width > 0 ? width : 1;
    double from = (double)(s->start - t->from) / width;
    double to = (double)(s->end - t->from) / width;
    size_t last = to < (double)t->buckets ? (size_t)to : t->buckets - 1;
    for (size_t i = (size_t)from; lane != NULL && i <= last; i++) {
        double low = MAX_OF(from, (double)i);
        double high = MIN_OF(to, (double)i + 1);
        lane->busy[i] += high > low ? high - low : 0;
    }
    if (lane != NULL && s->end_kind != END_NONE) {
        lane->ended[last]++;
        lane->failed[last] += is_failure(s->end_kind) ? 1 : 0;
    }
}

static void put_lane(const struct timeline *t, struct lane *lane, json_t *agents)
{
    json_t *object = json_object();
    json_push(agents, object);
    json_put_str(object, "agent", lane->name);
    json_put_i64(object, "attempts", lane->attempts);
    json_t *busy = put_array(object, "busy");
    json_t *ended = put_array(object, "ended");
    json_t *failed = put_array(object, "failed");
    for (size_t i = 0; i < t->buckets; i++) {
        json_push(busy, json_real(lane->busy[i]));
        json_push(ended, json_integer(lane->ended[i]));
        json_push(failed, json_integer(lane->failed[i]));
    }
}

static void put_attempt(struct timeline *t, const struct stretch *s, json_t *attempts)
{
    json_t *object = json_object();
    const struct lane *lane = lane_of(t, s->agent);
    json_push(attempts, object);
    json_put_i64(object, "trial", s->trial);
    json_put_i64(object, "attempt", s->attempt);
    json_put_str(object, "agent", lane != NULL ? lane->name : "");
    json_put_i64(object, "start_time", s->start);
    json_put_i64(object, "end_time", s->end);
    json_put_str(object, "end", attempt_end_name((enum attempt_end)s->end_kind));
}

static json_t *timeline_json(struct timeline *t, size_t limit)
{
    json_t *result = json_object();
    json_put_i64(result, "from_time", t->from);
    json_put_i64(result, "to_time", t->to);
    json_t *agents = put_array(result, "agents");
    for (size_t i = 0; i < t->lanes.len; i++) {
        put_lane(t, &t->lanes.ptr[i], agents);
    }
    if (t->all.len <= limit) {
        json_t *attempts = put_array(result, "attempts");
        for (size_t i = 0; i < t->all.len; i++) {
            put_attempt(t, &t->all.ptr[i], attempts);
        }
    }
    return result;
}

json_t *query_timeline(struct store_reader *reader, struct json_reader *args)
{
    const struct subject_args given = subject_read_args(args);
    int64_t buckets = BUCKETS_DEFAULT;
    int64_t limit = ATTEMPTS_LISTED;
    json_read_opt_i64(args, "buckets", &buckets);
    json_read_opt_i64(args, "limit", &limit);
    if (limit < 0 || limit > ATTEMPTS_LISTED_MAX) {
        json_reader_fail(args, ERR_USAGE, "'limit' must be 0 to %d",
                         ATTEMPTS_LISTED_MAX);
    }
    if (buckets < 1 || buckets > BUCKETS_MAX) {
        json_reader_fail(args, ERR_USAGE, "'buckets' must be 1 to %d", BUCKETS_MAX);
        buckets = 1;
    }
    AUTO_SUBJECT struct subject subject;
    subject_open(reader, &given, &subject);
    struct timeline t = { .buckets = (size_t)buckets };
    if (subject_is_logged(&subject)) {
        read_members(&subject, &t);
    } else {
        read_all(reader, subject.run, &t);
    }
    for (size_t i = 0; i < t.all.len; i++) {
        cover(&t, &t.all.ptr[i]);
    }
    json_t *result = timeline_json(&t, (size_t)limit);
    subject_put_objective(&subject, result);
    for (size_t i = 0; i < t.lanes.len; i++) {
        mem_free(t.lanes.ptr[i].name);
        mem_free(t.lanes.ptr[i].busy);
        mem_free(t.lanes.ptr[i].ended);
        mem_free(t.lanes.ptr[i].failed);
    }
    vec_fini(&t.lanes);
    vec_fini(&t.all);
    return result;
}
