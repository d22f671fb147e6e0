/* SPDX-License-Identifier: Apache-2.0 */
/* git_top.c – finds the top of a repository without running git. */
#include "base/sys/git_top.h"

#include "base/base.h"
#include "base/sys/fsx.h"

char *git_find_top(const char *folder)
{
    AUTO_FREE char *top = NULL;
    if (fsx_real_path(folder, &top, NULL) != ERR_OK) {
        return NULL;
    }
    for (;;) {
        AUTO_FREE char *inside = fsx_path_join(top, ".git");
        char *slash = strrchr(top, '/');
        if (fsx_exists(inside)) {
            return mem_take(&top);
        }
        if (slash == NULL || slash[1] == '\0') {
            return NULL;
        }
        slash[slash == top ? 1 : 0] = '\0';
    }
}
