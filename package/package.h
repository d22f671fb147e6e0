/* SPDX-License-Identifier: Apache-2.0 */
/* package.h – classifies the files of a project, and reads its archive. */
#ifndef PACKAGE_PACKAGE_H
#define PACKAGE_PACKAGE_H

#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "base/base.h"
#include "base/warn.h"
#include "package/blob.h"
#include "package/rules/file_rules.h"

/* ---- entry_kind.c: recognises a project's entries that are not code. Blocking. */

/* A virtual environment, a conda environment, or pixi's directory of them. */
bool entry_is_environment(const char *dir);
/* A home or an agent's work directory, under any name. */
bool entry_is_home(const char *dir);
/* A home's database. Only SQLite may open it: closing it drops the process's locks. */
bool entry_is_database(const char *path);
/* Also environments and homes. They never hold a trial's results. */
bool entry_is_cache(const char *dir);

/* A directory's entries at all depths, found without reading their status. */
struct tree_census {
    size_t entries;  /* counting stops above DATASET_ENTRIES_MAX */
    bool has_source; /* code or config files; only with `stops_at_source` */
};
struct tree_census tree_census(const char *dir, bool stops_at_source);

/* ---- git_stand_in.c: a working copy's `.git`. It borrows the objects of the user's
 * repository, which no git command in the copy can change. Blocking. */

/* The directory with the HEAD of the working tree `top`. Owned. */
char *git_directory(const char *top) MUST_USE;
/* "COMMIT", then " REF" on a branch. Owned; NULL: there is no commit. */
char *git_head_read(const char *top) MUST_USE;
/* Zeroed: the repository as it is now. */
struct git_snapshot {
    const char *head;
    const char *cache_dir; /* keeps the index as it was first seen with that head */
};
/* Creates `dir`. If the repository cannot
 * be read, it stays empty, and still marks the project's root. */
void git_stand_in_make(const char *dir, const char *top, struct git_snapshot snapshot);

/* ---- project_ignore.c: the ignore files at a project's top and in its working
 * directory. Paths start at the top. Blocking. */

#define IGNORE_FILE ".winnowignore"

struct project_ignore {
    struct ignore *top, *inner; /* NULL: no such file */
    const char *workdir;        /* borrowed; may be NULL */
};

/* Call project_ignore_fini after a failure too. */
enum err_code project_ignore_read(const char *root,
                                  const char *workdir,
                                  struct project_ignore *out,
                                  struct err *err);
bool project_ignore_matches(const struct project_ignore *ignore,
                            const char *path,
                            bool is_dir);
void project_ignore_fini(struct project_ignore *ignore);

/* ---- ignored_data.c: finds the entries of a project that git ignores, and tells data
 * that is too large to copy for each trial from the rest. Blocking. */

struct gitignore_file {
    char *dir; /* absolute */
    struct ignore *rules;
};

/* The cost of copying an entry. */
struct copy_cost {
    uint64_t value;
    uint64_t bytes;
    size_t entries;
    bool has_model;
};

struct ignored_entry {
    char *path;  /* relative to the project */
    bool by_git; /* else by .winnowignore */
    bool is_small;
    struct copy_cost weight;
};

struct ignored_data {
    const char *root;                      /* the project's real path; borrowed */
    VEC(struct gitignore_file) gitignores; /* each after those of its parents */
    VEC(struct ignored_entry) entries;
    uint64_t small_weight; /* of all small entries so far */
};

/* Reads .gitignore of a directory of the project. For "", also those above it, up to
 * the top of the repository. */
void ignored_data_read_rules(struct ignored_data *data, const char *dir);
bool ignored_data_git_ignores(const struct ignored_data *data,
                              const char *path,
                              bool is_dir);
/* Sets is_small of the entries from this index on, the lightest first, as long as all
 * small ones together are quickly copied. */
void ignored_data_weigh(struct ignored_data *data, size_t from);

/* Up to SIZE_MANY. `copied` starts at 0, and adds up the weight of the small ones. */
enum entry_size entry_size_of(const char *root, const char *path, uint64_t *copied);
void ignored_data_fini(struct ignored_data *data);

/* Whether the file's name suggests that it holds keys. */
bool file_name_is_private(const char *path);
/* Whether it is a hidden directory that only its owner may read, such as .ssh. */
bool dir_is_private(const char *path, mode_t mode);
/* Whether the file is in such a directory, or has such a name and git ignores it. */
bool file_is_private(const char *root, const char *path);

/* ---- file_status.c: what a package for another machine has besides the files. Its
 * other entries stay independent of times, and older agents ignore these. */

#define PACKAGE_OWN_DIR ".winnow" /* may have a `.git` with the commit */
/* For each file "MODE SECONDS NANOSECONDS PATH" in decimal, and a NUL. */
#define FILE_STATUS_FILE PACKAGE_OWN_DIR "/status"

/* Gives the files of an unpacked package their times and modes, still read-only. */
void file_status_apply(const char *package_dir);

/* ---- left_out.c: the entries of the user's own directory that a package omits, and
 * that agents on the same file system add to each working copy.
 *
 * The package lists them in LEFT_OUT_FILE, which older agents ignore. It has strings
 * that end in NUL: the directory, then for each entry its kind followed by its path,
 * and its target. Blocking; any thread. */

#define LEFT_OUT_FILE      PACKAGE_OWN_DIR "/left-out"
#define LEFT_OUT_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* The values are stored. */
enum left_out_kind {
    LEFT_OUT_LINKED =
        'l',              /* a link that leaves the project, or a virtual environment */
    LEFT_OUT_LARGE = 'd', /* ignored, and linked: trials share it */
    LEFT_OUT_GIT = 'g',   /* `.git`, with its head as the target */
    LEFT_OUT_SMALL = 's'  /* ignored, and copied */
};

struct left_out_entry {
    enum left_out_kind kind;
    char *path;   /* relative to the directory */
    char *target; /* of a link that is not ignored, and so counts as code; else NULL */
};

/* Zeroed: nothing is left out. Owns all strings. */
struct left_out {
    char *directory; /* absolute */
    VEC(struct left_out_entry) entries;
    bool is_frozen; /* while packing: the list is stored even if it is empty */
    char *git_head; /* see git_head_read; NULL: not recorded */
};

/* Copies the strings. */
void left_out_add(struct left_out *list,
                  enum left_out_kind kind,
                  const char *path,
                  const char *target);
void left_out_sort(struct left_out *list);
/* The list must be sorted, and may be NULL. */
bool left_out_has(const struct left_out *list, const char *path);

void left_out_print(const struct left_out *list, struct strbuf *out);
/* Skips malformed entries. The result is sorted. */
struct left_out left_out_parse(struct str text);
/* The list of an unpacked package. */
struct left_out left_out_read(const char *package_dir);
void left_out_fini(struct left_out *list);

/* ---- tar_reader.c: iterates over a tar archive without unpacking it. Blocking. */

/* The strings are valid until the next call. */
struct tar_reader {
    struct archive *archive;
    const char *error;            /* NULL: none so far */
    const char *compression;      /* "", "+gzip" or "+zstd" */
    const char *path;             /* of the current member */
    const char *link, *hard_link; /* NULL: not such a link */
    mode_t mode;
};

/* Reads from the position of `fd`, which stays open. */
struct tar_reader tar_reader_open(int fd) MUST_USE;
/* False at the end or on an error. */
bool tar_reader_next(struct tar_reader *reader);
/* The current member's content, as read(2) returns it. */
ssize_t tar_reader_read(struct tar_reader *reader, void *bytes, size_t n);
void tar_reader_close(struct tar_reader *reader);
#define AUTO_TAR_READER CLEANUP(tar_reader_close)

#endif
