/* SPDX-License-Identifier: Apache-2.0 */
/* access.c – reads and writes access files. An access file is a key file whose first
 * line is a comment with the coordinator's address. */
#include "client/connection/connection.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/secret_file.h"
#include "client/connection/client.h"
#include "proto/addresses.h"
#include "proto/invites.h"
#include "proto/keys.h"
#include "store/shared_home.h"

#define TITLE          "winnow coordinator at "
#define HEAD           "# " TITLE
#define FILE_BYTES_MAX ((size_t)16 * 1024)
#define PING_MS        2000
/* Without it, 0.7.0 takes the file for one of a home on that host's local disk. */
#define CURRENT "# agents follow this file when the coordinator moves\n"

enum err_code access_key(const char *home, char **path_out, struct err *err)
{
    AUTO_FREE char *keys = fsx_path_join(home, "keys");
    AUTO_FREE char *path = fsx_path_join(keys, KEY_OF_POOLS ".key");
    enum err_code code =
        fsx_exists(path) ? ERR_OK : keys_generate(keys, KEY_OF_POOLS, err);
    if (code == ERR_OK) {
        *path_out = mem_take(&path);
    }
    return code;
}

/* The endpoint in the file; owned. NULL unless it is this user's own access file. */
static char *endpoint_in(const char *path)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    struct stat status;
    struct err err = {};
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

/* ---- sharing a directory ---- */

/* Each home has its own keys, except for a backup, which has another name. */
char *access_own_file(const struct access_share *share)
{
    AUTO_STRBUF struct strbuf identity = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_FREE char *here = NULL;
    AUTO_FREE char *dir = NULL;
    AUTO_FREE char *home = NULL;
    if (fsx_real_path(share->dir, &dir, NULL) != ERR_OK) { /* access_write creates it */
        bool known = fsx_real_path(".", &here, NULL) == ERR_OK;
        dir = fsx_path_join(known ? here : ".", share->dir);
    }
    IGNORE_ERR(fsx_read_file(share->key_path, &identity, NULL),
               "access_write reports it");
    if (fsx_real_path(share->home, &home, NULL) == ERR_OK) {
        strbuf_adds(&identity, strrchr(home, '/'));
    }
    return mem_printf("%s/" ACCESS_FILE "-%08x", dir,
                      (unsigned)str_hash64(strbuf_str(&identity)));
}

static bool has_key(const char *path, const char *key_path)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_STRBUF struct strbuf key = STRBUF_INIT(FILE_BYTES_MAX);
    return fsx_read_file(path, &text, NULL) == ERR_OK
           && fsx_read_file(key_path, &key, NULL) == ERR_OK
           && str_ends(strbuf_str(&text), strbuf_str(&key));
}

static bool is_used_by_another(const char *path, const char *key_path)
{
    AUTO_FREE char *endpoint = endpoint_in(path);
    struct client_config config = { .endpoint = endpoint,
                                    .key_file = path,
                                    .timeout_ms = PING_MS,
                                    .accepts_any_version = true };
    struct client *client = NULL;
    bool used = endpoint != NULL && !has_key(path, key_path)
                && client_open(&config, &client, NULL) == ERR_OK;
    client_close(client);
    return used;
}

/* A coordinator that was replaced must not lead agents away from its successor. A
 * command corrects that itself, because it writes the file for each new coordinator. */
static enum err_code write_fenced(const struct access_share *share,
                                  const char *path,
                                  struct str text,
                                  struct err *err)
{
    uint64_t nonce = 0;
    clock_entropy(&nonce, sizeof nonce);
    AUTO_FREE char *part = mem_printf("%s.%016llx", path, (unsigned long long)nonce);
    enum err_code code = fsx_write_atomic(part, text.ptr, text.len, 0600, err);
    if (code == ERR_OK && !share->is_command) {
        code = home_rename_file(share->home, part, path, err);
    } else if (code == ERR_OK && rename(part, path) != 0) {
        code = err_set_errno(err, errno, "cannot write '%s'", path);
    }
    if (code != ERR_OK) {
        unlink(part);
    }
    return code;
}

enum err_code access_write(const struct access_share *share,
                           const char *endpoint,
                           bool replace,
                           struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_STRBUF struct strbuf key = STRBUF_INIT(FILE_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(share->dir, ACCESS_FILE);
    AUTO_FREE char *folder = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    AUTO_FREE char *address = host_connect_address(endpoint);
    enum err_code code = fsx_mkdirs(folder, 0700, err);
    code = code == ERR_OK ? secret_file_read(share->key_path, &key, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *own = access_own_file(share);
    strbuf_addf(&text, HEAD "%s\n" CURRENT "%s", address, strbuf_cstr(&key));
    code = write_fenced(share, own, strbuf_str(&text), err);
    return code == ERR_OK && (replace || !is_used_by_another(path, share->key_path))
               ? write_fenced(share, path, strbuf_str(&text), err)
               : code;
}

char *access_listen(const struct access_share *share)
{
    AUTO_FREE char *own = access_own_file(share);
    AUTO_FREE char *path = fsx_path_join(share->dir, ACCESS_FILE);
    AUTO_FREE char *before = endpoint_in(has_key(path, share->key_path) ? path : own);
    const char *port = before != NULL ? strrchr(before, ':') : NULL;
    return port != NULL ? mem_printf("tcp://*%s", port) : mem_strdup(ACCESS_LISTEN_ANY);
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
