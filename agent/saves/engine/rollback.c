/* SPDX-License-Identifier: Apache-2.0 */
/* rollback.c – finds the files of a cut save. */
#include "agent/saves/engine/rollback.h"

/* ---- files by name ---- */

struct file_index {
    struct map_str names[PLACE_NR];
};

static void index_add(struct file_index *index, struct trial_file *file, size_t len)
{
    map_str_set(&index->names[file->place], str_from_n(file->name, len), file);
}

static struct file_index index_of(trial_files files)
{
    struct file_index index = {};
    for (size_t i = 0; i < files.len; i++) {
        index_add(&index, files.ptr[i], strlen(files.ptr[i]->name));
    }
    return index;
}

static void index_fini(struct file_index *index)
{
    for (size_t i = 0; i < PLACE_NR; i++) {
        map_str_fini(&index->names[i]);
    }
}

#define AUTO_INDEX CLEANUP(index_fini)

/* The entry for the first `len` bytes of the file's name. */
static struct trial_file *
index_find(const struct file_index *index, const struct trial_file *file, size_t len)
{
    return map_str_get(&index->names[file->place], str_from_n(file->name, len));
}

static struct trial_file *namesake(const struct file_index *index,
                                   const struct trial_file *file)
{
    return index_find(index, file, strlen(file->name));
}

/* The length of the name of the next directory above the file, from the top; 0: none.
 */
static size_t next_parent(const struct trial_file *file, size_t len)
{
    const char *end = strchr(file->name + len + (len > 0), '/');
    return end != NULL ? (size_t)(end - file->name) : 0;
}

static bool is_within(const struct file_index *index, const struct trial_file *file)
{
    size_t len = next_parent(file, 0);
    while (len > 0 && index_find(index, file, len) == NULL) {
        len = next_parent(file, len);
    }
    return len > 0 || namesake(index, file) != NULL;
}

static void add_file(trial_files *files, struct trial_file *file)
{
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(files, file);
}

/* ---- detecting ---- */

/* The base's version of a file; NULL: it has no complete one. */
static struct trial_file *complete_version(const struct file_index *base,
                                           const struct trial_file *file)
{
    struct trial_file *old = namesake(base, file);
    return old != NULL && !old->is_open && (old->is_link || old->content != NULL)
               ? old
               : NULL;
}

static bool stays_open(const struct file_index *base, const struct trial_file *file)
{
    const struct trial_file *old = namesake(base, file);
    return file->is_open && old != NULL && old->is_open;
}

static bool
is_cut(const struct file_index *base, const struct trial_file *file, bool is_paused)
{
    return file->is_open && trial_file_is_state(file) && !stays_open(base, file)
           && (!is_paused || path_is_model(file->name));
}

static bool differs(const struct trial_file *file, const struct trial_file *old)
{
    return old == NULL || file->is_open || file->modified_ns != old->modified_ns
           || file->size != old->size;
}

/* Of the models that were rewritten, the one that came last in the base; or NULL. */
static const struct trial_file *last_rewritten(const struct file_index *base,
                                               trial_files live)
{
    const struct trial_file *last = NULL;
    for (size_t i = 0; i < live.len; i++) {
        const struct trial_file *old = complete_version(base, live.ptr[i]);
        if (old != NULL && !old->is_link && trial_file_is_state(old)
            && path_is_model(old->name) && differs(live.ptr[i], old)
            && (last == NULL || old->modified_ns > namesake(base, last)->modified_ns)) {
            last = live.ptr[i];
        }
    }
    return last;
}

/* Whether the program ended between two files of a save: it has rewritten a model, but
 * not the files that followed it closely in the base. New files may replace those. */
static bool is_between_files(const struct file_index *base, trial_files live)
{
    const struct trial_file *model = last_rewritten(base, live);
    int64_t was_ns = model != NULL ? namesake(base, model)->modified_ns : 0;
    int64_t missing = 0;
    for (size_t i = 0; model != NULL && i < live.len; i++) {
        const struct trial_file *file = live.ptr[i];
        const struct trial_file *old = namesake(base, file);
        if (file->is_link || file->is_open || !trial_file_is_state(file)) {
            continue;
        }
        missing += !differs(file, old) && file->modified_ns >= was_ns
                   && file->modified_ns - SAME_SAVE_NS <= was_ns;
        missing -= old == NULL && file->modified_ns >= model->modified_ns
                   && !path_is_temporary(file->name);
    }
    return missing > 0;
}

struct cut find_cut(trial_files base, trial_files live, bool is_paused)
{
    AUTO_INDEX struct file_index index = index_of(base);
    struct cut cut = { .is_paused = is_paused };
    bool rewrites = !is_paused && is_between_files(&index, live);
    bool has_emptied = false;
    for (size_t i = 0; i < live.len; i++) {
        const struct trial_file *file = live.ptr[i];
        const struct trial_file *old = complete_version(&index, file);
        has_emptied |= is_cut(&index, file, false) && file->size == 0 && old != nullptr
                       && old->size > 0;
        if (is_cut(&index, file, is_paused)) {
            cut.scope = ROLLBACK_NEW_FILES;
            rewrites |= old != NULL;
        }
        cut.has_new_model |=
            !file->is_open && trial_file_is_model(file) && differs(file, old);
    }
    /* A save can begin just before the stop, whatever the name of its first file. */
    rewrites |= has_emptied && !cut.has_new_model;
    cut.scope = rewrites ? ROLLBACK_SAVE : cut.scope;
    return cut;
}

/* ---- undoing ---- */

struct comparison {
    struct file_index base, live;
    struct file_index unfinished; /* new entries that belong to the cut save */
    enum rollback_scope scope;
};

static void comparison_fini(struct comparison *comparison)
{
    index_fini(&comparison->base);
    index_fini(&comparison->live);
    index_fini(&comparison->unfinished);
}

static void add_unfinished(struct comparison *comparison, struct trial_file *file)
{
    for (size_t len = next_parent(file, 0); len > 0; len = next_parent(file, len)) {
        if (index_find(&comparison->base, file, len) == NULL
            && index_find(&comparison->live, file, len) != NULL) {
            index_add(&comparison->unfinished, file, len);
            return;
        }
    }
    if (path_is_model(file->name)) {
        index_add(&comparison->unfinished, file, strlen(file->name));
    }
}

static bool is_part_of_saves(const struct trial_file *file)
{
    return file->is_directory || trial_file_is_state(file)
           || (file->is_link && !path_is_log(file->name));
}

/* Returns what takes the live file's place; NULL: nothing. */
static struct trial_file *undo_file(const struct comparison *comparison,
                                    struct trial_file *file)
{
    struct trial_file *old = complete_version(&comparison->base, file);
    if (!is_part_of_saves(file) || stays_open(&comparison->base, file)) {
        return file;
    }
    bool undoes_all = comparison->scope == ROLLBACK_SAVE;
    if (namesake(&comparison->base, file) == NULL) {
        return undoes_all || is_within(&comparison->unfinished, file) ? NULL : file;
    }
    return undoes_all && old != NULL && !file->is_directory && differs(file, old)
               ? old
               : file;
}

/* Nothing is saved or restored through a link that has replaced a directory. */
static bool is_reachable(const struct file_index *live, const struct trial_file *file)
{
    for (size_t len = next_parent(file, 0); len > 0; len = next_parent(file, len)) {
        const struct trial_file *parent = index_find(live, file, len);
        if (parent != NULL && !parent->is_directory) {
            return false;
        }
    }
    return true;
}

void rollback_plan(trial_files base,
                   struct listing live,
                   struct cut cut,
                   struct rollback *out)
{
    CLEANUP(comparison_fini)
    struct comparison comparison = { index_of(base), index_of(live.files),
                                     .scope = cut.scope };
    /* Without an earlier save, nothing shows where this one began. */
    bool has_earlier_save = save_summary_of(base).digest != 0;
    for (size_t i = 0; i < live.files.len; i++) {
        if (cut.scope != ROLLBACK_NOTHING && has_earlier_save
            && is_cut(&comparison.base, live.files.ptr[i], cut.is_paused)) {
            add_unfinished(&comparison, live.files.ptr[i]);
        }
    }
    for (size_t i = 0; i < live.files.len; i++) {
        if (!is_reachable(&comparison.live, live.files.ptr[i])) {
            continue;
        }
        struct trial_file *file = undo_file(&comparison, live.files.ptr[i]);
        add_file(file != NULL ? &out->result : &out->removed,
                 file != NULL ? file : live.files.ptr[i]);
        if (file != NULL && file != live.files.ptr[i]) {
            add_file(&out->restored, file);
        }
    }
    for (size_t i = 0; i < base.len; i++) {
        bool returns = cut.scope != ROLLBACK_NOTHING && is_part_of_saves(base.ptr[i]);
        if ((returns || live.is_incomplete)
            && namesake(&comparison.live, base.ptr[i]) == NULL
            && is_reachable(&comparison.live, base.ptr[i])) {
            add_file(&out->result, base.ptr[i]);
            if (!live.is_incomplete) {
                add_file(&out->restored, base.ptr[i]);
            }
        }
    }
}

void rollback_fini(struct rollback *rollback)
{
    vec_fini(&rollback->removed);
    vec_fini(&rollback->restored);
    vec_fini(&rollback->result);
}

/* ---- after a failed start ---- */

/* The length of the first part of the file's name that the other one does not share. */
static size_t own_part(const struct trial_file *file, const struct trial_file *other)
{
    size_t len = next_parent(file, 0);
    while (len > 0 && strncmp(file->name, other->name, len + 1) == 0) {
        len = next_parent(file, len);
    }
    return len > 0 ? len : strlen(file->name);
}

trial_files files_without_cut(trial_files files)
{
    AUTO_INDEX struct file_index cut = {};
    struct map_str closed = {}; /* the newest with each base name */
    trial_files whole = {};
    for (size_t i = 0; i < files.len; i++) {
        struct str name = str_from(text_base_name(files.ptr[i]->name));
        const struct trial_file *known = map_str_get(&closed, name);
        if (!files.ptr[i]->is_open
            && (known == NULL || known->modified_ns < files.ptr[i]->modified_ns)) {
            map_str_set(&closed, name, files.ptr[i]);
        }
    }
    for (size_t i = 0; i < files.len; i++) {
        struct trial_file *file = files.ptr[i];
        if (file->is_open && trial_file_is_state(file)) {
            const struct trial_file *earlier =
                map_str_get(&closed, str_from(text_base_name(file->name)));
            index_add(&cut, file, own_part(file, earlier != NULL ? earlier : file));
        }
    }
    for (size_t i = 0; i < files.len; i++) {
        if (!is_within(&cut, files.ptr[i])) {
            add_file(&whole, files.ptr[i]);
        }
    }
    map_str_fini(&closed);
    return whole;
}
