/* SPDX-License-Identifier: Apache-2.0 */
/* process.c – reads /proc/PID/stat. */
#include "base/sys/process.h"

#include <sys/utsname.h>
#include <unistd.h>

#include "base/base.h"
#include "base/sys/fsx.h"

#define STAT_BYTES_MAX 4096u
/* Words behind the command: its state is the first. */
#define STAT_PARENT     1
#define STAT_THREADS    17
#define STAT_START_TIME 19

/* The words point into `text`. */
static bool read_stat(pid_t pid, struct strbuf *text, struct str *words, size_t len)
{
    AUTO_FREE char *path = mem_printf("/proc/%d/stat", (int)pid);
    if (fsx_read_file(path, text, NULL) != ERR_OK) {
        return false;
    }
    const char *end = strrchr(strbuf_cstr(text), ')'); /* the command may hold any */
    struct str rest = str_from(end != NULL ? end + 1 : "");
    rest = str_trim(rest);
    for (size_t i = 0; i < len; i++) {
        if (!str_split_next(&rest, ' ', &words[i])) {
            return false;
        }
    }
    return true;
}

pid_t process_parent(pid_t pid)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(STAT_BYTES_MAX);
    struct str words[STAT_PARENT + 1];
    uint64_t parent = 0;
    bool is_known = read_stat(pid, &text, words, ARRAY_LEN(words))
                    && num_parse_u64(words[STAT_PARENT], &parent) == ERR_OK;
    return is_known ? (pid_t)parent : 0;
}

bool process_start_time(pid_t pid, uint64_t *ticks_out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(STAT_BYTES_MAX);
    struct str words[STAT_START_TIME + 1];
    if (!read_stat(pid, &text, words, ARRAY_LEN(words))) {
        return false;
    }
    /* The first process of a container often reaps no orphans. */
    bool is_zombie = str_eq_c(words[0], "Z") && str_eq_c(words[STAT_THREADS], "1");
    return !is_zombie && num_parse_u64(words[STAT_START_TIME], ticks_out) == ERR_OK;
}

char *process_describe_self(void)
{
    struct utsname system = { .nodename = "" };
    IGNORE_ERR(uname(&system), "fails only for a bad pointer");
    return mem_printf("process %ld on %s", (long)getpid(), system.nodename);
}
