/* SPDX-License-Identifier: Apache-2.0 */
/* follow.c – shows a sweep that others run until it rests. Knows the `progress`
 * look-up. Does not know how sweeps run. */
#include "cli/follow.h"

#include <string.h>
#include <time.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "cli/io/output.h"
#include "cli/term/progress.h"
#include "coordinator/client/where.h"

/* How often progress is asked for. */
#define FOLLOW_NS (200 * NS_PER_MS)

/* Coordinators of the first release tell a person's pause only by its words. */
static bool is_paused_by_user(const json_t *answer)
{
    const json_t *by_user = json_object_get(answer, "by_user");
    return by_user != NULL
               ? json_is_true(by_user)
               : strcmp(json_text(answer, "cause"), WHERE_CAUSE_PAUSED) == 0;
}

/* Whether nothing more will come by itself. A pause by a person is waited out. */
static bool is_at_rest(const json_t *answer)
{
    const char *state = json_string_value(json_object_get(answer, "state"));
    if (state == NULL || strcmp(state, "running") == 0) {
        return false;
    }
    const json_t *trials = json_object_get(answer, "trials");
    if (json_integer_value(json_object_get(trials, "running")) > 0) {
        return false;
    }
    return strcmp(state, "paused") != 0 || !is_paused_by_user(answer);
}

struct follow {
    const struct where *where;
    const char *id;
    uint64_t total;
    struct progress *progress;
    struct look *look; /* NULL: not connected */
    bool lost;         /* and that was told */
};

/* Asks once and shows the answer. */
static enum err_code
follow_once(struct follow *follow, bool *rests_out, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    struct progress_view view;
    json_put_str(args, "sweep", follow->id);
    enum err_code code = ERR_OK;
    if (follow->look == NULL) {
        code = look_open(follow->where, &follow->look, err);
    }
    if (code == ERR_OK) {
        code = look_query(follow->look, "progress", args, &answer, err);
    }
    if (code == ERR_OK && json_is_true(json_object_get(answer, "interrupted"))) {
        code = err_set(err, ERR_CLOSED, "no coordinator runs the sweep any more");
    }
    if (code != ERR_OK) {
        return code;
    }
    progress_from_json(answer, &view);
    view.total = follow->total;
    progress_show(follow->progress, &view, clock_mono());
    follow->lost = false;
    *rests_out = is_at_rest(answer);
    return ERR_OK;
}

/* The coordinator went away: told once, and asked again. */
static void follow_lost(struct follow *follow, const struct err *err)
{
    progress_clear(follow->progress);
    if (!follow->lost) {
        output_say("%s; trying again", err->msg);
    }
    follow->lost = true;
    look_close(follow->look);
    follow->look = NULL;
}

/* Asks until the sweep rests. */
static enum err_code follow_all(struct follow *follow, struct err *err)
{
    static const struct timespec pause = { .tv_nsec = FOLLOW_NS };
    bool rests = false;
    for (;;) {
        enum err_code code = follow_once(follow, &rests, err);
        if (code == ERR_CLOSED || code == ERR_TIMEOUT) {
            follow_lost(follow, err);
        } else if (code != ERR_OK || rests) {
            return code;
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
    struct progress progress;
    progress_init(&progress, quiet);
    struct follow follow = {
        .where = where, .id = id, .total = total, .progress = &progress
    };
    enum err_code code = follow_all(&follow, err);
    look_close(follow.look);
    progress_clear(&progress);
    return code;
}
