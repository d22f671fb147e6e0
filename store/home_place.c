/* SPDX-License-Identifier: Apache-2.0 */
/* home_place.c – tells a moved or copied home from the one that was last written. */
#include "store/home_place.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "store/journal/journal.h"
#include "store/stmt.h"

#define PLACE_FILE   "place.json"
#define DEFAULT_NAME "/.winnow"

enum relation {
    PLACE_UNKNOWN, /* none is recorded */
    PLACE_SAME,
    PLACE_MOVED, /* or mounted elsewhere, on a machine that does not see the old path */
    PLACE_COPIED
};

/* NULL: none is recorded. */
static json_t *read_place(const char *home)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(home, PLACE_FILE);
    json_t *place = NULL;
    return fsx_read_file(path, &text, NULL) == ERR_OK
                   && json_parse(strbuf_cstr(&text), text.len, &place, NULL) == ERR_OK
               ? place
               : NULL;
}

/* 0: it does not exist. A rename keeps this number. */
static int64_t inode_of(const char *path)
{
    struct stat status;
    return path != NULL && stat(path, &status) == 0 ? (int64_t)status.st_ino : 0;
}

/* Two mounts of one directory may differ in device and inode numbers. Then only a new
 * file shows whether they are the same. */
static bool is_same_directory(const char *home, const char *other)
{
    struct stat ours;
    struct stat theirs;
    if (stat(home, &ours) != 0 || stat(other, &theirs) != 0) {
        return false;
    }
    if (ours.st_dev == theirs.st_dev) {
        return ours.st_ino == theirs.st_ino;
    }
    uint64_t nonce = 0;
    clock_entropy(&nonce, sizeof nonce);
    AUTO_FREE char *probe = mem_printf("%s/.probe-%" PRIx64, home, nonce);
    AUTO_FREE char *seen = mem_printf("%s/.probe-%" PRIx64, other, nonce);
    int fd = open(probe, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return ours.st_ino == theirs.st_ino;
    }
    close(fd);
    bool is_same = fsx_exists(seen);
    unlink(probe);
    return is_same;
}

static enum relation find_relation(const char *home, const json_t *place)
{
    AUTO_FREE char *real = NULL;
    const char *former = json_str(place, "path");
    if (former == NULL || fsx_real_path(home, &real, NULL) != ERR_OK) {
        return PLACE_UNKNOWN;
    }
    if (strcmp(real, former) == 0) {
        return PLACE_SAME;
    }
    AUTO_FREE char *former_store = fsx_path_join(former, "store.db");
    if (!fsx_exists(former_store)) {
        return PLACE_MOVED;
    }
    if (is_same_directory(real, former)) {
        return PLACE_SAME;
    }
    int64_t inode = json_int(place, "inode");
    bool was_renamed = inode_of(real) == inode && inode_of(former) != inode;
    return was_renamed ? PLACE_MOVED : PLACE_COPIED;
}

bool home_is_unadopted_copy(const char *home)
{
    AUTO_JSON json_t *place = read_place(home);
    return find_relation(home, place) == PLACE_COPIED;
}

uint32_t home_inherited_sweeps(const char *home)
{
    AUTO_JSON json_t *place = read_place(home);
    return (uint32_t)json_int(place, "inherited_sweeps");
}

char *home_project_root(const char *home)
{
    AUTO_FREE char *real = NULL;
    if (fsx_real_path(home, &real, NULL) != ERR_OK
        || !str_ends(str_from(real), STR_LIT(DEFAULT_NAME))) {
        return NULL;
    }
    size_t len = (size_t)(strrchr(real, '/') - real);
    return mem_strndup(real, len > 0 ? len : 1);
}

/* ---- adopting ---- */

static void write_place(const char *home, const char *root, int64_t inherited_sweeps)
{
    AUTO_FREE char *real = NULL;
    if (fsx_real_path(home, &real, NULL) != ERR_OK) {
        return;
    }
    AUTO_JSON json_t *place = json_object_with("path", real);
    json_put_i64(place, "inode", inode_of(real));
    json_put_optional(place, "root", root);
    json_put_i64(place, "root_inode", inode_of(root));
    json_put_i64(place, "inherited_sweeps", inherited_sweeps);
    AUTO_FREE char *text = json_dump_line(place);
    AUTO_FREE char *path = fsx_path_join(home, PLACE_FILE);
    IGNORE_ERR(fsx_write_atomic(path, text, strlen(text), 0600, NULL),
               "the next writer tries again");
}

/* These files lead to the original's coordinator and jobs. */
static void remove_if_of_original(void *, const char *home, const char *name)
{
    if (str_starts(str_from(name), STR_LIT("launch.")) || strcmp(name, "jobs") == 0
        || str_starts(str_from(name), STR_LIT("access"))) {
        AUTO_FREE char *path = fsx_path_join(home, name);
        IGNORE_ERR(fsx_remove_tree(path, NULL), "the home was just written");
    }
}

/* False if only the home has moved, and the project has stayed where it was. */
static bool follow_project(struct db *db,
                           const json_t *place,
                           enum relation relation,
                           const char *root)
{
    const char *former = json_str(place, "root");
    if (former == NULL || root == NULL
        || (relation == PLACE_MOVED
            && inode_of(former) == json_int(place, "root_inode"))) {
        return false;
    }
    struct stmt *stmt = stmt_use(db, SQL_SWEEPS_MOVE);
    bind_text(stmt, former);
    bind_text(stmt, root);
    stmt_do(stmt);
    return db_changes(db) > 0;
}

void home_adopt(const char *home, struct db *db, warn_fn *warn)
{
    AUTO_JSON json_t *place = read_place(home);
    enum relation relation = find_relation(home, place);
    if (relation == PLACE_SAME || !db_ok(db)) {
        return;
    }
    AUTO_FREE char *root = home_project_root(home);
    int64_t inherited = json_int(place, "inherited_sweeps");
    bool has_followed = follow_project(db, place, relation, root);
    if (relation == PLACE_COPIED) {
        stmt_do(stmt_use(db, SQL_HOME_ID_RENEW));
        inherited = (int64_t)stmt_u64(stmt_use(db, SQL_SWEEP_NEXT));
        DB_TRY(db, directory_each(home, remove_if_of_original, NULL, &db->failure));
    }
    if (!db_ok(db)) {
        return;
    }
    write_place(home, root, inherited);
    if (warn != NULL && relation == PLACE_COPIED) {
        warn("this home is a copy of '%s', and is independent of it from now on",
             json_text(place, "path"));
    } else if (warn != NULL && has_followed) {
        warn("the project has moved from '%s'; its sweeps continue here",
             json_text(place, "root"));
    }
}
