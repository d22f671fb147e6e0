/* SPDX-License-Identifier: Apache-2.0 */
/* show.h – paths from outside in our messages: short, on one line, harmless to a
 * terminal. Pure. */
#ifndef PACKAGE_SHOW_H
#define PACKAGE_SHOW_H

#include <stddef.h>

#define SHOW_SIZE 84

struct shown {
    char text[SHOW_SIZE];
};

/* The path with control characters and bytes that are no UTF-8 as '?'; of a long one
 * "…" and its end. */
struct shown show_path(const char *path);
/* The same within so many bytes, 16 at least. */
struct shown show_path_in(const char *path, size_t bytes_max);

#endif
