/* SPDX-License-Identifier: Apache-2.0 */
/* replay.c – turns the records of a store into rows, and feeds them to the replay
 * check. */
#include "client/reports/replay.h"

#include "base/json_reader.h"
#include "coordinator/wiring.h"
#include "core/states.h"
#include "store/store.h"

/* Maximum number of differences listed; all are counted. */
#define DETAILS_MAX 1000

struct log {
    const char *run_id; /* of the sweep */
    uint32_t sweep;     /* its key; 0: not met yet */
    json_t *rows;
    struct map_u64 agents; /* key → id, owned */
};

/* Adds the record's `state` and `end`, if its kind has them. */
static void put_outcome(json_t *row, const struct record *record)
{
    const char *state = NULL;
    if (record->kind == REC_SWEEP_STATE) {
        state = sweep_state_name(record->as.sweep_state.state);
    } else if (record->kind == REC_TRIAL_STATE) {
        state = trial_state_name(record->as.trial_state.state);
    } else if (record->kind == REC_ENDED) {
        state = trial_state_name(record->as.ended.state);
        json_put_str(row, "end", attempt_end_name(record->as.ended.end));
    } else if (record->kind == REC_EXCLUDED) {
        state = record->as.excluded.undo ? "included" : "excluded";
    } else if (record->kind == REC_STOP_REQUESTED) {
        json_put_str(row, "end", stop_reason_name(record->as.stop_requested.reason));
    }
    json_put_optional(row, "state", state);
}

/* The agent that an attempt was given to, by its own id. */
static void put_agent(const struct log *log, json_t *row, const struct record *record)
{
    const char *id = NULL;
    if (record->kind == REC_ASSIGNED) {
        id = map_u64_get(&log->agents, record->as.assigned.agent);
    }
    json_put_optional(row, "agent", id);
}

static bool is_of_trial(enum record_kind kind)
{
    return kind != REC_SWEEP_CREATED && kind != REC_SWEEP_STATE
           && kind != REC_SWEEP_EDITED && kind != REC_PROJECT;
}

static void log_add(struct log *log, const struct record *record)
{
    json_t *row = json_object();
    bool of_trial = is_of_trial(record->kind);
    json_put_i64(row, "time", record->time.ms);
    json_put_str(row, "kind", record_kind_name(record->kind));
    if (of_trial) {
        json_put_i64(row, "trial", record->key.trial);
    }
    if (record->key.attempt != 0) {
        json_put_i64(row, "attempt", record->key.attempt);
    }
    put_agent(log, row, record);
    put_outcome(row, record);
    json_put_optional(row, "cause", record->cause);
    json_push(log->rows, row);
}

static enum err_code log_record(void *ctx, const struct record *record, struct err *)
{
    struct log *log = ctx;
    if (record->kind == REC_AGENT) {
        mem_free(map_u64_set(&log->agents, record->as.agent.agent,
                             mem_strdup(record->as.agent.id)));
    }
    if (record->kind == REC_SWEEP_CREATED
        && strcmp(record->as.sweep_created.run_id.hex, log->run_id) == 0) {
        log->sweep = record->key.sweep;
    }
    /* The reader returns points and marks too, which are not events. */
    bool event = record->kind != REC_POINTS && record->kind != REC_MARK;
    if (event && log->sweep != 0 && record->key.sweep == log->sweep) {
        log_add(log, record);
    }
    return ERR_OK;
}

enum err_code replay_list_events(struct store_reader *reader,
                                 const char *run_id,
                                 json_t *rows,
                                 struct err *err)
{
    struct log log = { .run_id = run_id, .rows = rows };
    map_u64_init(&log.agents);
    enum err_code code = store_reader_replay(reader, log_record, &log, err);
    map_u64_destroy_all(&log.agents, mem_free);
    return code;
}

/* Context for the callbacks of the replay check. */
struct checking {
    struct store_reader *reader;
    json_t *rows;       /* differences, at most DETAILS_MAX */
    enum err_code code; /* of reading points */
    struct err *err;
};

static void keep_difference(void *ctx, const struct replay_difference *found)
{
    json_t *rows = ((struct checking *)ctx)->rows;
    if (json_array_size(rows) >= DETAILS_MAX) {
        return;
    }
    json_t *row = json_object();
    bool of_trial = is_of_trial(found->kind);
    json_put_str(row, "what", replay_subject_name(found->subject));
    if (of_trial) {
        json_put_i64(row, "trial", found->key.trial);
    }
    if (found->key.attempt != 0) {
        json_put_i64(row, "attempt", found->key.attempt);
    }
    json_put_optional(row, "parameter", found->param);
    json_put_str(row, "stored", found->stored);
    json_put_str(row, "derived", found->derived);
    json_push(rows, row);
}

static void
read_points(void *ctx, const struct replay_ask *ask, struct replay_points *out)
{
    struct checking *checking = ctx;
    struct curve_points points = {};
    struct curve_ref ref = { .run_key = ask->run_key,
                             .attempt = ask->key.attempt,
                             .metric = ask->metric,
                             .behind = ask->behind,
                             .upto = ask->upto };
    if (checking->code != ERR_OK) {
        return;
    }
    checking->code = store_reader_curve(checking->reader, &ref, &points, checking->err);
    for (size_t i = 0; i < points.steps.len; i++) {
        vec_push(&out->steps, points.steps.ptr[i]);
        vec_push(&out->values, points.values.ptr[i]);
    }
    curve_points_fini(&points);
}

static enum err_code check_record(void *ctx, const struct record *record, struct err *)
{
    replay_check_record(ctx, record);
    return ERR_OK;
}

enum err_code replay_find_differences(struct store_reader *reader,
                                      const char *run_id,
                                      json_t *rows,
                                      struct replay_summary *summary_out,
                                      struct err *err)
{
    struct checking checking = { .reader = reader, .rows = rows, .err = err };
    struct replay_check_config config = { .samplers = wiring_samplers(),
                                          .pruners = wiring_pruners(),
                                          .fn = keep_difference,
                                          .points = read_points,
                                          .ctx = &checking };
    memcpy(config.sweep.hex, run_id, sizeof config.sweep.hex);
    struct replay_check *check = replay_check_create(&config);
    enum err_code code = store_reader_replay(reader, check_record, check, err);
    if (code == ERR_OK) {
        replay_check_finish(check, summary_out);
    }
    replay_check_destroy(check);
    return code == ERR_OK ? checking.code : code;
}
