/* SPDX-License-Identifier: Apache-2.0 */
/* copy_plan.c – lists the entries of a working copy, as package/rules/ places them. */
#include "agent/files/copy_plan.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "agent/helper/writes.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/git_top.h"
#include "base/sys/network_fs.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_config.h"
#include "package/ignore.h"

/* Sources must be copies: through a link, `__file__` resolves to the user's directory.
 */
#define SOURCE_BYTES_MAX ((off_t)64 * 1024)

struct listing {
    struct copy_entry *directory;
    enum copy_placement placement;
    bool is_packaged;
    bool is_surplus; /* see struct entry_facts */
};

struct paths {
    VEC(char *) all;
};

struct planner {
    struct copy_plan *plan;
    const struct copy_source *source;
    char *root;           /* the real path of the user's directory */
    bool has_file_status; /* the package has the modes and times of its files */
    struct copy_purpose purpose;
    struct project_ignore ignore;
    struct paths code, written, growing, shared; /* below the top */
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
    for (size_t i = 0; project->freeze && i < spec->outputs_len; i++) {
        add_path(p, &p->written, project->workdir, spec->outputs[i].path);
    }
    if (project->needs_copy) {
        add_path(p, &p->written, project->workdir, spec->config->path);
    }
    for (size_t i = 0; i < ARRAY_LEN(p->source->growing); i++) {
        add_path(p, &p->growing, NULL, p->source->growing[i]);
    }
}

/* ---- one entry ---- */

/* Only where the placement depends on it, because weighing reads the disk. */
static enum entry_size weigh_entry(struct planner *p,
                                   const struct copy_entry *entry,
                                   const struct entry_facts *facts)
{
    bool shares_allowance =
        !facts->is_directory && (facts->parent == AS_MIRROR || facts->is_surplus);
    if ((facts->parent != AS_ENTRIES && !shares_allowance) || facts->is_unique
        || facts->is_environment
        || (facts->is_directory
                ? facts->leads_to_code
                : entry->status.st_size <= SOURCE_BYTES_MAX && !facts->is_surplus)) {
        return SIZE_SMALL;
    }
    return entry_size_of(p->root, entry->path,
                         shares_allowance ? &p->copied : &(uint64_t){});
}

static struct entry_facts
facts_of_path(const struct planner *p, const char *path, const struct listing *in)
{
    return (struct entry_facts){ .parent = in->placement,
                                 .is_surplus = in->is_surplus,
                                 .is_database =
                                     file_role_of(path, false) == ROLE_DATABASE,
                                 .leads_to_code = leads_to(path, &p->code),
                                 .is_written = leads_to(path, &p->written) };
}

static struct entry_facts
facts_of(struct planner *p, const struct copy_entry *entry, const struct listing *in)
{
    struct entry_facts facts = facts_of_path(p, entry->path, in);
    mode_t mode = entry->status.st_mode;
    facts.is_directory = S_ISDIR(mode);
    facts.is_unique = (!S_ISDIR(mode) && !S_ISREG(mode))
                      || access(entry->source, R_OK) != 0
                      || entry_is_database(entry->source);
    if (facts.is_directory) {
        facts.is_unique |=
            entry_is_home(entry->source)
            && !project_path_contains(entry->path, p->source->spec->project.workdir);
        facts.is_environment = entry_is_environment(entry->source);
        facts.is_growing = leads_to(entry->path, &p->growing);
        facts.is_tool_output =
            name_kind_of(text_base_name(entry->path), true) != NAME_ORDINARY;
        facts.is_ignored = project_ignore_matches(&p->ignore, entry->path, true);
        facts.is_nested =
            in->directory->parent != NULL && !leads_to(in->directory->path, &p->code);
    }
    facts.size = weigh_entry(p, entry, &facts);
    return facts;
}

static enum copy_placement
place(struct planner *p, const struct copy_entry *entry, const struct listing *in)
{
    struct entry_facts facts = facts_of(p, entry, in);
    enum copy_placement placement = place_entry(&facts, &p->purpose);
    if (facts.size != SIZE_MANY
        || (placement != AS_MIRROR && placement != AS_DATASET)) {
        return placement;
    }
    size_t entries = tree_census(entry->source, false).entries;
    facts.size = entries > DATASET_ENTRIES_MAX  ? SIZE_HUGE
                 : entries > OUTPUT_ENTRIES_MAX ? SIZE_DATASET
                                                : SIZE_MANY;
    p->plan->too_large = facts.size == SIZE_HUGE ? entry->path : p->plan->too_large;
    return place_entry(&facts, &p->purpose);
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
    if (fsx_real_path(entry->source, &real, NULL) != ERR_OK) {
        keep_link(entry);
    } else if (project_path_contains(p->root, real)) {
        const char *rest = real + strlen(p->root);
        AUTO_FREE char *target =
            project_path_relative(entry->parent->path, rest + (rest[0] == '/'));
        set_source(entry, target);
    } else {
        set_source(entry, real);
        IGNORE_ERR(leads_to(entry->path, &p->written)
                       && stat(real, &entry->status) != 0,
                   "then it stays a link");
    }
}

static struct copy_entry *push_entry(struct planner *p, struct copy_entry made)
{
    struct copy_entry *entry = mem_dup(&made, sizeof made);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&p->plan->entries, entry);
    map_str_set(&p->plan->by_path, str_from(entry->path), entry);
    if (entry->parent != NULL) {
        entry->parent->children += str_hash64(str_from(entry->path));
    }
    return entry;
}

static bool has_original(const struct copy_source *source)
{
    const struct project *project = &source->spec->project;
    return (project->git == NULL && project->archive == NULL)
           || (source->left_out != NULL && source->left_out->directory != NULL);
}

/* A program can create a file through a link, but no directory. */
static enum err_code list_shared(struct planner *p, struct err *err)
{
    const struct project *project = &p->source->spec->project;
    if (p->source->is_export || !has_original(p->source) || !fsx_is_dir(p->root)) {
        return ERR_OK;
    }
    for (size_t i = 0; i < project->shared_len; i++) {
        const char *given = project->shared[i];
        const char *name = text_base_name(given);
        AUTO_FREE char *dir =
            mem_printf("%s/%.*s.", p->root, (int)(name - given), given);
        if (fsx_mkdirs(dir, 0777, err) != ERR_OK) {
            return err->code;
        }
        char *path = mem_strndup(given, strlen(given) - (name[0] == '\0'));
        vec_push(&p->shared.all, path);
        vec_push(&p->written.all, mem_strdup(path)); /* so its parents are no links */
    }
    return ERR_OK;
}

/* A package for this machine has no times and only the executable bit. */
static void take_original_status(const struct planner *p, struct copy_entry *entry)
{
    AUTO_FREE char *path = fsx_path_join(p->root, entry->path);

    struct stat *own = &entry->status;
    struct stat original;
    own->st_mode |= S_IWUSR;
    if ((!p->has_file_status || !S_ISREG(own->st_mode)) && has_original(p->source)
        && lstat(path, &original) == 0
        && ((original.st_mode ^ own->st_mode) & (S_IFMT | S_IXUSR)) == 0
        && (!S_ISREG(own->st_mode) || original.st_size == own->st_size)) {
        own->st_mode = original.st_mode;
        own->st_mtim = original.st_mtim;
    }
}

static void push_placed(struct planner *p,
                        struct copy_entry made,
                        enum copy_placement placement,
                        bool is_packaged)
{
    struct copy_entry *entry = push_entry(p, made);
    entry->kind = placement == AS_LINK             ? COPY_LINK
                  : placement == AS_HARD_LINK      ? COPY_HARD_LINK
                  : S_ISDIR(entry->status.st_mode) ? COPY_DIRECTORY
                                                   : COPY_FILE;
    entry->may_change = placement != AS_LINK && !is_packaged;
    if (is_packaged) {
        take_original_status(p, entry);
    }
    if (placement == AS_DATASET) {
        entry->dataset = mem_alloc(sizeof *entry->dataset);
        p->plan->has_dataset = true;
    }
    if (entry->kind == COPY_DIRECTORY) {
        struct listing listing = { entry, placement, .is_packaged = is_packaged };
        vec_push(&p->pending, listing);
    }
}

static void
add_entry(struct planner *p, const char *path, const char *source, struct listing in)
{
    struct copy_entry entry = { .parent = in.directory };
    if (text_is_one_of(path, (const char *const *)p->shared.all.ptr,
                       p->shared.all.len)) {
        entry.path = mem_strdup(path);
        entry.source = mem_printf("%s" SHARED_LINK_MARK "%s", p->root, path);
        push_placed(p, entry, AS_LINK, false);
        return;
    }
    bool is_installed = p->source->link_path != NULL && p->source->link_target == NULL
                        && strcmp(path, p->source->link_path) == 0;
    if (is_installed
        || ignore_matches(NULL, path, true) /* .git, .winnow, __pycache__ */
        || lstat(source, &entry.status) != 0) {
        return;
    }
    entry.path = mem_strdup(path);
    entry.source = mem_strdup(source);
    bool is_link = S_ISLNK(entry.status.st_mode);
    if (is_link && in.is_packaged) {
        keep_link(&entry);
    } else if (is_link) {
        resolve_link(p, &entry);
        in.placement = AS_ENTRIES;
    }
    push_placed(p, entry,
                !in.is_packaged ? place(p, &entry, &in)
                : is_link       ? AS_LINK
                                : AS_COPY,
                in.is_packaged);
}

/* ---- all entries ---- */

/* dataset_dir.c links it. */
static bool
is_data_file(const struct planner *p, const char *path, const struct listing *in)
{
    struct entry_facts facts = facts_of_path(p, path, in);
    return place_entry(&facts, &p->purpose) == AS_HARD_LINK;
}

static enum err_code list_pending(struct planner *p, struct err *err)
{
    while (p->pending.len > 0) {
        struct listing next = vec_pop(&p->pending);
        AUTO_DIR struct dir dir = dir_open(next.directory->source);
        while (dir_next(&dir)) {
            AUTO_FREE char *path = fsx_path_join(next.directory->path, dir.name);
            if (next.placement != AS_DATASET || !S_ISREG(dir_type(&dir))
                || !is_data_file(p, path, &next)) {
                AUTO_FREE char *source =
                    fsx_path_join(next.directory->source, dir.name);
                add_entry(p, path, source, next);
            }
        }
        if (dir.error != 0 && (dir.error != ENOENT || next.is_packaged)) {
            return err_set_errno(err, dir.error, "cannot read '%s'",
                                 next.directory->source);
        }
    }
    return ERR_OK;
}

/* The list comes with the package, so it must not place anything below a link. */
static void
add_unpackaged(struct planner *p, const char *path, const char *source, bool is_large)
{
    AUTO_FREE char *dir =
        mem_strndup(path, (size_t)(text_or(strrchr(path, '/'), path) - path));
    const struct listing in = { map_str_get(&p->plan->by_path, str_from(dir)),
                                AS_ENTRIES, .is_surplus = is_large };
    if (in.directory != NULL && in.directory->kind == COPY_DIRECTORY
        && copy_plan_find(p->plan, path) == NULL) {
        add_entry(p, path, source, in);
    }
}

/* Adds those that the listing has not found, with their parents. */
static enum err_code add_shared(struct planner *p, struct err *err)
{
    enum err_code code = list_pending(p, err);
    for (size_t i = 0; i < p->shared.all.len; i++) {
        const char *shared = p->shared.all.ptr[i];
        for (size_t len = 1; code == ERR_OK && shared[len - 1] != '\0'; len++) {
            if (shared[len] == '/' || shared[len] == '\0') {
                AUTO_FREE char *path = mem_strndup(shared, len);
                AUTO_FREE char *source = fsx_path_join(p->root, path);
                add_unpackaged(p, path, source, false);
                code = list_pending(p, err);
            }
        }
    }
    return code;
}

/* Such as a download, or a validation split that all trials must share. */
static void add_new_entries(struct planner *p, size_t packaged)
{
    for (size_t i = 0; i < packaged; i++) {
        const struct copy_entry *entry = p->plan->entries.ptr[i];
        if (entry->kind != COPY_DIRECTORY) {
            continue;
        }
        AUTO_FREE char *from = fsx_path_join(p->root, entry->path);
        AUTO_DIR struct dir dir = dir_open(from);
        while (dir_next(&dir)) {
            AUTO_FREE char *path = fsx_path_join(entry->path, dir.name);
            AUTO_FREE char *source = fsx_path_join(from, dir.name);
            add_unpackaged(p, path, source, false);
        }
    }
}

/* The user's repository has the history too, unless it is at another commit. Owned. */
static char *repository_top(const struct planner *p)
{
    const char *package = p->source->package;
    AUTO_FREE char *sent =
        p->has_file_status ? fsx_path_join(package, PACKAGE_OWN_DIR) : NULL;
    AUTO_FREE char *sent_head = sent != NULL ? git_head_read(sent) : NULL;
    AUTO_FREE char *top = sent_head != NULL ? git_find_top(p->root) : NULL;
    AUTO_FREE char *head = top != NULL ? git_head_read(top) : NULL;
    if (sent_head != NULL && strcmp(sent_head, text_or(head, "")) != 0) {
        return mem_take(&sent);
    }
    return has_original(p->source) ? mem_strdup(p->root) : NULL;
}

static void add_repository(struct planner *p)
{
    p->plan->repository = p->source->is_export ? NULL : repository_top(p);
    AUTO_FREE char *git_dir =
        p->plan->repository != NULL ? git_directory(p->plan->repository) : NULL;
    struct copy_entry entry = { .kind = COPY_REPOSITORY,
                                .parent = p->plan->entries.ptr[0],
                                .may_change = p->source->package == NULL };
    if (git_dir != NULL && lstat(git_dir, &entry.status) == 0) {
        entry.path = mem_strdup(".git");
        entry.source = mem_take(&git_dir);
        push_entry(p, entry);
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
    push_placed(p, top, copies_all ? AS_COPY : AS_ENTRIES, source->package != NULL);
    add_repository(p);
    if (list_pending(p, err) != ERR_OK) {
        return err->code;
    }
    size_t packaged = p->plan->entries.len;
    for (size_t i = 0; source->package != NULL && i < source->left_out->entries.len;
         i++) {
        const struct left_out_entry *entry = &source->left_out->entries.ptr[i];
        AUTO_FREE char *path = fsx_path_join(p->root, entry->path);
        add_unpackaged(p, entry->path, path, entry->kind == LEFT_OUT_LARGE);
    }
    if (source->link_target != NULL) {
        add_unpackaged(p, source->link_path, source->link_target, false);
    }
    if (source->takes_new) {
        add_new_entries(p, packaged);
    }
    return add_shared(p, err);
}

static struct copy_purpose purpose_of(const struct copy_source *source)
{
    const struct project *project = &source->spec->project;
    bool is_direct = source->package == NULL && !source->is_export;
    return (struct copy_purpose){
        .is_frozen = project->freeze && !source->is_export,
        .is_for_config = is_direct && !project->keeps_files && !project->freeze
                         && !source->spec->of_optuna,
        .copies_large = is_direct && project->needs_copy && project->workdir == NULL
                        && !project->freeze,
        .is_for_container =
            is_direct && sweep_spec_env(source->spec)->kind == ENV_DOCKER,
        .is_on_network =
            source->destination != NULL && network_fs_of(source->destination) != NULL,
    };
}

static enum err_code
make_plan(struct copy_plan *plan, const struct copy_source *source, struct err *err)
{
    AUTO_FREE char *status =
        fsx_path_join(text_or(source->package, ""), FILE_STATUS_FILE);
    struct planner p = { .plan = plan,
                         .source = source,
                         .has_file_status =
                             source->package != NULL && fsx_exists(status),
                         .purpose = purpose_of(source) };
    /* A new link changes a file's ctime, by which changes of `inputs` are detected. */
    plan->has_hard_links = !source->is_export && source->spec->inputs.len == 0;
    if (fsx_real_path(source->directory, &p.root, NULL) != ERR_OK) {
        p.root = mem_strdup(source->directory);
    }
    IGNORE_ERR(
        project_ignore_read(p.root, source->spec->project.workdir, &p.ignore, NULL),
        "then nothing is ignored");
    list_special_paths(&p);
    enum err_code code = list_shared(&p, err);
    code = code == ERR_OK ? list_entries(&p, err) : code;
    project_ignore_fini(&p.ignore);
    vec_destroy_all(&p.code.all, mem_free);
    vec_destroy_all(&p.written.all, mem_free);
    vec_destroy_all(&p.growing.all, mem_free);
    vec_destroy_all(&p.shared.all, mem_free);
    vec_fini(&p.pending);
    mem_free(p.root);
    return code;
}

/* ---- changes of the user's directory ---- */

static bool is_same_source(const struct copy_entry *entry, const struct stat *now)
{
    return entry->kind == COPY_HARD_LINK ? now->st_ino == entry->status.st_ino
                                         : stat_is_same(now, &entry->status);
}

/* An edited file or a new commit needs no new plan, which would list all data again. */
static bool refresh_entry(struct copy_entry *entry)
{
    struct stat now;
    if (lstat(entry->source, &now) != 0) {
        return false;
    }
    if (is_same_source(entry, &now)) {
        return true;
    }
    bool keeps_place = entry->kind == COPY_REPOSITORY
                       || (entry->kind == COPY_FILE && S_ISREG(now.st_mode)
                           && now.st_size <= SOURCE_BYTES_MAX);
    if (keeps_place) {
        entry->status = now;
        entry->stamp = (struct stamp){};
    }
    return keeps_place;
}

static bool refresh_plan(const struct copy_plan *plan)
{
    bool is_current = plan->entries.len > 0 && !plan->is_outdated;
    for (size_t i = 0; is_current && i < plan->entries.len; i++) {
        is_current =
            !plan->entries.ptr[i]->may_change || refresh_entry(plan->entries.ptr[i]);
    }
    return is_current;
}

/* Directories are made again, because they may have other entries now. */
static void inherit_state(struct copy_entry *entry, struct copy_entry *old)
{
    if (old == NULL || old->kind != entry->kind || old->is_replaced
        || strcmp(old->source, entry->source) != 0
        || !is_same_source(old, &entry->status)) {
        return;
    }
    if (entry->dataset != NULL && old->dataset != NULL
        && entry->children == old->children) {
        dataset_dir_destroy(entry->dataset);
        entry->dataset = mem_take(&old->dataset);
        entry->stamp = old->stamp;
    } else if (entry->kind != COPY_DIRECTORY && entry->kind != COPY_REPOSITORY) {
        entry->stamp = old->stamp;
    }
}

enum err_code copy_plan_update(struct copy_plan *plan,
                               const struct copy_source *source,
                               struct err *err)
{
    if (refresh_plan(plan)) {
        return ERR_OK;
    }
    CLEANUP(copy_plan_fini) struct copy_plan old = *plan;
    *plan = (struct copy_plan){ .entries = {} };
    if (make_plan(plan, source, err) != ERR_OK) {
        copy_plan_fini(plan);
        return err->code;
    }
    for (size_t i = 0; i < plan->entries.len; i++) {
        struct copy_entry *entry = plan->entries.ptr[i];
        inherit_state(entry, map_str_get(&old.by_path, str_from(entry->path)));
    }
    return ERR_OK;
}

const struct copy_entry *copy_plan_find(const struct copy_plan *plan, const char *path)
{
    return map_str_get(&plan->by_path, str_from(path));
}

static void entry_destroy(struct copy_entry *entry)
{
    dataset_dir_destroy(entry->dataset);
    vec_destroy_all(&entry->added, mem_free);
    mem_free(entry->path);
    mem_free(entry->source);
    mem_free(entry);
}

void copy_plan_fini(struct copy_plan *plan)
{
    map_str_fini(&plan->by_path);
    mem_free(mem_take(&plan->repository));
    vec_destroy_all(&plan->entries, entry_destroy);
}
