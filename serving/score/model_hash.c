/* SPDX-License-Identifier: Apache-2.0 */
/* model_hash.c – hashes a model's directory. Times and modes are left out, because they
 * differ each time that a registered version is downloaded. */
#include "serving/score/internal.h"

#include <sys/stat.h>

#include "base/sys/fsx.h"
#include "package/scan.h"

static bool is_output(const struct scan_entry *entry, const char *output)
{
    static const char *const suffixes[] = { "", WRITER_PART, WRITER_JOURNAL };
    for (size_t i = 0; i < ARRAY_LEN(suffixes); i++) {
        AUTO_FREE char *path = mem_printf("%s%s", output, suffixes[i]);
        struct stat file;
        if (stat(path, &file) == 0 && file.st_dev == entry->stat.st_dev
            && file.st_ino == entry->stat.st_ino) {
            return true;
        }
    }
    return false;
}

static enum err_code add_entry(struct blob_sum *sum,
                               const char *directory,
                               const struct scan_entry *entry,
                               struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(directory, entry->path);
    struct blob_hash content = { "" };
    uint64_t size = 0;
    enum err_code code =
        entry->kind == PACKAGE_FILE ? blob_of_file(path, &content, &size, err) : ERR_OK;
    const char *value = entry->kind == PACKAGE_LINK ? entry->target : content.hex;
    blob_sum_add(sum, entry->path, strlen(entry->path) + 1);
    blob_sum_add(sum, value, strlen(value) + 1);
    return code;
}

enum err_code model_hash(const char *directory,
                         const char *output,
                         struct blob_hash *out,
                         struct err *err)
{
    const struct package_limits any_size = { .bytes_max = UINT64_MAX };
    struct scan scan;
    enum err_code code = scan_folder(directory, &any_size, &scan, err);
    if (code != ERR_OK) {
        return code;
    }
    struct blob_sum *sum = blob_sum_create();
    for (size_t i = 0; i < scan.entries.len && code == ERR_OK; i++) {
        const struct scan_entry *entry = &scan.entries.ptr[i];
        if (entry->kind != PACKAGE_FOLDER && !is_output(entry, output)) {
            code = add_entry(sum, directory, entry, err);
        }
    }
    if (code == ERR_OK) {
        blob_sum_end(sum, out);
    }
    blob_sum_destroy(sum);
    scan_fini(&scan);
    return code;
}
