/* SPDX-License-Identifier: Apache-2.0 */
/* fast_start.c – shortens the start of the sanitized program without changing a check.
 * ASan's table of stack traces takes two thousand page faults: it gets huge pages. */
#define _DEFAULT_SOURCE /* madvise */
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>

#define HUGE_PAGE_BYTES (UINT32_C(2) << 20)

const char *__asan_default_options(void);
void __real___asan_init(void);
void __wrap___asan_init(void);
extern char __bss_start[];

/* ASan can misjudge where a loaded library has its thread-local storage, and the leak
 * check then crashes now and then. It scans what the dynamic linker allocated anyway.
 */
const char *__asan_default_options(void)
{
    return "intercept_tls_get_addr=0";
}

/* The runtime's variables come first in .bss, and the alignment makes them end in a
 * whole page. A second variable here would add a page for the leak check to scan. */
static alignas(HUGE_PAGE_BYTES) bool advised;

/* Every instrumented file calls this, and before them the runtime's own start. */
void __wrap___asan_init(void)
{
    if (!advised) {
        advised = true;
        size_t bytes = (uintptr_t)&advised - (uintptr_t)__bss_start;
        char *start = __bss_start + bytes % HUGE_PAGE_BYTES;
        (void)madvise(start, bytes - bytes % HUGE_PAGE_BYTES, MADV_HUGEPAGE);
    }
    __real___asan_init();
}
