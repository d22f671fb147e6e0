/* SPDX-License-Identifier: Apache-2.0 */
/* trial_manifest.h – the files that an attempt has created, changed or removed.
 *
 * What it was given is known in one of three ways. A working copy has a stamp for each
 * entry. Its own directories start empty. In the user's directory, it is everything
 * that is older than the attempt. The functions block, and run on any thread. */
#ifndef AGENT_FILES_TRIAL_MANIFEST_H
#define AGENT_FILES_TRIAL_MANIFEST_H

#include <sys/types.h>
#include <time.h>

#include "agent/engine/trial_file.h"

/* Starts zeroed, apart from the first three fields. */
struct trial_manifest {
    const char *workdir;        /* `project.workdir`; borrowed; may be NULL */
    VEC(const char *) patterns; /* of `artifacts`, which start there; borrowed */
    bool lists_directories;
    trial_files files;
    struct map_str by_path[PLACE_NR];
    struct map_str
        caches;     /* the directories that were checked; not NULL if it is one */
    struct err err; /* the first reason why it may be incomplete */
};

struct file_search {
    enum file_place place;
    enum file_change change;
    const char *dir, *name; /* what is searched, and its name; that may be NULL */
    const char *root;       /* outlives the manifest; NULL: `dir` does */
    struct timespec since;  /* older files were given */
    bool is_temporary;
    bool only_patterns;               /* enters only directories that they reach */
    size_t entries_max, siblings_max; /* 0: no limit */
};

/* Adds the files and links below a directory. Caches and environments in a project are
 * entered only as far as a pattern reaches into them. */
void manifest_add_tree(struct trial_manifest *manifest, struct file_search search);
/* The same if `dir` may also be a file or a link, or may have been removed. */
void manifest_add_entry(struct trial_manifest *manifest, struct file_search search);
/* Adds the files in the user's directory that the patterns may name. */
void manifest_add_matches(struct trial_manifest *manifest,
                          const char *work_dir,
                          struct timespec since);
/* An MLmodel that the attempt did not write says how to load the files that it wrote
 * beside it. If a pattern names all of that directory, this adds the rest. */
void manifest_add_models(struct trial_manifest *manifest, const char *work_dir);

struct write_scope {
    const char *project; /* real path of the user's directory */
    /* The agent's directory and the tree above the copy; or NULL. */
    const char *private_dirs[2];
};

/* Has the preloaded library log the changes of the attempt with this $WINNOW_TMP. */
void write_log_begin(const char *tmp_dir);
/* Adds them, apart from those to private files and those of tools, and ends the log. */
void manifest_add_logged(struct trial_manifest *manifest,
                         const char *tmp_dir,
                         const struct write_scope *scope);

/* Sets of real paths, without tools' files and those that were only updated. */
struct logged_paths {
    struct map_str written, read_back;
    struct map_str read; /* of others' new files: their size then, as int64_t */
};

/* Adds what the log has so far. False if there is no log. */
bool write_log_read(const char *tmp_dir, const char *project, struct logged_paths *out);
void logged_paths_fini(struct logged_paths *paths);

/* Copies the strings. If the path is listed already, returns that entry. */
struct trial_file *manifest_add_file(struct trial_manifest *manifest,
                                     enum file_place place,
                                     const char *path,
                                     const char *name,
                                     enum file_change change);
/* NULL: it is not listed. */
const struct trial_file *manifest_find(const struct trial_manifest *manifest,
                                       enum file_place place,
                                       const char *path);
/* Whether a directory in `rest`, the end of `path`, is a cache or an environment. */
bool manifest_is_in_cache(struct trial_manifest *manifest,
                          const char *path,
                          const char *rest);
/* Notes that an entry could not be read, unless `error` is 0 or says that it is gone.
 */
void manifest_note_error(struct trial_manifest *manifest, int error, const char *path);
/* Opens the content for reading; -1 and errno if that fails. */
int trial_file_open(const struct trial_file *file);
void trial_manifest_fini(struct trial_manifest *manifest);

#endif
