/* SPDX-License-Identifier: Apache-2.0 */
/* predecessor.c – what an earlier process of this agent left running.
 * Owns the file that names the helper by pid and start time, so that another process
 * with the same number is not taken for it. Does not know trials.
 *
 * Linux only: /proc, pidfds. _GNU_SOURCE for syscall. */
#define _GNU_SOURCE
#include "agent/process/predecessor.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>

#include "agent/helper/kernel_calls.h"
#include "base/num.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/process.h"

#define NOTE_BYTES_MAX 64u

/* "PID START_TIME" */
static bool read_note(const char *path, pid_t *pid_out, uint64_t *ticks_out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(NOTE_BYTES_MAX);
    uint64_t pid = 0;
    struct str word = {};
    if (fsx_read_file(path, &text, NULL) != ERR_OK) {
        return false;
    }
    struct str rest = str_trim(strbuf_str(&text));
    if (!str_split_next(&rest, ' ', &word) || num_parse_u64(word, &pid) != ERR_OK
        || pid == 0 || pid > INT32_MAX || num_parse_u64(rest, ticks_out) != ERR_OK) {
        return false;
    }
    *pid_out = (pid_t)pid;
    return true;
}

bool predecessor_watch(struct poller *poller,
                       struct poll_source *source,
                       const char *path)
{
    pid_t pid = 0;
    uint64_t noted = 0;
    uint64_t ticks = 0;
    source->fd = -1;
    if (!read_note(path, &pid, &noted)) {
        return false;
    }
    AUTO_FD int fd = call_pidfd_open(pid); /* first: the number stays ours */
    if (fd < 0 || !process_start_time(pid, &ticks) || ticks != noted) {
        return false;
    }
    source->fd = fd;
    struct err err = {};
    if (poller_add(poller, source, &err) != ERR_OK) {
        log_warn("predecessor.not_watched", "reason=\"%s\"", err.msg);
        source->fd = -1;
        return false;
    }
    IGNORE_ERR(fsx_fd_take(&fd) < 0, "the source owns it");
    return true;
}

bool predecessor_is_running(const char *path)
{
    pid_t pid = 0;
    uint64_t noted = 0;
    uint64_t ticks = 0;
    return read_note(path, &pid, &noted) && process_start_time(pid, &ticks)
           && ticks == noted;
}

void predecessor_note(const char *path, pid_t helper)
{
    uint64_t ticks = 0;
    char text[64];
    if (!process_start_time(helper, &ticks)) {
        return;
    }
    int len = snprintf(text, sizeof text, "%d %" PRIu64 "\n", (int)helper, ticks);
    struct err err = {};
    /* Not synced: it means nothing once the machine has started again. */
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || fsx_write_all(fd, text, (size_t)len, &err) != ERR_OK) {
        log_warn("predecessor.not_noted", "path=%s", path);
    }
}
