/* SPDX-License-Identifier: Apache-2.0 */
/* model.c – checks that the value which winnow gives a model is that of its epoch. */
#include "tests/sim/saves/world.h"

#include <stdlib.h>

/* Each epoch has its own. */
static double loss_of(const struct world *world, int epoch)
{
    return abs(4 * (epoch - 1 - (int)(world->seed % EPOCHS)) + 1);
}

struct timed_report model_report(struct world *world, int epoch)
{
    const struct timed_report report = { epoch, world->now_ms, loss_of(world, epoch) };
    while (world->curve.len > 0
           && world->curve.ptr[world->curve.len - 1].step >= epoch) {
        world->curve.len--;
    }
    vec_push(&world->curve, report);
    return report;
}

void model_check_kept(struct world *world)
{
    const struct disk *disk = &world->disk;
    for (size_t i = 0; i < disk->model.len; i++) {
        const struct file *file = &disk->model.ptr[i];
        /* Without marks, a program writes through links, which its time then shows. */
        oracle_expect(
            world,
            !disk->has_marks
                || (file->is_whole && loss_of(world, file->epoch) == disk->kept.loss),
            "the kept model is not that of its report");
    }
}

void model_check_choice(struct world *world, const struct saves *engine)
{
    const struct disk *disk = &world->disk;
    const struct habits *habits = &world->habits;
    AUTO_VEC VEC(struct saved_file) saved = {};
    AUTO_VEC VEC(int) epochs = {};
    const tree none = {};
    const tree *trees[] = { &disk->live,
                            saves_keeps_result(engine) ? &disk->model : &none };
    for (size_t t = 0; t < ARRAY_LEN(trees); t++) {
        for (size_t i = 0; i < trees[t]->len; i++) {
            const struct file *file = &trees[t]->ptr[i];
            if (file->is_whole) {
                vec_push(&saved, ((struct saved_file){ file->name, file->size,
                                                       .time_ms = file->modified_ms }));
                vec_push(&epochs, file->epoch);
            }
        }
    }
    const struct model_search search = { world->curve.ptr,
                                         world->curve.len,
                                         saved.ptr,
                                         saved.len,
                                         .reads_best = true,
                                         .lead = saves_lead(engine),
                                         .now_ms = engine->progress.reports.count > 0
                                                       ? 0
                                                       : world->now_ms };
    ASSERT(saved.ptr != nullptr && epochs.ptr != nullptr);
    struct model_choice choice = model_choose(&search);
    oracle_expect(world,
                  choice.report == nullptr
                      || choice.report->step == epochs.ptr[choice.file - saved.ptr],
                  "the model has another value than the one that is reported");
    bool is_plain = !habits->saves_first && habits->write_ms < 100 && habits->parts > 0
                    && disk->has_links && disk->capacity == UINT64_MAX
                    && habits->buffer == nullptr;
    oracle_expect(world, choice.is_result || !is_plain,
                  "the model of the best epoch is lost");
}
