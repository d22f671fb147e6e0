/* SPDX-License-Identifier: Apache-2.0 */
/* spec_config_file.c – reads the base file of `config` for the commands that take a
 * sweep file, ties the sweep to its content, and checks it. */
#include "client/project/spec_load.h"

#include "agent/prepare/prepare.h"
#include "base/sys/fsx.h"
#include "client/project/project.h"
#include "core/config/config.h"
#include "core/spec/spec_set.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

/* Copying more for each trial takes seconds. */
#define COPY_BYTES_QUIET_MAX ((uint64_t)256 * 1024 * 1024)
#define COPY_FILES_QUIET_MAX 10000

static enum err_code read_base(const struct spec_file *file,
                               const char *path,
                               struct strbuf *bytes,
                               struct blob_hash *hash_out,
                               struct err *err)
{
    AUTO_FREE char *full = fsx_path_join(file->project.folder, path);
    if (file->project.scratch != NULL && path[0] != '/' && fsx_exists(full)
        && !project_source_holds(&file->project, full)) {
        return err_set(err, ERR_INVALID, "the config file '%s' is outside the project",
                       path);
    }
    return config_base_read(file->project.folder, path, bytes, hash_out, err);
}

void spec_config_record_hash(struct spec_file *file)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_STRBUF struct strbuf bytes = {};
    AUTO_STRBUF struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
    struct blob_hash hash;
    if (strstr(file->text, "config") == NULL
        || yaml_parse(file->text, file->text_len, "", &root, NULL) != ERR_OK) {
        return;
    }
    const char *path = spec_config_path(root);
    if (path == NULL || read_base(file, path, &bytes, &hash, NULL) != ERR_OK) {
        return;
    }
    AUTO_FREE char *recorded = spec_config_hash(root);
    AUTO_FREE char *line = mem_printf("%s %s", hash.hex, path);
    file->config_changed = recorded != NULL && strcmp(recorded, hash.hex) != 0;
    json_emit_str(str_from(line), &value);
    if (recorded == NULL || file->config_changed) {
        IGNORE_ERR(spec_text_replace(&file->text, CONFIG_HASH_KEY, value.ptr, NULL),
                   "the text has been parsed");
        file->text_len = strlen(file->text);
    }
}

/* The command may name the original by a path that does not lead into the trial's copy.
 */
static enum err_code check_command(const struct spec_file *file,
                                   const struct sweep_spec *spec,
                                   struct err *err)
{
    AUTO_FREE char *folder = NULL;
    if (fsx_real_path(file->project.folder, &folder, NULL) != ERR_OK) {
        return ERR_OK;
    }
    AUTO_FREE char *original = fsx_path_join(folder, spec->config->path);
    for (size_t i = 0; i < command_words_len(spec->command); i++) {
        if (strstr(command_word(spec->command, i), original) != NULL) {
            return err_set(err, ERR_INVALID,
                           "%s: the command names '%s' by its absolute path, so trials "
                           "would read the original; write {config} instead",
                           file->source, spec->config->path);
        }
    }
    return ERR_OK;
}

static void warn_large_copy(const struct spec_file *file,
                            const struct sweep_spec *spec,
                            warn_fn *warn)
{
    AUTO_CODE_FILTER struct package_filter filter = code_filter(file, spec);
    const struct package_limits limits = { .filter = &filter,
                                           .bytes_max = COPY_BYTES_QUIET_MAX,
                                           .files_max = COPY_FILES_QUIET_MAX };
    struct package_info info;
    if (package_measure(file->project.folder, &limits, &info, NULL) == ERR_TOOBIG) {
        warn("each trial copies the project to replace '%s', and the project is large; "
             "list its data directories in .winnowignore, or pass {config} in the "
             "command",
             spec->config->path);
    }
}

enum err_code spec_config_check(const struct spec_file *file,
                                const struct sweep_spec *spec,
                                warn_fn *warn,
                                struct err *err)
{
    AUTO_STRBUF struct strbuf bytes = {};
    struct blob_hash hash;
    if (spec->config == NULL || spec->command == NULL || file->project.folder == NULL) {
        return ERR_OK;
    }
    const char *path = spec->config->path;
    enum err_code code = read_base(file, path, &bytes, &hash, err);
    if (code != ERR_OK) {
        return err != NULL ? err_wrap(err, "%s", file->source) : code;
    }
    if (file->config_changed && warn != NULL) {
        warn(
            "'%s' has changed since the earlier trials ran; new trials use it as it is "
            "now",
            path);
    }
    code = config_check(spec, strbuf_str(&bytes), warn, err);
    if (code != ERR_OK || !spec->project.needs_copy) {
        return code;
    }
    if (warn != NULL && spec->project.workdir == NULL) {
        warn_large_copy(file, spec, warn);
    }
    return check_command(file, spec, err);
}

enum err_code
spec_config_check_file(const struct spec_file *file, warn_fn *warn, struct err *err)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    const struct sweep_spec_input input = { .text = file->text,
                                            .text_len = file->text_len,
                                            .source = file->source,
                                            .mlproject = file->mlproject,
                                            .mlproject_len = file->mlproject_len,
                                            .mlproject_source = file->mlproject_source,
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all };
    return sweep_spec_parse(&input, &spec, NULL) == ERR_OK
               ? spec_config_check(file, spec, warn, err)
               : ERR_OK;
}

static bool
same_key(const struct yaml_node *a, const struct yaml_node *b, const char *key)
{
    const struct yaml_node *was = yaml_get(a, key);
    const struct yaml_node *is = yaml_get(b, key);
    return was == NULL || is == NULL ? was == is : yaml_equal(was, is);
}

enum err_code spec_config_check_edit(const char *before,
                                     char **text,
                                     const char *directory,
                                     warn_fn *warn,
                                     struct err *err)
{
    static const char *const keys[] = { "config", "space",   "command",
                                        "wandb",  "project", CONFIG_HASH_KEY };
    AUTO_YAML struct yaml_node *was = NULL;
    AUTO_YAML struct yaml_node *is = NULL;
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    bool same = true;
    if (yaml_parse(before, strlen(before), "", &was, NULL) != ERR_OK
        || yaml_parse(*text, strlen(*text), "", &is, NULL) != ERR_OK
        || spec_config_path(is) == NULL) {
        return ERR_OK;
    }
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        same = same && same_key(was, is, keys[i]);
    }
    enum err_code code =
        same ? ERR_OK : spec_file_from_text(*text, "sweep.yaml", directory, &file, err);
    if (same || code != ERR_OK) {
        return code;
    }
    /* Single keys do not renew the project, unless they name another one. */
    if (file.config_changed && same_key(was, is, "project")) {
        return err_set(
            err, ERR_STATE,
            "'%s' has changed since the sweep started; restore it, or accept "
            "it by passing the whole sweep file to winnow edit",
            spec_config_path(is));
    }
    code = spec_config_check_file(&file, warn, err);
    if (code == ERR_OK) {
        mem_free(*text);
        *text = mem_take(&file.text);
    }
    return code;
}
