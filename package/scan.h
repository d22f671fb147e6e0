/* SPDX-License-Identifier: Apache-2.0 */
/* scan.h – what a project's folder holds: the list that a package is made from, and
 * that a folder is compared by. Blocking; any thread. */
#ifndef PACKAGE_SCAN_H
#define PACKAGE_SCAN_H

#include <stdint.h>
#include <sys/stat.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/vec.h"
#include "package/pack.h"
#include "package/package.h"

enum package_kind {
    PACKAGE_FOLDER,
    PACKAGE_FILE,
    PACKAGE_LINK
};

struct scan_entry {
    char *path;   /* relative to the folder, any bytes but NUL; owned */
    char *target; /* of a link, else NULL; owned */
    enum package_kind kind;
    bool executable; /* a file its owner may execute */
    uint64_t size;   /* of a file, else 0 */
    struct stat stat;
};

struct scan {
    VEC(struct scan_entry)
    entries;                  /* by the bytes of their paths: parents come first */
    struct left_out left_out; /* sorted */
    uint64_t content_bytes;
    int root; /* the folder, open */
};

/* The limits with nothing left 0; NULL is allowed. */
struct package_limits package_limits_filled(const struct package_limits *limits);

/* Lists the folder, without what is left out (package/ignore.h). Errors are
 * those of package_pack. Limits are those of package_pack. */
enum err_code scan_folder(const char *folder,
                          const struct package_limits *limits,
                          struct scan *scan_out,
                          struct err *err);
/* Once, for one that was given. */
void scan_fini(struct scan *scan);

/* The content of FILE_STATUS_FILE. */
void file_status_print(const struct scan *scan, struct strbuf *out);

/* The order of a package: by bytes, but what a folder holds follows it directly. */
int scan_path_cmp(const char *a, const char *b);

/* True when the file is as it was listed. */
bool scan_is_same(const struct scan_entry *entry, const struct stat *now);

#endif
