/* SPDX-License-Identifier: Apache-2.0 */
/* snapshots.c – finds, chooses and drops the snapshots of a trial. */
#include "agent/saves/engine/internal.h"

#include "base/minmax.h"

struct snapshot snapshot_before(const struct saves *saves, uint64_t number)
{
    struct snapshot found = {};
    for (size_t i = 0; i < saves->snapshots.len; i++) {
        found =
            saves->snapshots.ptr[i].number < number ? saves->snapshots.ptr[i] : found;
    }
    return found;
}

struct snapshot snapshot_find(const struct saves *saves, uint64_t number)
{
    struct snapshot found = snapshot_before(saves, number + 1);
    return found.number == number ? found : (struct snapshot){};
}

struct snapshot snapshot_newest(const struct saves *saves)
{
    return snapshot_before(saves, UINT64_MAX);
}

/* The newest one, then older ones, then none. The newest one gets a second try if that
 * can omit open files, or if it is the only one: the failure may have another cause. */
static size_t count_rejected(const struct saves *saves)
{
    struct save_summary summary = save_summary_of(snapshot_newest(saves).listing.files);
    bool has_second_try =
        summary.has_open || (saves->snapshots.len == 1 && summary.work_bytes > 0);
    return saves->marks.failures - (saves->marks.failures > 0 && has_second_try);
}

bool snapshots_are_used_up(const struct saves *saves)
{
    return count_rejected(saves) >= saves->snapshots.len;
}

uint64_t snapshot_choose(const struct saves *saves)
{
    struct snapshot newest = snapshot_newest(saves);
    if (snapshots_are_used_up(saves)) {
        return saves->config.needs_files ? newest.number : 0;
    }
    size_t back = count_rejected(saves);
    bool is_empty =
        back == 0 && newest.listing.files.len == 0 && !newest.listing.is_incomplete;
    return is_empty ? 0 : saves->snapshots.ptr[saves->snapshots.len - 1 - back].number;
}

struct saves_action snapshot_action(const struct saves *saves, uint64_t copy_bytes_max)
{
    trial_files files = saves->rollback.result;
    uint64_t newest = snapshot_newest(saves).number;
    /* Only a model begins a step, although a buffer that is opened looks like one. */
    bool has_step = saves->start.was_unfinished
                    || save_summary_of(files).models != saves->first.models;
    uint64_t bytes = 0;
    for (size_t i = 0; i < files.len; i++) {
        bytes += files.ptr[i]->is_link ? 0 : files.ptr[i]->size;
    }
    return (struct saves_action){ SAVES_SNAPSHOT,
                                  (MAX_OF(newest, saves->inherited)) + 1,
                                  files,
                                  .earlier = newest,
                                  .is_unfinished =
                                      saves->step.is_unfinished && has_step,
                                  .may_copy = bytes <= copy_bytes_max };
}

void saves_miss_snapshot(struct saves *saves)
{
    saves->marks.gap = GAP_AFTER_NEWEST;
    saves_queue_marks(saves);
    saves_notify(saves, SAVES_NOTICE_NO_SNAPSHOT);
}

void snapshots_drop_between(struct saves *saves, uint64_t after, uint64_t before)
{
    for (size_t i = saves->snapshots.len; i-- > 0;) {
        uint64_t number = saves->snapshots.ptr[i].number;
        if (number > after && number < before && number != saves->trusted
            && number != saves->in_use) {
            saves_queue(saves, (struct saves_action){ SAVES_DROP, .number = number });
            vec_remove_at(&saves->snapshots, i);
        }
    }
}

void snapshots_go_back(struct saves *saves, uint64_t from)
{
    saves->trusted = 0;
    snapshots_drop_between(saves, from > 0 ? from - 1 : 0, UINT64_MAX);
    /* The oldest one stays, unless only the trial's start came before it. */
    for (struct snapshot last = snapshot_newest(saves);
         last.is_unfinished && (saves->snapshots.len > 1 || last.number == 1);
         last = snapshot_newest(saves)) {
        snapshots_drop_between(saves, last.number - 1, UINT64_MAX);
    }
}

uint64_t saves_unfinished(const struct saves *saves)
{
    struct snapshot newest = snapshot_newest(saves);
    return saves->step.is_unfinished && newest.number > saves->inherited ? newest.number
                                                                         : 0;
}

uint64_t saves_transferable(const struct saves *saves)
{
    struct snapshot choice = snapshot_newest(saves);
    while (choice.is_unfinished) {
        choice = snapshot_before(saves, choice.number);
    }
    /* A running program may add to its save until it has paused or reported. */
    if (saves->phase == SAVES_RUNNING && saves->unchanged_ms < SAME_SAVE_MS) {
        choice.number = saves->trusted > saves->inherited ? saves->trusted : 0;
    }
    return saves->marks.failures == 0 ? choice.number : 0;
}
