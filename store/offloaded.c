/* SPDX-License-Identifier: Apache-2.0 */
/* offloaded.c – maintains HOME/bucket, except for the files of store/s3/parts.c. */
#include "store/offloaded.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "store/shared_home.h"

#define ADDRESS_BYTES_MAX ((size_t)4096)

char *offloaded_dir(const char *home)
{
    return fsx_path_join(home, "bucket");
}

static char *address_path(const char *home)
{
    return mem_printf("%s/bucket/address", home);
}

static char *link_path(const char *home, const char *hex)
{
    return mem_printf("%s/bucket/away/%.2s/%s", home, hex, hex);
}

static char *gone_path(const char *home, const char *hex)
{
    return mem_printf("%s/bucket/gone/%s", home, hex);
}

/* Line number `at` of the file with the address; owned; NULL: there is no such line. */
static char *address_line(const char *home, size_t at)
{
    AUTO_FREE char *path = address_path(home);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ADDRESS_BYTES_MAX);
    struct str line;
    if (fsx_read_file(path, &text, NULL) != ERR_OK) {
        return NULL;
    }
    struct str rest = strbuf_str(&text);
    for (size_t i = 0; str_split_next(&rest, '\n', &line); i++) {
        line = str_trim(line);
        if (i == at && line.len > 0) {
            return mem_strndup(line.ptr, line.len);
        }
    }
    return NULL;
}

char *offloaded_address(const char *home)
{
    return address_line(home, 0);
}

char *offloaded_server(const char *home)
{
    char *line = address_line(home, 1);
    return line != NULL ? line : mem_strdup("");
}

enum err_code offloaded_set_address(const char *home,
                                    const char *address,
                                    const char *server,
                                    struct err *err)
{
    AUTO_FREE char *path = address_path(home);
    AUTO_FREE char *gone = mem_printf("%s/bucket/gone", home);
    AUTO_FREE char *lines = mem_printf("%s\n%s\n", address, server);
    enum err_code code = fsx_mkdirs(gone, 0700, err);
    return code == ERR_OK ? fsx_write_atomic(path, lines, strlen(lines), 0600, err)
                          : code;
}

/* ---- links ---- */

static bool read_link(const char *path, struct offloaded *out)
{
    char text[PATH_MAX];
    struct offloaded offloaded = { .size = 0 };
    ssize_t n = readlink(path, text, sizeof text);
    struct str whole = str_from_n(text, n > 0 ? (size_t)n : 0);
    size_t slash = str_chr(whole, '/');
    if (slash + 1 != sizeof offloaded.folder
        || num_parse_u64(str_sub(whole, slash + 1, whole.len), &offloaded.size)
               != ERR_OK) {
        return false;
    }
    memcpy(offloaded.folder, text, slash);
    if (out != NULL) {
        *out = offloaded;
    }
    return true;
}

static enum err_code
write_link(const char *path, const struct offloaded *offloaded, struct err *err)
{
    AUTO_FREE char *text =
        mem_printf("%s/%llu", offloaded->folder, (unsigned long long)offloaded->size);
    AUTO_FREE char *folder = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    enum err_code code = fsx_mkdirs(folder, 0700, err);
    if (code == ERR_OK && symlink(text, path) != 0 && errno != EEXIST) {
        code = err_set_errno(err, errno, "cannot create '%s'", path);
    }
    return code == ERR_OK ? fsx_sync_parent(path, err) : code;
}

bool offloaded_find(const char *home, const char *hex, struct offloaded *out)
{
    AUTO_FREE char *path = link_path(home, hex);
    return read_link(path, out);
}

/* Only threads of the home's writer take the lock, and a shared file system may have
 * none. Owned; NULL: there is no bucket. */
static char *lock_path(const char *home)
{
    AUTO_HOLDER struct holder holder = { .state = HOLDER_NONE };
    AUTO_FREE char *dir = offloaded_dir(home);
    if (!fsx_exists(dir)) {
        return NULL;
    }
    bool is_local = home_is_shared(home) && home_holder(home, &holder, NULL) == ERR_OK
                    && holder.work_dir != NULL;
    return is_local ? fsx_path_join(holder.work_dir, "bucket-lock")
                    : fsx_path_join(dir, "lock");
}

int offloaded_lock(const char *home)
{
    AUTO_FREE char *path = lock_path(home);
    int fd =
        path == NULL ? -1 : open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    while (fd >= 0 && flock(fd, LOCK_EX) != 0) {
        if (errno != EINTR) {
            fsx_fd_cleanup(&fd);
            return -1;
        }
    }
    return fd;
}

enum err_code offloaded_put(const char *home,
                            const char *hex,
                            const struct offloaded *offloaded,
                            struct err *err)
{
    AUTO_FREE char *path = link_path(home, hex);
    AUTO_FREE char *gone = gone_path(home, hex);
    enum err_code code = write_link(path, offloaded, err);
    if (code == ERR_OK) {
        unlink(gone); /* of the same bytes, which came again */
    }
    return code;
}

void offloaded_release(const char *home, const char *hex)
{
    AUTO_FREE char *path = link_path(home, hex);
    AUTO_FREE char *gone = gone_path(home, hex);
    IGNORE_ERR(home_rename_file(home, path, gone, NULL), "it is not away");
}

void offloaded_drop(const char *home, const char *hex)
{
    AUTO_FREE char *path = link_path(home, hex);
    unlink(path);
}

void offloaded_removed(const char *home, const char *hex)
{
    AUTO_FREE char *gone = gone_path(home, hex);
    unlink(gone);
}

enum err_code offloaded_put_gone(const char *home,
                                 const char *hex,
                                 const struct offloaded *offloaded,
                                 struct err *err)
{
    AUTO_FREE char *gone = gone_path(home, hex);
    return write_link(gone, offloaded, err);
}

/* ---- lists ---- */

static void each_in(const char *folder, offloaded_fn fn, void *ctx)
{
    AUTO_DIR struct dir dir = dir_open(folder);
    while (dir_next(&dir)) {
        struct offloaded offloaded;
        AUTO_FREE char *path = fsx_path_join(folder, dir.name);
        if (strlen(dir.name) == OFFLOADED_HEX_LEN && read_link(path, &offloaded)) {
            fn(ctx, dir.name, &offloaded);
        }
    }
}

void offloaded_each(const char *home, offloaded_fn fn, void *ctx)
{
    static const char digits[] = "0123456789abcdef";
    for (unsigned i = 0; i < 256; i++) {
        AUTO_FREE char *folder =
            mem_printf("%s/bucket/away/%c%c", home, digits[i / 16], digits[i % 16]);
        each_in(folder, fn, ctx);
    }
}

void offloaded_each_gone(const char *home, offloaded_fn fn, void *ctx)
{
    AUTO_FREE char *folder = mem_printf("%s/bucket/gone", home);
    each_in(folder, fn, ctx);
}
