/* SPDX-License-Identifier: Apache-2.0 */
/* shell_state.c – packs and unpacks a directory and an environment. */
#include "base/sys/shell_state.h"

#include "base/sys/fsx.h"

extern char **environ;

void shell_state_capture(struct strbuf *out)
{
    AUTO_FREE char *directory = NULL;
    IGNORE_ERR(fsx_real_path(".", &directory, NULL), "it may have been deleted");
    strbuf_adds(out, text_or(directory, "/"));
    strbuf_add(out, "", 1);
    for (char **at = environ; *at != NULL; at++) {
        strbuf_add(out, *at, strlen(*at) + 1);
    }
}

const char **shell_state_words(struct str state)
{
    VEC(const char *) words = {};
    for (size_t at = 0; at < state.len; at += strlen(state.ptr + at) + 1) {
        vec_push(&words, state.ptr + at);
    }
    if (words.len > 0) {
        vec_push(&words, NULL);
    }
    return words.ptr;
}
