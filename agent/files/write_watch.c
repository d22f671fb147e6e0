/* SPDX-License-Identifier: Apache-2.0 */
/* write_watch.c – chooses the trials to watch, and scans a directory after them. */
#include "agent/files/write_watch.h"

#include "agent/process/directories.h"
#include "base/glob.h"
#include "base/num.h"
#include "base/sys/fsx.h"
#include "base/times.h"
#include "core/ids.h"
#include "package/rules/file_rules.h"

/* These bound the cost for a whole sweep, whatever the directory holds. */
#define TRIALS_WATCHED 512
#define TRIALS_LOGGED  64 /* if most are pruned or fail before they save */
#define SWEEPS_MAX     256
#define ENTRIES_MAX    4096
#define SIBLINGS_MAX   256
#define FILES_MAX      512

#define DRIVER_BYTES_MAX (1 << 20)

/* Users edit sources during a sweep. Checkpoint directories are named after their
 * sweep, and each trial has its own below. */
static bool may_collide(const char *name)
{
    struct str rest = str_from(name);
    bool has_id = false;
    for (struct str part; !has_id && str_split_next(&rest, '/', &part);) {
        AUTO_FREE char *dir = mem_strndup(part.ptr, part.len);
        has_id = run_id_is_valid(dir);
    }
    return !has_id && path_kind_of(name) < NAME_SHARED && !file_is_script(name)
           && !glob_match_any("*.md *.yaml *.yml", text_base_name(name));
}

/* Reads the times after the file's, because a callback may start at any moment. Uses
 * the time of the last status change, which copying and renaming set too. */
static bool was_written_by_callback(const char *path, const char *callback_times)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(DRIVER_BYTES_MAX);
    struct stat status;
    if (callback_times[0] == '\0' || stat(path, &status) != 0
        || fsx_read_file(callback_times, &text, NULL) != ERR_OK) {
        return false;
    }
    int64_t changed = status.st_ctim.tv_sec * 1000 + status.st_ctim.tv_nsec / NS_PER_MS;
    bool is_within = false;
    struct str rest = strbuf_str(&text);
    for (struct str line; str_split_next(&rest, '\n', &line);) {
        int64_t event = 0;
        if (num_parse_i64(line, &event) == ERR_OK && -changed < event
            && event <= changed) {
            is_within = event > 0;
        }
    }
    return is_within;
}

static bool has_line(struct str text, const char *wanted)
{
    for (struct str line; str_split_next(&text, '\n', &line);) {
        if (str_eq_c(line, wanted)) {
            return true;
        }
    }
    return false;
}

void write_scan_run(struct trial_writes *writes,
                    const char *path,
                    const char *callback_times,
                    const char *checked_files)
{
    CLEANUP(trial_manifest_fini) struct trial_manifest all = { .workdir = NULL };
    manifest_add_tree(&all, (struct file_search){ PLACE_PROJECT, FILE_REPLACED, path,
                                                  .since = writes->scan_since,
                                                  .entries_max = ENTRIES_MAX,
                                                  .siblings_max = SIBLINGS_MAX });
    AUTO_STRBUF struct strbuf checked = STRBUF_INIT(DRIVER_BYTES_MAX);
    bool has_list = fsx_read_file(checked_files, &checked, NULL) == ERR_OK;
    for (size_t i = 0;
         i < all.files.len && map_str_len(&writes->scanned.by_name) < FILES_MAX; i++) {
        const struct trial_file *file = all.files.ptr[i];
        if (!file->is_link && may_collide(file->name)
            && !(has_list && has_line(strbuf_str(&checked), file->path))
            && !was_written_by_callback(file->path, callback_times)) {
            file_versions_add(&writes->scanned, file->path, file->path);
        }
    }
}

bool write_watch_trial_started(struct write_watch *watch, struct timespec now)
{
    if (watch->since.tv_sec == 0) {
        watch->since = now;
    }
    return watch->trials < FIRST_SCANS && watch->ended < TRIALS_LOGGED;
}

bool write_watch_trial_finished(struct write_watch *watch, struct trial_writes *writes)
{
    size_t trials = ++watch->trials;
    /* Trials that start together also end together, and leave one version of a file. */
    bool is_due = trials <= FIRST_SCANS || (trials & (trials - 1)) == 0;
    if (watch->since.tv_sec == 0 || watch->has_reported || !is_due
        || trials > TRIALS_WATCHED) {
        return false;
    }
    writes->scan_since = watch->since;
    writes->scanned = (struct file_versions){ (uint32_t)trials, .is_scan = true };
    return true;
}

void trial_writes_fini(struct trial_writes *writes)
{
    file_versions_fini(&writes->scanned);
    file_versions_fini(&writes->shared);
    file_versions_fini(&writes->created);
}

struct write_watch *write_watch_of(struct map_u64 *watches, uint32_t sweep)
{
    struct write_watch *watch = map_u64_get(watches, sweep);
    if (watch == NULL) {
        if (map_u64_len(watches) == SWEEPS_MAX) {
            write_watches_fini(watches); /* nearly all of them have ended */
        }
        watch = mem_alloc(sizeof *watch);
        map_u64_set(watches, sweep, watch);
    }
    return watch;
}

const char *write_watches_overlap(const struct map_u64 *watches,
                                  uint32_t sweep,
                                  const struct file_versions *set,
                                  struct timespec since)
{
    uint64_t other = 0;
    void *watch = NULL;
    for (size_t at = 0; map_u64_next(watches, &at, &other, &watch);) {
        const char *path = NULL;
        for (size_t i = 0;
             other != sweep && map_str_next(&set->by_name, &i, &path, NULL);) {
            const struct file_version *theirs = map_str_get(
                &((struct write_watch *)watch)->shared.by_name, str_from(path));
            if (theirs != NULL && !timespec_is_before(theirs->modified, since)) {
                return path;
            }
        }
    }
    return NULL;
}

void write_watches_fini(struct map_u64 *watches)
{
    void *item = NULL;
    for (size_t at = 0; map_u64_next(watches, &at, NULL, &item);) {
        struct write_watch *watch = item;
        file_versions_fini(&watch->scanned);
        file_versions_fini(&watch->shared);
        file_versions_fini(&watch->created);
        mem_free(watch);
    }
    map_u64_fini(watches);
}
