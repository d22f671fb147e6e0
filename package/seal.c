/* SPDX-License-Identifier: Apache-2.0 */
/* seal.c – see seal.h. Owns nothing. Knows the list that packages are made from
 * (scan.h). Does not know what the folder is for. */
#include "package/seal.h"

#include <inttypes.h>
#include <string.h>

#include "base/limits.h"
#include "base/strbuf.h"
#include "package/scan.h"

#define BLOCK_BYTES 512u /* of st_blocks, whatever the file system's are */

static void add_entry(struct blob_sum *sum, const struct scan_entry *entry)
{
    AUTO_STRBUF struct strbuf line =
        STRBUF_INIT(PACKAGE_PATH_MAX + PATH_BYTES_MAX + 256);
    const struct stat *stat = &entry->stat;
    strbuf_addf(&line, "%o %" PRIu64, (unsigned)stat->st_mode, entry->size);
    if (entry->kind == PACKAGE_FILE) { /* a folder's time changes with what may come */
        strbuf_addf(&line, " %lld.%ld", (long long)stat->st_mtim.tv_sec,
                    stat->st_mtim.tv_nsec);
    }
    strbuf_addf(&line, " %s", entry->target != NULL ? entry->target : "");
    blob_sum_add(sum, entry->path, strlen(entry->path) + 1);
    blob_sum_add(sum, line.ptr, line.len);
}

enum err_code package_seal(const char *folder,
                           struct blob_hash *seal_out,
                           uint64_t *bytes_out,
                           struct err *err)
{
    struct scan scan;
    enum err_code code = scan_folder(folder, NULL, &scan, err);
    if (code != ERR_OK) {
        return code;
    }
    struct blob_sum *sum = blob_sum_create();
    uint64_t bytes = 0;
    for (size_t i = 0; i < scan.entries.len; i++) {
        add_entry(sum, &scan.entries.ptr[i]);
        bytes += (uint64_t)scan.entries.ptr[i].stat.st_blocks * BLOCK_BYTES;
    }
    blob_sum_end(sum, seal_out);
    blob_sum_destroy(sum);
    scan_fini(&scan);
    *bytes_out = bytes;
    return ERR_OK;
}
