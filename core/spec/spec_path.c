/* SPDX-License-Identifier: Apache-2.0 */
/* spec_path.c – resolves leading ".." against `project.workdir`. */
#include "core/spec/spec_path.h"

#include "base/base.h"
#include "core/spec/spec_read.h"

char *spec_path_from_top(const char *workdir, const char *path)
{
    AUTO_FREE char *base = mem_strdup(text_or(workdir, ""));
    for (; base[0] != '\0' && text_has_head(path, "..", '/'); path += strlen("../")) {
        char *slash = strrchr(base, '/');
        *(slash != NULL ? slash : base) = '\0';
    }
    return path[0] == '/' || spec_path_climbs(path)
               ? NULL
               : mem_printf("%s%s%s", base, base[0] != '\0' ? "/" : "", path);
}
