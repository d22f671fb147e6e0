/* SPDX-License-Identifier: Apache-2.0 */
/* input_watch.c – records the metadata of an input, and compares it later. */
#include "agent/prepare/prepare.h"

#include <pthread.h>
#include <sys/stat.h>

#include "base/sys/clock.h"
#include "package/data_hash.h"

/* Longer than the resolution of file timestamps. */
#define TICK_MS     20
#define BLOCK_BYTES 4096u
/* Hashing fails if another trial makes a hard link meanwhile. */
#define HASH_TRIES 5

struct watched_entry {
    uint64_t digest; /* of its path, inode, size and modification time */
    uint64_t ctime_ns;
    uint32_t links;
    bool needs_hash; /* its ctime is known to change for harmless reasons */
};

struct input_watch {
    char *path, *hash, *cache_dir;
    const atomic_bool *cancel;
    enum input_place place;
    bool is_scanned; /* the first scan succeeded */
    uint64_t root, bytes;
    size_t len;
    pthread_mutex_t lock; /* for `entries` and `scanned` */
    struct watched_entry *entries;
    struct mono scanned; /* when the latest scan began */
    _Atomic uint64_t seal;
    atomic_bool changed;
};

/* Without the device, which differs between hosts that mount the same data. */
static uint64_t stamp_digest(const char *path, struct file_stamp stamp, bool with_ctime)
{
    stamp.device = str_hash64(str_from(path));
    stamp.ctime_ns = with_ctime ? stamp.ctime_ns : 0;
    return str_hash64(str_from_n((const char *)&stamp, sizeof stamp));
}

/* Covers what a listing omits: the directory itself, the symbolic links in its path,
 * and the parent of a cached copy, where a program may leave files for later ones. */
static uint64_t root_digest(const struct input_watch *watch)
{
    AUTO_FREE char *path = mem_strdup(watch->path);
    struct stat status;
    uint64_t sum = 0;
    if (stat(path, &status) == 0 && S_ISDIR(status.st_mode)) {
        sum = stamp_digest("", file_stamp_of(&status), watch->place != INPUT_PRIVATE);
    }
    char *end = path + strlen(path);
    for (size_t up = 0; end != NULL; end = strrchr(path, '/'), up++) {
        *end = '\0';
        if (lstat(path, &status) == 0
            && (S_ISLNK(status.st_mode) || (up == 1 && watch->place == INPUT_CACHED))) {
            sum += stamp_digest(path, file_stamp_of(&status), true);
        }
    }
    return sum;
}

static void update_seal(struct input_watch *watch)
{
    uint64_t sum = watch->root;
    for (size_t i = 0; i < watch->len; i++) {
        sum += (watch->entries[i].digest | 1) * (watch->entries[i].ctime_ns + 1);
    }
    watch->seal = sum;
}

struct input_watch *input_watch_create(const struct input_watch_config *config)
{
    struct input_watch *watch = mem_alloc(sizeof *watch);
    AUTO_DATA_LIST struct data_list list = { .root = config->path,
                                             .cancel = config->cancel };
    struct err why = {};
    watch->path = mem_strdup(config->path);
    watch->hash = mem_strdup(config->hash);
    watch->cache_dir = mem_strdup(config->cache_dir);
    watch->cancel = config->cancel;
    watch->place = config->place;
    pthread_mutex_init(&watch->lock, NULL);
    watch->root = root_digest(watch);
    watch->is_scanned = data_list_read(&list, &why) == ERR_OK;
    watch->len = list.entries.len;
    watch->entries = mem_alloc_array(watch->len + 1, sizeof *watch->entries);
    for (size_t i = 0; i < watch->len; i++) {
        const struct data_entry *entry = &list.entries.ptr[i];
        watch->entries[i] = (struct watched_entry){
            .digest = stamp_digest(entry->path, entry->stamp, false),
            .ctime_ns = entry->stamp.ctime_ns,
            .links = entry->links,
            .needs_hash = config->place == INPUT_PRIVATE,
        };
        watch->bytes +=
            (entry->stamp.size + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    }
    update_seal(watch);
    /* A write within the same clock tick would not change the timestamps. */
    clock_sleep_ms(TICK_MS);
    return watch;
}

void input_watch_destroy(struct input_watch *watch)
{
    if (watch == NULL) {
        return;
    }
    pthread_mutex_destroy(&watch->lock);
    mem_free(watch->entries);
    mem_free(watch->path);
    mem_free(watch->hash);
    mem_free(watch->cache_dir);
    mem_free(watch);
}

enum err_code input_watch_verify(const struct input_watch *watch, struct err *err)
{
    struct data_options options = { .cache_dir = watch->cache_dir,
                                    .cancel = watch->cancel };
    struct data_version version;
    enum err_code code = data_hash(watch->path, &options, &version, err);
    if (code == ERR_OK && strcmp(version.hash.hex, watch->hash) != 0) {
        return err_set(err, ERR_CORRUPT, "its hash is %.8s, not %.8s", version.hash.hex,
                       watch->hash);
    }
    if (code == ERR_OK && !watch->is_scanned) {
        return err_set(err, ERR_STATE, "'%s' changed while it was read", watch->path);
    }
    return code;
}

uint64_t input_watch_seal(const struct input_watch *watch)
{
    return watch->seal;
}

uint64_t input_watch_bytes(const struct input_watch *watch)
{
    return watch->bytes;
}

bool input_watch_is_large(const struct input_watch *watch)
{
    return watch->len > INPUT_SMALL_ENTRIES_MAX;
}

static bool has_same_hash(const struct input_watch *watch)
{
    enum err_code code = ERR_AGAIN;
    for (int i = 0; i < HASH_TRIES && code == ERR_AGAIN; i++) {
        struct err why = {};
        code = input_watch_verify(watch, &why);
    }
    return code == ERR_OK;
}

/* The entry that changed last, preferably a file. */
static char *newest_entry(const struct data_list *list)
{
    const struct data_entry *newest = NULL;
    for (size_t i = 0; i < list->entries.len; i++) {
        const struct data_entry *entry = &list->entries.ptr[i];
        if (newest == NULL || entry->stamp.ctime_ns >= newest->stamp.ctime_ns) {
            newest = entry;
        }
    }
    return newest != NULL && list->is_directory ? mem_strdup(newest->path) : NULL;
}

static bool is_unchanged(struct input_watch *watch, char **entry_out)
{
    AUTO_DATA_LIST struct data_list list = { .root = watch->path };
    struct err why = {};
    if (data_list_read(&list, &why) != ERR_OK) {
        return false;
    }
    bool same = list.entries.len == watch->len;
    bool needs_hash = false;
    for (size_t i = 0; same && i < watch->len; i++) {
        const struct data_entry *now = &list.entries.ptr[i];
        struct watched_entry *was = &watch->entries[i];
        bool is_touched = now->stamp.ctime_ns != was->ctime_ns;
        was->needs_hash |= now->links != was->links;
        was->ctime_ns = now->stamp.ctime_ns;
        needs_hash |= is_touched;
        same = stamp_digest(now->path, now->stamp, false) == was->digest
               && (!is_touched || was->needs_hash);
    }
    if (!same) {
        *entry_out = newest_entry(&list);
        return false;
    }
    if (root_digest(watch) != watch->root || (needs_hash && !has_same_hash(watch))) {
        return false;
    }
    update_seal(watch);
    return true;
}

bool input_watch_check(struct input_watch *watch, char **entry_out)
{
    struct mono asked = clock_mono();
    *entry_out = NULL;
    pthread_mutex_lock(&watch->lock);
    /* Callers that waited for the lock together share one scan. */
    if (!watch->changed && watch->scanned.ns <= asked.ns) {
        watch->scanned = clock_mono();
        watch->changed = !is_unchanged(watch, entry_out);
    }
    pthread_mutex_unlock(&watch->lock);
    return !watch->changed;
}

bool input_watch_has_changed(const struct input_watch *watch)
{
    return watch->changed;
}
