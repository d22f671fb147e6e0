/* SPDX-License-Identifier: Apache-2.0 */
/* files.c – stands for agent/artifacts.c and agent/recovery.c. Only the lists of files
 * cross the network; their bytes arrive as soon as they are offered. */
#include "tests/sim/files.h"

#include "base/mem.h"
#include "base/provisional_hash.h"
#include "tests/sim/keys.h"
#include "tests/sim/node.h"
#include "tests/sim/oracle.h"

char *file_provisional_hash(uint64_t number)
{
    return mem_printf(PROVISIONAL_HASH_PREFIX "%032llx", (unsigned long long)number);
}

static void
capture(struct sim *sim, const struct proc *proc, const struct agent_recovered *of)
{
    if (!sim->plan.files || oracle_checkpoint(sim, proc->key) == CHECKPOINT_NONE) {
        return;
    }
    uint64_t number = sim->totals.files += 2;
    AUTO_FREE char *model = file_provisional_hash(number - 1);
    AUTO_FREE char *checkpoint = file_provisional_hash(number);
    const struct agent_file files[] = {
        { { model, number - 1 }, FILE_MODEL, node_wall_ms(sim, proc->node) },
        { { checkpoint, number }, FILE_CHECKPOINT, node_wall_ms(sim, proc->node) },
    };
    TRACE(sim, "files up to %llu of %llx are captured, late %llu", number,
          key_pack(proc->key), of != nullptr);
    if (of != nullptr) {
        oracle_recovered(sim, proc->key, number - 1);
    }
    node_step(
        sim, proc->node,
        (struct agent_event){ .kind = AGENT_EV_FILES,
                              .serial = proc->serial,
                              .as.files = { files, ARRAY_LEN(files), .of = of } });
}

void files_capture(struct sim *sim, const struct proc *proc)
{
    capture(sim, proc, nullptr);
}

static void on_recovery(struct sim *sim, uint64_t node, uint64_t boot)
{
    if (node_defers(sim, node, on_recovery, node, boot)) {
        return;
    }
    for (size_t i = 0; i < sim->procs.len && node_boot(sim, node) == boot; i++) {
        struct proc *proc = sim->procs.ptr[i];
        if (proc->node == node && proc->boot < boot && proc->is_marked) {
            const struct agent_recovered of = { proc->key,
                                                oracle_run_id(sim, proc->key),
                                                proc->boot, .complete = true };
            capture(sim, proc, &of);
            proc->is_marked = node_boot(sim, node) != boot;
        }
    }
}

static void on_arrival(struct sim *sim, uint64_t node, uint64_t number)
{
    AUTO_FREE char *hash = file_provisional_hash(number);
    if (!node_defers(sim, node, on_arrival, node, number)) {
        node_step(
            sim, node,
            (struct agent_event){ .kind = AGENT_EV_BLOB_HAVE,
                                  .as.blob_have = { .hash = hash, .have = number } });
    }
}

void files_effect(struct sim *sim, size_t node, const struct agent_effect *effect)
{
    if (effect->kind == AGENT_FX_BLOB_SEND) {
        sim_in_ms(sim, 1, on_arrival, node, effect->as.blob.size);
    } else if (sim->plan.files) {
        sim_in_ms(sim, 1, on_recovery, node, node_boot(sim, node));
    }
}
