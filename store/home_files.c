/* SPDX-License-Identifier: Apache-2.0 */
/* home_files.c – names the files that identify a home, and those that hold results. */
#include "store/home_files.h"

#include "store/shared_home.h"

struct anchor *home_anchor(const char *home)
{
    return home_is_shared(home)
               ? anchor_create("home", home, HOME_JOURNAL "/lease", NULL)
               : anchor_create("home", home, "lock", "store.db");
}

enum err_code home_check_owner(const char *home, struct err *err)
{
    return owner_check(home, "artifacts blobs bucket logs", OWNER_SEARCH_QUICK, err);
}
