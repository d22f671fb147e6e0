/* SPDX-License-Identifier: Apache-2.0 */
/* work_dir.c – recreates a work-dir that was removed while its agent runs, as happens
 * when scratch file systems are purged of old files. The agent fails instead if the
 * home or project around it is gone, or if the work-dir was replaced. */
#include "agent/agent_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/helper/writes.h"
#include "agent/identity.h"
#include "agent/internal.h"
#include "agent/prepare/environment.h"
#include "agent/prepare/programs.h"
#include "base/sys/anchor.h"
#include "base/sys/claim.h"
#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"

/* Trials may start thousands of times a second. */
#define CHECK_MS 100
/* More than a home on the same disk releases from its reserve at once. */
#define PROBE_BYTES      ((off_t)2 * 1024 * 1024)
#define IMPORT_HOOK_PATH "bin/" IMPORT_HOOK_DIR "/sitecustomize.py"

extern const unsigned char embedded_import_hook[];
extern const size_t embedded_import_hook_len;

static enum err_code install_import_hook(const struct agent *agent, struct err *err)
{
    AUTO_FREE char *dir = fsx_path_join(agent->tools_dir, "bin/" IMPORT_HOOK_DIR);
    AUTO_FREE char *path = fsx_path_join(agent->tools_dir, IMPORT_HOOK_PATH);
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    return code == ERR_OK ? fsx_write_atomic(path, embedded_import_hook,
                                             embedded_import_hook_len, 0600, err)
                          : code;
}

/* A program that requeues its job after a save would end the other trials there. */
static enum err_code install_scontrol(const struct agent *agent, struct err *err)
{
    static const char script[] = "#!/bin/sh\n"
                                 "[ \"$1\" != requeue ] || exit 0\n"
                                 "own=${0%/*}:\n"
                                 "PATH=${PATH%%\"$own\"*}${PATH#*\"$own\"}\n"
                                 "exec scontrol \"$@\"\n";
    AUTO_FREE char *dir = fsx_path_join(agent->tools_dir, "bin/" NO_REQUEUE_DIR);
    AUTO_FREE char *path = fsx_path_join(dir, "scontrol");
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    return code == ERR_OK ? fsx_write_atomic(path, script, strlen(script), 0700, err)
                          : code;
}

static enum err_code fill_bin(const struct agent *agent, struct err *err)
{
    AUTO_FREE char *bin = fsx_path_join(agent->tools_dir, "bin");
    AUTO_FREE char *link = fsx_path_join(bin, "winnow");
    enum err_code code = fsx_mkdirs(bin, 0700, err);
    unlink(link);
    if (code == ERR_OK
        && (symlink(agent->helper_path, link) != 0 || access(link, X_OK) != 0)) {
        return err_set_errno(err, errno, "cannot make link '%s'", link);
    }
    if (code == ERR_OK && environ_nonempty("SLURM_JOB_ID") != NULL) {
        code = install_scontrol(agent, err);
    }
    return code == ERR_OK ? install_import_hook(agent, err) : code;
}

/* Some mounts have no symbolic links, and sshfs by default follows none that is
 * absolute. On such a mount the socket has a local directory already. */
enum err_code work_dir_link(struct agent *agent, char **bin_out, struct err *err)
{
    struct err why = {};
    agent->tools_dir = agent->work_dir;
    enum err_code code = fill_bin(agent, &why);
    if (code != ERR_OK && agent->socket_dir == NULL) {
        return err_set(err, code, "%s", why.msg);
    }
    if (code != ERR_OK) {
        agent->tools_dir = agent->socket_dir;
        code = fill_bin(agent, err);
    }
    if (code == ERR_OK) {
        *bin_out = fsx_path_join(agent->tools_dir, "bin");
    }
    return code;
}

/* Not merely out of reach: a shared file system may fail for a moment. */
static bool is_missing(const char *path)
{
    struct stat status;
    return lstat(path, &status) != 0 && (errno == ENOENT || errno == ESTALE);
}

/* If the lock went with its file, another agent may have taken the folder since. */
static enum err_code restore_lock(struct agent *agent, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(agent->work_dir, "lock");
    AUTO_FREE char *owner = fsx_path_join(agent->work_dir, "owner");
    int fd = -1;
    if (!is_missing(path)) {
        return ERR_OK;
    }
    claim_release(owner);
    enum err_code code =
        identity_lock_one(agent->work_dir, agent->preparer.in_place, &fd, err);
    if (code == ERR_OK) {
        close(agent->lock_fd);
        agent->lock_fd = fd;
    }
    return code;
}

static enum err_code restore_identity(const struct agent *agent, struct err *err)
{
    const struct agent_core_config *known = agent_core_identity(agent->core);
    enum err_code code =
        identity_mend(agent->work_dir, known->agent_id, agent->boot, err);
    if (code == ERR_OK && known->home_id != NULL) {
        code = identity_set_home(agent->work_dir, known->home_id, err);
    }
    return code;
}

/* What programs of trials use by name. */
static enum err_code restore_tools(struct agent *agent, struct err *err)
{
    enum err_code code = trial_socket_renew(agent, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *python = fsx_path_join(agent->tools_dir, "python");
    const char *const places[] = { agent->tools_dir, agent->preparer.cache_dir };
    AUTO_FREE char *flush = line_flush_open(places, ARRAY_LEN(places));
    bool aliased = false;
    code = fill_bin(agent, err);
    if (code == ERR_OK) {                   /* one thread */
        code = python_alias(getenv("PATH"), // NOLINT(concurrency-mt-unsafe)
                            python, &aliased, err);
    }
    return code;
}

/* Cleaners go by age, and may take any part alone. */
static bool is_intact(const struct agent *agent)
{
    static const char *const names[] = { "attempts", "logs",  "depot/new",
                                         "identity", "spool", "lock" };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        AUTO_FREE char *path = fsx_path_join(agent->work_dir, names[i]);
        if (is_missing(path)) {
            return false;
        }
    }
    AUTO_FREE char *link = fsx_path_join(agent->tools_dir, "bin/winnow");
    AUTO_FREE char *hook = fsx_path_join(agent->tools_dir, IMPORT_HOOK_PATH);
    return !is_missing(link) && !is_missing(hook) && !is_missing(agent->socket_path);
}

static void restore_trials(struct agent *agent)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&agent->trials, &pos, NULL, &value)) {
        struct trial *trial = value;
        trial->saw_loss = trial->scratch != NULL;
        if (trial->scratch != NULL && is_missing(trial->scratch->params_path)) {
            trial->lost_files = true;
            trial_scratch_renew(trial);
        }
    }
}

/* Another agent may have the work-dir now, or the directory around it may be gone. */
static bool fail_if_displaced(struct agent *agent)
{
    AUTO_FREE char *lock = fsx_path_join(agent->work_dir, "lock");
    struct err err = {};
    struct stat held;
    struct stat now;
    if (anchor_check_path(agent->work_dir, &err) == ERR_OK && stat(lock, &now) == 0
        && (fstat(agent->lock_fd, &held) == 0 ? now.st_ino != held.st_ino
                                              : errno == ESTALE)) {
        (void)err_set(&err, ERR_STATE, "the work directory '%s' was replaced",
                      agent->work_dir);
    }
    if (err.code != ERR_OK) {
        agent_fail(agent, &err);
    }
    return err.code != ERR_OK;
}

/* True if something was missing and has been made again, or the agent has failed. */
static bool repair(struct agent *agent)
{
    struct err err = {};
    agent->dir_checked_at = clock_mono();
    if (fail_if_displaced(agent)) {
        return true;
    }
    if (is_intact(agent)) {
        return false;
    }
    enum err_code code = restore_lock(agent, &err);
    if (code == ERR_OK) {
        code = restore_identity(agent, &err);
    }
    if (code == ERR_OK) {
        scratch_pool_renew(agent->scratch);
        preparations_drop_copies(&agent->preparer);
        spool_compact(agent->spool); /* writes all that it has into a new file */
        restore_trials(agent);
        code = depot_renew(agent->depot, &err);
    }
    if (code == ERR_OK) {
        code = restore_tools(agent, &err);
    }
    if (code == ERR_OK) {
        log_warn("work_dir.gone", "path=%s action=made_again", agent->work_dir);
    } else if (!agent->dir_broken) {
        log_error("work_dir.lost", "reason=\"%s\"", err.msg);
    }
    agent->dir_broken = code != ERR_OK;
    return code == ERR_OK;
}

void work_dir_repair(struct agent *agent)
{
    if (mono_diff_ms(clock_mono(), agent->dir_checked_at) >= CHECK_MS) {
        repair(agent);
    }
}

void work_dir_upkeep(struct agent *agent)
{
    struct mono now = clock_mono();
    int64_t every_ms =
        agent->preparer.in_place ? CLAIM_HOME_REFRESH_MS : CLAIM_REFRESH_MS;
    if (mono_diff_ms(now, agent->claims_refreshed_at) >= every_ms) {
        agent->claims_refreshed_at = now;
        identity_refresh_lock(agent->work_dir);
        preparations_refresh(&agent->preparer);
    }
    if (map_u64_len(&agent->trials) > 0) {
        work_dir_repair(agent);
    } else {
        fail_if_displaced(agent);
    }
}

/* What it uses of the cache. */
static bool cache_was_lost(const struct prepared *prepared)
{
    const struct environment *env = prepared != NULL ? prepared->env : NULL;
    return (prepared != NULL && prepared->project.fd >= 0
            && is_missing(prepared->directory))
           || (env != NULL && env->prefix != NULL && is_missing(env->prefix));
}

bool work_dir_spoils_start(struct trial *trial)
{
    bool lost = repair(trial->agent) || trial->saw_loss
                || cache_was_lost(trial->prepared)
                || (trial->prepared != NULL
                    && prepared_inputs_have_changed(&trial->prepared->inputs));
    trial->saw_loss = false;
    trial->lost_files = false;
    return lost;
}

/* Allocates space, because statvfs does not show a quota. */
static bool is_full(const struct agent *agent)
{
    AUTO_FREE char *path = fsx_path_join(agent->work_dir, "probe");
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int error = fd < 0 ? errno : posix_fallocate(fd, 0, PROBE_BYTES);
    unlink(path);
    return error == ENOSPC || error == EDQUOT;
}

/* A program may need long to exit after a failed write. Meanwhile space is freed, by
 * undoing the saves of other trials and by dropping snapshots. */
static bool lacked_space(const struct trial *trial)
{
    struct agent *agent = trial->agent;
    AUTO_FREE char *note = mem_printf("%s" NO_SPACE_NOTE, trial->scratch->dir);
    if (unlink(note) == 0 || is_full(agent)) {
        agent->full_at = clock_mono();
        return true;
    }
    return mono_before(trial->reports > 0 ? trial->reported_at : trial->started_at,
                       agent->full_at);
}

bool work_dir_was_full(const struct trial *trial)
{
    const struct helper_news *end = &trial->end;
    bool was_stopped =
        trial->told || end->term_sent || end->kill_sent || end->signalled;
    bool was_full = end->exit_code != 0 && !was_stopped && lacked_space(trial);
    if (was_full && !trial->agent->no_space_told) {
        trial->agent->no_space_told = true;
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS,
                   "a trial failed while the disk was full or over quota; such trials "
                   "run once more, on another agent if there is one");
    }
    return was_full;
}

bool work_dir_spoils_end(struct trial *trial)
{
    bool exited_well = trial->end.exit_code == 0 && trial->has_objective;
    if (!exited_well || is_missing(trial->scratch->params_path)) {
        repair(trial->agent);
    }
    if (!exited_well) {
        return trial->saw_loss || trial->agent->failure.code != ERR_OK
               || cache_was_lost(trial->prepared);
    }
    return trial->lost_files
           && (trial->follow != NULL || trial->sweep->spec->artifacts_len > 0);
}
