/* SPDX-License-Identifier: Apache-2.0 */
/* user.c – looks up a uid in the password database. */
#include "base/sys/user.h"

#include <pwd.h>

#include "base/base.h"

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

bool user_find(const char *account, uid_t *uid_out)
{
    char text[PASSWD_BYTES_MAX];
    struct passwd entry;
    struct passwd *found = NULL;
    uint64_t number = 0;
    if (getpwnam_r(account, &entry, text, sizeof text, &found) == 0 && found != NULL) {
        *uid_out = found->pw_uid;
        return true;
    }
    if (num_parse_u64(str_from(account), &number) != ERR_OK || number >= UINT32_MAX) {
        return false;
    }
    *uid_out = (uid_t)number;
    return true;
}
