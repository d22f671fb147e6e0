/* SPDX-License-Identifier: Apache-2.0 */
/* programs.c – see programs.h. */
#include "agent/programs.h"

#include <unistd.h>

#include "base/base.h"
#include "base/sys/fsx.h"

enum err_code programs_find(const struct agent_config *config,
                            struct programs *programs,
                            struct err *err)
{
    char host[256] = "unknown";
    if (config->host != NULL) {
        programs->host = mem_strdup(config->host);
    } else {
        IGNORE_ERR(gethostname(host, sizeof host - 1), "unknown then");
        programs->host = mem_strdup(host);
    }
    const char *exe = config->exe_path != NULL ? config->exe_path : "/proc/self/exe";
    enum err_code code = fsx_real_path(exe, &programs->exe, err);
    if (code != ERR_OK) {
        return code;
    }
    if (config->helper_path != NULL) {
        return fsx_real_path(config->helper_path, &programs->helper, err);
    }
    const char *slash = strrchr(programs->exe, '/');
    programs->helper =
        mem_printf("%.*s/winnow-trial", (int)(slash - programs->exe), programs->exe);
    return fsx_exists(programs->helper)
               ? ERR_OK
               : err_set(err, ERR_NOTFOUND,
                         "cannot find the helper program '%s': install winnow-trial in "
                         "the same directory as winnow",
                         programs->helper);
}

void programs_fini(struct programs *programs)
{
    mem_free(programs->exe);
    mem_free(programs->helper);
    mem_free(programs->host);
}
