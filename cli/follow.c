/* SPDX-License-Identifier: Apache-2.0 */
/* follow.c – polls the query `progress` and reconnects if the coordinator goes away. */
#include "cli/follow.h"
#include "cli/cli.h"

#include <time.h>

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "cli/term/progress.h"
#include "client/connection/where.h"
#include "client/launch/launch.h"
#include "core/cause.h"

/* Polling interval. */
#define FOLLOW_NS (200 * NS_PER_MS)

/* Whether the sweep has finished or paused itself. A pause by a user is waited out. */
static bool is_done(const json_t *response)
{
    const char *state = json_str(response, "state");
    if (state == NULL || strcmp(state, "running") == 0) {
        return false;
    }
    const json_t *trials = json_object_get(response, "trials");
    if (json_int(trials, "running") > 0) {
        return false;
    }
    return strcmp(state, "paused") != 0 || !json_flag(response, "by_user");
}

struct follow {
    const struct where *where;
    const char *id;
    uint64_t total;
    const struct follow_limits *limits;
    struct progress *progress;
    struct look *look; /* NULL: not connected */
    bool lost;         /* the lost connection was reported */
    struct mono lost_at;
    struct wait_reasons reasons;
};

/* Polls once and shows the progress. */
static enum err_code follow_once(struct follow *follow, bool *done_out, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *response = NULL;
    struct progress_view view;
    json_put_str(args, "sweep", follow->id);
    enum err_code code = ERR_OK;
    if (follow->look == NULL) {
        code = look_open(follow->where, &follow->look, err);
    }
    if (code == ERR_OK) {
        code = look_query(follow->look, "progress", args, &response, err);
    }
    wait_reasons_add(&follow->reasons, follow->where, response);
    if (code == ERR_OK && json_flag(response, "interrupted")) {
        code = err_set(
            err, ERR_CLOSED, "%s",
            text_or(json_str(response, "waiting"), "no command is running this sweep"));
    }
    if (code != ERR_OK) {
        return code;
    }
    progress_from_json(response, &view);
    view.total = follow->total;
    view.left_ms = follow_left_ms;
    view.where = follow->where;
    view.id = follow->id;
    view.has_best = view.has_best && !follow->limits->hides_best;
    progress_show(follow->progress, &view, clock_mono());
    follow->lost = false;
    *done_out = is_done(response);
    return ERR_OK;
}

/* Reports a lost connection once and prepares to reconnect. */
static void follow_lost(struct follow *follow, const struct err *err)
{
    progress_clear(follow->progress);
    if (!follow->lost) {
        output_say("%s; trying again", err->msg);
        follow->lost_at = clock_mono();
    }
    follow->lost = true;
    look_close(follow->look);
    follow->look = NULL;
}

/* Polls until the sweep is done. */
static enum err_code follow_all(struct follow *follow, struct err *err)
{
    static const struct timespec pause = { .tv_nsec = FOLLOW_NS };
    const struct follow_limits *limits = follow->limits;
    bool done = false;
    for (;;) {
        enum err_code code = follow_once(follow, &done, err);
        if (code == ERR_CLOSED || code == ERR_TIMEOUT) {
            follow_lost(follow, err);
        } else if (code != ERR_OK || done) {
            return code;
        }
        if (limits->check != NULL
            && limits->check(limits->ctx, follow->id, err) != ERR_OK) {
            return err->code;
        }
        if (follow->lost
            && mono_diff_ms(clock_mono(), follow->lost_at) >= limits->outage_ms) {
            return err_set(err, ERR_CLOSED,
                           "the coordinator has been unreachable for %lld s: restart "
                           "it, then run this command again",
                           (long long)(limits->outage_ms / MS_PER_S));
        }
        IGNORE_ERR(nanosleep(&pause, NULL), "a signal ends the program");
    }
}

enum err_code follow_sweep(const struct where *where,
                           const char *id,
                           uint64_t total,
                           bool quiet,
                           struct err *err)
{
    const struct follow_limits limits = { .outage_ms = INT64_MAX };
    return follow_sweep_within(where, id, total, quiet, &limits, err);
}

enum err_code follow_sweep_within(const struct where *where,
                                  const char *id,
                                  uint64_t total,
                                  bool quiet,
                                  const struct follow_limits *limits,
                                  struct err *err)
{
    struct progress progress;
    progress_init(&progress, quiet);
    struct follow follow = { .where = where,
                             .id = id,
                             .total = total,
                             .limits = limits,
                             .progress = &progress };
    enum err_code code = follow_all(&follow, err);
    look_close(follow.look);
    wait_reasons_fini(&follow.reasons);
    progress_clear(&progress);
    return code;
}

int64_t follow_left_ms(const struct where *where, const char *id)
{
    AUTO_JSON json_t *summary = NULL;
    struct err err = {};
    return where_ask(where, "summary", "sweep", id, &summary, &err) == ERR_OK
               ? json_int(summary, "left_ms")
               : 0;
}
