/* SPDX-License-Identifier: Apache-2.0 */
/* artifact_plan.c – applies `artifacts` and `keep_files` to a manifest. */
#include "agent/files/artifact_plan.h"

#include <stdlib.h>

#include "base/glob.h"
#include "core/entry.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_config.h"
#include "core/work_files.h"

#define PARENT_NAME "__parent__/" /* an artifact's name cannot have ".." */

/* `path` starts in the working directory; NULL: it is outside that. */
static bool matches_pattern(const struct trial_manifest *manifest, const char *path)
{
    bool found = false;
    for (size_t i = 0; path != NULL && i < manifest->patterns.len && !found; i++) {
        found = glob_match(str_from(manifest->patterns.ptr[i]), str_from(path));
    }
    return found;
}

static bool is_config_or_output(const struct sweep_spec *spec, const char *path)
{
    bool found =
        spec->config != NULL && project_path_contains(spec->config->path, path);
    for (size_t i = 0; i < spec->outputs_len && !found; i++) {
        found = project_path_contains(spec->outputs[i].path, path);
    }
    return found;
}

/* GROUP_NR: it is no artifact. */
static enum artifact_group group_of(const struct trial_manifest *manifest,
                                    const struct sweep_spec *keeping,
                                    const struct trial_file *file)
{
    const char *path = project_path_from_workdir(manifest->workdir, file->name);
    bool is_storable = file->content != NULL || file->link != NULL;
    if (file->change == FILE_REMOVED || file->place == PLACE_OUTSIDE) {
        return GROUP_NR;
    }
    if (file->place == PLACE_CHECKPOINT) {
        return is_storable ? GROUP_CHECKPOINT : GROUP_NR;
    }
    if (file->place == PLACE_ARTIFACTS || matches_pattern(manifest, path)) {
        return GROUP_NAMED;
    }
    bool is_own = file->change == FILE_CREATED || file->change == FILE_REPLACED;
    return keeping != NULL && is_own && is_storable && !file->is_in_cache
                   && !is_config_or_output(keeping, path)
               ? GROUP_PROJECT
               : GROUP_NR;
}

static char *name_of(const struct trial_manifest *manifest,
                     const struct trial_file *file,
                     enum artifact_group group)
{
    static const char *const dirs[GROUP_NR] = { [GROUP_NAMED] = "",
                                                [GROUP_CHECKPOINT] =
                                                    CHECKPOINT_FILES_DIR "/",
                                                [GROUP_PROJECT] = WORK_FILES_DIR "/" };
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(SIZE_MAX / 2);
    const char *rest = group == GROUP_NAMED && file->place == PLACE_PROJECT
                           ? project_path_from_workdir(manifest->workdir, file->name)
                           : file->name;
    strbuf_adds(&name, dirs[group]);
    for (; group == GROUP_PROJECT && text_has_head(rest, "..", '/');
         rest += strlen("../")) {
        strbuf_adds(&name, PARENT_NAME);
    }
    strbuf_addf(&name, "%s%s", rest, file->link != NULL ? LINK_SUFFIX : "");
    return strbuf_take(&name);
}

/* Who names a link expects the content to be stored. */
static const char *fault_of(const struct planned_artifact *artifact)
{
    const struct trial_file *file = artifact->file;
    if (artifact->group == GROUP_NAMED && file->leaves_root) {
        return "is a symlink that points outside its directory, or to nothing";
    }
    return file->content == NULL && file->link == NULL
               ? "is not a regular file"
               : entry_name_fault(ENTRY_FILE, str_from(artifact->name));
}

static enum artifact_method method_of(const struct trial_file *file)
{
    /* Under another name, the user or the next trial could change the stored file. */
    if (file->content == NULL || file->has_other_names
        || (!file->is_temporary && file->place != PLACE_CHECKPOINT)) {
        return METHOD_COPY;
    }
    /* Another attempt may still resume from a checkpoint. */
    return file->is_link || file->place == PLACE_CHECKPOINT ? METHOD_HARD_LINK
                                                            : METHOD_MOVE;
}

static int in_order_of_work(const void *a, const void *b)
{
    const struct planned_artifact *x = a;
    const struct planned_artifact *y = b;
    if (x->method != y->method) {
        return x->method < y->method ? -1 : 1;
    }
    if (x->group != y->group) {
        return x->group < y->group ? -1 : 1;
    }
    return strcmp(x->name, y->name);
}

artifact_plan artifact_plan_make(const struct trial_manifest *manifest,
                                 const struct sweep_spec *keeping)
{
    artifact_plan plan = { 0 };
    struct map_str names = { 0 }; /* the first file with a name gets it */
    for (size_t i = 0; i < manifest->files.len; i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        enum artifact_group group = group_of(manifest, keeping, file);
        AUTO_FREE char *name =
            group != GROUP_NR ? name_of(manifest, file, group) : NULL;
        if (name != NULL && !map_str_has(&names, str_from(name))) {
            map_str_set(&names, str_from(name), NULL);
            struct planned_artifact artifact = { file, group, method_of(file),
                                                 .name = mem_take(&name) };
            artifact.fault = fault_of(&artifact);
            vec_push(&plan, artifact);
        }
    }
    map_str_fini(&names);
    if (plan.len > 0) {
        qsort(plan.ptr, plan.len, sizeof *plan.ptr, in_order_of_work);
    }
    return plan;
}

void artifact_plan_fini(artifact_plan *plan)
{
    vec_free_members(plan, name);
}
