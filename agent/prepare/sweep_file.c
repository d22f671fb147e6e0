/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_file.c – the sweep's file as the coordinator sent it, ready for starting
 * trials.
 *
 * Owns: parsing, the working folder, compiled metric rules; shared by reference count.
 * Knows: where a project lies. Does not know attempts.
 *
 * Until projects are packaged the agent must see the project's folder itself. */
#include "agent/prepare/prepare.h"

#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "core/spec/sweep_spec.h"
#include "metrics/metric_line.h"

static enum err_code read_secrets(struct sweep_file *file, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < file->spec->secrets_len && code == ERR_OK; i++) {
        const char *name = file->spec->secrets[i];
        code = secret_mask_add(&file->secrets, name, environ_or(name, NULL), err);
    }
    return code;
}

static enum err_code sweep_file_load(struct sweep_file *file,
                                     const struct msg_sweep *message,
                                     const struct sampler_registry *samplers,
                                     const struct pruner_registry *pruners,
                                     struct err *err)
{
    const char *text = text_or(message->spec, "");
    struct sweep_spec_input input = { .text = text,
                                      .text_len = strlen(text),
                                      .source = text_or(message->name, "sweep"),
                                      .mlproject = message->mlproject,
                                      .mlproject_len =
                                          strlen(text_or(message->mlproject, "")),
                                      .mlproject_source = "MLproject",
                                      .samplers = samplers,
                                      .pruners = pruners,
                                      .command_optional =
                                          true, /* the coordinator has checked it */
                                      .rules = &message->rules };
    enum err_code code = sweep_spec_parse(&input, &file->spec, err);
    if (code != ERR_OK) {
        return code;
    }
    if (file->spec->command == NULL) {
        return err_set(err, ERR_INVALID, "the sweep has no command to run");
    }
    const char *path = text_or(file->spec->project.path, ".");
    file->root = strcmp(path, ".") == 0
                     ? mem_strdup(text_or(message->directory, "/"))
                     : fsx_path_join(text_or(message->directory, "/"), path);
    AUTO_FREE char *real = NULL;
    if (file->spec->project.workdir != NULL
        && fsx_real_path(file->root, &real, NULL) == ERR_OK) { /* no ".." in $PWD */
        mem_free(file->root);
        file->root = mem_take(&real);
    }
    file->directory = project_workdir(&file->spec->project, file->root);
    if (message->project != NULL
        && !blob_hash_parse(str_from(message->project), &file->package)) {
        return err_set(err, ERR_INVALID, "the project's package has a malformed name");
    }
    file->package_bytes = message->project_bytes;
    file->preload = message->preload;
    file->keeps_work_files = message->kept_bytes > 0;
    file->keeps_checkpoints = message->checkpoint_bytes > 0;
    file->created_ms = message->created_ms;
    if (file->spec->run.checkpoint == CHECKPOINT_PATH) {
        file->checkpoint_path = fsx_path_join(text_or(message->directory, "/"),
                                              file->spec->run.checkpoint_path);
    }
    code = metric_rules_create(file->spec->metrics, file->spec->metrics_len,
                               &file->rules, err);
    return code == ERR_OK ? metric_rules_add_log(file->rules, file->spec->log_rules,
                                                 file->spec->log_rules_len, err)
                          : code;
}

struct sweep_file *sweep_file_create(const struct msg_sweep *message,
                                     const struct sampler_registry *samplers,
                                     const struct pruner_registry *pruners)
{
    struct sweep_file *file = mem_alloc(sizeof *file);
    file->refs = 1;
    file->sweep = message->sweep;
    file->revision = message->revision;
    file->sweep_id = mem_strdup(text_or(message->sweep_id, ""));
    file->experiment = mem_strdup(message->experiment);
    file->experiment_id = mem_printf("%lld", (long long)message->experiment_id);
    file->experiment_location = mem_strdup(message->experiment_location);
    struct err err = {};
    if (sweep_file_load(file, message, samplers, pruners, &err) != ERR_OK
        || read_secrets(file, &err) != ERR_OK) {
        file->error = mem_strdup(err.msg);
    }
    return file;
}

enum err_code sweep_file_check(const struct sweep_file *file,
                               const struct prepared *prepared,
                               const double *x,
                               struct err *err)
{
    AUTO_STRBUF struct strbuf files = STRBUF_INIT(COMMAND_BYTES_MAX);
    AUTO_FREE char *unpackaged = project_workdir(
        &file->spec->project, text_or(prepared->left_out.directory, prepared->root));
    command_files(file->spec->command, file->spec->space, x, &files);
    for (size_t at = 0; at < files.len; at += strlen(files.ptr + at) + 1) {
        AUTO_FREE char *path = fsx_path_join(prepared->directory, files.ptr + at);
        AUTO_FREE char *original = fsx_path_join(unpackaged, files.ptr + at);
        if (!fsx_exists(path) && !fsx_exists(original)) {
            return err_set(err, ERR_NOTFOUND,
                           "no file '%s', which the trial's command needs", path);
        }
    }
    return ERR_OK;
}

uint64_t sweep_file_key(uint32_t sweep, uint32_t revision)
{
    return (uint64_t)sweep << 32 | revision;
}

void sweep_file_unref(struct sweep_file *file)
{
    if (file == NULL || --file->refs > 0) {
        return;
    }
    sweep_spec_destroy(file->spec);
    metric_rules_destroy(file->rules);
    secret_mask_fini(&file->secrets);
    mem_free(file->sweep_id);
    mem_free(file->experiment);
    mem_free(file->experiment_id);
    mem_free(file->experiment_location);
    mem_free(file->root);
    mem_free(file->directory);
    mem_free(file->checkpoint_path);
    mem_free(file->launcher);
    mem_free(file->error);
    mem_free(file);
}
