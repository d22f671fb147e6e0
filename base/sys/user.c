/* SPDX-License-Identifier: Apache-2.0 */
/* user.c – looks up a uid in the password database. */
#include "base/sys/user.h"

#include <pwd.h>

#include "base/mem.h"

/* An entry with its names and paths. */
#define PASSWD_BYTES_MAX 4096

char *user_name(uid_t uid)
{
    char text[PASSWD_BYTES_MAX];
    struct passwd entry;
    struct passwd *found = NULL;
    int rc = getpwuid_r(uid, &entry, text, sizeof text, &found);
    return rc == 0 && found != NULL ? mem_strdup(found->pw_name)
                                    : mem_printf("uid %u", (unsigned)uid);
}
