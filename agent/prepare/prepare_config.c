/* SPDX-License-Identifier: Apache-2.0 */
/* prepare_config.c – reads the base file of `config` once for all attempts of a
 * revision. Trials that were merged into different files are not comparable, so a file
 * that differs from the submitted one is taken from the package instead. Without one
 * the preparation fails, which pauses the sweep. */
#include "agent/prepare/prepare.h"

#include <sys/stat.h>

#include "base/sys/fsx.h"
#include "core/spec/spec_config.h"

enum err_code config_base_read(const char *project,
                               const char *path,
                               struct strbuf *bytes,
                               struct blob_hash *hash_out,
                               struct err *err)
{
    AUTO_FREE char *full = fsx_path_join(project, path);
    struct stat status;
    strbuf_init(bytes, YAML_BYTES_MAX);
    if (stat(full, &status) == 0 && !S_ISREG(status.st_mode)) {
        return err_set(err, ERR_INVALID, "the config file '%s' is not a regular file",
                       path);
    }
    enum err_code code = fsx_read_file(full, bytes, err);
    if (code == ERR_NOTFOUND) {
        return err_set(err, code, "the project has no config file '%s'", path);
    }
    if (code == ERR_OK) {
        blob_of_bytes(strbuf_cstr(bytes), bytes->len, hash_out);
    }
    return code;
}

bool config_base_is(const char *project, const char *path, const char *sha256)
{
    AUTO_STRBUF struct strbuf bytes = {};
    struct blob_hash hash;
    struct err err = {};
    return config_base_read(project, path, &bytes, &hash, &err) == ERR_OK
           && strcmp(hash.hex, sha256) == 0;
}

static enum err_code load(struct preparation *prep, struct err *err)
{
    const struct sweep_spec *spec = prep->sweep->spec;
    const struct config_spec *config = spec->config;
    struct prepared *made = prep->made;
    struct blob_hash hash;
    strbuf_fini(&made->config);
    enum err_code code =
        config_base_read(made->directory, config->path, &made->config, &hash, err);
    if (code == ERR_NOTFOUND && made->project.fd >= 0 && !prepare_is_in_place(prep)) {
        return err_set(
            err, code,
            "the project's package has no config file '%s'; it must be inside "
            "the project and not in .winnowignore",
            config->path);
    }
    if (config->sha256 != NULL
        && (code == ERR_NOTFOUND
            || (code == ERR_OK && strcmp(config->sha256, hash.hex) != 0))) {
        return err_set(
            err, ERR_STATE,
            "the config file '%s' has changed since the sweep started; restore "
            "it and resume, accept it with winnow edit %s FILE --resume, or "
            "start a new sweep with --new",
            config->path, spec->name);
    }
    return code;
}

static void config_begin(struct preparation *prep)
{
    struct err err = {};
    struct prepared *made = prep->made;
    enum err_code code = prep->sweep->spec->config != NULL ? load(prep, &err) : ERR_OK;
    /* The package was only needed for this file; it lacks the data that is ignored. */
    if (made->project.fd >= 0 && prepare_is_in_place(prep)) {
        cache_close(&made->project);
        made->project = (struct cache_entry){ .fd = -1 };
        left_out_fini(&made->left_out);
        prepared_set_root(made, prep->sweep, prep->sweep->root);
    }
    prepare_done(prep, code, &err);
}

const struct prepare_step prepare_config = { .name = "config", .begin = config_begin };
