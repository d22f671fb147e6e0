/* SPDX-License-Identifier: Apache-2.0 */
/* tsan_close.c – shows ThreadSanitizer the descriptors that libuv closes.
 *
 * libuv uses syscall(SYS_close), which is not intercepted. Another thread that gets the
 * same number would seem to race with its earlier user.
 *
 * _GNU_SOURCE for RTLD_NEXT. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ARGUMENTS_MAX 6

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's */
__attribute__((visibility("default"))) long syscall(long number, ...)
{
    long args[ARGUMENTS_MAX];
    va_list list;
    va_start(list, number);
    for (int i = 0; i < ARGUMENTS_MAX; i++) {
        args[i] = va_arg(list, long);
    }
    va_end(list);
    if (number == SYS_close) {
        return close((int)args[0]);
    }
    long (*original)(long, ...) = NULL;
    *(void **)&original = dlsym(RTLD_NEXT, "syscall");
    return original(number, args[0], args[1], args[2], args[3], args[4], args[5]);
}
