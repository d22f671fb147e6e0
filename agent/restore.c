/* SPDX-License-Identifier: Apache-2.0 */
/* restore.c – loads the spool, logs and depot that an earlier agent process left in the
 * work-dir into the core, and counts what this one leaves. */
#include "agent/agent_internal.h"

#include <sys/stat.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/network_fs.h"

#define DEPOT_BYTES_DEFAULT ((uint64_t)64 * 1024 * 1024 * 1024)

struct restored {
    uint64_t id;
    size_t bytes;
    struct spool_meta meta;
};

struct restored_list {
    VEC(struct restored) items;
};

static void
on_found(void *ctx, uint64_t id, const struct spool_meta *meta, size_t bytes)
{
    struct restored_list *list = ctx;
    struct restored restored = { .id = id, .bytes = bytes, .meta = *meta };
    vec_push(&list->items, restored);
}

static uint64_t file_size(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 ? (uint64_t)status.st_size : 0;
}

/* Removes entries that no restored attempt needs from a work-dir subdirectory. */
static void
leftovers_remove(struct agent *agent, const char *folder, const struct map_str *keep)
{
    AUTO_FREE char *path = fsx_path_join(agent->work_dir, folder);
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        const char *name = dir.name;
        if (map_str_has(keep, str_from(name))) {
            continue;
        }
        AUTO_FREE char *one = fsx_path_join(path, name);
        IGNORE_ERR(fsx_remove_tree(one, NULL), "it only takes room");
    }
}

static void
restore_one(struct agent *agent, const struct restored *restored, struct map_str *names)
{
    if (!run_id_is_valid(restored->meta.run_id.hex)) {
        spool_trim(agent->spool, restored->id);
        return;
    }
    AUTO_FREE char *name =
        attempt_name(&restored->meta.run_id, restored->meta.key.attempt);
    AUTO_FREE char *log = agent_path(agent, "logs", name);
    map_str_set(names, str_from(name), NULL);
    struct agent_event event = { .kind = AGENT_EV_RESTORED };
    event.as.restored =
        (struct agent_ev_restored){ .key = restored->meta.key,
                                    .run_id = restored->meta.run_id,
                                    .boot = restored->meta.boot,
                                    .id = restored->id,
                                    .first_seq = restored->meta.first_seq,
                                    .last_seq = restored->meta.last_seq,
                                    .bytes = restored->bytes,
                                    .has_started = restored->meta.has_started,
                                    .has_ended = restored->meta.has_ended,
                                    .has_result = restored->meta.has_result,
                                    .log_size = file_size(log) };
    agent_feed_one(agent, &event);
}

/* Reads the spool of earlier starts and gives it to the core. */
static enum err_code spool_restore(struct agent *agent, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(agent->work_dir, "spool");
    struct restored_list list = {};
    uint64_t torn = 0;
    enum err_code code = spool_open(path, on_found, &list, &agent->spool, &torn, err);
    if (code != ERR_OK) {
        vec_fini(&list.items);
        return code;
    }
    if (torn > 0) {
        log_warn("spool.torn", "path=%s bytes=%llu action=cut", path,
                 (unsigned long long)torn);
    }
    struct map_str names = {};
    for (size_t i = 0; i < list.items.len; i++) {
        restore_one(agent, &list.items.ptr[i], &names);
    }
    struct agent_event done = { .kind = AGENT_EV_RESTORE_DONE };
    agent_feed_one(agent, &done);
    leftovers_remove(agent, "logs", &names);
    map_str_fini(&names);
    checkpoint_clean(agent);
    agent->recovery = recovery_open(agent);
    if (agent->recovery == NULL) {
        leftovers_remove(agent, "attempts", &names); /* none of them is needed */
    }
    AUTO_FREE char *attempts = fsx_path_join(agent->work_dir, "attempts");
    if (agent->recovery != NULL || network_fs_of(attempts) != NULL) {
        /* Share no file with a predecessor: its files are still to be captured, or it
         * is frozen on another host and may wake. */
        AUTO_FREE char *all = mem_take(&attempts);
        attempts = mem_printf("%s/boot-%llu", all, (unsigned long long)agent->boot);
        spool_compact(agent->spool);
    }
    agent->scratch = scratch_pool_create(agent->loop, attempts);
    vec_fini(&list.items);
    return ERR_OK;
}

static void on_blob_found(void *ctx, const struct blob_hash *hash, uint64_t size)
{
    struct agent *agent = ctx;
    struct agent_event event = { .kind = AGENT_EV_BLOB };
    event.as.blob = (struct agent_blob){ .hash = hash->hex, .size = size };
    agent_feed_one(agent, &event);
}

static enum err_code
depot_restore(struct agent *agent, uint64_t bytes_max, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(agent->work_dir, DEPOT_NAME);
    return depot_open(path, bytes_max > 0 ? bytes_max : DEPOT_BYTES_DEFAULT,
                      on_blob_found, agent, &agent->depot, err);
}

enum err_code
agent_restore(struct agent *agent, uint64_t depot_bytes_max, struct err *err)
{
    enum err_code code = spool_restore(agent, err);
    return code == ERR_OK ? depot_restore(agent, depot_bytes_max, err) : code;
}

struct agent_undelivered agent_undelivered(struct agent *agent)
{
    struct agent_core_counts counts;
    agent_core_counts(agent->core, &counts);
    struct spool_ends ends = spool_flush(agent->spool);
    return (struct agent_undelivered){ .results = ends.in_file,
                                       .files = counts.blobs,
                                       .lost_results = ends.in_memory,
                                       .lost_logs =
                                           agent_core_unsent_logs(agent->core) };
}
