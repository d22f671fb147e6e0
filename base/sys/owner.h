/* SPDX-License-Identifier: Apache-2.0 */
/* owner.h – finds files that another user has left in this user's directory, as a run
 * with sudo or in a container does. Blocking; any thread. */
#ifndef BASE_SYS_OWNER_H
#define BASE_SYS_OWNER_H

#include "base/base.h"

enum owner_search {
    OWNER_SEARCH_QUICK, /* a bounded number of directories near the top */
    OWNER_SEARCH_ALL
};

/* ERR_DENIED, with an example and the repair, if such a file is in the way. Otherwise
 * `err` is unchanged. Searches `dir` itself and the entries that match one of `names`,
 * which are patterns separated by spaces. Finds nothing in another user's directory,
 * and only root's files in one that a group shares. */
enum err_code owner_check(const char *dir,
                          const char *names,
                          enum owner_search search,
                          struct err *err);

/* Returns `code`. If that is ERR_DENIED, an error of owner_check replaces `err`. */
enum err_code
owner_explain(const char *dir, const char *names, enum err_code code, struct err *err);

#endif
