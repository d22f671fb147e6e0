/* SPDX-License-Identifier: Apache-2.0 */
/* peer_version.c – compares a coordinator's version. _GNU_SOURCE for strverscmp. */
#define _GNU_SOURCE
#include "proto/peer_version.h"

#include <string.h>

#include "base/json_reader.h"

/* The oldest coordinator that understands every message of this program. */
#define OLDEST_PROGRAM "winnow 0.7.0"

enum err_code coordinator_check_version(const json_t *version, struct err *err)
{
    const char *program = json_text(version, "program");
    if (strverscmp(program, OLDEST_PROGRAM) >= 0) {
        return ERR_OK;
    }
    return err_set(
        err, ERR_VERSION,
        "the coordinator runs %.30s, which is too old for this program: let "
        "it finish, or end its command (Ctrl-C, or kill if detached) or batch "
        "job, and start that again with this program. Finished trials do not "
        "run again",
        program);
}
