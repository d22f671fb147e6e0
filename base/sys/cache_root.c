/* SPDX-License-Identifier: Apache-2.0 */
/* cache_root.c – the place of the cache.
 * Owns the rule who may share one. Knows the files that say how large an entry is. Does
 * not know what is in them. */
#include "base/sys/cache_root.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/cache.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/owner.h"

#define DONE_SUFFIX    ".done"
#define DONE_BYTES_MAX 64
#define LIMIT_FILE     ".limit"

/* The part of an absolute path that exists. */
static char *existing_part(const char *path)
{
    char *part = mem_strdup(path);
    while (!fsx_exists(part)) {
        char *slash = strrchr(part, '/');
        if (slash == NULL || slash == part) {
            mem_free(part);
            return mem_strdup("/");
        }
        *slash = '\0';
    }
    return part;
}

enum err_code cache_root_check(const char *root, struct err *err)
{
    struct stat status;
    AUTO_FREE char *part = existing_part(root);
    if (owner_check(part, "", OWNER_SEARCH_QUICK, err) != ERR_OK) {
        return ERR_DENIED;
    }
    if (stat(root, &status) == 0 && status.st_uid != geteuid()) {
        return err_set(err, ERR_DENIED,
                       "the cache '%s' belongs to another user (uid %u, not %u): give "
                       "each user a separate directory with --cache",
                       root, (unsigned)status.st_uid, (unsigned)geteuid());
    }
    if (!fsx_is_dir(part) || access(part, W_OK | X_OK) != 0) {
        return err_set(err, ERR_DENIED,
                       "cannot write the cache '%s' (choose another with --cache)",
                       root);
    }
    return ERR_OK;
}

enum err_code cache_root_choose(const char *given,
                                const char *work_dir,
                                char **root_out,
                                struct err *err)
{
    AUTO_FREE char *root =
        given != NULL ? mem_strdup(given) : cache_root_default(work_dir);
    struct err why = {};
    enum err_code code = cache_root_check(root, &why);
    if (code != ERR_OK && given != NULL) {
        return err_set(err, code, "%s", why.msg);
    }
    if (code != ERR_OK) {
        mem_free(root);
        root = fsx_path_join(work_dir, "cache");
        log_warn("cache.elsewhere", "path=%s reason=\"%s\"", root, why.msg);
    }
    *root_out = mem_take(&root);
    return ERR_OK;
}

/* ---- its size limit ---- */

static bool read_number(const char *path, uint64_t *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(DONE_BYTES_MAX);
    return fsx_read_file(path, &text, NULL) == ERR_OK
           && num_parse_u64(str_trim(strbuf_str(&text)), out) == ERR_OK;
}

uint64_t cache_root_limit(const char *root)
{
    AUTO_FREE char *path = fsx_path_join(root, LIMIT_FILE);
    uint64_t bytes = 0;
    return read_number(path, &bytes) ? bytes : CACHE_BYTES_DEFAULT;
}

void cache_root_record_limit(const char *root, uint64_t bytes)
{
    AUTO_FREE char *path = fsx_path_join(root, LIMIT_FILE);
    AUTO_FREE char *text = mem_printf("%" PRIu64 "\n", bytes);
    if (cache_root_limit(root) != bytes && fsx_mkdirs(root, 0700, NULL) == ERR_OK) {
        IGNORE_ERR(fsx_write_atomic(path, text, strlen(text), 0600, NULL),
                   "then the earlier limit holds");
    }
}

/* ---- what it holds ---- */

static void add_folder(const char *path, struct cache_usage *usage)
{
    AUTO_DIR struct dir dir = dir_open(path);
    while (dir_next(&dir)) {
        AUTO_FREE char *file = fsx_path_join(path, dir.name);
        uint64_t bytes = 0;
        if (str_ends(str_from(dir.name), STR_LIT(DONE_SUFFIX))
            && read_number(file, &bytes)) {
            usage->entries++;
            usage->bytes = num_add_sat_u64(usage->bytes, bytes);
        }
    }
}

void cache_root_usage(const char *root, struct cache_usage *usage_out)
{
    AUTO_DIR struct dir dir = dir_open(root);
    *usage_out = (struct cache_usage){};
    while (dir_next(&dir)) {
        AUTO_FREE char *path = fsx_path_join(root, dir.name);
        if (dir.name[0] != '.') {
            add_folder(path, usage_out);
        }
    }
}
