/* SPDX-License-Identifier: Apache-2.0 */
/* last_columns.c – declares the CSV columns that follow a row's params, metrics and
 * tags. Scripts select columns by position, so keep this order. */
#include "cli/io/listing.h"

#include "base/json_reader.h"
#include "core/gpu_share.h"
#include "core/matrix_tags.h"
#include "core/optuna_tags.h"
#include "core/project_tags.h"
#include "core/seed_tags.h"
#include "core/tracking/tracking.h"
#include "core/work_files.h"
#include "package/rules/model_choice.h"

/* For the rows that have the key `rows_with`; separated by spaces. */
static const struct {
    const char *rows_with, *columns;
} listings[] = {
    { "run_id", "node job unused_gpus children internal excluded exclusion_reason" },
    { "trials", "experiment_id experiment internal excluded" },
    { "importance", "important headline metric by_objective" },
    { "action", "request.replaces" },
    { "stage", "pinned_digest tags.winnow.check.baseline tags.winnow.check.passed "
               "tags.winnow.check.reference tags.winnow.importance tags." OUTPUT_TAG
               " tags.winnow.check.profiled tags.winnow.step.key checks" },
    { "trials", "starred size" },
    { "run_id", "study_number" },
    { "trials", "checkpoint_size" },
    { "run_id", "continues latest" },
};

/* Unless a user's run has the same column. */
static const char *const of_checks[] = { "metrics.precision", "metrics.recall",
                                         "metrics.roc_auc", "metrics.average_precision",
                                         "params.output" };

/* Of runs, in every listing and export. */
/* clang-format off */
static const char *const tags[] = {
    TAG_FILES_WRITTEN, TAG_FILES_DISCARDED, TAG_FILES_SHARED, "winnow.files.outdated_agent",
    "winnow.project.changed", "winnow.step.uncached", "winnow.project.changed_at",
    TAG_FILES_REPEATED, "winnow.files.reusable", TAG_FILES_STAGED, TAG_FILES_TRIMMED,
    TAG_FILES_REPLACED, TAG_FILES_LINKED, TAG_GPUS_UNASSIGNED, TAG_GPUS_FRACTION,
    TAG_CODE_VERSION, TAG_SEED, TAG_SEED_REMOVED, TAG_MATRIX_ORDER, TAG_MATRIX_MIXED,
    TAG_CODE_LIBRARIES, TAG_OPTUNA_EARLIER, TAG_FILES_CHANGED, TAG_SAVES_UNPROTECTED,
    TAG_SAVES_CUT, TAG_SAVES_UNUSED, TAG_FILES_DROPPED,
    TAG_FILES_REWRITTEN, TAG_FILES_OVERLAP, TAG_GPUS_SHARING,
};
/* clang-format on */

/* Moves the columns with this key, or with members of it, to the end. */
static void move_last(char **names, size_t len, const char *head, struct str tail)
{
    AUTO_FREE char *key = mem_printf("%s%.*s", head, STR_ARG(tail));
    size_t key_len = strlen(key);
    for (size_t c = 0, left = len; left > 0; left--) {
        char *name = names[c];
        if (strncmp(name, key, key_len) == 0
            && (name[key_len] == '\0' || name[key_len] == '.')) {
            memmove(names + c, names + c + 1, (len - c - 1) * sizeof *names);
            names[len - 1] = name;
        } else {
            c++;
        }
    }
}

void last_columns_move(
    char **names, size_t len, const json_t *row, users_column_fn *is_users, void *ctx)
{
    const char *const *all = (const char *const *)names;
    for (size_t i = 0; i < ARRAY_LEN(listings); i++) {
        struct str rest = str_from(listings[i].columns);
        struct str column = {};
        while (json_object_get(row, listings[i].rows_with) != nullptr
               && str_split_next(&rest, ' ', &column)) {
            move_last(names, len, "", column);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(of_checks); i++) {
        if (text_is_one_of(CHECK_PARAM, all, len) && !is_users(ctx, of_checks[i])) {
            move_last(names, len, "", str_from(of_checks[i]));
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(tags); i++) {
        move_last(names, len, "tags.", str_from(tags[i]));
    }
    if (!text_is_one_of("tags." TAG_OPTUNA_DIGEST, all, len)) { /* no copied study */
        move_last(names, len, "tags.", STR_LIT(TAG_OPTUNA_NUMBER));
    }
    const json_t *labels = json_object_get(row, "labels"); /* of a matrix */
    for (size_t i = 0; i < json_array_size(labels); i++) {
        const char *label = text_or(json_string_value(json_array_get(labels, i)), "");
        move_last(names, len, "params.", str_from(label));
    }
    if (json_object_get(row, "lifecycle_stage") != nullptr) {
        move_last(names, len, "", STR_LIT("repeat"));
        move_last(names, len, "", STR_LIT("repeat_failed"));
    }
    move_last(names, len, "tags.", STR_LIT(TAG_PROJECT_PRIVATE));
    move_last(names, len, "tags.", STR_LIT(TAG_SAVES_LEAD));
    if (json_object_get(row, "run_id") != nullptr
        && text_is_one_of("model.path", all, len)) {
        move_last(names, len, "", STR_LIT("model"));
    }
}
