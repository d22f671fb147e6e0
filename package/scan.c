/* SPDX-License-Identifier: Apache-2.0 */
/* scan.c – lists a project's folder.
 * Owns: the list. Knows: folders through openat, .winnowignore, the limits, and how
 * winnow's own folders look. Does not know: tar.
 *
 * The list is its own queue: folders are read in the order in which they were found. It
 * is sorted at the end, a folder directly before what it holds. */
#include "package/scan.h"

#include "base/glob.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/git_top.h"
#include "base/sys/shared_fs.h"
#include "base/text.h"
#include "package/data_hash.h"
#include "package/ignore.h"
#include "package/link.h"
#include "package/package.h"
#include "package/show.h"
#include "package/weigh.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define OUT_OF_IT "name it in " IGNORE_FILE
/* A larger file with the name of a model is not frozen. */
#define FROZEN_BYTES_MAX (1 << 20)

struct scanner {
    struct scan *scan;
    struct project_ignore ignore;
    const struct package_filter *filter;
    enum package_sharing sharing;
    struct ignored_data ignored;
    uint64_t files_max;
    struct err *err;
};

/* ---- the filter ---- */

/* Whether the pattern matches the path or a directory above it. */
static bool pattern_covers(const char *pattern, const char *path)
{
    for (size_t len = 1; path[len - 1] != '\0'; len++) {
        if ((path[len] == '/' || path[len] == '\0')
            && glob_match(str_from(pattern), str_from_n(path, len))) {
            return true;
        }
    }
    return false;
}

static bool
filter_passes(const struct package_filter *filter, const char *path, bool is_directory)
{
    if (filter == NULL) {
        return true;
    }
    bool passes = filter->only_len == 0;
    for (size_t i = 0; i < filter->only_len && !passes; i++) {
        passes = pattern_covers(filter->only[i], path)
                 || (is_directory
                     && glob_reaches(str_from(filter->only[i]), str_from(path)));
    }
    return passes && !left_out_has(filter->compared, path)
           && !text_is_one_of(path, (const char *const *)filter->without,
                              filter->without_len);
}

static enum err_code check_patterns_match(const struct scanner *s)
{
    for (size_t i = 0; s->filter != NULL && i < s->filter->only_len; i++) {
        bool found = s->filter->may_miss;
        for (size_t k = 0; k < s->scan->entries.len && !found; k++) {
            found = pattern_covers(s->filter->only[i], s->scan->entries.ptr[k].path);
        }
        for (size_t k = 0; k < s->scan->left_out.entries.len && !found; k++) {
            found = pattern_covers(s->filter->only[i],
                                   s->scan->left_out.entries.ptr[k].path);
        }
        if (!found) {
            return err_set(s->err, ERR_NOTFOUND,
                           "'code' needs '%s', which matches no file; check the name, "
                           "and that it is neither an input nor in " IGNORE_FILE,
                           show_path(s->filter->only[i]).text);
        }
    }
    return ERR_OK;
}

/* ---- one entry ---- */

/* For a link that reaches a file of the project by an absolute path, as DVC's do.
 * Owned; NULL: it ends elsewhere. */
static char *relative_target(const struct scanner *s, const char *path)
{
    AUTO_FREE char *full = fsx_path_join(s->ignored.root, path);
    AUTO_FREE char *root = NULL;
    AUTO_FREE char *real = NULL;
    AUTO_STRBUF struct strbuf target = STRBUF_INIT(PATH_BYTES_MAX);
    if (fsx_real_path(s->ignored.root, &root, NULL) != ERR_OK
        || fsx_real_path(full, &real, NULL) != ERR_OK
        || !text_has_head(real, root, '/')) {
        return NULL;
    }
    for (const char *at = strchr(path, '/'); at != NULL; at = strchr(at + 1, '/')) {
        strbuf_adds(&target, "../");
    }
    strbuf_adds(&target, real + strlen(root) + 1);
    return strbuf_take(&target);
}

static enum err_code read_target(struct scanner *s, struct scan_entry *entry)
{
    char target[PATH_BYTES_MAX + 1];
    int root = s->scan->root;
    ssize_t n = readlinkat(root, entry->path, target, sizeof target - 1);
    if (n < 0) {
        return err_set_errno(s->err, errno, "cannot read link '%s'",
                             show_path(entry->path).text);
    }
    target[n] = '\0';
    bool may_leave = s->filter != NULL && s->filter->compared != NULL;
    bool leaves = s->sharing == SHARE_NOTHING && !link_stays(root, entry->path);
    entry->target = leaves ? relative_target(s, entry->path) : NULL;
    if (entry->target != NULL) {
        return ERR_OK;
    }
    AUTO_FREE char *above =
        mem_printf("%s/%.*s..", s->ignored.root,
                   (int)(text_base_name(entry->path) - entry->path), entry->path);
    if (leaves && !may_leave && s->filter != NULL && entry_is_environment(above)) {
        return err_set(
            s->err, ERR_INVALID,
            "link '%s' belongs to an environment, which cannot be sent to other "
            "machines; "
            "start the command with 'uv run' or 'python', or set project.env",
            show_path(entry->path).text);
    }
    if (leaves && !may_leave) {
        return err_set(
            s->err, ERR_INVALID,
            "link '%s' leads to '%s', out of the project; pass it in 'inputs', set "
            "project.package: false, or if it is unused, " OUT_OF_IT,
            show_path(entry->path).text, show_path(target).text);
    }
    entry->target = mem_strdup(target);
    return ERR_OK;
}

static enum err_code refuse_kind(struct scanner *s, const struct scan_entry *entry)
{
    mode_t mode = entry->stat.st_mode;
    const char *kind = S_ISSOCK(mode)   ? "socket"
                       : S_ISFIFO(mode) ? "named pipe"
                                        : "device";
    return err_set(s->err, ERR_UNSUPPORTED, "'%s' is a %s; " OUT_OF_IT,
                   show_path(entry->path).text, kind);
}

/* Fills in what the kind of file asks for. */
static enum err_code describe(struct scanner *s, struct scan_entry *entry)
{
    mode_t mode = entry->stat.st_mode;
    if (S_ISDIR(mode)) {
        entry->kind = PACKAGE_FOLDER;
        return ERR_OK;
    }
    if (S_ISLNK(mode)) {
        entry->kind = PACKAGE_LINK;
        return read_target(s, entry);
    }
    if (!S_ISREG(mode)) {
        return refuse_kind(s, entry);
    }
    entry->kind = PACKAGE_FILE;
    entry->executable = (mode & S_IXUSR) != 0;
    entry->size = (uint64_t)entry->stat.st_size;
    return ERR_OK;
}

static enum err_code check_path(struct scanner *s, const char *path)
{
    size_t depth = 0;
    for (const char *at = path; *at != '\0'; at++) {
        depth += *at == '/' ? 1 : 0;
    }
    if (strlen(path) > PACKAGE_PATH_MAX || depth >= PACKAGE_DEPTH_MAX) {
        return err_set(
            s->err, ERR_TOOBIG,
            "'%s' lies too deep: at most %zu bytes and %d folders; " OUT_OF_IT,
            show_path(path).text, PACKAGE_PATH_MAX, PACKAGE_DEPTH_MAX);
    }
    return ERR_OK;
}

static bool is_unshared(const struct package_filter *filter, const char *path)
{
    bool found = false;
    for (size_t i = 0; i < filter->unshared_len && !found; i++) {
        found = pattern_covers(filter->unshared[i], path)
                || glob_reaches(str_from(filter->unshared[i]), str_from(path));
    }
    return found;
}

static bool is_below_ignored(const struct scanner *s, const char *path)
{
    bool found = false;
    for (const char *end = strchr(path, '/'); end != NULL && !found;
         end = strchr(end + 1, '/')) {
        AUTO_FREE char *dir = mem_strndup(path, (size_t)(end - path));
        found = ignored_data_git_ignores(&s->ignored, dir, true);
    }
    return found;
}

/* What git ignores may be a whole library, of which only the used part is frozen. */
static bool is_source(const struct scanner *s, const struct scan_entry *entry)
{
    const char *path = entry->path;
    if (S_ISDIR(entry->stat.st_mode)) {
        AUTO_FREE char *full = fsx_path_join(s->ignored.root, path);
        return name_kind_of(text_base_name(full), true) == NAME_ORDINARY
               && !ignored_data_git_ignores(&s->ignored, path, true)
               && !is_below_ignored(s, path) && tree_census(full, true).has_source;
    }
    return (is_below_ignored(s, path) ? file_is_versioned : file_is_source)(
        path, (entry->stat.st_mode & S_IXUSR) != 0, (uint64_t)entry->stat.st_size);
}

static bool leads_to_code(const struct scanner *s, const char *path)
{
    return map_str_has(&s->filter->code, str_from(path));
}

/* Besides what git ignores, that is the rest of the repository around the working
 * directory. In a frozen project, it is everything but the source. */
static bool may_be_data(const struct scanner *s, const struct scan_entry *entry)
{
    const char *path = entry->path;
    const char *workdir = s->filter->workdir;
    if (leads_to_code(s, path)) {
        return false;
    }
    if (s->filter->is_frozen) {
        return !is_source(s, entry);
    }
    return (workdir != NULL && !text_has_head(path, workdir, '/'))
           || ignored_data_git_ignores(&s->ignored, path, S_ISDIR(entry->stat.st_mode));
}

/* Such an entry would make packing fail, although a run by hand works. */
static bool cannot_be_frozen(const struct scanner *s, const struct scan_entry *entry)
{
    mode_t mode = entry->stat.st_mode;
    enum file_role role = file_role_of(entry->path, (mode & S_IXUSR) != 0);
    bool is_steady =
        S_ISDIR(mode) || (S_ISREG(mode) && role != ROLE_LOG && role != ROLE_DATABASE);
    return !S_ISLNK(mode) && !leads_to_code(s, entry->path)
           && (!is_steady || faccessat(s->scan->root, entry->path, R_OK, 0) != 0);
}

/* Notes an entry that agents take from the directory itself, or that is weighed first,
 * and returns whether it is one. */
static bool leave_out(struct scanner *s, struct scan_entry *entry, bool is_ignored)
{
    const char *path = entry->path;
    mode_t mode = entry->stat.st_mode;
    AUTO_FREE char *full = fsx_path_join(s->ignored.root, path);
    if (ignore_matches(NULL, path, S_ISDIR(mode))
        || (S_ISDIR(mode) && entry_is_home(full))) {
        return false;
    }
    if (S_ISLNK(mode) && (is_ignored || !link_stays(s->scan->root, path))) {
        IGNORE_ERR(is_ignored ? ERR_OK : read_target(s, entry), "then it is gone");
        left_out_add(&s->scan->left_out, LEFT_OUT_LINKED, path, entry->target);
        return true;
    }
    if ((S_ISDIR(mode) && entry_is_environment(full))
        || (s->filter->is_frozen && cannot_be_frozen(s, entry))) {
        left_out_add(&s->scan->left_out, LEFT_OUT_LINKED, path, NULL);
        return true;
    }
    if (S_ISREG(mode) && !s->filter->versions_private
        && file_is_private(s->ignored.root, path) && !is_unshared(s->filter, path)) {
        left_out_add(&s->scan->left_out, LEFT_OUT_SMALL, path, NULL);
        return true;
    }
    is_ignored |= !s->filter->versions_private && dir_is_private(path, mode)
                  && !leads_to_code(s, path);
    bool by_git =
        !is_ignored && s->sharing == SHARE_GIT_IGNORED && may_be_data(s, entry);
    if ((!is_ignored && !by_git) || (!S_ISDIR(mode) && !S_ISREG(mode))
        || ((is_ignored || !s->filter->is_frozen) && is_unshared(s->filter, path))) {
        return false;
    }
    struct ignored_entry ignored = { .path = mem_strdup(path), .by_git = by_git };
    vec_push(&s->ignored.entries, ignored);
    return true;
}

/* It would not work on another machine. A command may start its program all the same.
 */
static bool is_unused_environment(const struct scanner *s,
                                  const struct scan_entry *entry,
                                  const char *full)
{
    return s->filter != NULL && !S_ISREG(entry->stat.st_mode)
           && !leads_to_code(s, entry->path) && entry_is_environment(full);
}

/* Tools look for .ssh and .aws in the home directory, so a copy is only a risk. */
static bool is_unused_private_dir(const struct scanner *s,
                                  const struct scan_entry *entry)
{
    const struct package_filter *filter = s->filter;
    return filter != nullptr && filter->needs_dir != nullptr
           && dir_is_private(entry->path, entry->stat.st_mode)
           && !filter->needs_dir(s->ignored.root, filter->sweep_text,
                                 text_base_name(entry->path));
}

/* Lists one name of a folder, unless it is left out or gone again. Takes the path. */
static enum err_code add_entry(struct scanner *s, char *path)
{
    struct scan_entry entry = { .path = path };
    enum err_code code = ERR_OK;
    if (shared_fs_stat(s->scan->root, path, &entry.stat, AT_SYMLINK_NOFOLLOW) != 0) {
        int why = errno;
        mem_free(path);
        return why == ENOENT ? ERR_OK
                             : err_set_errno(s->err, why, "cannot look at a file");
    }
    bool is_ignored =
        project_ignore_matches(&s->ignore, path, S_ISDIR(entry.stat.st_mode));
    AUTO_FREE char *full = fsx_path_join(s->ignored.root, path);
    if (!filter_passes(s->filter, path, S_ISDIR(entry.stat.st_mode))
        || entry_is_database(full)
        || (s->sharing != SHARE_NOTHING && leave_out(s, &entry, is_ignored))
        || is_ignored || is_unused_environment(s, &entry, full)
        || is_unused_private_dir(s, &entry)) {
        mem_free(entry.target);
        mem_free(path);
        return ERR_OK;
    }
    code = check_path(s, path);
    if (code == ERR_OK) {
        code = describe(s, &entry);
    }
    if (code != ERR_OK) {
        mem_free(path);
        return code;
    }
    s->scan->content_bytes = num_add_sat_u64(s->scan->content_bytes, entry.size);
    vec_push(&s->scan->entries, entry);
    return ERR_OK;
}

/* ---- one folder ---- */

/* Adds what the folder `path` holds ("" is the root). Takes fd. */
static enum err_code read_names(struct scanner *s, int fd, const char *path)
{
    AUTO_DIR struct dir dir = dir_from_fd(fd);
    enum err_code code = ERR_OK;
    if (s->sharing == SHARE_GIT_IGNORED) {
        ignored_data_read_rules(&s->ignored, path);
    }
    while (code == ERR_OK && s->scan->entries.len <= s->files_max && dir_next(&dir)) {
        code = add_entry(s, fsx_path_join(path, dir.name));
    }
    if (dir.error != 0) {
        return err_set_errno(s->err, dir.error, "cannot read folder '%s'",
                             show_path(path).text);
    }
    return code;
}

/* Lists what entry `at` holds, if it is a folder; forgets it if it is gone or winnow's
 * own.
 */
static enum err_code read_folder(struct scanner *s, size_t at)
{
    struct scan_entry *entry = &s->scan->entries.ptr[at];
    if (entry->kind != PACKAGE_FOLDER) {
        return ERR_OK;
    }
    AUTO_FREE char *path = mem_strdup(entry->path); /* the list moves as it grows */
    int fd =
        openat(s->scan->root, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 && errno != ENOENT) {
        return err_set_errno(s->err, errno, "cannot read folder '%s'",
                             show_path(path).text);
    }
    AUTO_FREE char *full = fsx_path_join(s->ignored.root, path);
    if (fd < 0 || entry_is_home(full)) { /* it changes while it is read */
        fsx_fd_cleanup(&fd);
        mem_free(mem_take(&entry->path));
        return ERR_OK;
    }
    return read_names(s, fd, path);
}

/* ---- the list ---- */

int scan_path_cmp(const char *a, const char *b)
{
    while (*a == *b && *a != '\0') {
        a++;
        b++;
    }
    int left = *a == '/' ? 1 : (int)(unsigned char)*a * 2;
    int right = *b == '/' ? 1 : (int)(unsigned char)*b * 2;
    return left - right;
}

static int entry_cmp(const void *a, const void *b)
{
    return scan_path_cmp(((const struct scan_entry *)a)->path,
                         ((const struct scan_entry *)b)->path);
}

/* Drops entries without a path, sorts the others. */
static void put_in_order(struct scan *scan)
{
    size_t kept = 0;
    for (size_t i = 0; i < scan->entries.len; i++) {
        if (scan->entries.ptr[i].path != NULL) {
            scan->entries.ptr[kept++] = scan->entries.ptr[i];
        }
    }
    scan->entries.len = kept;
    if (kept > 0) {
        qsort(scan->entries.ptr, kept, sizeof *scan->entries.ptr, entry_cmp);
    }
}

/* Of the ignored entries from this index on, the small ones that only git ignores are
 * packaged after all, except saved models. */
static enum err_code place_ignored(struct scanner *s, size_t from)
{
    enum err_code code = ERR_OK;
    ignored_data_weigh(&s->ignored, from);
    s->sharing = SHARE_IGNORED;
    for (size_t i = from; code == ERR_OK && i < s->ignored.entries.len; i++) {
        const struct ignored_entry *entry = &s->ignored.entries.ptr[i];
        bool has_model =
            entry->weight.has_model
            && (!s->filter->is_frozen || entry->weight.bytes > FROZEN_BYTES_MAX);
        if (entry->by_git && entry->is_small && !has_model) {
            code = add_entry(s, mem_strdup(entry->path));
        } else {
            left_out_add(&s->scan->left_out,
                         entry->is_small ? LEFT_OUT_SMALL : LEFT_OUT_LARGE, entry->path,
                         NULL);
        }
    }
    return code;
}

static enum err_code scan_all(struct scanner *s)
{
    enum err_code code = project_ignore_read(
        s->ignored.root, s->filter != NULL ? s->filter->workdir : NULL, &s->ignore,
        s->err);
    int fd = code == ERR_OK
                 ? openat(s->scan->root, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                 : -1;
    if (code == ERR_OK && fd < 0) {
        return err_set_errno(s->err, errno, "cannot read the folder");
    }
    if (code == ERR_OK) {
        code = read_names(s, fd, "");
    }
    size_t read = 0;
    size_t placed = 0;
    while (code == ERR_OK
           && (read < s->scan->entries.len || placed < s->ignored.entries.len)) {
        if (read < s->scan->entries.len) {
            code = read_folder(s, read++);
        } else {
            code = place_ignored(s, placed);
            placed = s->ignored.entries.len;
        }
    }
    return code;
}

struct package_limits package_limits_filled(const struct package_limits *limits)
{
    struct package_limits filled = {};
    if (limits != NULL) {
        filled = *limits;
    }
    filled.bytes_max = filled.bytes_max > 0 ? filled.bytes_max : PACKAGE_BYTES_MAX;
    filled.files_max = filled.files_max > 0 ? filled.files_max : PACKAGE_FILES_MAX;
    return filled;
}

enum err_code scan_folder(const char *folder,
                          const struct package_limits *limits,
                          struct scan *scan_out,
                          struct err *err)
{
    struct package_limits bounds = package_limits_filled(limits);
    struct scan scan = { .root = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC) };
    if (scan.root < 0) {
        return err_set_errno(err, errno, "cannot open the project's folder '%s'",
                             folder);
    }
    scan.left_out.directory = mem_strdup(folder);
    struct scanner s = { .scan = &scan,
                         .sharing = bounds.filter != NULL ? bounds.filter->sharing
                                                          : SHARE_NOTHING,
                         .ignored = { .root = folder },
                         .filter = bounds.filter,
                         .files_max = bounds.files_max,
                         .err = err };
    if (s.sharing != SHARE_NOTHING && s.filter->is_frozen) {
        AUTO_FREE char *top = git_find_top(folder);
        scan.left_out.is_frozen = true;
        scan.left_out.git_head = top != NULL ? git_head_read(top) : NULL;
    }
    enum err_code code = scan_all(&s);
    project_ignore_fini(&s.ignore);
    ignored_data_fini(&s.ignored);
    put_in_order(&scan);
    left_out_sort(&scan.left_out);
    if (code == ERR_OK) {
        code = weigh_check(&scan, &bounds, err);
    }
    if (code == ERR_OK) {
        code = check_patterns_match(&s);
    }
    if (code != ERR_OK) {
        scan_fini(&scan);
        return code;
    }
    *scan_out = scan;
    return ERR_OK;
}

void scan_fini(struct scan *scan)
{
    for (size_t i = 0; i < scan->entries.len; i++) {
        mem_free(scan->entries.ptr[i].path);
        mem_free(scan->entries.ptr[i].target);
    }
    vec_fini(&scan->entries);
    left_out_fini(&scan->left_out);
    fsx_fd_cleanup(&scan->root);
}

bool scan_is_same(const struct scan_entry *entry, const struct stat *now)
{
    const struct file_stamp stamps[] = { file_stamp_of(&entry->stat),
                                         file_stamp_of(now) };
    return entry->stat.st_mode == now->st_mode
           && memcmp(&stamps[0], &stamps[1], sizeof *stamps) == 0;
}
