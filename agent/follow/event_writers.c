/* SPDX-License-Identifier: Apache-2.0 */
/* event_writers.c – maps TensorBoard event files to trials, by the process id in the
 * file's name and its ancestors in /proc.
 *
 * The result is cached for all trials when a file is first seen, because its process
 * may be gone later. */
#include "agent/follow/internal.h"

#include <unistd.h>

#include "base/map.h"
#include "base/sys/process.h"

/* Programs that are known after their end, and files whose writer is. */
#define PROGRAMS_MAX 256u
#define FILES_MAX    10000u
/* Processes between one that writes and its trial's program. */
#define PARENTS_MAX 16

struct program {
    pid_t pid;
    pid_t session;
    uint64_t number;
};

struct event_writers {
    VEC(struct program) programs; /* the newest last */
    uint64_t count;
    struct map_str files; /* path → number */
};

struct event_writers *event_writers_create(void)
{
    return mem_alloc(sizeof(struct event_writers));
}

void event_writers_destroy(struct event_writers *writers)
{
    vec_fini(&writers->programs);
    map_str_fini(&writers->files);
    mem_free(writers);
}

uint64_t event_writers_add(struct event_writers *writers, pid_t program)
{
    if (writers->programs.len == PROGRAMS_MAX) {
        vec_remove_at(&writers->programs, 0);
    }
    struct program one = { program, getsid(program), ++writers->count };
    vec_push(&writers->programs, one);
    return one.number;
}

/* The process that the name tells, maybe with ".v2" behind it; 0: none. */
static pid_t process_of(const char *path)
{
    struct str name = str_from(path);
    int64_t numbers[2] = { 0, 0 };
    if (str_ends(name, STR_LIT(".v2"))) {
        name.len -= 3;
    }
    for (size_t i = 0; i < 2; i++) {
        size_t dot = name.len;
        while (dot > 0 && name.ptr[dot - 1] != '.') {
            dot--;
        }
        if (dot == 0
            || num_parse_i64(str_sub(name, dot, name.len), &numbers[i]) != ERR_OK) {
            return 0;
        }
        name.len = dot - 1;
    }
    return numbers[1] > 1 && numbers[1] <= INT32_MAX ? (pid_t)numbers[1] : 0;
}

/* The newest program with this process, or this session; 0: none. */
static uint64_t
program_of(const struct event_writers *writers, pid_t pid, pid_t session)
{
    for (size_t i = writers->programs.len; i > 0; i--) {
        const struct program *program = &writers->programs.ptr[i - 1];
        if (program->pid == pid || (session > 0 && program->session == session)) {
            return program->number;
        }
    }
    return 0;
}

uint64_t event_writers_find(struct event_writers *writers, const char *path)
{
    uint64_t number = (uint64_t)(uintptr_t)map_str_get(&writers->files, str_from(path));
    pid_t pid = number == 0 ? process_of(path) : 0;
    for (int i = 0; i < PARENTS_MAX && pid > 1 && number == 0; i++) {
        number = program_of(writers, pid, getsid(pid));
        pid = process_parent(pid);
    }
    if (number != 0 && !map_str_has(&writers->files, str_from(path))) {
        size_t pos = 0;
        const char *oldest = NULL;
        if (map_str_len(&writers->files) >= FILES_MAX
            && map_str_next(&writers->files, &pos, &oldest, NULL)) {
            map_str_del(&writers->files, str_from(oldest));
        }
        /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
        map_str_set(&writers->files, str_from(path), (void *)(uintptr_t)number);
    }
    return number;
}
