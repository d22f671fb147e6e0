/* SPDX-License-Identifier: Apache-2.0 */
/* coordinator_process.c – starts `winnow coordinator-on-demand`.
 *
 * It gets a session of its own and none of the command's descriptors, so signals from
 * the terminal do not reach it, and `$(winnow run …)` does not wait for it. While it
 * starts, its stderr is a pipe to the command: text for the user and, after a NUL, the
 * code and message of an error. */
#define _GNU_SOURCE /* for pipe2 */
#include "client/launch/attachment.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/lazy.h"

#define CANCEL_POLL_MS   100
#define OUTPUT_BYTES_MAX ((size_t)1024 * 1024)

typedef VEC(char *) words;

static void add_arguments(const struct attachment_config *config, words *out)
{
    const struct coordinator_options *options = &config->options;
    vec_push(out, mem_strdup("coordinator-on-demand"));
    vec_push(out, mem_printf("--home=%s", config->home));
    if (config->has_pool && config->listen != NULL) {
        vec_push(out, mem_printf("--listen=%s", config->listen));
    }
    if (options->artifacts != NULL) {
        vec_push(out, mem_printf("--artifacts=%s", options->artifacts));
    }
    if (options->log_limit_bytes > 0) {
        vec_push(out, mem_printf("--log-limit=%" PRIu64 "B", options->log_limit_bytes));
    }
    if (options->log_age_ms > 0) {
        vec_push(out, mem_printf("--log-age=%" PRId64 "ms", options->log_age_ms));
    }
    vec_push(out, NULL);
}

/* The coordinator needs those of AWS itself, for the home's bucket. */
static bool is_secret(const struct attachment_config *config, const char *entry)
{
    bool found = false;
    for (size_t i = 0; i < config->secrets_len && !found; i++) {
        found = text_has_head(entry, config->secrets[i], '=');
    }
    return found && !str_starts(str_from(entry), STR_LIT("AWS_"));
}

/* Only async-signal-safe calls, because the command may have threads. */
static void become_coordinator(char *const *argv, char *const *envp, int output)
{
    sigset_t none;
    sigemptyset(&none);
    int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (setsid() >= 0 && dup2(output, STDERR_FILENO) >= 0 && nothing >= 0
        && dup2(nothing, STDIN_FILENO) >= 0 && dup2(nothing, STDOUT_FILENO) >= 0
        && pthread_sigmask(SIG_SETMASK, &none, NULL) == 0) {
        execve(argv[0], argv, envp);
        execve("/proc/self/exe", argv, envp); /* the file has been deleted */
    }
    _exit(1);
}

static enum err_code spawn(const struct attachment_config *config,
                           int output,
                           pid_t *pid_out,
                           struct err *err)
{
    words argv = {};
    AUTO_VEC words envp = {};
    char *program = NULL;
    IGNORE_ERR(fsx_real_path("/proc/self/exe", &program, NULL),
               "see become_coordinator");
    vec_push(&argv, program != NULL ? program : mem_strdup("/proc/self/exe"));
    add_arguments(config, &argv);
    for (char **at = environ; *at != NULL; at++) {
        if (!is_secret(config, *at)) {
            vec_push(&envp, *at);
        }
    }
    vec_push(&envp, NULL);
    *pid_out = fork();
    if (*pid_out == 0) {
        become_coordinator(argv.ptr, envp.ptr, output);
    }
    enum err_code code =
        *pid_out > 0 ? ERR_OK
                     : err_set_errno(err, errno, "cannot start the coordinator");
    vec_destroy_all(&argv, mem_free);
    return code;
}

static void read_to_end(int fd, const _Atomic bool *is_cancelled, struct strbuf *out)
{
    char chunk[4096];
    struct pollfd input = { .fd = fd, .events = POLLIN };
    for (ssize_t n = -1; n != 0 && !*is_cancelled;) {
        n = poll(&input, 1, CANCEL_POLL_MS) > 0 ? read(fd, chunk, sizeof chunk) : -1;
        strbuf_add(out, chunk, n > 0 ? (size_t)n : 0);
    }
}

enum err_code coordinator_process_start(const struct attachment_config *config,
                                        const _Atomic bool *is_cancelled,
                                        pid_t *pid_out,
                                        struct err *err)
{
    AUTO_STRBUF struct strbuf output = STRBUF_INIT(OUTPUT_BYTES_MAX);
    int ends[2];
    pid_t pid = 0;
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return err_set_errno(err, errno, "cannot start the coordinator");
    }
    AUTO_FD int input = ends[0];
    enum err_code code = spawn(config, ends[1], &pid, err);
    close(ends[1]);
    if (code != ERR_OK) {
        return code;
    }
    /* Most commands start an agent next. */
    lazy_preload(LAZY_MICROHTTPD);
    lazy_preload(LAZY_ARCHIVE);
    read_to_end(input, is_cancelled, &output);
    const char *text = strbuf_cstr(&output);
    size_t len = strlen(text);
    IGNORE_ERR(fsx_write_all(STDERR_FILENO, text, len, NULL),
               "nobody would read an error");
    if (len + 2 > output.len || (unsigned char)text[len + 1] >= ERR_NR) {
        *pid_out = pid;
        return ERR_OK;
    }
    IGNORE_ERR(waitpid(pid, NULL, 0), "it only leaves no zombie");
    return err_set(err, (enum err_code)text[len + 1], "%s", text + len + 2);
}

void coordinator_process_report(const char *home, const struct err *result)
{
    if (result->code != ERR_OK) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_BYTES_MAX);
        const char head[] = { '\0', (char)result->code };
        strbuf_add(&text, head, sizeof head);
        strbuf_adds(&text, result->msg);
        IGNORE_ERR(fsx_write_all(STDERR_FILENO, text.ptr, text.len, NULL),
                   "it has exited");
        return;
    }
    AUTO_FREE char *path = fsx_path_join(home, COORDINATOR_ERRORS_FILE);
    AUTO_FD int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    IGNORE_ERR(dup2(file >= 0 ? file : STDOUT_FILENO, STDERR_FILENO), "both are open");
}

void coordinator_process_print_errors(const char *home)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(home, COORDINATOR_ERRORS_FILE);
    if (fsx_read_file(path, &text, NULL) == ERR_OK) {
        IGNORE_ERR(fsx_write_all(STDERR_FILENO, text.ptr, text.len, NULL), "as above");
    }
}
