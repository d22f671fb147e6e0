/* SPDX-License-Identifier: Apache-2.0 */
/* project_check.c – looks for what a sweep needs in its project's folder.
 * Owns nothing. Knows files that a command or an environment names. Absolute paths
 * are for the agents' machines, which say so themselves. */
#include "client/project/project_check.h"

#include <string.h>

#include "agent/prepare/env_recipe.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/fsx.h"

static enum err_code
check_environment(const struct sweep_spec *spec, const char *folder, struct err *err)
{
    struct env_recipe recipe;
    enum err_code code = env_recipe_read(spec, folder, &recipe, err);
    if (code == ERR_OK) {
        env_recipe_fini(&recipe);
    }
    return code;
}

enum err_code project_check(const struct sweep_spec *spec,
                            const char *folder,
                            const char *source,
                            struct err *err)
{
    AUTO_STRBUF struct strbuf files = STRBUF_INIT(YAML_BYTES_MAX);
    if (spec->command == NULL) {
        return ERR_OK;
    }
    command_files(spec->command, spec->space, NULL, &files);
    for (size_t at = 0; at < files.len; at += strlen(files.ptr + at) + 1) {
        AUTO_FREE char *path = fsx_path_join(folder, files.ptr + at);
        if (files.ptr[at] != '/' && !fsx_exists(path)) {
            return err_set(err, ERR_NOTFOUND,
                           "%s: the project has no file '%s', which its entry point "
                           "'%s' needs",
                           source, files.ptr + at, spec->project.entry);
        }
    }
    return check_environment(spec, folder, err);
}
