/* SPDX-License-Identifier: Apache-2.0 */
/* source_files.c – reverses the names of agent/files/artifact_plan.c. */
#include "agent/saves/source_files.h"

#include "agent/saves/snapshot.h"
#include "base/glob.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "core/work_files.h"
#include "package/rules/model_choice.h"

/* Of the source's `artifacts`. */
static bool matches_pattern(const struct sweep_spec *spec, const char *path)
{
    const struct continue_spec *other = spec->continues;
    size_t len = other != NULL ? other->patterns.len : spec->artifacts_len;
    bool found = false;
    for (size_t i = 0; i < len && !found; i++) {
        const char *pattern =
            other != NULL ? other->patterns.ptr[i] : spec->artifacts[i].path;
        found = glob_match(str_from(pattern), str_from(path));
    }
    return found;
}

bool source_files_include(const struct sweep_spec *spec, const char *artifact)
{
    return artifact_is_passed_on(artifact)
           || (text_has_head(artifact, CONFIG_ARTIFACTS_DIR, '/')
               && matches_pattern(spec, artifact));
}

/* The file's name in its place; owned. */
static char *
locate(const struct sweep_spec *spec, const char *path, enum file_place *place_out)
{
    /* A program may take any entry of its checkpoint directory for a checkpoint. */
    if (text_has_head(path, CHECKPOINT_FILES_DIR "/" KEPT_MODEL_DIR, '/')) {
        *place_out = PLACE_ARTIFACTS;
        return mem_strdup(path + sizeof CHECKPOINT_FILES_DIR);
    }
    if (!artifact_is_work_file(path)) {
        bool is_matched = matches_pattern(spec, path);
        *place_out = is_matched ? PLACE_PROJECT : PLACE_ARTIFACTS;
        return is_matched && spec->project.workdir != NULL
                   ? fsx_path_join(spec->project.workdir, path)
                   : mem_strdup(path);
    }
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(SIZE_MAX / 2);
    *place_out =
        text_has_head(path, WORK_FILES_DIR, '/') ? PLACE_PROJECT : PLACE_CHECKPOINT;
    struct str rest = str_from(strchr(path, '/') + 1);
    while (*place_out == PLACE_PROJECT
           && str_starts(rest, STR_LIT(ARTIFACT_PARENT_NAME))) {
        strbuf_adds(&name, "../");
        rest = str_sub(rest, strlen(ARTIFACT_PARENT_NAME), SIZE_MAX);
    }
    strbuf_add_str(&name, rest);
    return strbuf_take(&name);
}

char *source_files_model(const struct sweep_spec *spec,
                         const struct trial_source *source,
                         enum file_place *place_out)
{
    if (source == nullptr || source->model == nullptr) {
        return nullptr;
    }
    /* Its files show where a directory goes. */
    AUTO_FREE char *inner = fsx_path_join(source->model, ".");
    bool is_top =
        strcmp(source->model, WORK_FILES_DIR) == 0
        || strcmp(source->model, CHECKPOINT_FILES_DIR) == 0
        || strcmp(source->model, CHECKPOINT_FILES_DIR "/" KEPT_MODEL_DIR) == 0;
    if (source->output_dir != nullptr
        && text_has_head(inner, source->output_dir, '/')) {
        const char *rest = source->model + strlen(source->output_dir);
        *place_out = PLACE_CHECKPOINT;
        return mem_strdup(rest[0] != '\0' ? rest + 1 : ".");
    }
    if (is_top
        || (!artifact_is_work_file(source->model)
            && !matches_pattern(spec, source->model) && matches_pattern(spec, inner))) {
        return locate(spec, inner, place_out);
    }
    return locate(spec, source->model, place_out);
}

static enum err_code add_artifact(const struct source_files *files,
                                  const json_t *artifact,
                                  struct trial_manifest *manifest,
                                  struct err *err)
{
    enum file_place place = PLACE_ARTIFACTS;
    const char *path = json_text(artifact, "path");
    AUTO_FREE char *name = locate(files->spec, path, &place);
    struct trial_file *file =
        manifest_add_file(manifest, place, path, name, FILE_CREATED);
    file->size = (uint64_t)json_int(artifact, "size");
    file->modified_ns = json_int(artifact, "time") * NS_PER_MS;
    file->content = mem_strdup(json_text(artifact, "content"));
    if (place == PLACE_ARTIFACTS || !str_ends(str_from(name), STR_LIT(LINK_SUFFIX))) {
        return ERR_OK;
    }
    AUTO_STRBUF struct strbuf target = STRBUF_INIT(PATH_BYTES_MAX);
    enum err_code code = fsx_read_file(file->content, &target, err);
    file->name[strlen(name) - strlen(LINK_SUFFIX)] = '\0';
    file->link = strbuf_take(&target);
    return code;
}

enum err_code source_files_snapshot(const struct source_files *files,
                                    const char *snapshot,
                                    struct err *err)
{
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = { .workdir = NULL };
    const char *output_dir = files->source->output_dir;
    if (output_dir != NULL && !fsx_is_dir(output_dir)) {
        return err_set(err, ERR_NOTFOUND, "its output directory '%s' is missing",
                       output_dir);
    }
    if (output_dir != NULL) {
        manifest_add_tree(
            &manifest,
            (struct file_search){ PLACE_CHECKPOINT, FILE_CREATED, .dir = output_dir });
    }
    for (size_t i = 0; i < manifest.files.len; i++) {
        AUTO_FREE char *below = mem_take(&manifest.files.ptr[i]->content);
        manifest.files.ptr[i]->content =
            below != NULL ? fsx_path_join(output_dir, below) : NULL;
    }
    enum err_code code = manifest.err.code != ERR_OK
                             ? err_set(err, manifest.err.code, "%s", manifest.err.msg)
                             : ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < json_array_size(files->artifacts); i++) {
        code = add_artifact(files, json_array_get(files->artifacts, i), &manifest, err);
    }
    if (code == ERR_OK && manifest.files.len == 0) {
        return err_set(err, ERR_NOTFOUND, "it has none any more");
    }
    return code == ERR_OK ? snapshot_assemble(snapshot, manifest.files, err) : code;
}
