/* SPDX-License-Identifier: Apache-2.0 */
/* package_collect.c – removes the packages and artifacts that the store does not name.
 * Owns nothing between calls. Knows: what the store names. Does not know: who calls it;
 * that nobody else writes the home is theirs to see to.
 *
 * A client brings a package before it submits the sweep that names it, so what came or
 * was asked for lately stays. */
#include "coordinator/files/packages.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/map.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/files/files.h"
#include "package/blob.h"
#include "store/staged.h"
#include "store/store.h"

/* Between bringing a package and naming it lies one request; a person may interrupt it.
 */
#define YOUNG_MS ((int64_t)60 * 60 * 1000)

struct collection {
    struct map_str named; /* hashes */
    bool dry_run;
    int64_t now_ms;
    uint64_t files, bytes;
};

static void note_named(void *ctx, const char *hash)
{
    struct collection *collection = ctx;
    map_str_set(&collection->named, str_from(hash), collection);
}

/* Also parts that nobody goes on with, and what a killed process left. */
static void look_at(struct collection *collection, int folder, const char *name)
{
    struct stat st;
    if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode)
        || map_str_has(&collection->named, str_from(name))
        || collection->now_ms - (int64_t)st.st_mtime * 1000 < YOUNG_MS) {
        return;
    }
    if (collection->dry_run || unlinkat(folder, name, 0) == 0) {
        collection->files++;
        collection->bytes += (uint64_t)st.st_size;
    }
}

static void look_in(struct collection *collection, const char *path)
{
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        const char *name = dir.name;
        if (name[0] == '.') {
            continue;
        }
        look_at(collection, dir.fd, name);
    }
}

/* Files lie one folder below; beside the folders only what a killed process left. */
static void look_through(struct collection *collection, const char *blobs)
{
    AUTO_DIR struct dir dir = dir_open(blobs);
    while (dir_next(&dir)) {
        const char *name = dir.name;
        if (name[0] == '.') {
            continue;
        }
        AUTO_FREE char *path = fsx_path_join(blobs, name);
        if (fsx_is_dir(path)) {
            look_in(collection, path);
        } else {
            look_at(collection, dir.fd, name);
        }
    }
}

static void look_through_received(struct collection *collection, const char *parent)
{
    AUTO_FREE char *received = fsx_path_join(parent, RECEIPTS_DIR);
    AUTO_DIR struct dir dir = dir_open(received);
    while (dir_next(&dir)) {
        if (dir.name[0] != '.') {
            AUTO_FREE char *path = fsx_path_join(received, dir.name);
            look_through(collection, path);
        }
    }
}

enum err_code
package_collect(const char *home, bool dry_run, json_t **answer_out, struct err *err)
{
    struct store_reader *reader = NULL;
    struct collection collection = { .dry_run = dry_run, .now_ms = clock_wall().ms };
    enum err_code code = store_reader_open(home, &reader, err);
    if (code != ERR_OK) {
        return code;
    }
    map_str_init(&collection.named);
    code = store_named_blobs(reader, note_named, &collection, err);
    if (code == ERR_OK) {
        struct artifact_collection gc = { .home = home,
                                          .reader = reader,
                                          .dry_run = dry_run,
                                          .before_ms = collection.now_ms - YOUNG_MS };
        artifact_files_tidy(home, &gc, &(struct blob_hashes){ .items = {} });
        AUTO_FREE char *blobs = fsx_path_join(home, BLOB_FOLDER);
        AUTO_FREE char *artifacts = artifact_files_dir(home);
        look_through(&collection, blobs);
        look_through_received(&collection, blobs);
        look_through_received(&collection, artifacts);
        struct staged_removal staged = staged_collect(reader, dry_run);
        *answer_out = json_object();
        json_put_i64(*answer_out, "files",
                     (int64_t)(collection.files + gc.files + staged.files));
        json_put_i64(*answer_out, "bytes",
                     (int64_t)(collection.bytes + gc.bytes + staged.bytes));
    }
    store_reader_close(reader);
    map_str_fini(&collection.named);
    return code;
}
