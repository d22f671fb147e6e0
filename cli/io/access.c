/* SPDX-License-Identifier: Apache-2.0 */
/* access.c – see access.h. The file is a key file whose first line, a comment, names
 * the coordinator. Does not know what keys look like.
 *
 * _GNU_SOURCE for gethostname. */
#define _GNU_SOURCE
#include "cli/io/access.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "base/sys/secret_file.h"
#include "proto/keys.h"

#define SHARED_KEY     "agents"
#define TITLE          "winnow coordinator at "
#define HEAD           "# " TITLE
#define FILE_BYTES_MAX ((size_t)16 * 1024)
#define HOST_BYTES_MAX 256

enum err_code access_key(const char *home, char **path_out, struct err *err)
{
    AUTO_FREE char *keys = fsx_path_join(home, "keys");
    AUTO_FREE char *path = fsx_path_join(keys, SHARED_KEY ".key");
    enum err_code code =
        fsx_exists(path) ? ERR_OK : keys_generate(keys, SHARED_KEY, err);
    if (code == ERR_OK) {
        *path_out = mem_take(&path);
    }
    return code;
}

char *access_file_in(const char *dir)
{
    AUTO_FREE char *here = NULL;
    AUTO_FREE char *real = NULL;
    if (fsx_real_path(dir, &real, NULL) != ERR_OK) { /* access_write makes it */
        bool known = fsx_real_path(".", &here, NULL) == ERR_OK;
        real = known ? fsx_path_join(here, dir) : mem_strdup(dir);
    }
    return fsx_path_join(real, ACCESS_FILE);
}

/* tcp://0.0.0.0:5570 says where it listens, not where others find it. Owned. */
static char *reachable(const char *endpoint)
{
    char host[HOST_BYTES_MAX] = "";
    const char *port = strrchr(endpoint, ':');
    bool everywhere = strncmp(endpoint, "tcp://0.0.0.0:", 14) == 0
                      || strncmp(endpoint, "tcp://[::]:", 11) == 0
                      || strncmp(endpoint, "tcp://*:", 8) == 0;
    return everywhere && gethostname(host, sizeof host - 1) == 0
               ? mem_printf("tcp://%s%s", host, port)
               : mem_strdup(endpoint);
}

enum err_code access_write(const char *dir,
                           const char *endpoint,
                           const char *key_path,
                           struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_STRBUF struct strbuf key = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(dir, ACCESS_FILE);
    AUTO_FREE char *folder = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    AUTO_FREE char *address = reachable(endpoint);
    enum err_code code = fsx_mkdirs(folder, 0700, err);
    code = code == ERR_OK ? secret_file_read(key_path, &key, err) : code;
    if (code == ERR_OK) {
        strbuf_addf(&text, HEAD "%s\n%s", address, strbuf_cstr(&key));
        code = fsx_write_atomic(path, text.ptr, text.len, 0600, err);
    }
    return code;
}

/* The endpoint that the file names; owned; NULL: it is none of ours. */
static char *endpoint_in(const char *path)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    struct stat status;
    struct err err = { 0 };
    if (lstat(path, &status) != 0 || !S_ISREG(status.st_mode)
        || status.st_uid != geteuid() || secret_file_read(path, &text, &err) != ERR_OK
        || !str_starts(strbuf_str(&text), STR_LIT(HEAD))) {
        return NULL;
    }
    struct str rest = strbuf_str(&text);
    struct str line;
    return str_split_next(&rest, '\n', &line)
               ? mem_strndup(line.ptr + strlen(HEAD), line.len - strlen(HEAD))
               : NULL;
}

bool access_read(const char *path, struct access *out)
{
    *out = (struct access){ .endpoint = endpoint_in(path) };
    out->key_path = out->endpoint != NULL ? mem_strdup(path) : NULL;
    return out->endpoint != NULL;
}

enum err_code access_save(const char *path,
                          const char *endpoint,
                          const struct keys_agent *keys,
                          struct err *err)
{
    AUTO_FREE char *comment = mem_printf(TITLE "%s", endpoint);
    return keys_save_agent(path, comment, keys, err);
}

char *access_listen(const char *dir)
{
    AUTO_FREE char *path = fsx_path_join(dir, ACCESS_FILE);
    AUTO_FREE char *before = endpoint_in(path);
    const char *port = before != NULL ? strrchr(before, ':') : NULL;
    return mem_printf("tcp://*%s", port != NULL ? port : ":*");
}

bool access_find(struct access *out)
{
    AUTO_FREE char *dir = NULL;
    *out = (struct access){ .endpoint = NULL };
    if (fsx_real_path(".", &dir, NULL) != ERR_OK) {
        return false;
    }
    for (char *slash = dir + strlen(dir); slash != NULL; slash = strrchr(dir, '/')) {
        *slash = '\0';
        AUTO_FREE char *path = fsx_path_join(dir[0] != '\0' ? dir : "/", ACCESS_FILE);
        if (access_read(path, out)) {
            return true;
        }
    }
    return false;
}

void access_fini(struct access *access)
{
    mem_free(access->endpoint);
    mem_free(access->key_path);
}
