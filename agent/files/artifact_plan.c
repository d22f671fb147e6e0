/* SPDX-License-Identifier: Apache-2.0 */
/* artifact_plan.c – applies `artifacts` and `keep_files` to a manifest. */
#include "agent/files/artifact_plan.h"

#include <stdlib.h>

#include "base/glob.h"
#include "core/entry.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_config.h"
#include "core/work_files.h"
#include "package/rules/entry_names.h"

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

static char *name_in(enum artifact_group group, const char *rest, bool is_link)
{
    static const char *const dirs[GROUP_NR] = { "", CHECKPOINT_FILES_DIR "/",
                                                WORK_FILES_DIR "/" };
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_adds(&name, dirs[group]);
    for (; group == GROUP_PROJECT && text_has_head(rest, "..", '/');
         rest += strlen("../")) {
        strbuf_adds(&name, ARTIFACT_PARENT_NAME);
    }
    strbuf_addf(&name, "%s%s", rest, is_link ? LINK_SUFFIX : "");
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

/* A link such as `best -> epoch1` must still lead to a model that a pattern has named.
 */
static bool has_directory_links(const struct trial_manifest *manifest)
{
    bool found = false;
    for (size_t i = 0; i < manifest->files.len && !found; i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        found = file->link != NULL && !file->leaves_root
                && path_kind_of(file->name) < NAME_SHARED;
    }
    return found;
}

artifact_plan artifact_plan_make(const struct trial_manifest *manifest,
                                 const struct sweep_spec *keeping)
{
    artifact_plan plan = {};
    struct map_str names = {}; /* the first file with a name gets it */
    bool leaves_links = keeping != NULL && has_directory_links(manifest);
    for (size_t i = 0; i < manifest->files.len; i++) {
        const struct trial_file *file = manifest->files.ptr[i];
        enum artifact_group group = group_of(manifest, keeping, file);
        bool is_matched = group == GROUP_NAMED && file->place == PLACE_PROJECT;
        const char *path = project_path_from_workdir(
            is_matched ? manifest->workdir : NULL, file->name);
        AUTO_FREE char *name =
            group != GROUP_NR ? name_in(group, path, file->link != NULL) : NULL;
        if (name == NULL || map_str_has(&names, str_from(name))) {
            continue;
        }
        map_str_set(&names, str_from(name), NULL);
        struct planned_artifact artifact = { file, group, method_of(file),
                                             mem_take(&name),
                                             .link = mem_strdup(file->link) };
        artifact.fault = fault_of(&artifact);
        vec_push(&plan, artifact);
        if (is_matched && leaves_links && artifact.fault == NULL) {
            char *at = name_in(GROUP_PROJECT, file->name, true);
            AUTO_FREE char *dir = mem_strndup(at, (size_t)(text_base_name(at) - at));
            struct planned_artifact link = { file, GROUP_PROJECT, METHOD_COPY, at,
                                             .link = project_path_relative(dir, path) };
            vec_push(&plan, link);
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
    for (size_t i = 0; i < plan->len; i++) {
        mem_free(plan->ptr[i].link);
    }
    vec_free_members(plan, name);
}
