/* SPDX-License-Identifier: Apache-2.0 */
/* core_thin.c – which points of an attempt are reported when it has too many.
 *
 *   all ──credit used up, or the spool nearly full──▶ held: of each name the last, the
 *    ▲                                                least and the greatest
 *    └──────────── released each HOLD_MS, and before the end ◀──┘
 *
 * Owns the attempt's credit, what is held back, and the count of what was left out. The
 * credit exceeds what trainings log, since results are exact only with all points. Does
 * not know reports. */
#include "agent/engine/agent_core_internal.h"

#include <math.h>
#include <string.h>

/* Points that an attempt may report at once, and those a second that it gains while
 * nothing is held. */
#define CREDIT_MAX        10000000
#define CREDIT_PER_SECOND 1000
/* So long points are held back; three of each name follow. */
#define HOLD_MS 250

static bool spool_is_short(const struct agent_core *core)
{
    uint64_t max = core->config.spool_bytes_max;
    return core->spool_bytes >= max - max / 4;
}

static void credit_grow(struct agent_core *core, struct thinner *thin)
{
    int64_t passed_ms = (core->now.ns - thin->credit_ns) / NS_PER_MS;
    int64_t grown = passed_ms < MS_PER_S * (CREDIT_MAX / CREDIT_PER_SECOND)
                        ? passed_ms * CREDIT_PER_SECOND / MS_PER_S
                        : CREDIT_MAX;
    if (grown > 0) {
        thin->credit_ns = core->now.ns;
        thin->spent = thin->spent > grown ? thin->spent - grown : 0;
    }
}

/* The held points of the name; they come in turns. */
static struct held_points *held_of(struct thinner *thin, const char *name)
{
    for (size_t i = 0; i < thin->held.len; i++) {
        size_t at = (thin->next + i) % thin->held.len;
        if (strcmp(thin->held.ptr[at].name, name) == 0) {
            thin->next = at + 1;
            return &thin->held.ptr[at];
        }
    }
    return NULL;
}

static void hold(struct thinner *thin, const struct agent_point *point)
{
    struct held_points *held = held_of(thin, point->name);
    struct held_point newest = { *point, ++thin->order };
    if (held == NULL) {
        char *name = mem_strdup(point->name);
        newest.point.name = name;
        vec_push(&thin->held,
                 ((struct held_points){ name, 1, { newest, newest, newest } }));
        return;
    }
    held->len++;
    newest.point.name = held->name;
    held->points[HELD_LAST] = newest;

    if (isnan(point->value)) {
        return;
    }
    /* Any number replaces a NaN. */
    if (!(held->points[HELD_LEAST].point.value <= point->value)) {
        held->points[HELD_LEAST] = held->points[HELD_LAST];
    }
    if (!(held->points[HELD_GREATEST].point.value >= point->value)) {
        held->points[HELD_GREATEST] = held->points[HELD_LAST];
    }
}

bool thin_passes(struct agent_core *core,
                 struct attempt *attempt,
                 const struct agent_point *point,
                 bool flush)
{
    struct thinner *thin = &attempt->thin;
    bool held = thin->held.len > 0;
    if (!held) {
        credit_grow(core, thin);
    }
    bool many = thin->spent >= CREDIT_MAX && !flush;
    if (!spool_is_short(core) && !many && !held) {
        thin->spent++;
        return true;
    }
    if (!held) {
        attempt->thin_at = core_in(core, HOLD_MS);
    }
    hold(thin, point);
    return false;
}

/* Reports what is held of one name, in order, each once. */
static void release_name(struct agent_core *core,
                         struct attempt *attempt,
                         const struct held_points *held)
{
    uint64_t after = 0;
    attempt->points_thinned += held->len;
    for (size_t round = 0; round < HELD_NR; round++) {
        const struct held_point *next = NULL;
        for (size_t i = 0; i < HELD_NR; i++) {
            const struct held_point *one = &held->points[i];
            if (one->order > after && (next == NULL || one->order < next->order)) {
                next = one;
            }
        }
        if (next != NULL) {
            report_point(core, attempt, &next->point);
            attempt->points_thinned--;
            after = next->order;
        }
    }
}

void thin_drop(struct thinner *thin)
{
    for (size_t i = 0; i < thin->held.len; i++) {
        mem_free(thin->held.ptr[i].name);
    }
    thin->held.len = 0;
    thin->next = 0;
}

void thin_release(struct agent_core *core, struct attempt *attempt, bool at_end)
{
    struct thinner *thin = &attempt->thin;
    attempt->thin_at = NEVER;
    if (thin->held.len > 0 && spool_is_short(core) && !at_end) {
        attempt->thin_at = core_in(core, HOLD_MS);
        return;
    }
    for (size_t i = 0; i < thin->held.len; i++) {
        release_name(core, attempt, &thin->held.ptr[i]);
    }
    thin_drop(thin);
    thin->credit_ns = core->now.ns;
}

void thin_fini(struct thinner *thin)
{
    thin_drop(thin);
    vec_fini(&thin->held);
}
