/* SPDX-License-Identifier: Apache-2.0 */
/* keys_allow.c – the allow-list, read from HOME/keys/agents/NAME.pub.
 *
 * Owns: the table public key → name, and what was read of each file.
 * Knows: that a folder's modification time tells of new, renamed and removed files, at
 * the clock tick's resolution; so a folder changed moments before it was read is looked
 * at again, but for a key whose file is still there. Files that look as before are not
 * read again: a thousand agents may join, and each makes one. An absent or unreadable
 * folder admits nobody.
 * Does not know: connections. */
#include "proto/keys_allow.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "proto/keys_file.h"

#include <string.h>
#include <sys/stat.h>
#include <time.h>

/* File systems round times to 2 s at worst. */
#define SETTLE_SECONDS 3

/* A file of the folder. */
struct admitted {
    char *name;                      /* without .pub */
    char public_key[KEYS_TEXT_SIZE]; /* "": it holds none */
    struct timespec mtime;
    ino_t inode;
    uint64_t round; /* in which it was last seen */
};

struct keys_allow {
    char *dir;             /* HOME/keys/agents */
    struct map_str files;  /* name → struct admitted, owned */
    struct map_str by_key; /* public key → one of these */
    struct timespec mtime; /* of dir when read */
    ino_t inode;
    bool settled; /* dir had not been changed just before it was read */
    uint64_t round;
};

static void admitted_destroy(struct admitted *file)
{
    mem_free(file->name);
    mem_free(file);
}

static void forget_keys(struct keys_allow *allow)
{
    map_str_fini(&allow->by_key);
    map_str_init(&allow->by_key);
}

static void forget(struct keys_allow *allow)
{
    forget_keys(allow);
    map_str_destroy_all(&allow->files, admitted_destroy);
    map_str_init(&allow->files);
}

struct keys_allow *keys_allow_create(const char *keys_dir)
{
    struct keys_allow *allow = mem_alloc(sizeof *allow);
    allow->dir = fsx_path_join(keys_dir, "agents");
    map_str_init(&allow->files);
    map_str_init(&allow->by_key);
    return allow;
}

void keys_allow_destroy(struct keys_allow *allow)
{
    if (allow == NULL) {
        return;
    }
    forget(allow);
    map_str_fini(&allow->files);
    map_str_fini(&allow->by_key);
    mem_free(allow->dir);
    mem_free(allow);
}

static char *path_of(const struct keys_allow *allow, const char *name)
{
    return mem_printf("%s/%s.pub", allow->dir, name);
}

static bool is_as_before(const struct admitted *file, const struct stat *st)
{
    return file->inode == st->st_ino && file->mtime.tv_sec == st->st_mtim.tv_sec
           && file->mtime.tv_nsec == st->st_mtim.tv_nsec;
}

/* Reads one folder entry unless it is known; the file's name, not its content, names
 * the key. */
static void read_entry(struct keys_allow *allow, const char *entry)
{
    struct str stem = str_from(entry);
    struct stat st;
    if (!str_ends(stem, STR_LIT(".pub"))) {
        return;
    }
    stem.len -= strlen(".pub");
    AUTO_FREE char *name = mem_strndup(stem.ptr, stem.len);
    AUTO_FREE char *path = path_of(allow, name);
    if (keys_name_check(name, NULL) != ERR_OK || stat(path, &st) != 0) {
        return;
    }
    struct admitted *file = map_str_get(&allow->files, stem);
    if (file == NULL) {
        file = mem_alloc(sizeof *file);
        file->name = mem_strdup(name);
        map_str_set(&allow->files, stem, file);
    } else if (is_as_before(file, &st)) {
        file->round = allow->round;
        return;
    }
    struct keys_file text;
    bool readable = keys_file_read(path, false, &text, NULL) == ERR_OK;
    memcpy(file->public_key, readable ? text.public_key : "",
           readable ? sizeof file->public_key : 1);
    file->mtime = st.st_mtim;
    file->inode = st.st_ino;
    file->round = allow->round;
}

/* Of two files with one key the first in order of names counts. */
static void admit_all(struct keys_allow *allow)
{
    size_t pos = 0;
    void *next = NULL;
    forget_keys(allow);
    while (map_str_next(&allow->files, &pos, NULL, &next)) {
        struct admitted *file = next;
        struct str key = str_from(file->public_key);
        if (file->round != allow->round) { /* removed */
            map_str_del(&allow->files, str_from(file->name));
            admitted_destroy(file);
            continue;
        }
        if (key.len == 0) {
            continue;
        }
        const struct admitted *other = map_str_get(&allow->by_key, key);
        if (other == NULL || strcmp(file->name, other->name) < 0) {
            map_str_set(&allow->by_key, key, file);
        }
    }
}

static void read_dir(struct keys_allow *allow)
{
    AUTO_DIR struct dir dir = dir_open(allow->dir);
    if (dir.error != 0) {
        forget(allow);
        return;
    }
    allow->round++;
    while (dir_next(&dir)) {
        read_entry(allow, dir.name);
    }
    admit_all(allow);
}

static bool is_still_there(const struct keys_allow *allow, const struct admitted *file)
{
    struct stat st;
    AUTO_FREE char *path = path_of(allow, file->name);
    return stat(path, &st) == 0 && is_as_before(file, &st);
}

static void refresh(struct keys_allow *allow, const char *public_key)
{
    struct stat st;
    if (stat(allow->dir, &st) != 0) {
        forget(allow);
        allow->settled = false;
        return;
    }
    bool same = st.st_mtim.tv_sec == allow->mtime.tv_sec
                && st.st_mtim.tv_nsec == allow->mtime.tv_nsec
                && st.st_ino == allow->inode;
    const struct admitted *known = map_str_get(&allow->by_key, str_from(public_key));
    if (same && (allow->settled || (known != NULL && is_still_there(allow, known)))) {
        return;
    }
    struct timespec now = {};
    clock_gettime(CLOCK_REALTIME, &now);
    allow->settled = now.tv_sec - st.st_mtim.tv_sec > SETTLE_SECONDS;
    allow->mtime = st.st_mtim;
    allow->inode = st.st_ino;
    read_dir(allow);
}

const char *keys_allow_find(struct keys_allow *allow, const char *public_key)
{
    refresh(allow, public_key);
    const struct admitted *file = map_str_get(&allow->by_key, str_from(public_key));
    return file != NULL ? file->name : NULL;
}
