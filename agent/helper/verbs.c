/* SPDX-License-Identifier: Apache-2.0 */
/*
 * verbs.c - `winnow` inside a trial: log, suggest, should-stop, and the way to the real
 * one.
 *
 * Owns the command line of these verbs and their one request to the agent. Knows the
 * request format of protocol.h. Does not know what the agent makes of it. It stands in
 * the helper because starting the whole program for each metric would cost ten times
 * as much.
 */
#include "agent/helper/verbs.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <math.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "agent/helper/delegate.h"
#include "agent/helper/protocol.h"
#include "agent/helper/wire.h"
#include "base/compiler.h"
#include "base/minmax.h"

enum verbs_exit {
    VERBS_EXIT_OK = 0,
    VERBS_EXIT_STOP = 0,
    VERBS_EXIT_REFUSED = 1,
    VERBS_EXIT_GO_ON = 1,
    VERBS_EXIT_ERROR = 2
};

static const char help_log[] =
    "usage: winnow log metric NAME VALUE [--step N]\n"
    "       winnow log param NAME VALUE\n"
    "       winnow log tag NAME VALUE\n"
    "       winnow log artifact PATH [--as NAME]\n"
    "       winnow log state pruned|finished\n\n"
    "Logs to the current trial's run. A metric's VALUE is a number, nan or inf. "
    "Without\n"
    "--step, the points of each metric are numbered from 0. A negative VALUE needs no\n"
    "escaping; `--` ends the options.\n\n"
    "An artifact is a file or a whole directory. It is copied immediately, so PATH "
    "may\n"
    "change once the command returns. Its default name is PATH, or the last component\n"
    "of PATH if PATH is absolute or outside the working directory.\n\n"
    "The state takes effect if the program exits with status 0. `pruned` ends the "
    "trial\n"
    "as pruned, with or without a value. `finished` overrides advice to stop.\n\n"
    "Exit status: 0 recorded, 1 rejected, 2 bad usage or not inside a trial.\n";

static const char help_suggest[] =
    "usage: winnow suggest NAME SPEC [--value V] [-o text|json]\n\n"
    "Prints the current trial's value of a parameter. SPEC is its range, as in a "
    "sweep\n"
    "file: '{float: [1e-5, 1], scale: log}', '{int: [1, 8]}' or '{choice: [a, b]}'.\n\n"
    "A sweep with `space: open` learns its parameters from these calls. Other sweeps\n"
    "return only the parameters that they declare. A name has the same value "
    "throughout\n"
    "a trial and its retries. Its range may differ between trials, but not its kind,\n"
    "scale or choices. --value records a value that the program chose itself.\n\n"
    "Exit status: 0 printed, 1 rejected, 2 bad usage or not inside a trial.\n";

static const char help_should_stop[] =
    "usage: winnow should-stop\n\n"
    "Checks, from inside a trial, whether the trial should stop early. It waits up\n"
    "to about 3 seconds for the pruner's decision on the metrics logged so far.\n\n"
    "Exit status: 0 stop, 1 continue, 2 bad usage, not inside a trial, or no "
    "response.\n";

static const char help_all[] =
    "usage: winnow log metric|param|tag|artifact|state ...\n"
    "       winnow suggest NAME SPEC\n"
    "       winnow should-stop\n\n"
    "These commands run inside a trial; see `winnow log --help`. All other commands\n"
    "need the full winnow program: set WINNOW_EXE to its path.\n";

/* One parsed `log` command; all borrowed from argv. */
struct log_args {
    const char *words[3]; /* kind, name, value */
    size_t n;
    const char *step; /* NULL if not given */
    const char *as;   /* NULL if not given */
    bool wants_help;
};

PRINTF_LIKE(1, 2)
static int usage_error(const char *format, ...)
{
    char text[512];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    dprintf(STDERR_FILENO, "winnow: %s\n", text);
    return VERBS_EXIT_ERROR;
}

static int help_print(const char *text)
{
    return dprintf(STDOUT_FILENO, "%s", text) >= 0 ? VERBS_EXIT_OK : VERBS_EXIT_ERROR;
}

/* A decimal number, nan or inf, and nothing around it. */
static bool is_number(const char *text)
{
    const char *at = text + (text[0] == '-' || text[0] == '+' ? 1 : 0);
    bool is_digit = at[0] >= '0' && at[0] <= '9';
    bool is_word = at[0] == 'n' || at[0] == 'N' || at[0] == 'i' || at[0] == 'I';
    if ((!is_digit && at[0] != '.' && !is_word) || strpbrk(text, "xX(pP") != NULL) {
        return false;
    }
    char *end = NULL;
    double value = strtod(text, &end);
    return *end == '\0' && end != at && (is_word || isfinite(value));
}

static bool is_int64(const char *text)
{
    const char *at = text + (text[0] == '-' ? 1 : 0);
    if (at[0] == '\0' || at[strspn(at, "0123456789")] != '\0') {
        return false;
    }
    errno = 0;
    (void)strtoll(text, NULL, 10);
    return errno == 0;
}

/* Returns 0, or an exit status after it told what is wrong. */
static int log_args_parse(int argc, char **argv, struct log_args *args)
{
    bool has_options = true;
    for (int i = 0; i < argc; i++) {
        const char *word = argv[i];
        if (has_options && strcmp(word, "--") == 0) {
            has_options = false;
        } else if (has_options && (!strcmp(word, "--help") || !strcmp(word, "-h"))) {
            args->wants_help = true;
        } else if (has_options && strncmp(word, "--step=", 7) == 0) {
            args->step = word + 7;
        } else if (has_options && strncmp(word, "--as=", 5) == 0) {
            args->as = word + 5;
        } else if (has_options && (!strcmp(word, "--step") || !strcmp(word, "--as"))) {
            if (i + 1 == argc) {
                return usage_error("log: %s needs a %s", word,
                                   word[2] == 's' ? "number" : "name");
            }
            *(word[2] == 's' ? &args->step : &args->as) = argv[i + 1];
            i++;
        } else if (has_options && strncmp(word, "--", 2) == 0) {
            return usage_error("log: unknown option '%s'", word);
        } else if (args->n == ARRAY_LEN(args->words)) {
            return usage_error("log: unexpected argument '%s'", word);
        } else {
            args->words[args->n++] = word;
        }
    }
    return 0;
}

static int log_state_check(const struct log_args *args)
{
    bool known = strcmp(args->words[1], "pruned") == 0
                 || strcmp(args->words[1], "finished") == 0;
    return args->n == 2 && known && args->step == NULL && args->as == NULL
               ? 0
               : usage_error("log state: expected only pruned or finished");
}

static int log_args_check(const struct log_args *args)
{
    const char *kind = args->n > 0 ? args->words[0] : "";
    bool is_metric = strcmp(kind, "metric") == 0;
    bool is_artifact = strcmp(kind, "artifact") == 0;
    if (args->n == 0) {
        return usage_error("log: expected metric, param, tag, artifact or state");
    }
    if (strcmp(kind, "state") == 0) {
        return log_state_check(args);
    }
    if (!is_metric && !is_artifact && strcmp(kind, "param") != 0
        && strcmp(kind, "tag") != 0) {
        return usage_error("log: unknown kind '%s', expected metric, param, tag, "
                           "artifact or state",
                           kind);
    }
    if (args->n != (is_artifact ? 2 : 3)) {
        return usage_error("log %s: expected %s", kind,
                           is_artifact ? "PATH" : "NAME VALUE");
    }
    if (args->words[1][0] == '\0') {
        return usage_error("log %s: the %s is empty", kind,
                           is_artifact ? "path" : "name");
    }
    if (args->step != NULL && !is_metric) {
        return usage_error("log %s: --step is for metrics only", kind);
    }
    if (args->as != NULL && !is_artifact) {
        return usage_error("log %s: --as is for artifacts only", kind);
    }
    if (is_metric && !is_number(args->words[2])) {
        return usage_error("log metric: value of '%s' is '%s', expected a number",
                           args->words[1], args->words[2]);
    }
    if (args->step != NULL && !is_int64(args->step)) {
        return usage_error("log metric: step is '%s', expected an integer", args->step);
    }
    return 0;
}

/* The address of a path too long for it leads through a descriptor of its folder. */
static bool address_fill(struct sockaddr_un *address, const char *path)
{
    memset(address, 0, sizeof *address);
    address->sun_family = AF_UNIX;
    size_t room = sizeof address->sun_path;
    size_t bytes = strlen(path);
    if (bytes < room) {
        memcpy(address->sun_path, path, bytes);
        return true;
    }
    const char *slash = strrchr(path, '/');
    char folder[PATH_MAX];
    if (slash == NULL || (size_t)(slash - path) >= sizeof folder) {
        return false;
    }
    memcpy(folder, path, (size_t)(slash - path));
    folder[slash - path] = '\0';
    int fd = open(folder, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int n = snprintf(address->sun_path, room, "/proc/self/fd/%d/%s", fd, slash + 1);
    return fd >= 0 && n > 0 && (size_t)n < room;
}

static void timeout_set(int fd, int option, int64_t deadline_ns)
{
    int64_t left_us = (deadline_ns - wire_mono_ns()) / 1000;
    left_us = MAX_OF(left_us, 1000); /* 0 would mean: for ever */
    struct timeval left = { .tv_sec = left_us / 1000000, .tv_usec = left_us % 1000000 };
    setsockopt(fd, SOL_SOCKET, option, &left, sizeof left);
}

/* The request, with a descriptor unless that is -1. */
static bool request_send(int fd, const char *request, size_t bytes, int attached)
{
    union {
        struct cmsghdr head;
        char bytes[CMSG_SPACE(sizeof(int))];
    } control;
    struct iovec part = { .iov_len = bytes };
    memcpy(&part.iov_base, &request, sizeof(void *));
    struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1 };
    if (attached >= 0) {
        memset(&control, 0, sizeof control);
        message.msg_control = control.bytes;
        message.msg_controllen = sizeof control.bytes;
        struct cmsghdr *rights = CMSG_FIRSTHDR(&message);
        rights->cmsg_level = SOL_SOCKET;
        rights->cmsg_type = SCM_RIGHTS;
        rights->cmsg_len = CMSG_LEN(sizeof(int));
        memcpy(CMSG_DATA(rights), &attached, sizeof attached);
    }
    return sendmsg(fd, &message, MSG_NOSIGNAL) == (ssize_t)bytes;
}

/* One request, one reply, one deadline, but none for the answer to an artifact. Returns
 * the reply's length, or -1 and errno. */
static ssize_t
exchange(const char *path, const char *request, size_t bytes, int attached, char *reply)
{
    int64_t deadline_ns = wire_mono_ns() + (int64_t)HELPER_REPLY_MS_MAX * 1000000;
    struct sockaddr_un address;
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -1;
    }
    if (!address_fill(&address, path)) {
        errno = ENAMETOOLONG;
        return -1;
    }
    timeout_set(fd, SO_SNDTIMEO, deadline_ns);
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        return -1;
    }
    timeout_set(fd, SO_SNDTIMEO, deadline_ns);
    if (!request_send(fd, request, bytes, attached)) {
        return -1;
    }
    if (attached < 0) {
        timeout_set(fd, SO_RCVTIMEO, deadline_ns);
    }
    return recv(fd, reply, HELPER_REPLY_MAX, 0);
}

/* Joins the fields; 0 if they are longer than a request may be. */
static size_t request_build(char *request, const char *const *fields)
{
    size_t at = 0;
    for (size_t i = 0; i < HELPER_FIELD_NR; i++) {
        size_t bytes = strlen(fields[i]) + 1;
        if (bytes > HELPER_REQUEST_MAX - at) {
            return 0;
        }
        memcpy(request + at, fields[i], bytes);
        at += bytes;
    }
    return at - 1;
}

/* Fills in who asks, asks the agent, leaves a NUL-ended reply. Returns 0, or an exit
 * status after it told what is wrong. */
static int agent_ask(const char **fields, int attached, char *reply)
{
    const char *path = getenv(HELPER_ENV_SOCKET);
    const char *run_id = getenv(HELPER_ENV_RUN_ID);
    const char *attempt = getenv(HELPER_ENV_ATTEMPT);
    const char *verb = fields[HELPER_FIELD_VERB];
    if (path == NULL || run_id == NULL || attempt == NULL) {
        return usage_error("%s: not inside a trial: %s is not set", verb,
                           path == NULL     ? HELPER_ENV_SOCKET
                           : run_id == NULL ? HELPER_ENV_RUN_ID
                                            : HELPER_ENV_ATTEMPT);
    }
    fields[HELPER_FIELD_RUN_ID] = run_id;
    fields[HELPER_FIELD_ATTEMPT] = attempt;
    char request[HELPER_REQUEST_MAX];
    size_t bytes = request_build(request, fields);
    if (bytes == 0) {
        return usage_error("%s: longer than %u bytes", verb, HELPER_REQUEST_MAX);
    }
    ssize_t n = exchange(path, request, bytes, attached, reply);
    if (n < 0 && (errno == EAGAIN || errno == EINPROGRESS)) {
        return usage_error("%s: no response from the agent within %u s", verb,
                           HELPER_REPLY_MS_MAX / 1000);
    }
    if (n <= 0) {
        return usage_error("%s: cannot reach the agent at '%s': %s", verb, path,
                           n == 0 ? "connection closed without a response"
                                  : strerror(errno));
    }
    reply[n] = '\0';
    return 0;
}

static int reply_unexpected(const char *verb, const char *reply, int status)
{
    const char *text = strncmp(reply, "error: ", 7) == 0 ? reply + 7 : NULL;
    if (text == NULL) {
        return usage_error("%s: unexpected response '%.80s'", verb, reply);
    }
    (void)usage_error("%s: %s", verb, text);
    return status;
}

/* Adds a part to the name, behind a slash if it is not the first. */
static size_t name_add(char *name, size_t at, const char *part, size_t len)
{
    if (at > 0) {
        name[at++] = '/';
    }
    memcpy(name + at, part, len);
    return at + len;
}

/* What an artifact is called when the user does not say: its path without `.` and
 * doubled slashes, or the last part where the path leads elsewhere. "" is the working
 * directory. `name` has room for the path. */
static void artifact_name(const char *path, char *name)
{
    bool elsewhere = path[0] == '/';
    size_t at = 0;
    size_t last = 0; /* where the last part begins */
    for (const char *part = path; *part != '\0';) {
        size_t len = strcspn(part, "/");
        elsewhere = elsewhere || (len == 2 && part[0] == '.' && part[1] == '.');
        if (len > 0 && !(len == 1 && part[0] == '.')) {
            last = at > 0 ? at + 1 : 0;
            at = name_add(name, at, part, len);
        }
        part += len + (part[len] == '/' ? 1 : 0);
    }
    name[at] = '\0';
    if (elsewhere) {
        memmove(name, name + last, at - last + 1);
    }
}

/* Opens it for the agent. Returns 0, or an exit status after it told what is wrong. */
static int artifact_open(const struct log_args *args, int *fd, char *name)
{
    const char *path = args->words[1];
    if (strlen(path) >= PATH_MAX) {
        return usage_error("log artifact: path is too long");
    }
    *fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (*fd < 0) {
        (void)usage_error("log artifact: cannot open '%s': %s", path, strerror(errno));
        return VERBS_EXIT_REFUSED;
    }
    artifact_name(path, name);
    return 0;
}

static int verb_log(int argc, char **argv)
{
    struct log_args args = { .words = { "", "", "" } };
    int status = log_args_parse(argc, argv, &args);
    if (status == 0 && args.wants_help) {
        return help_print(help_log);
    }
    status = status != 0 ? status : log_args_check(&args);
    if (status != 0) {
        return status;
    }
    const char *name = args.words[1];
    char artifact[PATH_MAX];
    int fd = -1;
    if (strcmp(args.words[0], "artifact") == 0) {
        status = artifact_open(&args, &fd, artifact);
        if (status != 0) {
            return status;
        }
        name = args.as != NULL ? args.as : artifact;
    }
    const char *fields[HELPER_FIELD_NR] = {
        [HELPER_FIELD_VERB] = "log",
        [HELPER_FIELD_KIND] = args.words[0],
        [HELPER_FIELD_NAME] = name,
        [HELPER_FIELD_VALUE] = args.n > 2 ? args.words[2] : "",
        [HELPER_FIELD_STEP] = args.step != NULL ? args.step : "",
    };
    char reply[HELPER_REPLY_MAX + 1];
    status = agent_ask(fields, fd, reply);
    if (status != 0 || strcmp(reply, "ok") == 0) {
        return status;
    }
    return reply_unexpected("log", reply, VERBS_EXIT_REFUSED);
}

/* One parsed `suggest` command; all borrowed from argv. */
struct suggest_args {
    const char *words[2]; /* name, spec */
    size_t n;
    const char *value; /* NULL if not given */
    const char *format;
    bool wants_help;
};

/* Where the value of the option in the first `len` bytes of `word` goes; NULL: there is
 * no such option. */
static const char **
suggest_option(struct suggest_args *args, const char *word, size_t len)
{
    if (len == strlen("--value") && strncmp(word, "--value", len) == 0) {
        return &args->value;
    }
    bool is_output = (len == strlen("--output") && strncmp(word, "--output", len) == 0)
                     || strcmp(word, "-o") == 0;
    return is_output ? &args->format : NULL;
}

/* Returns 0, or an exit status after printing the error. */
static int suggest_args_parse(int argc, char **argv, struct suggest_args *args)
{
    bool has_options = true;
    for (int i = 0; i < argc; i++) {
        const char *word = argv[i];
        size_t len = strcspn(word, "=");
        const char **option = suggest_option(args, word, len);
        if (!has_options || word[0] != '-') {
            if (args->n == ARRAY_LEN(args->words)) {
                return usage_error(
                    "suggest: unexpected argument '%s'; put SPEC in quotes", word);
            }
            args->words[args->n++] = word;
        } else if (strcmp(word, "--") == 0) {
            has_options = false;
        } else if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
            args->wants_help = true;
        } else if (option == NULL) {
            return usage_error("suggest: unknown option '%s'", word);
        } else if (word[len] == '=') {
            *option = word + len + 1;
        } else if (i + 1 < argc) {
            *option = argv[++i];
        } else {
            return usage_error("suggest: %s needs a value", word);
        }
    }
    return 0;
}

static int verb_suggest(int argc, char **argv)
{
    struct suggest_args args = { .format = "text" };
    int status = suggest_args_parse(argc, argv, &args);
    if (status != 0 || args.wants_help) {
        return status != 0 ? status : help_print(help_suggest);
    }
    if (args.n != ARRAY_LEN(args.words)) {
        return usage_error(
            "suggest: expected NAME SPEC, such as: lr '{float: [0, 1]}'");
    }
    if (strcmp(args.format, "text") != 0 && strcmp(args.format, "json") != 0) {
        return usage_error("suggest: unknown format '%s', expected text or json",
                           args.format);
    }
    const char *fields[HELPER_FIELD_NR] = {
        [HELPER_FIELD_VERB] = "suggest",
        [HELPER_FIELD_KIND] = args.format,
        [HELPER_FIELD_NAME] = args.words[0],
        [HELPER_FIELD_VALUE] = args.words[1],
        [HELPER_FIELD_STEP] = "",
    };
    if (args.value != NULL) { /* an empty field would mean that there is none */
        fields[HELPER_FIELD_STEP] = args.value[0] != '\0' ? args.value : "\"\"";
    }
    char reply[HELPER_REPLY_MAX + 1];
    size_t prefix = strlen(HELPER_REPLY_VALUE);
    status = agent_ask(fields, -1, reply);
    if (status != 0) {
        return status;
    }
    if (strncmp(reply, HELPER_REPLY_VALUE, prefix) != 0) {
        return reply_unexpected("suggest", reply, VERBS_EXIT_REFUSED);
    }
    return dprintf(STDOUT_FILENO, "%s\n", reply + prefix) >= 0
               ? VERBS_EXIT_OK
               : usage_error("suggest: cannot print the value: %s", strerror(errno));
}

static int verb_should_stop(int argc, char **argv)
{
    if (argc > 0 && (strcmp(argv[0], "--help") == 0 || strcmp(argv[0], "-h") == 0)) {
        return help_print(help_should_stop);
    }
    if (argc > 0) {
        return usage_error("should-stop: unexpected argument '%s'", argv[0]);
    }
    const char *fields[HELPER_FIELD_NR] = { "should-stop", "", "", "", "", "", "" };
    char reply[HELPER_REPLY_MAX + 1];
    /* The decision that it waits for may come with a TERM to the whole trial. */
    (void)signal(SIGTERM, SIG_IGN);
    int status = agent_ask(fields, -1, reply);
    if (status != 0) {
        return status;
    }
    if (strcmp(reply, "stop") == 0) {
        return VERBS_EXIT_STOP;
    }
    if (strcmp(reply, "go") == 0) {
        return VERBS_EXIT_GO_ON;
    }
    return reply_unexpected("should-stop", reply, VERBS_EXIT_ERROR);
}

/* A WINNOW_EXE that leads back here would execute itself for ever. */
static bool is_self(const char *path)
{
    struct stat self;
    struct stat other;
    return stat("/proc/self/exe", &self) == 0 && stat(path, &other) == 0
           && self.st_dev == other.st_dev && self.st_ino == other.st_ino;
}

static int real_program(int argc, char **argv)
{
    const char *verb = argc > 1 ? argv[1] : "";
    bool wants_help = !strcmp(verb, "--help") || !strcmp(verb, "-h") || argc < 2;
    const char *exe = getenv(HELPER_ENV_EXE);
    if (exe != NULL && exe[0] != '\0' && !is_self(exe)) {
        execv(exe, argv);
        return usage_error("cannot execute '%s': %s", exe, strerror(errno));
    }
    if (wants_help) {
        return help_print(help_all);
    }
    return usage_error("'%s' needs the full winnow program: set %s to its path", verb,
                       HELPER_ENV_EXE);
}

int verbs_main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "log") == 0) {
        return verb_log(argc - 2, argv + 2);
    }
    if (argc > 1 && strcmp(argv[1], "suggest") == 0) {
        return verb_suggest(argc - 2, argv + 2);
    }
    if (argc > 1 && strcmp(argv[1], "should-stop") == 0) {
        return verb_should_stop(argc - 2, argv + 2);
    }
    if (argc > 3 && strcmp(argv[1], "delegate") == 0) {
        return delegate_main(argv[2], argv + 3);
    }
    return real_program(argc, argv);
}
