/* SPDX-License-Identifier: Apache-2.0 */
/* readers.c – a pool of open stores or connections. */
#include "client/ui/internal.h"

#include <sys/stat.h>
#include <uv.h>

#include "base/sys/fsx.h"
#include "store/journal/journal.h"
#include "store/store.h"

struct readers {
    const struct where *where;
    uv_mutex_t mutex; /* for the fields below */
    VEC(struct reader) idle;
    struct work_dir temporary;
    char *empty_home; /* in `temporary`; NULL until it is needed */
};

static void close_idle(struct readers *readers)
{
    while (readers->idle.len > 0) {
        look_close(vec_pop(&readers->idle).look);
    }
}

static ino_t store_inode(const struct where *where)
{
    struct stat status;
    AUTO_FREE char *path = fsx_path_join(where->home, "store.db");
    return stat(path, &status) == 0 ? status.st_ino : 0;
}

static enum err_code create_empty_home(struct readers *readers, struct err *err)
{
    struct store *store = NULL;
    if (readers->temporary.path == NULL
        && work_dir_create(&readers->temporary, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *home = fsx_path_join(readers->temporary.path, "home");
    enum err_code code = store_open(home, &store, err);
    if (code == ERR_OK) {
        store_close(store);
        readers->empty_home = mem_take(&home);
    }
    return code;
}

enum err_code readers_take(struct readers *readers, struct reader *out, struct err *err)
{
    struct where where = *readers->where;
    enum err_code code = ERR_OK;
    *out = (struct reader){ .store = store_inode(&where) };
    uv_mutex_lock(&readers->mutex);
    while (out->look == NULL && readers->idle.len > 0) {
        struct reader idle = vec_pop(&readers->idle);
        if (idle.store == out->store) {
            *out = idle;
        } else {
            look_close(idle.look);
        }
    }
    if (out->look == NULL && where_check_home(&where, NULL) == ERR_NOTFOUND) {
        code = readers->empty_home == NULL ? create_empty_home(readers, err) : ERR_OK;
        where.home = readers->empty_home;
    }
    uv_mutex_unlock(&readers->mutex);
    return code == ERR_OK && out->look == NULL ? look_open(&where, &out->look, err)
                                               : code;
}

bool readers_return(struct readers *readers, struct reader reader, enum err_code code)
{
    bool is_lost = code == ERR_CLOSED || code == ERR_TIMEOUT;
    uv_mutex_lock(&readers->mutex);
    vec_push(&readers->idle, reader);
    if (is_lost) { /* the others lead to the same coordinator */
        close_idle(readers);
    }
    uv_mutex_unlock(&readers->mutex);
    return !is_lost;
}

struct readers *readers_create(const struct where *where)
{
    struct readers *readers = mem_alloc(sizeof *readers);
    readers->where = where;
    int rc = uv_mutex_init(&readers->mutex);
    ASSERT(rc == 0);
    return readers;
}

void readers_destroy(struct readers *readers)
{
    close_idle(readers);
    vec_fini(&readers->idle);
    work_dir_destroy(&readers->temporary);
    mem_free(readers->empty_home);
    uv_mutex_destroy(&readers->mutex);
    mem_free(readers);
}
