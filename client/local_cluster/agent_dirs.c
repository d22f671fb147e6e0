/* SPDX-License-Identifier: Apache-2.0 */
/* agent_dirs.c – chooses among HOME/agent, HOME/agent-2, … The file `sweep` in each
 * names the unfinished sweep whose spool and checkpoints it holds. */
#include "client/local_cluster/local_cluster.h"

#include "agent/identity.h"
#include "base/sys/fsx.h"

#define SWEEP_FILE "sweep"

static char *dir_path(const char *home, unsigned number)
{
    return number == 1 ? fsx_path_join(home, "agent")
                       : mem_printf("%s/agent-%u", home, number);
}

static bool is_past_last(const char *home, unsigned number)
{
    AUTO_FREE char *dir = dir_path(home, number);
    return number > 1 && !fsx_exists(dir);
}

/* NULL: the directory is kept for no sweep. */
static char *sweep_of(const char *home, unsigned number)
{
    AUTO_FREE char *dir = dir_path(home, number);
    AUTO_FREE char *path = fsx_path_join(dir, SWEEP_FILE);
    AUTO_STRBUF struct strbuf id = STRBUF_INIT(sizeof(struct run_id));
    return fsx_read_file(path, &id, NULL) == ERR_OK && id.len > 0 ? strbuf_take(&id)
                                                                  : NULL;
}

static enum err_code lock(const char *home,
                          unsigned number,
                          bool holds_home,
                          struct agent_dir *out,
                          struct err *err)
{
    AUTO_FREE char *dir = dir_path(home, number);
    enum err_code code =
        identity_lock_one(dir, holds_home && number == 1, &out->lock_fd, err);
    if (code == ERR_OK) {
        out->path = mem_take(&dir);
    }
    return code;
}

enum err_code agent_dir_choose(const char *home,
                               const char *sweep_id,
                               bool holds_home,
                               struct agent_dir *out,
                               struct err *err)
{
    bool is_alone = holds_home;
    for (unsigned n = 1; !is_past_last(home, n); n++) {
        AUTO_FREE char *id = sweep_of(home, n);
        if (id != NULL && sweep_id != NULL && strcmp(id, sweep_id) == 0) {
            enum err_code code = lock(home, n, holds_home, out, err);
            return code == ERR_LOCKED ? guest_already_running(id, err) : code;
        }
        is_alone = is_alone && (n == 1 || id == NULL);
    }
    enum err_code code = ERR_LOCKED;
    for (unsigned n = holds_home ? 1 : 2; code == ERR_LOCKED; n++) {
        AUTO_FREE char *id = sweep_of(home, n);
        /* A lone command continues its predecessor's sweep, and needs that spool. */
        if (id == NULL || (is_alone && n == 1)) {
            code = lock(home, n, holds_home, out, err);
        }
    }
    agent_dir_keep_for(out, NULL);
    return code;
}

void agent_dir_keep_for(const struct agent_dir *dir, const char *sweep_id)
{
    if (dir->path == NULL) {
        return;
    }
    AUTO_FREE char *path = fsx_path_join(dir->path, SWEEP_FILE);
    IGNORE_ERR(sweep_id != NULL
                   ? fsx_write_output(path, sweep_id, strlen(sweep_id), NULL)
                   : fsx_remove_tree(path, NULL),
               "a repeated command then uses another directory");
}

static bool is_unfinished(const struct coordinator *coordinator, const char *id)
{
    uint32_t key = 0;
    struct sweep_summary summary;
    if (coordinator_find_sweep(coordinator, id, &key, NULL) != ERR_OK) {
        return false;
    }
    coordinator_summary(coordinator, key, &summary);
    return !sweep_state_is_final(summary.state);
}

void agent_dirs_release_ended(const char *home, const struct coordinator *coordinator)
{
    for (unsigned n = 1; !is_past_last(home, n); n++) {
        AUTO_FREE char *id = sweep_of(home, n);
        AUTO_FREE char *path = dir_path(home, n);
        if (id != NULL && !is_unfinished(coordinator, id)) {
            agent_dir_keep_for(&(struct agent_dir){ .path = path }, NULL);
        }
    }
}

void agent_dirs_reserve(const char *home,
                        const char *except,
                        struct coordinator *coordinator)
{
    for (unsigned n = 1; !is_past_last(home, n); n++) {
        AUTO_FREE char *id = sweep_of(home, n);
        if (id != NULL && strcmp(id, text_or(except, "")) != 0) {
            coordinator_reserve(coordinator, id);
        }
    }
}
