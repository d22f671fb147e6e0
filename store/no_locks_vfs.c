/* SPDX-License-Identifier: Apache-2.0 */
/* no_locks_vfs.c – SQLite's default VFS, without locks and shared memory.
 *
 * SQLite's own "unix-none" closes a file at once, which drops the locks of the
 * process's other connections to it. The default VFS waits until they have none. */
#include <pthread.h>
#include <sqlite3.h>

#include "base/base.h"
#include "store/stmt.h"

static sqlite3_vfs *unix_vfs;
static sqlite3_vfs vfs;

static int skip_lock(sqlite3_file *, int)
{
    return SQLITE_OK;
}

static int check_reserved_lock(sqlite3_file *, int *is_reserved_out)
{
    *is_reserved_out = 0;
    return SQLITE_OK;
}

/* A file is that of the default VFS, followed by its own table of methods. */
static int open_file(
    sqlite3_vfs *, const char *name, sqlite3_file *file, int flags, int *flags_out)
{
    int rc = unix_vfs->xOpen(unix_vfs, name, file, flags, flags_out);
    if (rc == SQLITE_OK) {
        void *behind = (char *)file + unix_vfs->szOsFile;
        sqlite3_io_methods *methods = behind;
        *methods = *file->pMethods;
        methods->xLock = skip_lock;
        methods->xUnlock = skip_lock;
        methods->xCheckReservedLock = check_reserved_lock;
        methods->xShmMap = NULL;
        file->pMethods = methods;
        /* A reader would delete the WAL on closing, although a writer may use it by
         * then. */
        int keeps_wal = (flags & SQLITE_OPEN_READONLY) != 0;
        methods->xFileControl(file, SQLITE_FCNTL_PERSIST_WAL, &keeps_wal);
    }
    return rc;
}

static void register_vfs(void)
{
    unix_vfs = sqlite3_vfs_find("unix");
    vfs = *unix_vfs;
    vfs.zName = "winnow-no-locks";
    vfs.szOsFile += (int)sizeof(sqlite3_io_methods);
    vfs.xOpen = open_file;
    int rc = sqlite3_vfs_register(&vfs, 0);
    ASSERT(rc == SQLITE_OK);
}

const char *no_locks_vfs(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, register_vfs);
    return vfs.zName;
}
