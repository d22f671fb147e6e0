/* SPDX-License-Identifier: Apache-2.0 */
/* data_list.h – the files of an input or output, with what stat reports of them.
 * Blocking; any thread. */
#ifndef PACKAGE_DATA_LIST_H
#define PACKAGE_DATA_LIST_H

#include <stdatomic.h>
#include <sys/stat.h>

#include "base/vec.h"
#include "package/blob.h"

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

#endif
