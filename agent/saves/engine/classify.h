/* SPDX-License-Identifier: Apache-2.0 */
/* classify.h – what the names, sizes and times of a trial's files show about its saves.
 *
 * A log is never half of a save. Other files are state, and the large ones and those
 * with such a name are models. */
#ifndef AGENT_SAVES_ENGINE_CLASSIFY_H
#define AGENT_SAVES_ENGINE_CLASSIFY_H

#include "agent/engine/trial_file.h"
#include "base/times.h"
#include "package/rules/file_rules.h"

/* Files that are written closer together belong to one save. */
#define SAME_SAVE_MS 10000
#define SAME_SAVE_NS (SAME_SAVE_MS * NS_PER_MS)

bool trial_file_is_state(const struct trial_file *file);
bool trial_file_is_record(const struct trial_file *file);
bool trial_file_is_model(const struct trial_file *file);

/* The digests cover names, sizes and times, and are 0 without such files. */
struct save_summary {
    uint64_t digest, models; /* of closed files */
    uint64_t open_models;
    bool has_open;
    uint64_t record_bytes;
    uint64_t work_bytes;         /* of state and records */
    int64_t newest_ns, model_ns; /* the newest state, and the newest closed model */
};

struct save_summary save_summary_of(trial_files files);
/* An estimate of the space that the next save needs. */
uint64_t last_save_bytes(trial_files files);

/* The newest entry whose path ends with the pattern. Without one, the newest of the
 * files that look most like a checkpoint. Open files come last. NULL: there is none. */
const struct trial_file *latest_checkpoint(trial_files files, const char *pattern);

#endif
