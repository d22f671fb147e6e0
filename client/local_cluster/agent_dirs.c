/* SPDX-License-Identifier: Apache-2.0 */
/* agent_dirs.c – chooses among HOME/agent, HOME/agent-2, … The file `sweep` in each
 * names the sweep whose undelivered results, files or checkpoints it holds. */
#include "client/local_cluster/local_cluster.h"

#include "agent/batch/batch.h"
#include "agent/depot.h"
#include "agent/helper/stale_copies.h"
#include "agent/identity.h"
#include "base/json_reader.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "client/connection/where.h"
#include "core/states.h"
#include "store/checkpoint_dirs.h"

#define SWEEP_FILE "sweep"

/* NULL: the directory is kept for no sweep. */
static char *sweep_of(const char *home, unsigned number)
{
    AUTO_FREE char *dir = home_agent_dir(home, number);
    AUTO_FREE char *path = fsx_path_join(dir, SWEEP_FILE);
    AUTO_STRBUF struct strbuf id = STRBUF_INIT(sizeof(struct run_id));
    return fsx_read_file(path, &id, NULL) == ERR_OK && id.len > 0 ? strbuf_take(&id)
                                                                  : NULL;
}

/* `is_ours`: no other host can be using it, whatever its lock says. */
static enum err_code lock(const char *home,
                          unsigned number,
                          bool is_ours,
                          struct agent_dir *out,
                          struct err *err)
{
    AUTO_FREE char *dir = home_agent_dir(home, number);
    enum err_code code = identity_lock_one(dir, is_ours, &out->lock_fd, err);
    if (code == ERR_OK) {
        out->path = mem_take(&dir);
    }
    return code;
}

/* A sweep may have been stopped or deleted after its command exited. */
static bool is_kept(const char *home, unsigned number)
{
    const struct where where = { .home = home };
    AUTO_FREE char *id = sweep_of(home, number);
    AUTO_JSON json_t *sweep = NULL;
    if (id == NULL
        || where_ask(&where, "progress", "sweep", id, &sweep, NULL) != ERR_OK) {
        return false;
    }
    const char *state = json_text(sweep, "state");
    return strcmp(state, sweep_state_name(SWEEP_RUNNING)) == 0
           || strcmp(state, sweep_state_name(SWEEP_PAUSED)) == 0;
}

/* The first one above `after`; 0: none is. */
static unsigned number_kept_for(const char *home, const char *sweep_id, unsigned after)
{
    for (unsigned n = after + 1;
         sweep_id != NULL && !home_agent_dir_is_past_last(home, n); n++) {
        AUTO_FREE char *id = sweep_of(home, n);
        if (id != NULL && strcmp(id, sweep_id) == 0) {
            return n;
        }
    }
    return 0;
}

bool agent_dir_is_kept_for(const char *home, const char *sweep_id)
{
    return number_kept_for(home, sweep_id, 0) > 0;
}

static bool is_matrix(const char *home, const char *id)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *shown = NULL;
    return where_ask(&where, "show", "ref", id, &shown, NULL) == ERR_OK
           && json_object_get(shown, "matrix") != NULL;
}

enum err_code agent_dir_choose(const char *home,
                               const char *sweep_id,
                               bool adopts,
                               struct agent_dir *out,
                               struct err *err)
{
    unsigned own = number_kept_for(home, sweep_id, 0);
    /* Other commands may be running other cells, each in a directory of its own. */
    bool is_shared = own > 0 && is_matrix(home, sweep_id);
    for (; own > 0; own = number_kept_for(home, sweep_id, own)) {
        enum err_code code = lock(home, own, adopts || !is_shared, out, err);
        if (code != ERR_LOCKED || !is_shared) {
            return code == ERR_LOCKED ? sweep_already_running(sweep_id, err) : code;
        }
    }
    /* A lone command continues its predecessor's sweep, and needs that spool. */
    bool takes_first = adopts;
    for (unsigned n = 2; takes_first && !home_agent_dir_is_past_last(home, n); n++) {
        takes_first = !is_kept(home, n);
    }
    enum err_code code = takes_first ? lock(home, 1, true, out, err) : ERR_LOCKED;
    for (unsigned n = 1; code == ERR_LOCKED; n++) {
        code = is_kept(home, n) ? code : lock(home, n, false, out, err);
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

static void remove_stale_copies_in(const char *parent, const char *prefix)
{
    AUTO_DIR struct dir dir = dir_open(parent);
    while (dir_next(&dir)) {
        AUTO_FREE char *path = fsx_path_join(parent, dir.name);
        AUTO_FREE char *real = NULL;
        if (str_starts(str_from(dir.name), str_from(prefix))
            && fsx_real_path(path, &real, NULL) == ERR_OK) {
            stale_copies_remove(real, identity_is_abandoned);
            AUTO_FREE char *depot = fsx_path_join(real, DEPOT_NAME);
            if (depot_has_unfinished(depot) && identity_is_abandoned(real)) {
                depot_remove_unfinished(depot);
            }
        }
    }
}

void agent_dirs_remove_stale_copies(const char *home, bool is_alone)
{
    AUTO_FREE char *project = fsx_path_join(home, "..");
    if (is_alone || network_fs_of(home) == NULL) {
        remove_stale_copies_in(home, "agent");
    }
    remove_stale_copies_in(project, TASK_WORK_DIR_PREFIX);
    remove_stale_copies_in(".", TASK_WORK_DIR_PREFIX);
}

void agent_dirs_remove_checkpoints(const char *home, const char *sweep_id)
{
    AUTO_CHECKPOINT_DIRS struct checkpoint_dirs dirs = checkpoint_dirs_find(home);
    for (size_t i = 0; i < dirs.paths.len; i++) {
        AUTO_FREE char *path = fsx_path_join(dirs.paths.ptr[i], sweep_id);
        IGNORE_ERR(fsx_remove_tree(path, NULL), "winnow gc reports what remains");
    }
}
