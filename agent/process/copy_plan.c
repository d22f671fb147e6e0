/* SPDX-License-Identifier: Apache-2.0 */
/* copy_plan.c – decides which entries of a project are copied and which are linked.
 *
 * Directories are real, so that programs can write to them and clear them; large files
 * are links. A tree with too many entries is linked as a whole, not in parts, because
 * os.walk and find would silently skip linked subdirectories. */
#include "agent/process/copy_plan.h"

#include <errno.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_config.h"
#include "package/ignore.h"

/* Sources must be copies: through a link, `__file__` resolves to the user's directory.
 */
#define SOURCE_BYTES_MAX ((off_t)64 * 1024)
/* Enough for the outputs of earlier runs; more entries are a dataset. */
#define WRITTEN_ENTRIES_MAX 20000

/* What becomes of a directory's entries. */
enum policy {
    POLICY_PACKAGE, /* copied as they are */
    POLICY_COPY,    /* copied */
    POLICY_WEIGH,   /* each is copied if it is small */
    POLICY_MIRROR,  /* large files are linked */
    POLICY_PARTIAL, /* so are subdirectories that no trial writes to */
    POLICY_LINK     /* the directory itself is a link */
};

struct listing {
    const struct copy_entry *directory;
    enum policy policy;
};

struct paths {
    VEC(char *) all;
};

struct planner {
    struct copy_plan *plan;
    const struct copy_source *source;
    char *root; /* the real path of the user's directory */
    struct project_ignore ignore;
    struct paths code, written, growing; /* below the top */
    VEC(struct listing) pending;
    uint64_t copied; /* weight of the files that were copied from large directories */
};

/* ---- paths that are treated specially ---- */

static bool leads_to(const char *path, const struct paths *paths)
{
    bool found = false;
    for (size_t i = 0; i < paths->all.len && !found; i++) {
        found = project_path_contains(path, paths->all.ptr[i]);
    }
    return found;
}

/* Also adds where links within the project lead it. `path` may be NULL. */
static void add_path(const struct planner *p,
                     struct paths *paths,
                     const char *dir,
                     const char *path)
{
    if (path == NULL) {
        return;
    }
    char *from_top = project_path_from_top(dir, path);
    AUTO_FREE char *full = fsx_path_join(p->root, from_top);
    AUTO_FREE char *real = NULL;
    vec_push(&paths->all, from_top);
    if (fsx_real_path(full, &real, NULL) == ERR_OK
        && text_has_head(real, p->root, '/')) {
        vec_push(&paths->all, mem_strdup(real + strlen(p->root) + 1));
    }
}

static void list_special_paths(struct planner *p)
{
    const struct sweep_spec *spec = p->source->spec;
    const struct project *project = &spec->project;
    add_path(p, &p->code, NULL, project->workdir);
    for (size_t i = 0; spec->command != NULL && i < command_words_len(spec->command);
         i++) {
        const char *word = command_word(spec->command, i);
        add_path(p, &p->code, project->workdir, command_is_script(word) ? word : NULL);
    }
    for (size_t i = 0; i < project->writes_len; i++) {
        add_path(p, &p->written, NULL, project->writes[i]);
    }
    if (project->needs_copy) {
        add_path(p, &p->written, project->workdir, spec->config->path);
    }
    for (size_t i = 0; i < ARRAY_LEN(p->source->growing); i++) {
        add_path(p, &p->growing, NULL, p->source->growing[i]);
    }
}

/* ---- one entry ---- */

static enum policy
policy_by_weight(const struct planner *p, const char *path, bool is_dir)
{
    static const enum policy policies[] = { [ENTRY_COPIED] = POLICY_COPY,
                                            [ENTRY_SPLIT] = POLICY_MIRROR,
                                            [ENTRY_LINKED] = POLICY_LINK };
    const struct sweep_spec *spec = p->source->spec;
    bool is_left_out = p->source->package != NULL;
    bool is_data = is_dir && project_ignore_matches(&p->ignore, path, true);
    if (!is_left_out && is_data && !spec->project.keeps_files) {
        return POLICY_LINK; /* the copy is only for the config file */
    }
    /* A container cannot follow links, and a config file alone asks for a full copy. */
    bool is_full =
        spec->project.needs_copy && spec->project.workdir == NULL && !is_data;
    if (!is_left_out && (is_full || sweep_spec_env(spec)->kind == ENV_DOCKER)) {
        return POLICY_COPY;
    }
    return policies[ignored_data_place(p->root, path, &(uint64_t){ 0 })];
}

/* Other trials may write to other subdirectories than the listed one. */
static enum policy policy_of_written(const char *dir)
{
    AUTO_WALK struct walk walk = walk_open(dir);
    size_t entries = 0;
    while (entries <= WRITTEN_ENTRIES_MAX && walk_next(&walk)) {
        entries++;
    }
    return entries <= WRITTEN_ENTRIES_MAX ? POLICY_MIRROR : POLICY_PARTIAL;
}

static enum policy directory_policy(const struct planner *p,
                                    const struct copy_entry *entry,
                                    enum policy parent)
{
    if (entry_is_home(entry->source)
        && !project_path_contains(entry->path, p->source->spec->project.workdir)) {
        return POLICY_LINK;
    }
    if (parent != POLICY_COPY && entry_is_environment(entry->source)) {
        return POLICY_LINK;
    }
    if (leads_to(entry->path, &p->code)) {
        return parent == POLICY_COPY ? POLICY_COPY : POLICY_WEIGH;
    }
    bool is_written = leads_to(entry->path, &p->written);
    enum policy policy = parent;
    if (leads_to(entry->path, &p->growing)
        || (parent == POLICY_PARTIAL && !is_written)) {
        policy = POLICY_LINK;
    } else if (parent == POLICY_WEIGH || parent == POLICY_PARTIAL) {
        policy = policy_by_weight(p, entry->path, true);
    }
    return policy == POLICY_LINK && is_written ? policy_of_written(entry->source)
                                               : policy;
}

static bool
copies_file(struct planner *p, const struct copy_entry *entry, enum policy parent)
{
    if (entry_is_database(entry->source)) {
        return false;
    }
    if (parent == POLICY_COPY || leads_to(entry->path, &p->written)
        || (parent != POLICY_PARTIAL && entry->status.st_size <= SOURCE_BYTES_MAX)) {
        return true;
    }
    return parent == POLICY_WEIGH
               ? policy_by_weight(p, entry->path, false) == POLICY_COPY
               : ignored_data_place(p->root, entry->path, &p->copied) == ENTRY_COPIED;
}

static void set_source(struct copy_entry *entry, const char *source)
{
    mem_free(entry->source);
    entry->source = mem_strdup(source);
}

static void keep_link(struct copy_entry *entry)
{
    char target[PATH_BYTES_MAX + 1] = "";
    if (readlink(entry->source, target, sizeof target - 1) > 0) {
        set_source(entry, target);
    }
}

/* A link into the project leads into the copy. Any other keeps its target, unless
 * trials write there: then the entry becomes that target. */
static void resolve_link(const struct planner *p, struct copy_entry *entry)
{
    AUTO_FREE char *real = NULL;
    AUTO_STRBUF struct strbuf target = STRBUF_INIT(SIZE_MAX / 2);
    if (fsx_real_path(entry->source, &real, NULL) != ERR_OK) {
        keep_link(entry);
    } else if (project_path_contains(p->root, real)) {
        const char *rest = real + strlen(p->root);
        for (const char *at = entry->path; *at != '\0'; at++) {
            strbuf_adds(&target, *at == '/' ? "../" : "");
        }
        strbuf_adds(&target, rest[0] == '/' ? rest + 1 : ".");
        set_source(entry, strbuf_cstr(&target));
    } else {
        set_source(entry, real);
        IGNORE_ERR(leads_to(entry->path, &p->written)
                       && stat(real, &entry->status) != 0,
                   "then it stays a link");
    }
}

/* `own` is POLICY_LINK for a link, and otherwise matters only for a directory. */
static void push_entry(struct planner *p, struct copy_entry made, enum policy own)
{
    struct copy_entry *entry = mem_dup(&made, sizeof made);
    bool is_directory = S_ISDIR(entry->status.st_mode);
    entry->kind = own == POLICY_LINK ? COPY_LINK
                  : is_directory     ? COPY_DIRECTORY
                                     : COPY_FILE;
    entry->may_change = own != POLICY_LINK && own != POLICY_PACKAGE;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&p->plan->entries, entry);
    map_str_set(&p->plan->by_path, str_from(entry->path), entry);
    if (entry->kind == COPY_DIRECTORY && entry->source != NULL) {
        vec_push(&p->pending, ((struct listing){ entry, own }));
    }
}

/* What cannot be copied is linked, and so behaves as in the user's directory. */
static enum policy
place(struct planner *p, struct copy_entry *entry, enum policy parent)
{
    if (parent == POLICY_PACKAGE && !S_ISLNK(entry->status.st_mode)) {
        return POLICY_PACKAGE;
    }
    if (parent == POLICY_PACKAGE) {
        keep_link(entry);
    } else if (S_ISLNK(entry->status.st_mode)) {
        resolve_link(p, entry);
        parent = POLICY_PARTIAL;
    }
    mode_t mode = entry->status.st_mode;
    if ((!S_ISDIR(mode) && !S_ISREG(mode)) || access(entry->source, R_OK) != 0) {
        return POLICY_LINK;
    }
    if (S_ISDIR(mode)) {
        return directory_policy(p, entry, parent);
    }
    return copies_file(p, entry, parent) ? POLICY_COPY : POLICY_LINK;
}

static void
add_entry(struct planner *p, const char *path, const char *source, enum policy parent)
{
    struct copy_entry entry = { .path = NULL };
    if (!ignore_matches(NULL, path, true) /* .git, .winnow, __pycache__ */
        && lstat(source, &entry.status) == 0) {
        entry.path = mem_strdup(path);
        entry.source = mem_strdup(source);
        enum policy own = place(p, &entry, parent);
        push_entry(p, entry, own);
    }
}

/* ---- all entries ---- */

static enum err_code list_pending(struct planner *p, struct err *err)
{
    while (p->pending.len > 0) {
        struct listing next = vec_pop(&p->pending);
        AUTO_DIR struct dir dir = dir_open(next.directory->source);
        while (dir_next(&dir)) {
            AUTO_FREE char *path = fsx_path_join(next.directory->path, dir.name);
            AUTO_FREE char *source = fsx_path_join(next.directory->source, dir.name);
            add_entry(p, path, source, next.policy);
        }
        if (dir.error != 0 && (dir.error != ENOENT || next.policy == POLICY_PACKAGE)) {
            return err_set_errno(err, dir.error, "cannot read '%s'",
                                 next.directory->source);
        }
    }
    return ERR_OK;
}

/* The list comes with the package, so it must not place anything below a link. */
static void add_left_out(struct planner *p, const struct left_out_entry *entry)
{
    const char *path = entry->path;
    AUTO_FREE char *dir =
        mem_strndup(path, (size_t)(text_or(strrchr(path, '/'), path) - path));
    AUTO_FREE char *source = fsx_path_join(p->root, path);
    const struct copy_entry *parent = copy_plan_find(p->plan, dir);
    /* There may be thousands of large files, so they share one allowance. */
    bool is_large_file = entry->kind == LEFT_OUT_LARGE && !fsx_is_dir(source);
    if (parent != NULL && parent->kind == COPY_DIRECTORY
        && copy_plan_find(p->plan, path) == NULL) {
        add_entry(p, path, source, is_large_file ? POLICY_PARTIAL : POLICY_WEIGH);
    }
}

/* Programs find their root by `.git`; see ancestors.c. */
static void add_repository_mark(struct planner *p)
{
    AUTO_FREE char *original = fsx_path_join(p->root, ".git");
    if (fsx_exists(original)) {
        struct copy_entry mark = { .path = mem_strdup(".git"),
                                   .status = p->plan->entries.ptr[0]->status };
        push_entry(p, mark, POLICY_PACKAGE);
    }
}

static enum err_code list_entries(struct planner *p, struct err *err)
{
    const struct copy_source *source = p->source;
    const char *from = text_or(source->package, p->root);
    struct copy_entry top = { .path = NULL };
    if (stat(from, &top.status) != 0) {
        return err_set_errno(err, errno, "cannot copy '%s'", from);
    }
    top.path = mem_strdup("");
    top.source = mem_strdup(from);
    bool copies_all = source->spec->project.copying == PROJECT_COPYING_ON;
    push_entry(p, top,
               source->package != NULL ? POLICY_PACKAGE
               : copies_all            ? POLICY_COPY
                                       : POLICY_WEIGH);
    add_repository_mark(p);
    if (list_pending(p, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = 0; source->package != NULL && i < source->left_out->entries.len;
         i++) {
        add_left_out(p, &source->left_out->entries.ptr[i]);
    }
    return list_pending(p, err);
}

static enum err_code
make_plan(struct copy_plan *plan, const struct copy_source *source, struct err *err)
{
    struct planner p = { .plan = plan, .source = source };
    if (fsx_real_path(source->directory, &p.root, NULL) != ERR_OK) {
        p.root = mem_strdup(source->directory);
    }
    IGNORE_ERR(
        project_ignore_read(p.root, source->spec->project.workdir, &p.ignore, NULL),
        "then nothing is ignored");
    list_special_paths(&p);
    enum err_code code = list_entries(&p, err);
    project_ignore_fini(&p.ignore);
    vec_destroy_all(&p.code.all, mem_free);
    vec_destroy_all(&p.written.all, mem_free);
    vec_destroy_all(&p.growing.all, mem_free);
    vec_fini(&p.pending);
    mem_free(p.root);
    return code;
}

/* ---- changes of the user's directory ---- */

static bool is_current(const struct copy_plan *plan)
{
    bool current = plan->entries.len > 0;
    for (size_t i = 0; current && i < plan->entries.len; i++) {
        const struct copy_entry *entry = plan->entries.ptr[i];
        struct stat now;
        current =
            !entry->may_change
            || (lstat(entry->source, &now) == 0 && stat_is_same(&now, &entry->status));
    }
    return current;
}

static void inherit_stamp(struct copy_entry *entry, const struct copy_entry *old)
{
    if (old != NULL && old->kind == entry->kind && entry->kind != COPY_DIRECTORY
        && strcmp(old->source, entry->source) == 0
        && stat_is_same(&old->status, &entry->status)) {
        entry->stamp = old->stamp;
    }
}

enum err_code copy_plan_update(struct copy_plan *plan,
                               const struct copy_source *source,
                               struct err *err)
{
    if (is_current(plan)) {
        return ERR_OK;
    }
    CLEANUP(copy_plan_fini) struct copy_plan old = *plan;
    *plan = (struct copy_plan){ .entries = { 0 } };
    if (make_plan(plan, source, err) != ERR_OK) {
        copy_plan_fini(plan);
        return err->code;
    }
    for (size_t i = 0; i < plan->entries.len; i++) {
        struct copy_entry *entry = plan->entries.ptr[i];
        inherit_stamp(entry, copy_plan_find(&old, entry->path));
    }
    return ERR_OK;
}

const struct copy_entry *copy_plan_find(const struct copy_plan *plan, const char *path)
{
    return map_str_get(&plan->by_path, str_from(path));
}

static void entry_destroy(struct copy_entry *entry)
{
    mem_free(entry->path);
    mem_free(entry->source);
    mem_free(entry);
}

void copy_plan_fini(struct copy_plan *plan)
{
    map_str_fini(&plan->by_path);
    vec_destroy_all(&plan->entries, entry_destroy);
}
