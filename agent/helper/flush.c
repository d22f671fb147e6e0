/* SPDX-License-Identifier: Apache-2.0 */
/* flush.c - a library that is preloaded into each dynamically linked program of a
 * trial. It makes stdout line-buffered on a pipe, as it is on a terminal; blocks of 4
 * KiB could arrive minutes late.
 *
 * That costs a system call per line. So files stay block-buffered, and so do data tools
 * (`sort a | uniq -c`) whose pipe leads to another program rather than to winnow.
 *
 * This file is built for 64 and 32 bits and needs no header or library: it uses the
 * program's own libc, or does nothing. agent/process/line_flush.c installs it. */
#define WEAK __attribute__((weak))

/* Names of the C library. */
extern void *stdout WEAK;
extern int setvbuf(void *stream, char *buffer, int mode, __SIZE_TYPE__ size) WEAK;
extern long lseek(int fd, long offset, int whence) WEAK;
extern int getsockname(int fd, void *address, unsigned *size) WEAK;
extern long readlink(const char *path, char *buffer, __SIZE_TYPE__ size) WEAK;
extern char *getenv(const char *name) WEAK;
extern int *__errno_location(void) WEAK;

/* The same on all Linux systems. */
#define LINE_BUFFERED 1
#define PIPE_SIZE     64
#define FROM_HERE     1

/* No pointers, which the loader would have to fill in. */
static const char data_tools[][6] = {
    "awk",  "comm", "cut",  "egrep", "fgrep", "fold", "gawk",  "grep",
    "head", "join", "jq",   "mawk",  "nawk",  "nl",   "paste", "sed",
    "seq",  "shuf", "sort", "tail",  "tr",    "uniq",
};

static int is_same(const char *a, const char *b)
{
    while (*a != 0 && *a == *b) {
        a++;
        b++;
    }
    return *a == *b;
}

static int is_data_tool(const char *program)
{
    const char *name = program;
    for (const char *at = program; *at != 0; at++) {
        name = *at == '/' ? at + 1 : name;
    }
    for (unsigned i = 0; i < sizeof data_tools / sizeof data_tools[0]; i++) {
        if (is_same(name, data_tools[i])) {
            return 1;
        }
    }
    return 0;
}

/* Whether the words of the list, with blanks between them, have this one. */
static int has_word(const char *list, const char *word)
{
    while (*list != 0) {
        int i = 0;
        while (word[i] != 0 && list[i] == word[i]) {
            i++;
        }
        if (word[i] == 0 && (list[i] == ' ' || list[i] == 0)) {
            return 1;
        }
        while (*list != 0 && *list != ' ') {
            list++;
        }
        list += *list == ' ';
    }
    return 0;
}

/* A terminal too, which changes nothing. Asking /proc for its name costs as much as a
 * tenth of a short program. */
static int is_pipe(int fd)
{
    char address[PIPE_SIZE];
    unsigned size = sizeof address;
    return lseek(fd, 0, FROM_HERE) < 0 && getsockname(fd, address, &size) != 0;
}

/* stdout leads to winnow. */
static int is_output(const char *outputs)
{
    char pipe[PIPE_SIZE]; /* "pipe:[17]" */
    long len = readlink("/proc/self/fd/1", pipe, PIPE_SIZE - 1);
    pipe[len > 0 ? len : 0] = 0;
    return len > 0 && has_word(outputs, pipe);
}

static int is_wanted(const char *program)
{
    const char *said = getenv("WINNOW_FLUSH");
    const char *outputs = getenv("WINNOW_OUTPUTS"); /* in trials only */
    if (outputs == 0 || (said != 0 && said[0] == '0')
        || getenv("_STDBUF_O") != 0) { /* whoever calls stdbuf has decided */
        return 0;
    }
    return is_pipe(1) && (!is_data_tool(program) || is_output(outputs));
}

/* glibc gives the arguments of main; musl would not, but does not load this. */
__attribute__((constructor)) static void flush_begin(int argc, char **argv)
{
    if (!setvbuf || !lseek || !getsockname || !readlink || !getenv || !__errno_location
        || !&stdout) {
        return;
    }
    int before = *__errno_location(); /* 0 when main begins, says the standard */
    if (is_wanted(argc > 0 && argv != 0 && argv[0] != 0 ? argv[0] : "")) {
        (void)setvbuf(stdout, 0, LINE_BUFFERED, 0);
    }
    *__errno_location() = before;
}
