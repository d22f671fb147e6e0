/* SPDX-License-Identifier: Apache-2.0 */
/* package.h – lists, hashes and classifies the files of a project. */
#ifndef PACKAGE_PACKAGE_H
#define PACKAGE_PACKAGE_H

#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "base/base.h"
#include "base/warn.h"
#include "package/blob.h"

/* ---- data_hash.c: identifies inputs and outputs by their content, and stores them as
 * blobs. Blocking; any thread.
 *
 * The hash of a file is its SHA-256. The hash of a directory is the SHA-256 of
 * "directory\0" and, for each file and directory below it in the byte order of their
 * paths, "PATH\0HASH\0", where HASH is hexadecimal, empty for a directory, and preceded
 * by "x" for a file that its owner may execute. Symbolic links are followed. Other
 * modes, owners and times do not count. */

struct data_list;
struct hash_cache;

struct data_options {
    const char *cache_dir;     /* for remembered hashes; NULL: every file is read */
    bool package;              /* check the limits of a package, and compute `blob` */
    warn_fn *notify;           /* announces a long read; may be NULL */
    const atomic_bool *cancel; /* once set, the result is ERR_CLOSED; may be NULL */
};

struct data_version {
    struct blob_hash hash;
    struct blob_hash blob; /* a file's hash, or that of a directory's tar; may be "" */
    uint64_t blob_bytes;
    uint64_t bytes, files; /* of the content */
    bool is_directory;
};

/* `options` may be NULL. ERR_AGAIN: the data changed while it was read.
 * ERR_UNSUPPORTED: a pipe, socket or device. ERR_INVALID: a broken link or a loop.
 * ERR_TOOBIG: beyond the limits of a package. */
enum err_code data_hash(const char *path,
                        const struct data_options *options,
                        struct data_version *out,
                        struct err *err) MUST_USE;

/* Hashes and stores in one pass, so *out describes exactly the stored bytes. A
 * directory becomes a tar for package_unpack, which depends only on the directory's
 * hash. */
enum err_code data_store(const char *path,
                         const char *blob_dir,
                         struct data_version *out,
                         struct err *err) MUST_USE;

/* Fills in the hashes of files that the caller has listed after opening the cache. */
enum err_code data_hash_listed(struct data_list *list,
                               const struct hash_cache *cache,
                               struct err *err) MUST_USE;

/* ---- data_list.c: the files of an input or output, with what stat reports of them.
 * Blocking; any thread. */

/* A file with an equal stamp is taken to have equal content. Has no padding. */
struct file_stamp {
    uint64_t device, inode, size;
    uint64_t mtime_ns, ctime_ns;
};
struct file_stamp file_stamp_of(const struct stat *status);

struct data_entry {
    char *path; /* relative to `root`; "" for a root that is a file; owned */
    struct file_stamp stamp;
    struct blob_hash hash; /* "": a directory, or not known yet */
    bool is_directory, executable;
    uint32_t links;
    uint32_t parent; /* only while listing: index + 1, or 0 for the root */
};

struct data_list {
    const char *root;               /* borrowed */
    const atomic_bool *cancel;      /* borrowed; may be NULL */
    VEC(struct data_entry) entries; /* sorted by the bytes of their paths */
    uint64_t bytes, files;
    bool is_directory;
};

/* Lists list->root: a file, or everything below a directory, following symbolic links.
 * Takes one stat for each entry. */
enum err_code data_list_read(struct data_list *list, struct err *err) MUST_USE;
/* ERR_CLOSED once list->cancel is set. */
enum err_code data_list_check_cancel(const struct data_list *list,
                                     struct err *err) MUST_USE;
/* Takes `path`. */
void data_list_add(struct data_list *list, char *path, const struct stat *status);
/* The path of an entry including the root; owned. */
char *data_list_path(const struct data_list *list, const char *path) MUST_USE;
void data_list_fini(struct data_list *list);
#define AUTO_DATA_LIST CLEANUP(data_list_fini)

/* ---- entry_kind.c: recognises the entries of a project that are not its code.
 * Blocking.
 */

/* A virtual environment or a conda environment. */
bool entry_is_environment(const char *dir);
/* A home or an agent's work directory, under any name. */
bool entry_is_home(const char *dir);
/* Hidden files, caches, environments and homes, which are never a trial's results. */
bool entry_is_incidental(const char *path, bool is_dir);
/* Judged by the path alone, which is relative to the project. */
bool entry_is_saved_model(const char *path);

/* ---- hash_cache.c: remembers the hashes of files between commands. Nothing here
 * fails: a cache that is missing, damaged or read-only only costs time. Blocking; any
 * thread. */

/* The remembered hashes of one file or directory. */
struct hash_cache {
    char *path;          /* of the table; NULL: nothing is remembered */
    struct strbuf table; /* as it was read */
    uint64_t opened_ns;
    /* The package of the directory when its hash was `packed`; "": not known. */
    struct blob_hash packed, blob;
    uint64_t blob_bytes;
};

/* Call it before the files are listed. `cache_dir` may be NULL. `variant` distinguishes
 * different selections of files from one root. */
struct hash_cache
hash_cache_open(const char *cache_dir, const char *root, const char *variant) MUST_USE;
/* Fills in the hashes that are remembered. */
void hash_cache_recall(const struct hash_cache *cache, struct data_list *list);
/* Replaces the table by the hashes in `list`, except those of recently changed files.
 */
void hash_cache_save(const struct hash_cache *cache, const struct data_list *list);
void hash_cache_fini(struct hash_cache *cache);
#define AUTO_HASH_CACHE CLEANUP(hash_cache_fini)

/* ---- ignored_data.c: finds the entries of a project that git ignores, and tells data
 * that is too large to copy for each trial from the rest. Blocking. */

struct gitignore_file {
    char *dir; /* absolute */
    struct ignore *rules;
};

/* The cost of copying an entry. */
struct copy_cost {
    uint64_t value;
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

/* How a working copy gets an entry of the user's directory. */
enum entry_placement {
    ENTRY_COPIED,
    ENTRY_LINKED,
    ENTRY_SPLIT /* a large directory with saved models, whose entries are placed singly
                 */
};
/* `copied` starts at 0, and adds up the weight of the copied entries. */
enum entry_placement
ignored_data_place(const char *root, const char *path, uint64_t *copied);
void ignored_data_fini(struct ignored_data *data);

/* ---- left_out.c: the entries of the user's own directory that a package omits, and
 * that agents on the same file system add to each working copy.
 *
 * The package lists them in LEFT_OUT_FILE, which older agents ignore. It has strings
 * that end in NUL: the directory, then for each entry its kind followed by its path,
 * and its target. Blocking; any thread. */

#define LEFT_OUT_FILE      ".winnow/left-out"
#define LEFT_OUT_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* The values are stored. */
enum left_out_kind {
    LEFT_OUT_LINKED =
        'l',              /* a link that leaves the project, or a virtual environment */
    LEFT_OUT_LARGE = 'd', /* ignored, and linked: trials share it */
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
    const char *link, *hard_link; /* NULL: it is none */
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
