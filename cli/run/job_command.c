/* SPDX-License-Identifier: Apache-2.0 */
/* job_command.c – starts, watches and ends a detached command.
 *
 * SIGTERM is the hand-over: the command then leaves the pool's jobs and
 * their trials running. It also leaves them when its work is done, because the command
 * may be running in one of them; they are cancelled here, after it has exited. */
#include "cli/run/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "client/connection/where.h"

#define TICK_MS      500
#define EXIT_POLL_MS 50
/* From SIGTERM to SIGKILL. */
#define EXIT_WAIT_MS 10000

static atomic_bool is_signalled;

static void on_signal(int)
{
    is_signalled = true;
}

/* ---- the child ---- */

/* Only async-signal-safe calls, because the lease has a thread. */
static void become_command(char *const *argv)
{
    int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (nothing >= 0 && dup2(nothing, STDIN_FILENO) >= 0 && setpgid(0, 0) == 0
        && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0) {
        execv(argv[0], argv);
    }
    _exit(LOCAL_RUN_INTERRUPTED);
}

static enum err_code
spawn(const char *home, const json_t *words, pid_t *child_out, struct err *err)
{
    size_t len = json_array_size(words);
    char **argv = mem_alloc_array(len + 3, sizeof *argv);
    argv[1] = mem_strdup(json_string_value(json_array_get(words, 0)));
    argv[2] = mem_printf("--home=%s", home);
    for (size_t i = 1; i < len; i++) {
        argv[i + 2] = mem_strdup(json_string_value(json_array_get(words, i)));
    }
    enum err_code code = fsx_real_path("/proc/self/exe", &argv[0], err);
    *child_out = code == ERR_OK ? fork() : -1;
    if (*child_out == 0) {
        become_command(argv);
    } else if (*child_out < 0 && code == ERR_OK) {
        code = err_set_errno(err, errno, "cannot start the detached command");
    }
    for (size_t i = 0; i < len + 2; i++) {
        mem_free(argv[i]);
    }
    mem_free(argv);
    return code;
}

/* A script's sweep is held by a process of its own, which exits after the script. */
static void terminate(const char *home, const struct launch *launch, pid_t child)
{
    struct mono begun = clock_mono();
    bool has_exited = false;
    output_say("interrupting the detached command");
    IGNORE_ERR(kill(-child, SIGTERM), "it may have exited");
    while (mono_diff_ms(clock_mono(), begun) < EXIT_WAIT_MS
           && (!has_exited || launch_is_held(home, launch->sweep_id))) {
        clock_sleep_ms(EXIT_POLL_MS);
        has_exited = has_exited || waitpid(child, NULL, WNOHANG) == child;
    }
    if (!has_exited && kill(-child, SIGKILL) == 0) {
        IGNORE_ERR(waitpid(child, NULL, 0), "there is nothing more to do");
    }
}

static bool
tick(const char *home, const struct launch *launch, struct start_hooks hooks)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *status = NULL;
    IGNORE_ERR(where_ask(&where, "guest", "holder", launch->sweep_id, &status, NULL),
               "then it needs no job");
    return hooks.tick(hooks.ctx, status, 0);
}

/* Returns the command's exit status; -1 if it was killed, interrupted or terminated
 * here. *is_due_out: the last of these. */
static int watch(const char *home,
                 const struct launch *launch,
                 struct start_hooks hooks,
                 struct lease *lease,
                 bool *is_due_out)
{
    struct err err = {};
    pid_t child = 0;
    int status = 0;
    if (spawn(home, launch->command, &child, &err) != ERR_OK) {
        output_say("%s", err.msg);
        return -1;
    }
    while (waitpid(child, &status, WNOHANG) != child) {
        /* A script whose exit file is still empty is about to exit. */
        *is_due_out = is_signalled || lease_check(lease, NULL) != ERR_OK
                      || (detached_command_has_ended(home, launch)
                              ? detached_command_status(home, launch) >= 0
                              : tick(home, launch, hooks));
        if (*is_due_out) {
            terminate(home, launch, child);
            return -1;
        }
        clock_sleep_ms(TICK_MS);
    }
    return WIFEXITED(status) && WEXITSTATUS(status) != LOCAL_RUN_INTERRUPTED
               ? WEXITSTATUS(status)
               : -1;
}

static int run_locked(const char *home,
                      const struct launch *launch,
                      struct start_hooks hooks,
                      struct lease *lease)
{
    struct err err = {};
    bool is_due = false;
    int status = watch(home, launch, hooks, lease, &is_due);
    /* A signal or a takeover may have caused the command's error. */
    if (status == 0
        || (status > 0 && !is_signalled && lease_check(lease, NULL) == ERR_OK)) {
        output_say("the detached command exited with status %d", status);
        if (detached_command_end(home, launch, status, &err) != ERR_OK) {
            output_say("%s", err.msg);
        }
    } else if (!detached_command_has_ended(home, launch)) {
        return is_signalled ? LOCAL_RUN_INTERRUPTED
               : is_due     ? LOCAL_RUN_HANDED_OVER
                            : JOB_COMMAND_CRASHED;
    }
    IGNORE_ERR(job_command_cancel_jobs(home, launch), "idle agents exit by themselves");
    return 0;
}

int job_command_run(const char *home,
                    const struct launch *launch,
                    struct start_hooks hooks)
{
    AUTO_FREE char *exit_path = detached_command_exit_path(home, launch);
    struct lease *lease = NULL;
    struct err err = {};
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the only thread */
    IGNORE_ERR(setenv(DETACHED_COMMAND_ENV, exit_path, 1), "the name is valid");
    enum err_code code = detached_command_lock(home, launch, &lease, &err);
    if (code != ERR_OK) {
        return code == ERR_AGAIN ? LOCAL_RUN_HANDED_OVER : output_fail(&err);
    }
    const struct sigaction action = { .sa_handler = on_signal, .sa_flags = SA_RESTART };
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    int status = detached_command_has_ended(home, launch)
                     ? 0
                     : run_locked(home, launch, hooks, lease);
    lease_release(lease);
    return status;
}

/* ---- its jobs ---- */

int job_command_cancel_jobs(const char *home, const struct launch *launch)
{
    AUTO_LAUNCH struct launch newest;
    if (launch_read(home, launch->sweep_id, &newest)) {
        coordinator_job_withdraw(&newest);
    }
    return command_workers_cancel_jobs(home, launch->sweep_id);
}

char *job_command_configure(struct local_run_config *config, struct launch *out)
{
    *out = (struct launch){ .json = NULL };
    if (environ_nonempty(DETACHED_COMMAND_ENV) == NULL
        || !launch_read(config->home, environ_nonempty(LAUNCH_ENV), out)
        || !detached_command_is_self(config->home, out)) {
        launch_fini(out);
        return NULL;
    }
    char *lines = coordinator_job_standby_lines(config->home, out->sweep_id);
    config->request.launch_id = out->sweep_id;
    config->workers.attachment.job_lines = lines;
    config->workers.keeps_pool = true;
    return lines;
}
