/* SPDX-License-Identifier: Apache-2.0 */
/* keep_plan.c – applies `keep_files`, and chooses the files that make room for others.
 */
#include "core/keep_plan.h"

#include <stdlib.h>

#include "base/base.h"
#include "base/minmax.h"
#include "core/work_files.h"

/* The most trials that can keep files use half of the size for their small ones. */
#define SMALL_SHARES ((uint64_t)200)

uint64_t keep_small_bytes(const struct keep_ranking *ranking)
{
    uint64_t share = ranking->shortage > 0 || ranking->pattern != NULL
                         ? 0
                         : ranking->size / SMALL_SHARES;
    return share >= STAGED_BYTES_MIN ? share : STAGED_BYTES_MIN - 1;
}

static void plan_sweep(const struct keep_entry *trials,
                       struct trial_files *files,
                       size_t len,
                       uint64_t size)
{
    uint64_t used = 0;
    for (size_t i = 0; i < len; i++) {
        used += trials[i].standing != STANDING_LOSER ? files[i].small_bytes : 0;
    }
    enum files_state safest = FILES_PARTIAL;
    for (size_t i = 0; i < len; i++) {
        struct trial_files *own = &files[i];
        bool is_covered = safest >= FILES_REFUSED && safest >= own->state;
        if (trials[i].standing == STANDING_BEST || !is_covered) {
            own->fate = FATE_PROTECTED;
        } else if (trials[i].standing == STANDING_LOSER) {
            own->fate = FATE_DELETED;
        } else {
            own->fate = used + own->large_bytes <= size ? FATE_KEPT : FATE_TRIMMED;
        }
        used += own->fate <= FATE_KEPT ? own->large_bytes : 0;
        safest = MAX_OF(own->state, safest);
    }
    for (size_t i = 0; i < len; i++) {
        struct trial_files *own = &files[i];
        if (own->fate == FATE_DELETED && own->loser_bytes > 0
            && used + own->loser_bytes <= size) {
            own->fate = FATE_SMALLEST;
            used += own->loser_bytes;
        }
    }
}

/* ---- making room ---- */

struct candidate {
    const struct keep_entry *trial;
    struct trial_files *files;
};

/* The best trial may replace its predecessor, and the runners-up of any cell. */
static bool gives_way(struct candidate other, struct candidate needy)
{
    bool is_loser = other.files->fate == FATE_SMALLEST;
    if ((other.files->state != FILES_STORED && !is_loser)
        || other.trial->standing == STANDING_BEST) {
        return false;
    }
    bool is_worse = needy.trial != NULL && other.trial->rank > needy.trial->rank;
    if (other.files->fate == FATE_PROTECTED) {
        return is_worse && other.trial->sweep == needy.trial->sweep;
    }
    return (other.files->fate == FATE_KEPT || is_loser)
           && (is_worse || needy.trial == NULL || needy.files->fate == FATE_PROTECTED);
}

static uint64_t bytes_to_free(const struct trial_files *files)
{
    return files->fate == FATE_SMALLEST ? files->loser_bytes : files->large_bytes;
}

/* One runner-up's model frees more than the small files of many losers. */
static int worst_first(const void *a, const void *b)
{
    const struct candidate *x = a;
    const struct candidate *y = b;
    static const int order[] = {
        [FATE_KEPT] = 0, [FATE_SMALLEST] = 1, [FATE_PROTECTED] = 2
    };
    if (x->files->fate != y->files->fate) {
        return order[x->files->fate] - order[y->files->fate];
    }
    if (x->trial->rank != y->trial->rank) {
        return x->trial->rank > y->trial->rank ? -1 : 1;
    }
    return (x->trial->sweep > y->trial->sweep) - (x->trial->sweep < y->trial->sweep);
}

static void make_room(const struct keep_ranking *ranking, struct trial_files *files)
{
    struct candidate needy = { NULL, NULL };
    for (size_t i = 0; i < ranking->len; i++) {
        if (ranking->trials[i].run == ranking->run) {
            needy = (struct candidate){ &ranking->trials[i], &files[i] };
        }
    }
    if (needy.files != NULL && needy.files->fate > FATE_KEPT) {
        return;
    }
    AUTO_FREE struct candidate *victims =
        mem_alloc_array(ranking->len, sizeof *victims);
    size_t len = 0;
    uint64_t available = 0;
    for (size_t i = 0; i < ranking->len; i++) {
        struct candidate other = { &ranking->trials[i], &files[i] };
        if (gives_way(other, needy)) {
            victims[len++] = other;
            available += bytes_to_free(&files[i]);
        }
    }
    if (ranking->run != 0 && available < ranking->shortage) {
        if (needy.files != NULL && needy.files->fate == FATE_KEPT) {
            needy.files->fate = FATE_TRIMMED;
        }
        return;
    }
    qsort(victims, len, sizeof *victims, worst_first);
    uint64_t freed = 0;
    for (size_t i = 0; i < len && freed < ranking->shortage; i++) {
        struct trial_files *own = victims[i].files;
        freed += bytes_to_free(own);
        own->fate = own->fate == FATE_SMALLEST ? FATE_DELETED : FATE_TRIMMED;
    }
}

void keep_plan(const struct keep_ranking *ranking, struct trial_files *files)
{
    const struct keep_entry *trials = ranking->trials;
    size_t first = 0;
    for (size_t i = 1; i <= ranking->len; i++) {
        if (i == ranking->len || trials[i].sweep != trials[first].sweep) {
            plan_sweep(trials + first, files + first, i - first, ranking->size);
            first = i;
        }
    }
    if (ranking->shortage > 0) {
        make_room(ranking, files);
    }
}
