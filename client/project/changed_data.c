/* SPDX-License-Identifier: Apache-2.0 */
/* changed_data.c – finds the data that was changed after a sweep's last trial.
 *
 * Trials cannot have written it then, but a run by hand or a killed attempt may have.
 * So only what the code names counts, and of that only what looks like an input. */
#include "client/project/changed_data.h"

#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/spec/project_path.h"
#include "package/show.h"

/* The search must not delay a command for long. */
#define ENTRIES_MAX   50000
#define SIBLINGS_MAX  2000
#define RENAME_MS_MAX 10

static int64_t ms_of(struct timespec time)
{
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static bool has_word(const char *path, const char *words)
{
    bool found = false;
    for (const char *at = path; *at != '\0' && !found; at += *at != '\0') {
        AUTO_FREE char *word = mem_strndup(at, strcspn(at, "/._- 0123456789"));
        at += strlen(word);
        found = word[0] != '\0' && str_list_has(str_from(words), ' ', word);
    }
    return found;
}

static bool is_input(const struct data_search *search, const char *path)
{
    enum file_role role = file_role_of(path, false);
    if (role == ROLE_CODE || role == ROLE_LOG || role == ROLE_MODEL
        || has_word(path,
                    "out output outputs result results runs log logs metrics history "
                    "scores pred preds predictions submission best cache")) {
        return false;
    }
    /* A program lists a directory, or puts the names of its files together. */
    AUTO_FREE char *top = mem_strndup(path, strcspn(path, "/"));
    if (has_word(top, "data dataset datasets input inputs")) {
        return code_use_names(search->use, top);
    }
    return role != ROLE_CONFIG && role != ROLE_DATABASE
           && code_use_names(search->use, path)
           && (file_is_table(path)
                   ? search->writes_elsewhere
                         || has_word(path, "data train val valid test")
                   : search->writes_elsewhere && file_is_text_input(path));
}

/* Working copies change the ctime by their links, so that counts only if a rename
 * changed the directory at the same time. */
static bool is_later(const struct walk *walk, int64_t since_ms)
{
    AUTO_FREE char *dir =
        mem_strndup(walk->path, (size_t)(text_base_name(walk->path) - walk->path));
    int64_t change_ms = ms_of(walk->status.st_ctim);
    struct stat parent;
    return change_ms > since_ms
           && (ms_of(walk->status.st_mtim) > since_ms
               || (stat(dir, &parent) == 0
                   && ms_of(parent.st_mtim) >= change_ms - RENAME_MS_MAX));
}

static bool is_as_packaged(const struct data_search *search, const struct walk *walk)
{
    for (size_t i = 0; i < search->manifest->entries.len; i++) {
        const struct manifest_entry *entry = &search->manifest->entries.ptr[i];
        struct blob_hash hash;
        uint64_t size = 0;
        if (strcmp(entry->path, walk->relative) == 0) {
            return entry->size == (uint64_t)walk->status.st_size
                   && blob_of_file(walk->path, &hash, &size, nullptr) == ERR_OK
                   && blob_hash_eq(&hash, &entry->hash);
        }
    }
    return false;
}

/* Without a package, only its time shows that a module was edited. */
static bool is_module(const struct data_search *search, const char *path)
{
    return search->manifest->entries.len == 0 && file_is_script(path)
           && code_use_covers(search->use, path);
}

void changed_data_find(const struct data_search *search, json_t *changed)
{
    AUTO_WALK struct walk walk = walk_open(search->root);
    for (size_t count = 0; count < ENTRIES_MAX && walk_next(&walk); count++) {
        const char *path = text_or(
            project_path_from_workdir(search->workdir, walk.relative), walk.relative);
        if (walk.index >= SIBLINGS_MAX) {
            walk_skip_siblings(&walk);
        }
        if (name_kind_of(walk.name, true) != NAME_ORDINARY
            || (S_ISDIR(walk.status.st_mode) && entry_is_cache(walk.path))) {
            walk_prune(&walk);
        } else if (S_ISREG(walk.status.st_mode) && is_later(&walk, search->since_ms)
                   && (is_input(search, path) || is_module(search, walk.relative))
                   && !is_as_packaged(search, &walk)) {
            json_put_bool(changed, show_path(walk.relative).text, true);
        }
    }
}
