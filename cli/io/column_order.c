/* SPDX-License-Identifier: Apache-2.0 */
/* column_order.c – lists the added columns, and moves them to the end. */
#include "cli/io/listing.h"

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "core/gpu_share.h"
#include "core/matrix_tags.h"
#include "core/optuna_tags.h"
#include "core/project_tags.h"
#include "core/seed_tags.h"
#include "core/tracking/tracking.h"
#include "core/work_files.h"

/* Each is added to the rows that have the key `rows_with`. Append new ones. */
static const struct {
    const char *rows_with, *key;
} added[] = {
    { "run_id", "node" },
    { "run_id", "job" },
    { "run_id", "unused_gpus" },
    { "run_id", "children" },
    { "run_id", "internal" },
    { "run_id", "excluded" },
    { "run_id", "exclusion_reason" },
    { "trials", "experiment_id" },
    { "trials", "experiment" },
    { "trials", "internal" },
    { "trials", "excluded" },
    { "importance", "important" },
    { "importance", "headline" },
    { "importance", "metric" },
    { "importance", "by_objective" },
    { "action", "request.replaces" },
    { "stage", "pinned_digest" },
    { "stage", "tags.winnow.check.baseline" },
    { "stage", "tags.winnow.check.passed" },
    { "stage", "tags.winnow.check.reference" },
    { "stage", "tags.winnow.importance" },
    { "stage", "tags." OUTPUT_TAG },
    { "stage", "tags.winnow.check.profiled" },
    { "stage", "tags.winnow.step.key" },
    { "stage", "checks" },
    { "trials", "starred" },
    { "trials", "size" },
    { "run_id", "study_number" },
    { "trials", "checkpoint_size" },
    { "run_id", "continues" },
    { "run_id", "latest" },
};

/* These were added to runs, in whichever list or export they appear. */
static const char *const added_tags[] = { "tags." TAG_FILES_WRITTEN,
                                          "tags." TAG_FILES_DISCARDED,
                                          "tags." TAG_FILES_SHARED,
                                          "tags." TAG_FILES_OUTDATED_AGENT,
                                          "tags.winnow.project.changed",
                                          "tags.winnow.step.uncached",
                                          "tags.winnow.project.changed_at",
                                          "tags." TAG_FILES_REPEATED,
                                          "tags." TAG_FILES_REUSABLE,
                                          "tags." TAG_FILES_STAGED,
                                          "tags." TAG_FILES_TRIMMED,
                                          "tags." TAG_FILES_REPLACED,
                                          "tags." TAG_FILES_LINKED,
                                          "tags." TAG_GPUS_UNASSIGNED,
                                          "tags." TAG_GPUS_FRACTION,
                                          "tags." TAG_CODE_VERSION,
                                          "tags." TAG_SEED,
                                          "tags." TAG_SEED_REMOVED,
                                          "tags." TAG_MATRIX_ORDER,
                                          "tags." TAG_MATRIX_MIXED,
                                          "tags." TAG_CODE_LIBRARIES,
                                          "tags." TAG_OPTUNA_EARLIER,
                                          "tags." TAG_FILES_CHANGED,
                                          "tags." TAG_SAVES_UNPROTECTED,
                                          "tags." TAG_SAVES_CUT,
                                          "tags." TAG_SAVES_UNUSED };

/* These were added to the trials of model checks, which have CHECK_PARAM. Users' runs
 * may have had the same columns, which then stay. */
static const char *const added_to_checks[] = { "metrics.precision", "metrics.recall",
                                               "metrics.roc_auc",
                                               "metrics.average_precision",
                                               "params.output" };
#define CHECK_PARAM "params.sha256"

/* Moves the columns with this key, or with members of it, to the end. */
static void move_last(char **names, size_t len, const char *key)
{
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

static void move_added_tags_last(char **names, size_t len)
{
    for (size_t i = 0; i < ARRAY_LEN(added_tags); i++) {
        move_last(names, len, added_tags[i]);
    }
    /* Copied studies have always had this column. */
    if (!text_is_one_of("tags." TAG_OPTUNA_DIGEST, (const char *const *)names, len)) {
        move_last(names, len, "tags." TAG_OPTUNA_NUMBER);
    }
}

/* Monitoring runs come last: they are new, and lack keys that trials have. */
json_t *column_order_rank_rows(const json_t *rows)
{
    json_t *ranked = json_array();
    AUTO_JSON json_t *last = json_array();
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        bool is_monitoring =
            json_flag(row, "internal") && strcmp(json_text(row, "kind"), "run") == 0;
        json_push(is_monitoring ? last : ranked, json_incref(row));
    }
    IGNORE_ERR(json_array_extend(ranked, last), "fails only without memory");
    return ranked;
}

static bool only_checks_have(const json_t *rows, const char *name)
{
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (output_value_at(row, name) != NULL) {
            if (output_value_at(row, CHECK_PARAM) == NULL) {
                return false;
            }
            is_found = true;
        }
    }
    return is_found;
}

/* The labels of a matrix were added to the params of its trials. */
static void move_labels_last(char **names, size_t len, const json_t *trial)
{
    const json_t *labels = json_object_get(trial, "labels");
    for (size_t i = 0; i < json_array_size(labels); i++) {
        AUTO_FREE char *name = mem_printf(
            "params.%s", text_or(json_string_value(json_array_get(labels, i)), ""));
        move_last(names, len, name);
    }
}

void column_order_fix(char **names, size_t len, const json_t *rows)
{
    for (size_t i = 0; i < ARRAY_LEN(added); i++) {
        if (json_object_get(json_array_get(rows, 0), added[i].rows_with) != NULL) {
            move_last(names, len, added[i].key);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(added_to_checks); i++) {
        if (only_checks_have(rows, added_to_checks[i])) {
            move_last(names, len, added_to_checks[i]);
        }
    }
    move_added_tags_last(names, len);
    move_labels_last(names, len, json_array_get(rows, 0));
    if (json_object_get(json_array_get(rows, 0), "lifecycle_stage") != NULL) {
        move_last(names, len, "repeat");
        move_last(names, len, "repeat_failed");
    }
}

void column_order_fix_export(char **names, size_t len, struct look *look)
{
    bool has_checks = text_is_one_of(CHECK_PARAM, (const char *const *)names, len);
    for (size_t i = 0; has_checks && i < ARRAY_LEN(added_to_checks); i++) {
        AUTO_FREE char *filter = mem_printf(
            "%s IS NOT NULL AND " CHECK_PARAM " IS NULL", added_to_checks[i]);
        AUTO_JSON json_t *args = json_object_with("filter", filter);
        AUTO_JSON json_t *others = NULL;
        json_put_i64(args, "max_results", 1);
        if (look_query(look, "search", args, &others, NULL) == ERR_OK
            && json_array_size(json_object_get(others, "runs")) == 0) {
            move_last(names, len, added_to_checks[i]);
        }
    }
    move_added_tags_last(names, len);
}
