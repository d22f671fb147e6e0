/* SPDX-License-Identifier: Apache-2.0 */
/* file_status.c – the modes and times of a package's files, for another machine. */
#include "package/scan.h"

#include <fcntl.h>

#include "base/sys/fsx.h"

void file_status_print(const struct scan *scan, struct strbuf *out)
{
    for (size_t i = 0; i < scan->entries.len; i++) {
        const struct scan_entry *entry = &scan->entries.ptr[i];
        if (entry->kind == PACKAGE_FILE && entry->stat.st_mtim.tv_sec >= 0) {
            strbuf_addf(out, "%u %lld %ld %s", entry->stat.st_mode & 0777u,
                        (long long)entry->stat.st_mtim.tv_sec,
                        entry->stat.st_mtim.tv_nsec, entry->path);
            strbuf_add(out, "", 1);
        }
    }
}

/* The list comes with the package, whose links all stay inside it. */
static void apply_entry(int root, struct str entry)
{
    uint64_t numbers[3] = {};
    struct str word;
    struct stat status;
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        if (!str_split_next(&entry, ' ', &word)
            || num_parse_u64(word, &numbers[i]) != ERR_OK) {
            return;
        }
    }
    const struct timespec times[] = { { .tv_nsec = UTIME_OMIT },
                                      { (time_t)numbers[1], (long)numbers[2] } };
    if (str_is_inner_path(entry)
        && fstatat(root, entry.ptr, &status, AT_SYMLINK_NOFOLLOW) == 0
        && S_ISREG(status.st_mode)) {
        IGNORE_ERR(utimensat(root, entry.ptr, times, 0), "then it looks new");
        IGNORE_ERR(fchmodat(root, entry.ptr, (mode_t)(numbers[0] & 0555) | S_IRUSR, 0),
                   "some mounts have no modes");
    }
}

void file_status_apply(const char *package_dir)
{
    AUTO_FREE char *path = fsx_path_join(package_dir, FILE_STATUS_FILE);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(LEFT_OUT_BYTES_MAX);
    AUTO_FD int root = open(package_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    IGNORE_ERR(fsx_read_file(path, &text, NULL), "a package for this machine has none");
    struct str rest = str_from_n(strbuf_cstr(&text), text.len);
    for (struct str entry; root >= 0 && str_split_next(&rest, '\0', &entry);) {
        apply_entry(root, entry);
    }
}
