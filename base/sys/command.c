/* SPDX-License-Identifier: Apache-2.0 */
/* command.c – runs another program for its output.
 * Owns: the child until it has ended. Knows: posix_spawn, pipes. Does not know: what
 * the program does.
 *
 * The child's end counts, not the end of its output: what it left in the background may
 * keep the pipes open (ssh does). So both are looked at, the child every few
 * milliseconds.
 *
 * _GNU_SOURCE for prlimit and POSIX_SPAWN_SETSID. */
#define _GNU_SOURCE
#include "base/sys/command.h"

#include "base/bits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/str.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/memory_file.h"
#include "base/vec.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <uv.h>

/* Since glibc 2.26; older ones refuse it when the program runs. */
#ifndef POSIX_SPAWN_SETSID
#define POSIX_SPAWN_SETSID 0x80
#endif

enum {
    LOOK_MS = 5,    /* between looks at the child */
    GRACE_MS = 2000 /* between TERM and KILL */
};
/* Of standard error; its last line is wanted. */
#define WORDS_MAX ((size_t)16 * 1024)

extern char **environ;

struct child {
    pid_t pid;
    int out, err; /* read ends; -1: at their end */
    struct strbuf *output;
    struct strbuf words; /* from standard error */
};

/* ---- starting ---- */

/* "NAME" of "NAME=value". */
static struct str name_of(const char *entry)
{
    struct str text = str_from(entry);
    return str_sub(text, 0, str_chr(text, '='));
}

static bool is_changed(const char *entry, const char *const *changes)
{
    for (; *changes != NULL; changes++) {
        if (str_eq(name_of(entry), name_of(*changes))) {
            return true;
        }
    }
    return false;
}

const char **command_environment(const char *const *inherited,
                                 const char *const *changes)
{
    static const char *const none[] = { nullptr };
    VEC(const char *) entries = {};
    changes = changes != nullptr ? changes : none;
    inherited = inherited != nullptr ? inherited : (const char *const *)environ;
    for (; *inherited != nullptr; inherited++) {
        if (!is_changed(*inherited, changes)) {
            vec_push(&entries, *inherited);
        }
    }
    for (; *changes != nullptr; changes++) {
        if (strchr(*changes, '=') != nullptr) {
            vec_push(&entries, *changes);
        }
    }
    vec_push(&entries, nullptr);
    return entries.ptr;
}

/* With signals as a program expects them: we may ignore SIGPIPE. */
static int spawn(const struct command *command, const int ends[3], pid_t *pid_out)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none;
    sigset_t defaults;
    AUTO_FREE const char **environment =
        command_environment(command->inherited, command->environment);
    sigemptyset(&none);
    sigemptyset(&defaults);
    sigaddset(&defaults, SIGPIPE);
    posix_spawn_file_actions_init(&actions);
    posix_spawnattr_init(&attributes);
    for (int i = 0; i < 3; i++) {
        posix_spawn_file_actions_adddup2(&actions, ends[i], i);
    }
    const int signals = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF;
    int session = command->alone ? POSIX_SPAWN_SETSID : 0;
    if (posix_spawnattr_setflags(&attributes, (short)(signals | session)) != 0) {
        posix_spawnattr_setflags(&attributes, (short)(signals | POSIX_SPAWN_SETPGROUP));
    }
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &defaults);
    int rc = posix_spawnp(pid_out, command->argv[0], &actions, &attributes,
                          unconst(command->argv), unconst(environment));
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return rc;
}

/* Both ends closed on exec; the read end does not wait. */
static int make_pipe(int ends[2])
{
    return -uv_pipe(ends, UV_NONBLOCK_PIPE, 0);
}

/* The input as an open file that is only in memory; -1 with errno. */
static int open_input(struct str input)
{
    AUTO_FD int fd = input.len > 0 ? memory_file_open("input")
                                   : open("/dev/null", O_RDONLY | O_CLOEXEC);
    bool good = fd >= 0
                && (input.len == 0
                    || (fsx_write_all(fd, input.ptr, input.len, NULL) == ERR_OK
                        && lseek(fd, 0, SEEK_SET) == 0));
    return good ? fsx_fd_take(&fd) : -1;
}

/* It has hardly begun. */
static void limit_files(pid_t pid, uint64_t bytes_max)
{
    const struct rlimit limit = { .rlim_cur = bytes_max, .rlim_max = bytes_max };
    if (bytes_max > 0) {
        IGNORE_ERR(prlimit(pid, RLIMIT_FSIZE, &limit, NULL), "it has ended already");
    }
}

static enum err_code
start(const struct command *command, struct child *child, struct err *err)
{
    int out[2] = { -1, -1 };
    int words[2] = { -1, -1 };
    AUTO_FD int input = open_input(command->input);
    int rc = input >= 0 ? make_pipe(out) : errno;
    if (rc == 0) {
        rc = make_pipe(words);
    }
    if (rc == 0) {
        int output = command->leaves_children ? STDERR_FILENO : out[1];
        int errors = command->alone ? output : words[1];
        rc = spawn(command, (const int[]){ input, output, errors }, &child->pid);
    }
    if (rc == 0) {
        limit_files(child->pid, command->file_bytes_max);
    }
    fsx_fd_cleanup(&out[1]);
    fsx_fd_cleanup(&words[1]);
    child->out = out[0];
    child->err = words[0];
    return rc == 0 ? ERR_OK
                   : err_set_errno(err, rc, "cannot run '%s'", command->argv[0]);
}

/* ---- listening ---- */

/* As much as fits. */
static void add_some(struct strbuf *buf, const char *bytes, size_t n)
{
    size_t room = buf->max - buf->len;
    strbuf_add(buf, bytes, MIN_OF(n, room));
    buf->toobig = buf->toobig || n > room;
}

/* Takes what is there; closes *fd at its end. */
static void drain(int *fd, struct strbuf *buf)
{
    char chunk[16384];
    while (*fd >= 0) {
        ssize_t n = read(*fd, chunk, sizeof chunk);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0 && errno == EAGAIN) {
            return;
        }
        if (n <= 0) {
            fsx_fd_cleanup(fd);
        } else if (buf != NULL) {
            add_some(buf, chunk, (size_t)n);
        }
    }
}

/* Waits for output or a moment, and takes it. */
static void listen_once(struct child *child)
{
    struct pollfd fds[] = { { .fd = child->out, .events = POLLIN },
                            { .fd = child->err, .events = POLLIN } };
    IGNORE_ERR(poll(fds, 2, LOOK_MS), "woken early: we look again");
    drain(&child->out, child->output);
    drain(&child->err, &child->words);
}

/* True when it has ended; status_out is that of waitpid. */
static bool has_ended(const struct child *child, int *status_out)
{
    pid_t pid = waitpid(child->pid, status_out, WNOHANG);
    return pid == child->pid || (pid < 0 && errno != EINTR);
}

/* Until it has ended or the time is over. */
static bool wait_for(struct child *child, int64_t ms, int *status_out)
{
    struct mono end = mono_add_ms(clock_mono(), ms);
    while (!has_ended(child, status_out)) {
        if (!mono_before(clock_mono(), end)) {
            return false;
        }
        listen_once(child);
    }
    drain(&child->out, child->output);
    drain(&child->err, &child->words);
    return true;
}

static enum err_code
end_it(struct child *child, const struct command *command, struct err *err)
{
    int status = 0;
    pid_t target = command->alone ? -child->pid : child->pid;
    kill(target, SIGTERM);
    if (!wait_for(child, GRACE_MS, &status)) {
        kill(target, SIGKILL);
        while (waitpid(child->pid, &status, 0) < 0 && errno == EINTR) {
        }
    }
    return err_set(err, ERR_TIMEOUT, "'%s' took longer than %lld s", command->argv[0],
                   (long long)(command->timeout_ms / 1000));
}

/* The first one that calls itself an error: what follows it is less exact, or advice.
 * Else the last. */
static struct str telling_line(struct str words)
{
    struct str rest = words;
    struct str line = words;
    while (str_split_next(&rest, '\n', &line)) {
        if (str_starts(line, STR_LIT("fatal:")) || str_starts(line, STR_LIT("error:"))
            || str_starts(line, STR_LIT("ERROR:"))) {
            break;
        }
    }
    return str_trim(line);
}

static enum err_code
judge(const struct child *child, int status, const char *program, struct err *err)
{
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        return ERR_OK;
    }
    struct str line = telling_line(str_trim(strbuf_str(&child->words)));
    return line.len > 0 ? err_set(err, ERR_STATE, "%.*s", STR_ARG(line))
                        : err_set(err, ERR_STATE, "'%s' failed", program);
}

enum err_code
command_run(const struct command *command, struct strbuf *out, struct err *err)
{
    struct child child = { .output = out, .words = STRBUF_INIT(WORDS_MAX) };
    int status = 0;
    enum err_code code = start(command, &child, err);
    if (code == ERR_OK) {
        code = wait_for(&child, command->timeout_ms, &status)
                   ? judge(&child, status, command->argv[0], err)
                   : end_it(&child, command, err);
    }
    if (command->status_out != NULL && WIFEXITED(status)) {
        *command->status_out = WEXITSTATUS(status);
    }
    if (command->alone && !command->leaves_children && child.pid > 0) {
        kill(-child.pid,
             SIGKILL); /* its number stays taken while the group has members */
    }
    fsx_fd_cleanup(&child.out);
    fsx_fd_cleanup(&child.err);
    strbuf_fini(&child.words);
    return code;
}
