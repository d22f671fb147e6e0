/* SPDX-License-Identifier: Apache-2.0 */
/* prepare_project.c – provides a sweep's project as a local directory: its unpacked
 * package, or the original on a shared file system.
 * The original is checked for each time, because it may be mounted late.
 *
 *   CACHE/projects/<hash>/tree/project/   read-only
 *                         seal            its hash after unpacking */

#include <inttypes.h>

#include "agent/prepare/prepare.h"
#include "agent/prepare/prepare_package.h"
#include "base/sys/fsx.h"
#include "core/spec/spec_config.h"
#include "core/spec/sweep_spec.h"
#include "package/seal.h"
#include "package/unpack.h"

#define FOLDER "tree"
#define TREE   FOLDER "/project"
#define SEAL   "seal"

static bool is_intact(const struct preparation *, const char *dir)
{
    AUTO_FREE char *tree = fsx_path_join(dir, TREE);
    AUTO_FREE char *path = fsx_path_join(dir, SEAL);
    AUTO_STRBUF struct strbuf sealed = STRBUF_INIT(BLOB_HEX_LEN);
    struct blob_hash seal = { "" };
    struct err why = {};
    uint64_t bytes = 0;
    return fsx_read_file(path, &sealed, &why) == ERR_OK
           && package_seal(tree, &seal, &bytes, &why) == ERR_OK
           && str_eq_c(strbuf_str(&sealed), seal.hex);
}

static enum err_code install(const struct preparation *,
                             const char *dir,
                             const char *blob,
                             uint64_t *bytes_out,
                             struct err *err)
{
    AUTO_FREE char *folder = fsx_path_join(dir, FOLDER);
    AUTO_FREE char *tree = fsx_path_join(dir, TREE);
    AUTO_FREE char *path = fsx_path_join(dir, SEAL);
    struct blob_hash seal;
    enum err_code code = fsx_remove_tree(folder, err); /* what a killed agent left */
    if (code == ERR_OK) {
        code = fsx_mkdirs(folder, 0700, err);
    }
    if (code == ERR_OK) {
        code = package_unpack(blob, tree, NULL, err);
    }
    if (code == ERR_OK) {
        file_status_apply(tree);
        code = package_seal(tree, &seal, bytes_out, err);
    }
    if (code == ERR_OK) {
        code = fsx_write_atomic(path, seal.hex, BLOB_HEX_LEN, 0600, err);
    }
    return code;
}

static void read_left_out(const struct preparation *prep)
{
    struct left_out *list = &prep->made->left_out;
    *list = left_out_read(prep->made->root);
    if (list->directory != NULL && !fsx_is_dir(list->directory)) { /* it has moved */
        mem_free(list->directory);
        list->directory = mem_strdup(prep->sweep->root);
    }
}

static void
on_cached(struct preparation *prep, struct cache_entry *entry, const struct err *err)
{
    if (entry != NULL) {
        AUTO_FREE char *tree = fsx_path_join(entry->dir, TREE);
        prepared_set_root(prep->made, prep->sweep, tree);
        prep->made->project = *entry;
        read_left_out(prep);
    }
    prepare_done(prep, err->code, err);
}

static enum err_code check_size(const struct sweep_file *sweep, struct err *err)
{
    if (sweep->package_bytes == 0) {
        return err_set(err, ERR_NOTFOUND,
                       "the coordinator does not have the project's package %.12s…",
                       sweep->package.hex);
    }
    if (sweep->package_bytes > PACKAGE_BYTES_MAX) {
        return err_set(err, ERR_TOOBIG,
                       "the project's package has %" PRIu64 " bytes, limit %" PRIu64,
                       sweep->package_bytes, PACKAGE_BYTES_MAX);
    }
    return ERR_OK;
}

static void fetch_project(struct preparation *prep)
{
    static const struct package_ops ops = { .kind = "projects",
                                            .tree = TREE,
                                            .install = install,
                                            .is_intact = is_intact,
                                            .done = on_cached };
    const struct package_request request = { .ops = &ops,
                                             .label = "the project",
                                             .key = prep->sweep->package,
                                             .blob = prep->sweep->package,
                                             .blob_bytes = prep->sweep->package_bytes };
    struct err err = {};
    if (check_size(prep->sweep, &err) != ERR_OK) {
        prepare_done(prep, err.code, &err);
    } else {
        package_begin(prep, &request);
    }
}

static enum err_code look(const struct sweep_file *sweep, struct err *err)
{
    if (!fsx_is_dir(sweep->directory)) {
        return err_set(err, ERR_NOTFOUND,
                       "project folder '%s' is not there on this agent's machine",
                       sweep->directory);
    }
    /* A program's output directory is created when it is needed. */
    if (sweep->checkpoint_path != NULL && !sweep->spec->run.keeps_checkpoint_dir
        && !fsx_is_dir(sweep->checkpoint_path)) {
        return err_set(err, ERR_NOTFOUND,
                       "checkpoint folder '%s' is not there on this agent's machine",
                       sweep->checkpoint_path);
    }
    return ERR_OK;
}

/* An agent on the user's machine uses the original directory while that exists. A git
 * revision, an archive and a project that is frozen or restricted to `code` exist only
 * as a package. */
bool prepare_is_in_place(const struct preparation *prep)
{
    const struct sweep_file *sweep = prep->sweep;
    const struct project *project = &sweep->spec->project;
    bool is_folder = project->git == NULL && project->archive == NULL
                     && sweep->spec->code_len == 0 && !project->freeze;
    bool is_packaged =
        strstr(text_or(prep->preparer->packaged_sweep, ""), sweep->sweep_id) != NULL;
    return prep->preparer->in_place && is_folder && !is_packaged
           && fsx_is_dir(sweep->directory);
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
    struct err err = {};
    if (needs_package(prep)) {
        fetch_project(prep);
        return;
    }
    enum err_code code = look(prep->sweep, &err);
    prepared_set_root(prep->made, prep->sweep, prep->sweep->root);
    prepare_done(prep, code, &err);
}

const struct prepare_step prepare_project = { .name = "project",
                                              .begin = project_begin,
                                              .hurry = package_hurry };
