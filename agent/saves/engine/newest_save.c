/* SPDX-License-Identifier: Apache-2.0 */
/* newest_save.c – finds the steps that an attempt has reported, but not saved. */
#include "agent/saves/engine/internal.h"

/* The coordinator renumbers steps that start again. */
static bool are_in_order(report_list reports)
{
    for (size_t i = 1; i < reports.len; i++) {
        if (reports.ptr[i].step < reports.ptr[i - 1].step) {
            return false;
        }
    }
    return true;
}

int64_t first_unsaved_step(trial_files files,
                           report_list reports,
                           int64_t since_ms,
                           struct save_lead lead)
{
    if (reports.len == 0 || !are_in_order(reports)) {
        return 0;
    }
    AUTO_VEC VEC(struct saved_file) saved = {};
    for (size_t i = 0; i < files.len; i++) {
        const struct trial_file *file = files.ptr[i];
        /* No program resumes from a kept model. */
        if (!file->is_open && !file->is_link && trial_file_is_state(file)
            && !text_has_head(file->name, KEPT_MODEL_DIR, '/')) {
            vec_push(&saved,
                     ((struct saved_file){ file->name, file->size,
                                           .time_ms = file->modified_ns / NS_PER_MS }));
        }
    }
    struct model_search search = { reports.ptr, reports.len,          saved.ptr,
                                   saved.len,   .since_ms = since_ms, .lead = lead };
    struct model_choice own = model_choose(&search);
    if (own.file == nullptr) {
        search.since_ms = 0;
        bool has_given_save = model_choose(&search).file != nullptr;
        return has_given_save ? reports.ptr[0].step : 0;
    }
    /* The pairing does not tell reports with the same value apart. */
    for (size_t i = 0; own.report != nullptr && i < reports.len; i++) {
        if (reports.ptr[i].step > own.report->step
            && reports.ptr[i].loss != own.report->loss) {
            return reports.ptr[i].step;
        }
    }
    return 0;
}
