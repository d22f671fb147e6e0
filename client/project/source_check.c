/* SPDX-License-Identifier: Apache-2.0 */
/* source_check.c – checks that a trial still has files to pass on. */
#include "client/project/sources.h"

#include "base/json_reader.h"
#include "core/work_files.h"

enum err_code source_find_files(struct look *look,
                                const json_t *trial,
                                bool *were_deleted_out,
                                struct err *err)
{
    AUTO_JSON json_t *files = NULL;
    const json_t *tags = json_object_get(trial, "tags");
    const char *name = json_text(trial, "name");
    bool has_files = json_str(trial, "output_dir") != NULL;
    bool has_work_files = false;
    /* A later attempt has stored all its files again. */
    int64_t dropped = strtoll(json_text(tags, TAG_FILES_DROPPED), nullptr, 10);
    bool has_only_small = dropped > 0 && dropped >= json_int(trial, "attempts");
    if (look_ask(look, "artifacts", "run", json_text(trial, "run_id"), &files, err)
        != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        if (strcmp(json_text(file, "state"), "refused") == 0) {
            return err_set(err, ERR_STATE, "the files of %s are not stored: %s", name,
                           json_text(file, "cause"));
        }
        const char *path = json_text(file, "path");
        if (!has_only_small || !artifact_is_work_file(path)) {
            has_files |= artifact_is_passed_on(path);
            has_work_files |= artifact_is_work_file(path);
        }
    }
    bool were_deleted =
        json_str(tags, TAG_FILES_TRIMMED) != NULL
        || (!has_work_files
            && strtoull(json_text(tags, TAG_FILES_WRITTEN), NULL, 10) > 0);
    if (!has_files) {
        return err_set(
            err, ERR_STATE,
            "%s has no stored files, because %s; to take only its parameters, "
            "pass --from-scratch ('files: false')",
            name,
            were_deleted ? "only the best trials keep theirs (keep_files)"
                         : "it wrote none, or did not run in a copy of the project "
                           "(keep_files)");
    }
    *were_deleted_out = were_deleted;
    return ERR_OK;
}

enum err_code source_check_files(struct look *look,
                                 const json_t *trial,
                                 warn_fn *warn,
                                 struct err *err)
{
    bool were_deleted = false;
    if (source_find_files(look, trial, &were_deleted, err) != ERR_OK) {
        return err->code;
    }
    if (were_deleted && warn != NULL) {
        warn("warning: %s has lost files to better trials (keep_files), perhaps its "
             "model",
             json_text(trial, "name"));
    }
    return ERR_OK;
}
