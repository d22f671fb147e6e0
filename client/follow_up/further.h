/* SPDX-License-Identifier: Apache-2.0 */
/* further.h – drafts the sweep file of `winnow continue`. Blocking. */
#ifndef CLIENT_FOLLOW_UP_FURTHER_H
#define CLIENT_FOLLOW_UP_FURTHER_H

#include "client/follow_up/follow_up.h"

/* Strings that are not given are NULL. */
struct further_config {
    const struct where *where; /* its `warn` must be set */
    const char *title;       /* the command's line, by which it finds its file again */
    const char *const *refs; /* a sweep, or trials of one */
    size_t refs_len;
    uint32_t best; /* 0: not given */
    const char *name, *args, *command, *metric;
    bool maximizes, from_scratch;
    const char *const *settings; /* KEY=VALUE */
    size_t settings_len;
};

/* Writes no file. out->text stays NULL if the same line has written it before. */
enum err_code further_draft(const struct further_config *config,
                            struct follow_up_file *out,
                            struct err *err);

#endif
