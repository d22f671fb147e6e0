/* SPDX-License-Identifier: Apache-2.0 */
/* memory_file.h – an anonymous file, in memory if the kernel supports that. */
#ifndef BASE_SYS_MEMORY_FILE_H
#define BASE_SYS_MEMORY_FILE_H

/* An open, empty file that is closed on exec; `name` is for /proc only. -1 with errno.
 */
int memory_file_open(const char *name);

#endif
