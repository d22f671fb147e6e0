/* SPDX-License-Identifier: Apache-2.0 */
/*
 * main.c - `winnow-trial`, the small static helper of the agent.
 *
 * Owns the choice of role: called as `winnow` it answers the verbs of a trial, with
 * --serve it starts trials for the agent, with --container it runs one that works in a
 * container. Knows these roles by name only. Does not know
 * anything of the rest of winnow: libc only, so that it starts and forks quickly.
 */
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/helper/container.h"
#include "agent/helper/protocol.h"
#include "agent/helper/server.h"
#include "agent/helper/stale_copies.h"
#include "agent/helper/verbs.h"

#define AGENT_EXIT_MS 500
/* More digits than any descriptor has, and no overflow. */
#define MAIN_FD_DIGITS_MAX 6

static const char help[] =
    "winnow-trial starts trials for the winnow agent. The agent runs it "
    "automatically;\n"
    "you do not need to run it yourself.\n\n"
    "usage: winnow-trial --serve FD [WORK_DIR/" HELPER_NOTE_NAME "]\n"
    "                                 serve requests on a SOCK_SEQPACKET socket\n"
    "       winnow-trial --version    print the version of its protocol\n"
    "       winnow-trial --container GRACE_MS NAME PROGRAM ARGS…\n"
    "                                 run a container client and stop the container "
    "with it\n"
    "       winnow-trial --init PROGRAM ARGS…\n"
    "                                 run a program as a container's first process\n"
    "       winnow log, winnow suggest, winnow should-stop\n"
    "                                 when called through a link named `winnow`\n";

static int fd_parse(const char *text)
{
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > MAIN_FD_DIGITS_MAX || text[digits] != '\0') {
        return -1;
    }
    int fd = 0;
    for (size_t i = 0; i < digits; i++) {
        fd = fd * 10 + (text[i] - '0');
    }
    return fd;
}

/* The next agent notes its own helper before it makes a working copy. */
static bool has_no_successor(const char *work_dir)
{
    char path[PATH_MAX];
    char line[64];
    (void)snprintf(path, sizeof path, "%s/" HELPER_NOTE_NAME, work_dir);
    FILE *note = fopen(path, "re");
    if (note == NULL) {
        return false;
    }
    bool is_ours =
        fgets(line, sizeof line, note) != NULL && strtol(line, NULL, 10) == getpid();
    (void)fclose(note);
    return is_ours;
}

static pid_t agent_pid;

/* An agent that ends in order removes its copies itself, and a killed one closes its
 * socket just before it is gone. */
static bool is_abandoned(const char *work_dir)
{
    for (int ms = 0; ms < AGENT_EXIT_MS && getppid() == agent_pid; ms++) {
        usleep(1000);
    }
    return getppid() != agent_pid && has_no_successor(work_dir);
}

int main(int argc, char **argv)
{
    const char *name = argc > 0 ? argv[0] : "";
    const char *slash = strrchr(name, '/');
    name = slash != NULL ? slash + 1 : name;
    if (strcmp(name, "winnow") == 0) {
        return verbs_main(argc, argv);
    }
    if ((argc == 3 || argc == 4) && strcmp(argv[1], "--serve") == 0) {
        agent_pid = getppid();
        int status = server_run(fd_parse(argv[2]));
        if (status == 0 && argc == 4) { /* the agent and all its trials are gone */
            stale_copies_remove(dirname(argv[3]), is_abandoned);
        }
        return status;
    }
    if (argc > 2 && strcmp(argv[1], HELPER_CONTAINER) == 0) {
        return container_main(argc - 2, argv + 2);
    }
    if (argc > 2 && strcmp(argv[1], HELPER_INIT) == 0) {
        return container_init_main(argv + 2);
    }
    if (argc == 2 && strcmp(argv[1], "--help") == 0) {
        return dprintf(STDOUT_FILENO, "%s", help) >= 0 ? 0 : 2;
    }
    if (argc == 2 && strcmp(argv[1], "--version") == 0) {
        return dprintf(STDOUT_FILENO, "winnow-trial protocol %u\n", HELPER_VERSION) >= 0
                   ? 0
                   : 2;
    }
    dprintf(STDERR_FILENO, "%s", help);
    return 2;
}
