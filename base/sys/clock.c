/* SPDX-License-Identifier: Apache-2.0 */
/* clock.c – reads the clocks and the kernel's randomness.
 * Owns nothing. Knows clock_gettime and getrandom. Does not know who needs the time.
 *
 * _GNU_SOURCE for syscall. */
#define _GNU_SOURCE
#include "base/sys/clock.h"

#include "base/assert.h"

#include <errno.h>
#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include "base/minmax.h"
#include "base/sys/kernel_numbers.h"

static struct timespec read_clock(clockid_t id)
{
    struct timespec t = {};
    int failed = clock_gettime(id, &t);
    ASSERT(failed == 0);
    return t;
}

struct mono clock_mono(void)
{
    struct timespec t = read_clock(CLOCK_MONOTONIC);
    return (struct mono){ (int64_t)t.tv_sec * 1000000000 + t.tv_nsec };
}

struct wall clock_wall(void)
{
    struct timespec t = read_clock(CLOCK_REALTIME);
    return (struct wall){ (int64_t)t.tv_sec * 1000 + t.tv_nsec / NS_PER_MS };
}

void clock_sleep_ms(int64_t ms)
{
    struct timespec time = { .tv_sec = ms / MS_PER_S,
                             .tv_nsec = ms % MS_PER_S * NS_PER_MS };
    IGNORE_ERR(nanosleep(&time, NULL), "callers check their condition again");
}

/* Before Linux 3.17. */
static void entropy_from_file(unsigned char *at, size_t n)
{
    int fd = open("/dev/urandom", O_RDONLY | O_CLOEXEC);
    while (n > 0) {
        ssize_t got = read(fd, at, n);
        ASSERT(got > 0 || (got < 0 && errno == EINTR));
        at += MAX_OF(got, 0);
        n -= got > 0 ? (size_t)got : 0;
    }
    close(fd);
}

void clock_entropy(void *bytes, size_t n)
{
    unsigned char *at = bytes;
    while (n > 0) {
        ssize_t got = syscall(SYS_getrandom, at, n, 0u);
        if (got < 0 && errno == ENOSYS) {
            entropy_from_file(at, n);
            return;
        }
        if (got < 0) {
            ASSERT(errno == EINTR);
            continue;
        }
        at += got;
        n -= (size_t)got;
    }
}
