/* SPDX-License-Identifier: Apache-2.0 */
/* classify.c – tells saves from logs, and finds the latest checkpoint. */
#include "agent/saves/engine/classify.h"

#include "base/glob.h"
#include "base/minmax.h"
#include "core/work_files.h"
#include "package/rules/model_choice.h"

#define RANK_MAX 3

static bool has_own_content(const struct trial_file *file)
{
    return file->content != NULL && file->change != FILE_UPDATED && !file->is_in_cache;
}

bool trial_file_is_state(const struct trial_file *file)
{
    return has_own_content(file) && !path_is_log(file->name);
}

bool trial_file_is_record(const struct trial_file *file)
{
    return has_own_content(file) && path_is_record(file->name);
}

static bool looks_like_model(const struct trial_file *file)
{
    return file->size >= STAGED_BYTES_MIN || path_is_model(file->name);
}

bool trial_file_is_model(const struct trial_file *file)
{
    return trial_file_is_state(file) && looks_like_model(file);
}

static void add_state(struct save_summary *summary, const struct trial_file *file)
{
    const uint64_t facts[] = { str_hash64(str_from(file->name)), file->place,
                               file->size, (uint64_t)file->modified_ns };
    uint64_t digest = str_hash64(str_from_n((const char *)facts, sizeof facts));
    bool is_model = looks_like_model(file);
    summary->work_bytes += file->size;
    summary->newest_ns = MAX_OF(summary->newest_ns, file->modified_ns);
    if (file->is_open) {
        summary->has_open = true;
        summary->open_models += is_model ? digest : 0;
        return;
    }
    summary->digest += digest;
    if (is_model) {
        summary->models += digest;
        summary->model_ns = MAX_OF(summary->model_ns, file->modified_ns);
    }
}

struct save_summary save_summary_of(trial_files files)
{
    struct save_summary summary = { .digest = 0 };
    for (size_t i = 0; i < files.len; i++) {
        const struct trial_file *file = files.ptr[i];
        if (file->is_link || !has_own_content(file)) {
            continue;
        }
        if (!path_is_log(file->name)) {
            add_state(&summary, file);
        } else if (trial_file_is_record(file)) {
            summary.record_bytes += file->size;
            summary.work_bytes += file->size;
        }
    }
    return summary;
}

uint64_t last_save_bytes(trial_files files)
{
    int64_t since_ns = save_summary_of(files).newest_ns - SAME_SAVE_NS;
    uint64_t bytes = 0;
    for (size_t i = 0; i < files.len; i++) {
        const struct trial_file *file = files.ptr[i];
        bool is_recent = file->modified_ns >= since_ns && !file->is_link;
        bytes += is_recent && trial_file_is_state(file) ? file->size : 0;
    }
    return bytes;
}

/* ---- the latest checkpoint ---- */

static bool ends_with_pattern(const char *path, const char *pattern)
{
    bool found = glob_match(str_from(pattern), str_from(path));
    for (const char *at = strchr(path, '/'); at != NULL && !found;
         at = strchr(at + 1, '/')) {
        found = glob_match(str_from(pattern), str_from(at + 1));
    }
    return found;
}

/* 0: it is none. The best model, an average and parts of the state are often saved
 * later. */
static int checkpoint_rank(const struct trial_file *file)
{
    const char *name = text_base_name(file->name);
    if (!trial_file_is_state(file) || !path_is_model(name) || path_is_temporary(name)
        || text_has_head(file->name, KEPT_MODEL_DIR, '/')
        || glob_match_any("*.txt *.png", name)) {
        return 0;
    }
    return glob_match_any("*best* ema* *[._-]ema* *optim* *sched*", name) ? 1
           : glob_match_any("*last* *latest* *checkpoint* *ckpt*", name)  ? RANK_MAX
                                                                          : 2;
}

static bool is_newer(const struct trial_file *a, const struct trial_file *b)
{
    return a->modified_ns != b->modified_ns ? a->modified_ns > b->modified_ns
                                            : path_is_later(a->name, b->name);
}

const struct trial_file *latest_checkpoint(trial_files files, const char *pattern)
{
    const struct trial_file *latest = NULL;
    int best = 0;
    for (size_t i = 0; i < files.len; i++) {
        const struct trial_file *file = files.ptr[i];
        int rank = pattern == NULL ? checkpoint_rank(file)
                                   : file->change != FILE_REMOVED
                                         && ends_with_pattern(file->name, pattern);
        rank += rank > 0 && !file->is_open ? RANK_MAX : 0;
        if (rank > best || (rank == best && latest != NULL && is_newer(file, latest))) {
            latest = file;
            best = rank;
        }
    }
    return latest;
}
