/* SPDX-License-Identifier: Apache-2.0 */
/* prepare_project.c – the project of a sweep, as a folder on this machine: that of its
 * package, or the one that everybody sees.
 * Owns nothing. Looks whether a folder is there, each time anew: it may be mounted
 * late. Does not know what is in it. */

#include "agent/prepare/prepare.h"
#include "agent/prepare/prepare_config.h"
#include "agent/prepare/prepare_package.h"
#include "agent/prepare/sweep_file.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "core/spec/spec_config.h"
#include "core/spec/sweep_spec.h"

static enum err_code look(const struct sweep_file *sweep, struct err *err)
{
    if (!fsx_is_dir(sweep->directory)) {
        return err_set(err, ERR_NOTFOUND,
                       "project folder '%s' is not there on this agent's machine",
                       sweep->directory);
    }
    if (sweep->checkpoint_path != NULL && !fsx_is_dir(sweep->checkpoint_path)) {
        return err_set(err, ERR_NOTFOUND,
                       "checkpoint folder '%s' is not there on this agent's machine",
                       sweep->checkpoint_path);
    }
    return ERR_OK;
}

/* An agent that works beside the user uses the folder itself as long as it is there. A
 * revision or an archive is in no folder but its package. */
bool prepare_is_in_place(const struct preparation *prep)
{
    const struct sweep_file *sweep = prep->sweep;
    const struct project *project = &sweep->spec->project;
    bool is_folder = project->git == NULL && project->archive == NULL;
    return prep->preparer->in_place && is_folder && fsx_is_dir(sweep->directory);
}

static bool needs_package(const struct preparation *prep)
{
    const struct sweep_file *sweep = prep->sweep;
    const struct config_spec *config = sweep->spec->config;
    return sweep->package.hex[0] != '\0'
           && (!prepare_is_in_place(prep)
               || (config != NULL && config->sha256 != NULL
                   && !config_base_is(sweep->directory, config->path, config->sha256)));
}

static void project_begin(struct preparation *prep)
{
    struct err err = { 0 };
    if (needs_package(prep)) {
        package_begin(prep);
        return;
    }
    enum err_code code = look(prep->sweep, &err);
    prep->made->directory = mem_strdup(prep->sweep->directory);
    prepare_done(prep, code, &err);
}

const struct prepare_step prepare_project = { .name = "project",
                                              .begin = project_begin,
                                              .hurry = package_hurry };
