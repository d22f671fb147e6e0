/* SPDX-License-Identifier: Apache-2.0 */
/* kernel_numbers.h – system call numbers and flags that old headers lack, although the
 * running kernel may support them. */
#ifndef BASE_SYS_KERNEL_NUMBERS_H
#define BASE_SYS_KERNEL_NUMBERS_H

#include <fcntl.h>
#include <sys/syscall.h>

#ifndef SYS_openat2
#define SYS_openat2 437 /* on all processors */
#endif

#if !defined SYS_memfd_create && defined __x86_64__
#define SYS_memfd_create 319
#elif !defined SYS_memfd_create && defined __aarch64__
#define SYS_memfd_create 279
#endif

#if !defined SYS_getrandom && defined __x86_64__
#define SYS_getrandom 318
#elif !defined SYS_getrandom && defined __aarch64__
#define SYS_getrandom 278
#endif

#ifndef F_OFD_SETLK
#define F_OFD_GETLK 36
#define F_OFD_SETLK 37
#endif

#endif
