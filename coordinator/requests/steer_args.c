/* SPDX-License-Identifier: Apache-2.0 */
/* steer_args.c – converts between struct ev_steer and the arguments of a request. */
#include "coordinator/requests/requests.h"

#include "base/sys/clock.h"

static const struct {
    const char *name, *default_cause;
} STEERS[STEER_VERB_NR] = {
    [STEER_PAUSE] = { "pause", "by user" },
    [STEER_RESUME] = { "resume", "by user" },
    [STEER_STOP] = { "stop", "by user" },
    [STEER_RETRY] = { "retry", "retried by user" },
    [STEER_CONFIRM] = { "confirm", "confirmed by user" },
    [STEER_EXCLUDE] = { "exclude", "by user" },
    [STEER_ENQUEUE] = { "enqueue", "by user" },
    [STEER_IMPORT] = { "import", "by user" },
    [STEER_EDIT] = { "edit", "edited by user" },
};

const char *steer_request_name(enum steer_verb verb)
{
    ASSERT(STEERS[verb].name != NULL);
    return STEERS[verb].name;
}

static enum steer_verb find_steer(const char *name)
{
    for (enum steer_verb verb = 0; verb < STEER_VERB_NR; verb++) {
        if (STEERS[verb].name != NULL && strcmp(STEERS[verb].name, name) == 0) {
            return verb;
        }
    }
    UNREACHABLE();
}

/* "trials": [[first, last], …]; their number. */
static size_t read_ranges(struct json_reader *r,
                          struct trial_range ranges[RETRY_RANGES_MAX])
{
    const json_t *list = NULL;
    json_read_opt_array(r, "trials", &list);
    size_t len = json_array_size(list);
    if (len > RETRY_RANGES_MAX) {
        json_reader_fail(r, ERR_TOOBIG, "trials: more than %d ranges",
                         RETRY_RANGES_MAX);
        return 0;
    }
    for (size_t i = 0; i < len; i++) {
        const json_t *pair = json_array_get(list, i);
        const json_t *first = json_array_get(pair, 0);
        const json_t *last = json_array_get(pair, 1);
        bool good =
            json_is_integer(first) && json_is_integer(last)
            && u32_from_i64(json_integer_value(first), &ranges[i].first) == ERR_OK
            && u32_from_i64(json_integer_value(last), &ranges[i].last) == ERR_OK;
        if (!good) {
            json_reader_fail(r, ERR_INVALID, "trials[%zu]: expected two numbers", i);
        }
    }
    return len;
}

/* "states": ["failed", …] */
static unsigned read_states(struct json_reader *r)
{
    const json_t *list = NULL;
    unsigned states = 0;
    json_read_opt_array(r, "states", &list);
    for (size_t i = 0; i < json_array_size(list) && r->code == ERR_OK; i++) {
        const char *text = json_string_value(json_array_get(list, i));
        enum trial_state state = TRIAL_STATE_NR;
        r->code = trial_state_parse(text != NULL ? text : "", &state, r->err);
        states |= r->code == ERR_OK ? 1u << state : 0;
    }
    return states;
}

/* "trials": [N, …] */
static size_t read_numbers(struct json_reader *r, uint32_t numbers[RUNS_MAX])
{
    const json_t *list = NULL;
    json_read_opt_array(r, "trials", &list);
    size_t len = json_array_size(list);
    if (len > RUNS_MAX) {
        json_reader_fail(r, ERR_TOOBIG, "trials: at most %u are allowed", RUNS_MAX);
        return 0;
    }
    for (size_t i = 0; i < len; i++) {
        const json_t *number = json_array_get(list, i);
        if (!json_is_integer(number)
            || u32_from_i64(json_integer_value(number), &numbers[i]) != ERR_OK) {
            json_reader_fail(r, ERR_INVALID, "trials[%zu]: expected a trial number", i);
        }
    }
    return len;
}

static void read_trials(struct json_reader *r, struct steer_args *out)
{
    struct steer_trials *trials = &out->event.trials;
    json_read_opt_str(r, "where", &trials->where);
    json_read_opt_bool(r, "dry_run", &trials->dry_run);
    trials->ranges = out->ranges;
    trials->ranges_len = read_ranges(r, out->ranges);
}

static void read_confirm(struct json_reader *r, struct steer_args *out)
{
    struct steer_confirm *confirm = &out->event.confirm;
    *confirm = (struct steer_confirm){ .trials = out->numbers, .best = 5, .runs = 5 };
    confirm->trials_len = read_numbers(r, out->numbers);
    json_read_opt_u32(r, "best", &confirm->best);
    json_read_opt_u32(r, "repeats", &confirm->runs);
    if (confirm->best == 0 || confirm->runs == 0 || confirm->runs >= RUNS_MAX) {
        json_reader_fail(r, ERR_INVALID,
                         "'best' must be at least 1, and 'repeats' from 1 to 31");
    }
}

/* The engine checks the points. */
static void read_points(struct json_reader *r, struct steer_args *out)
{
    const json_t *points = json_read_array(r, "points");
    if (points != NULL) {
        out->points = json_dump_line(points);
        out->event.points = out->points;
        out->event.points_len = strlen(out->points);
    }
}

static void read_edit(struct json_reader *r, struct steer_edit *edit)
{
    edit->text = json_read_str(r, "text");
    edit->source = "sweep.yaml";
    json_read_opt_str(r, "source", &edit->source);
    json_read_opt_str(r, "mlproject", &edit->mlproject);
    json_read_opt_u32(r, "revision", &edit->revision);
    json_read_opt_bool(r, "resume", &edit->resume);
    json_read_opt_bool(r, "dry_run", &edit->dry_run);
}

void steer_args_read(struct json_reader *r,
                     const char *name,
                     const struct home_caller *caller,
                     struct steer_args *out)
{
    struct ev_steer *ev = &out->event;
    ev->verb = find_steer(name);
    ev->sweep = json_read_str(r, "sweep");
    ev->cause = STEERS[ev->verb].default_cause;
    json_read_opt_str(r, "cause", &ev->cause);
    if (ev->verb == STEER_RETRY) {
        read_trials(r, out);
        ev->trials.states = read_states(r);
        json_read_opt_bool(r, "clean", &ev->trials.clean);
    } else if (ev->verb == STEER_EXCLUDE) {
        read_trials(r, out);
        json_read_opt_bool(r, "undo", &ev->exclude.undo);
        json_read_opt_str(r, "reason", &ev->exclude.reason);
    } else if (ev->verb == STEER_CONFIRM) {
        read_confirm(r, out);
        json_read_opt_bool(r, "reserve", &ev->reserve);
    } else if (ev->verb == STEER_ENQUEUE || ev->verb == STEER_IMPORT) {
        read_points(r, out);
    } else if (ev->verb == STEER_EDIT) {
        uint8_t random[16];
        clock_entropy(random, sizeof random);
        ev->run_id = run_id_from_bytes(random);
        read_edit(r, &ev->edit);
        origin_read(r, caller, &out->origin, &ev->edit.origin);
    } else {
        json_read_opt_bool(r, "drain", &ev->drain);
        json_read_opt_bool(r, "reserve", &ev->reserve);
    }
    if (ev->verb == STEER_STOP) { /* for TAG_CELL_REMOVED; other tags are ignored */
        origin_read(r, caller, &out->origin, &ev->origin);
    }
    if (ev->verb == STEER_STOP && json_object_get(r->object, "trials") != NULL) {
        ev->trials = (struct steer_trials){ .ranges = out->ranges,
                                            .ranges_len = read_ranges(r, out->ranges) };
        if (ev->trials.ranges_len == 0
            || ev->drain) { /* neither means the whole sweep */
            json_reader_fail(r, ERR_INVALID,
                             "trials: expected a range, and no 'drain'");
        }
    }
    if (ev->drain && ev->verb != STEER_STOP) {
        json_reader_fail(r, ERR_INVALID, "drain: only valid with 'stop'");
    }
}

void steer_args_fini(struct steer_args *args)
{
    mem_free(args->points);
    origin_args_fini(&args->origin);
}

static void write_states(unsigned bits, json_t *args)
{
    json_t *states = json_array();
    for (unsigned i = 0; i < TRIAL_STATE_NR; i++) {
        if ((bits >> i & 1u) != 0) {
            json_push(states, json_string(trial_state_name((enum trial_state)i)));
        }
    }
    json_put(args, "states", states);
}

static void write_ranges(const struct steer_trials *trials, json_t *args)
{
    json_t *ranges = json_array();
    for (size_t i = 0; i < trials->ranges_len; i++) {
        json_t *pair = json_array();
        json_push(pair, json_integer(trials->ranges[i].first));
        json_push(pair, json_integer(trials->ranges[i].last));
        json_push(ranges, pair);
    }
    json_put(args, "trials", ranges);
}

static void write_trials(const struct steer_trials *trials, json_t *args)
{
    write_ranges(trials, args);
    json_put_bool(args, "dry_run", trials->dry_run);
    json_put_optional(args, "where", trials->where);
}

static void write_edit(const struct steer_edit *edit, json_t *args)
{
    json_put_str(args, "text", edit->text);
    json_put_str(args, "source", edit->source);
    json_put_i64(args, "revision", edit->revision);
    json_put_bool(args, "resume", edit->resume);
    json_put_bool(args, "dry_run", edit->dry_run);
    origin_write(&edit->origin, args);
    json_put_optional(args, "mlproject", edit->mlproject);
}

json_t *steer_args_write(const struct ev_steer *steer)
{
    json_t *args = json_object_with("sweep", steer->sweep);
    json_put_str(args, "cause", steer->cause);
    if (steer->verb == STEER_STOP) {
        json_put_bool(args, "drain", steer->drain);
    }
    if (steer->verb == STEER_STOP && steer->trials.ranges_len > 0) {
        write_ranges(&steer->trials, args);
    }
    if (steer->verb == STEER_STOP && steer->origin.tags_len > 0) {
        origin_write(&steer->origin, args);
    }
    if (steer->reserve) {
        json_put_bool(args, "reserve", true);
    }
    if (steer->verb == STEER_RETRY) {
        write_states(steer->trials.states, args);
        if (steer->trials.clean) {
            json_put_bool(args, "clean", true);
        }
        write_trials(&steer->trials, args);
    }
    if (steer->verb == STEER_EXCLUDE) {
        write_trials(&steer->trials, args);
        json_put_bool(args, "undo", steer->exclude.undo);
        json_put_optional(args, "reason", steer->exclude.reason);
    }
    if (steer->verb == STEER_CONFIRM) {
        json_t *trials = json_array();
        json_put(args, "trials", trials);
        for (size_t i = 0; i < steer->confirm.trials_len; i++) {
            json_push(trials, json_integer(steer->confirm.trials[i]));
        }
        json_put_i64(args, "best", steer->confirm.best);
        json_put_i64(args, "repeats", steer->confirm.runs);
    }
    if (steer->points != NULL) {
        /* Not json_parse: without a coordinator, its limit on size does not apply. */
        json_t *points = json_loadb(steer->points, steer->points_len, 0, NULL);
        json_put(args, "points", points != NULL ? points : json_array());
    }
    if (steer->verb == STEER_EDIT) {
        write_edit(&steer->edit, args);
    }
    return args;
}
