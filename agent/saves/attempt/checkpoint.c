/* SPDX-License-Identifier: Apache-2.0 */
/* checkpoint.c – the folders in which a trial's attempts keep checkpoints.
 * Owns their names and their removal. Does not know what is in them, nor when a trial
 * is over: the core says so.
 *
 * A folder that goes is renamed first, so that its name is free at once, and removed on
 * the thread pool. */
#include "agent/saves/attempt/checkpoint.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/files/trial_manifest.h"
#include "agent/host_dir.h"
#include "agent/saves/engine/classify.h"
#include "base/limits.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/network_fs.h"
#include "base/sys/remove_later.h"
#include "core/work_files.h"
#include "package/rules/entry_names.h"

/* Of folders that are being removed. */
#define GONE_PREFIX ".gone-"
/* A digest looks at this many entries at most … */
#define DIGEST_ENTRIES_MAX 1000u
/* … and reads only files up to this size. */
#define DIGEST_FILE_BYTES_MAX 16384

/* ---- names ---- */

static char *local_root(const struct agent *agent)
{
    return fsx_path_join(text_or(host_dir(), agent->work_dir), CHECKPOINTS_NAME);
}

/* A pool's jobs may share only the directory of the access file. NULL: this agent
 * shares none with the others. */
char *checkpoint_shared_path(const struct agent *agent, const char *name)
{
    AUTO_FREE char *parent = fsx_path_join(agent->work_dir, "..");
    AUTO_FREE char *real = NULL;
    const char *home = agent->preparer.in_place ? parent : agent->shared_dir;
    return home != NULL && (agent->job != NULL || entry_is_home(home))
                   && access(home, W_OK) == 0
                   && fsx_real_path(home, &real, NULL) == ERR_OK
               ? fsx_path_join(real, name)
               : NULL;
}

static char *home_root(const struct agent *agent)
{
    return checkpoint_shared_path(agent, CHECKPOINTS_NAME);
}

static char *files_path(const char *dir)
{
    return mem_printf("%s" TRIAL_FILES_SUFFIX, dir);
}

static char *trial_dir(const char *root, const char *sweep_id, uint32_t trial)
{
    return mem_printf("%s/%s/%u", root, sweep_id, trial);
}

char *checkpoint_seal_path(const char *dir)
{
    return mem_printf("%s.inputs", dir);
}

static char *spared_path(const char *dir)
{
    return mem_printf("%s.spared", dir);
}

enum err_code checkpoint_spare(const char *dir, struct err *err)
{
    AUTO_FREE char *path = spared_path(dir);
    return fsx_write_atomic(path, "", 0, 0644, err);
}

void checkpoint_unspare(const char *dir)
{
    AUTO_FREE char *path = spared_path(dir);
    unlink(path);
}

/* ---- the times of earlier attempts ---- */

static char *times_path(const char *dir)
{
    return mem_printf("%s.times", dir);
}

void checkpoint_add_times(const char *dir,
                          bool resumed,
                          uint64_t *wall_ms,
                          uint64_t *cpu_ms)
{
    AUTO_FREE char *path = times_path(dir);
    AUTO_STRBUF struct strbuf earlier = STRBUF_INIT((size_t)2 * NUM_TEXT_SIZE);
    if (resumed && fsx_read_file(path, &earlier, NULL) == ERR_OK) {
        char *rest = NULL;
        *wall_ms += strtoull(strbuf_cstr(&earlier), &rest, 10);
        *cpu_ms += strtoull(rest, NULL, 10);
    }
    AUTO_FREE char *text = mem_printf("%llu %llu\n", (unsigned long long)*wall_ms,
                                      (unsigned long long)*cpu_ms);
    IGNORE_ERR(fsx_write_atomic(path, text, strlen(text), 0644, NULL),
               "the next attempt then reports its own times");
}

/* ---- the state of metric parsing ---- */

static char *state_path(const char *dir)
{
    return mem_printf("%s.steps", dir);
}

void checkpoint_save_state(const char *dir, const char *state)
{
    AUTO_FREE char *path = state_path(dir);
    struct err err = {};
    if (state == NULL || !fsx_exists(dir)) {
        unlink(path);
    } else if (fsx_write_atomic(path, state, strlen(state), 0644, &err) != ERR_OK) {
        log_warn("checkpoint.state_not_saved", "path=%s reason=\"%s\"", path, err.msg);
        unlink(path);
    }
}

void checkpoint_read_state(const char *dir, struct strbuf *out)
{
    AUTO_FREE char *path = state_path(dir);
    IGNORE_ERR(fsx_read_file(path, out, NULL), "most trials need none");
}

/* ---- taking ---- */

/* Moves the folder out of the way and has it removed; false: it is not there. */
static bool
remove_dir(struct agent *agent, const char *root, const char *dir, const char *as)
{
    char *gone = mem_printf("%s/" GONE_PREFIX "%s", root, as);
    if (rename(dir, gone) != 0) {
        if (errno != ENOENT) {
            log_warn("checkpoint.not_removed", "path=%s reason=\"%s\"", dir,
                     strerror(errno)); /* NOLINT(concurrency-mt-unsafe): one thread */
        }
        mem_free(gone);
        return false;
    }
    tree_remove_later(agent->loop, gone);
    return true;
}

static void
remove_files(struct agent *agent, const char *root, const char *dir, const char *as)
{
    AUTO_FREE char *files = files_path(dir);
    AUTO_FREE char *files_as = files_path(as);
    remove_dir(agent, root, files, files_as);
}

enum err_code checkpoint_take(struct agent *agent,
                              const struct sweep_file *sweep,
                              struct attempt_key key,
                              bool fresh,
                              struct checkpoint *checkpoint_out,
                              struct err *err)
{
    AUTO_FREE char *local = local_root(agent);
    AUTO_FREE char *home =
        sweep->spec->run.checkpoint == CHECKPOINT_AUTO ? home_root(agent) : NULL;
    const char *root = text_or(sweep->checkpoint_path, text_or(home, local));
    bool shared = root != local;
    if (!run_id_is_valid(sweep->sweep_id)) { /* it names a folder */
        return err_set(err, ERR_INVALID, "the sweep has no valid id");
    }
    AUTO_FREE char *dir = trial_dir(root, sweep->sweep_id, key.trial);
    if (shared && key.attempt > 1) {
        AUTO_FREE char *parent = fsx_path_join(root, sweep->sweep_id);
        network_fs_refresh(parent);
        network_fs_refresh(dir); /* another node may have saved a checkpoint */
    }
    if (shared && !sweep->spec->run.keeps_checkpoint_dir) {
        checkpoint_unspare(dir);
    }
    AUTO_FREE char *files = files_path(dir);
    if (fresh) {
        /* With the time, because a restored home uses attempt numbers again. */
        AUTO_FREE char *as = mem_printf("%s-%u-%u-%lld", sweep->sweep_id, key.trial,
                                        key.attempt, (long long)clock_wall().ms);
        remove_files(agent, root, dir, as);
        if ((!remove_dir(agent, root, dir, as) && dir_has_entries(dir))
            || fsx_exists(files)) {
            return err_set(err, ERR_IO,
                           "cannot remove the outdated checkpoint directory '%s': "
                           "remove it by hand",
                           dir);
        }
    }
    enum err_code code = fsx_mkdirs(dir, shared ? 0777 : 0700, err);
    code = code == ERR_OK && !shared ? host_dir_claim(agent->work_dir, dir, err) : code;
    /* The agent that is told to remove the directory may not know the sweep. */
    if (code == ERR_OK && sweep->spec->run.keeps_checkpoint_dir) {
        code = checkpoint_spare(dir, err);
    }
    if (code != ERR_OK) {
        (void)err_wrap(err, "checkpoint folder");
        return code;
    }
    checkpoint_out->is_used = !fresh && (dir_has_entries(dir) || fsx_exists(files));
    checkpoint_out->is_in_home = home != NULL;
    checkpoint_out->dir = mem_take(&dir);
    return ERR_OK;
}

/* ---- changes ---- */

/* Small files count by content: saving the same state again is no progress. */
static uint64_t file_digest(const struct trial_file *file)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(DIGEST_FILE_BYTES_MAX);
    if (file->content == NULL || file->size > DIGEST_FILE_BYTES_MAX
        || fsx_read_file(file->path, &text, NULL) != ERR_OK) {
        strbuf_reset(&text);
        strbuf_addf(&text, "%llu %lld", (unsigned long long)file->size,
                    (long long)file->modified_ns);
    }
    return (str_hash64(str_from(file->path)) | 1) * str_hash64(strbuf_str(&text));
}

uint64_t checkpoint_digest(const char *dir, uint64_t *top_out)
{
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = { .workdir = NULL };
    manifest_add_tree(&manifest,
                      (struct file_search){ PLACE_CHECKPOINT, FILE_CREATED, dir,
                                            .entries_max = DIGEST_ENTRIES_MAX });
    uint64_t sum = 0; /* independent of the order of entries */
    *top_out = 0;
    for (size_t i = 0; i < manifest.files.len; i++) {
        const struct trial_file *file = manifest.files.ptr[i];
        uint64_t digest = file_digest(file);
        sum += digest;
        *top_out +=
            strchr(file->name, '/') == NULL && trial_file_is_state(file) ? digest : 0;
    }
    /* What is too large to compare counts as changed. */
    return manifest.err.code != ERR_TOOBIG ? sum : (uint64_t)clock_mono().ns;
}

/* ---- dropping ---- */

/* The id of the sweep that has this trial among the local folders (mem_free), or NULL.
 */
static char *sweep_of_run(const char *root, uint32_t trial, const struct run_id *run_id)
{
    AUTO_DIR struct dir dir = dir_open(root);
    char *found = NULL;
    while (found == NULL && dir_next(&dir)) {
        struct run_id sweep = {};
        if (!run_id_is_valid(dir.name)) {
            continue;
        }
        memcpy(sweep.hex, dir.name, sizeof sweep.hex);
        struct run_id named = run_id_of_trial(&sweep, trial);
        if (strcmp(named.hex, run_id->hex) == 0) {
            found = mem_strdup(dir.name);
        }
    }
    return found;
}

static void drop(struct agent *agent,
                 const char *root,
                 const struct run_id *sweep_id,
                 uint32_t trial,
                 bool shared)
{
    AUTO_FREE char *dir = trial_dir(root, sweep_id->hex, trial);
    struct run_id run_id = run_id_of_trial(sweep_id, trial);
    AUTO_FREE char *spared = spared_path(dir);
    if (!shared && !host_dir_release(agent->work_dir, dir)) {
        return;
    }
    AUTO_FREE char *times = times_path(dir);
    unlink(times);
    checkpoint_save_state(dir, NULL);
    remove_files(agent, root, dir, run_id.hex);
    bool is_removed = !fsx_exists(spared) && remove_dir(agent, root, dir, run_id.hex);
    if (is_removed) {
        AUTO_FREE char *seal = checkpoint_seal_path(dir);
        unlink(seal);
    }
    if (is_removed && !shared) {
        AUTO_FREE char *parent = fsx_path_join(root, sweep_id->hex);
        rmdir(parent); /* unless it holds other trials */
    }
}

void checkpoint_remove(struct agent *agent,
                       const char *path,
                       const struct run_id *sweep_id,
                       uint32_t trial)
{
    AUTO_FREE char *local = local_root(agent);
    AUTO_FREE char *home = path == NULL ? home_root(agent) : NULL;
    drop(agent, path != NULL ? path : local, sweep_id, trial, path != NULL);
    if (home != NULL) {
        drop(agent, home, sweep_id, trial, true);
    }
}

void checkpoint_drop(struct agent *agent,
                     const struct sweep_file *sweep,
                     struct attempt_key key,
                     const struct run_id *run_id)
{
    AUTO_FREE char *local = local_root(agent);
    bool shared = sweep != NULL && sweep->checkpoint_path != NULL;
    AUTO_FREE char *name = sweep != NULL ? mem_strdup(sweep->sweep_id)
                                         : sweep_of_run(local, key.trial, run_id);
    struct run_id sweep_id = {};
    if (name != NULL && run_id_is_valid(name)) {
        memcpy(sweep_id.hex, name, sizeof sweep_id.hex);
        checkpoint_remove(agent, shared ? sweep->checkpoint_path : NULL, &sweep_id,
                          key.trial);
    }
}

/* ---- what is there ---- */

static void each_trial(struct agent *agent,
                       const char *root,
                       const char *sweep_id,
                       checkpoint_fn fn)
{
    AUTO_FREE char *path = fsx_path_join(root, sweep_id);
    AUTO_VEC VEC(uint32_t) trials = {};
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        uint64_t trial = 0;
        if (num_parse_u64(str_from(dir.name), &trial) == ERR_OK && trial < TRIALS_MAX) {
            vec_push(&trials, (uint32_t)trial);
        }
        if (trials.len == DROP_TRIALS_MAX) {
            fn(agent, sweep_id, trials.ptr, trials.len);
            vec_reset(&trials);
        }
    }
    if (trials.len > 0) {
        fn(agent, sweep_id, trials.ptr, trials.len);
    }
}

static void each_sweep(struct agent *agent, const char *root, checkpoint_fn fn)
{
    AUTO_DIR struct dir dir = dir_open(root);
    while (dir_next(&dir)) {
        if (run_id_is_valid(dir.name)) {
            each_trial(agent, root, dir.name, fn);
        }
    }
}

void checkpoints_each(struct agent *agent, checkpoint_fn fn)
{
    AUTO_FREE char *local = local_root(agent);
    AUTO_FREE char *home = home_root(agent);
    each_sweep(agent, local, fn);
    if (home != NULL) {
        each_sweep(agent, home, fn);
    }
}

/* ---- age ---- */

static int64_t changed_ms(const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 ? (int64_t)status.st_mtim.tv_sec * 1000 : 0;
}

/* When the folder or an entry of it changed last. */
static int64_t last_change_ms(const char *path)
{
    int64_t last = changed_ms(path);
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        AUTO_FREE char *one = fsx_path_join(path, dir.name);
        int64_t at = changed_ms(one);
        last = MAX_OF(at, last);
    }
    return last;
}

static void clean_sweep(const char *path, int64_t before_ms)
{
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        AUTO_FREE char *one = fsx_path_join(path, dir.name);
        AUTO_FREE char *files = files_path(one);
        if (last_change_ms(one) < before_ms && last_change_ms(files) < before_ms) {
            log_info("checkpoint.removed", "path=%s reason=old", one);
            IGNORE_ERR(fsx_remove_tree(one, NULL), "it only takes room");
        }
    }
    rmdir(path); /* unless it holds other trials */
}

static void clean_root(const char *root, bool expires)
{
    int64_t before_ms = clock_wall().ms - CHECKPOINT_KEEP_MS;
    AUTO_DIR struct dir dir = dir_open(root);
    while (dir_next(&dir)) {
        AUTO_FREE char *one = fsx_path_join(root, dir.name);
        if (str_starts(str_from(dir.name), STR_LIT(GONE_PREFIX))) {
            IGNORE_ERR(fsx_remove_tree(one, NULL), "it only takes room");
        } else if (expires) {
            clean_sweep(one, before_ms);
        }
    }
}

void checkpoint_clean(struct agent *agent)
{
    AUTO_FREE char *local = local_root(agent);
    AUTO_FREE char *home = home_root(agent);
    clean_root(local, true);
    if (home != NULL) {
        clean_root(home, false);
    }
}
