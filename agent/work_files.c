/* SPDX-License-Identifier: Apache-2.0 */
/* work_files.c – finds an attempt's files in its working copy and its checkpoint
 * directory, and captures them. No link that leaves them is followed. */
#include "agent/internal.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "agent/agent_internal.h"
#include "agent/capture.h"
#include "agent/checkpoint.h"
#include "base/glob.h"
#include "base/sys/beneath.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/spec/project_path.h"
#include "core/spec/results.h"
#include "core/spec/spec_config.h"
#include "core/work_files.h"
#include "package/package.h"
#include "package/show.h"

#define NAMES_SHOWN_MAX 3
#define PARENT_NAME     "__parent__/" /* an artifact's name cannot have ".." */
#define OPEN_FILE       (O_RDONLY | O_NONBLOCK | O_CLOEXEC)

struct found {
    char *path;         /* relative to the directory */
    char *name;         /* among the artifacts */
    struct stat status; /* of its target, if it is a link */
    bool is_link;
};

struct search {
    const struct trial *trial;
    const char *dir;
    int fd; /* of `dir` */
    bool is_checkpoint;
    VEC(struct found) files;
};

/* ---- finding ---- */

/* Whether another key of the sweep file decides what becomes of it. */
static bool is_declared(const struct sweep_spec *spec, const char *from_top)
{
    const char *path = project_path_from_workdir(spec->project.workdir, from_top);
    if (path == NULL) {
        return false;
    }
    bool found = spec->config != NULL && strcmp(spec->config->path, path) == 0;
    for (size_t i = 0; i < spec->outputs_len && !found; i++) {
        found = project_path_contains(spec->outputs[i].path, path);
    }
    for (size_t i = 0; i < spec->artifacts_len && !found; i++) {
        found = glob_match(str_from(spec->artifacts[i].path), str_from(path));
    }
    return found;
}

/* Takes regular files, and links to them such as `last.ckpt`. */
static void add_found(struct search *search, const char *full, const char *name)
{
    const char *path = full + strlen(search->dir) + 1;
    struct found file = { .path = NULL };
    file.is_link = lstat(full, &file.status) == 0 && S_ISLNK(file.status.st_mode);
    if (file.is_link) {
        AUTO_FD int fd = beneath_open(search->fd, path, OPEN_FILE);
        IGNORE_ERR(fstat(fd, &file.status), "then it is left out as a link");
    }
    if (S_ISREG(file.status.st_mode)) {
        file.path = mem_strdup(path);
        file.name = mem_strdup(name);
        vec_push(&search->files, file);
    }
}

/* Searches `dir`, except for the directory `searched` in it. */
static void find_below(struct search *search,
                       const char *dir,
                       const char *searched,
                       const char *prefix)
{
    AUTO_WALK struct walk walk = walk_open(dir);
    while (walk_next(&walk)) {
        if (strcmp(walk.path, searched) == 0
            || entry_is_incidental(walk.path, S_ISDIR(walk.status.st_mode))) {
            walk_prune(&walk);
        } else if (S_ISREG(walk.status.st_mode)) {
            AUTO_FREE char *name = mem_printf("%s%s", prefix, walk.relative);
            add_found(search, walk.path, name);
        }
    }
}

/* A new file such as ../model.pkl is in an ancestor, and is removed with that. */
static void find_files(struct search *search)
{
    const struct ancestors *ancestors = work_copy_ancestors(search->trial->project);
    size_t levels = ancestors_is_unchanged(ancestors) ? 0 : ancestors->levels.len;
    AUTO_STRBUF struct strbuf prefix = STRBUF_INIT(SIZE_MAX / 2);
    const char *searched = ancestors->end;
    size_t len = 0;
    char *const *written = work_copy_written(search->trial->project, &len);
    for (size_t i = 0; i < len; i++) {
        AUTO_FREE char *path = fsx_path_join(ancestors->end, written[i]);
        if (!is_declared(search->trial->sweep->spec, written[i])) {
            add_found(search, path, written[i]);
        }
    }
    for (size_t i = 0; i < levels; i++) {
        strbuf_adds(&prefix, PARENT_NAME);
        find_below(search, ancestors->levels.ptr[i].dir, searched,
                   strbuf_cstr(&prefix));
        searched = ancestors->levels.ptr[i].dir;
    }
}

static void find_checkpoint_files(struct search *search)
{
    AUTO_WALK struct walk walk = walk_open(search->dir);
    while (walk_next(&walk)) {
        add_found(search, walk.path, walk.relative);
    }
}

/* Links come before their targets are moved. If there are too many files, the large and
 * the new ones are most likely the model. */
static int compare_found(const void *a, const void *b)
{
    const struct found *x = a;
    const struct found *y = b;
    int large = (y->status.st_size >= STAGED_BYTES_MIN)
                - (x->status.st_size >= STAGED_BYTES_MIN);
    int newer = (y->status.st_mtime > x->status.st_mtime)
                - (y->status.st_mtime < x->status.st_mtime);
    return x->is_link != y->is_link ? y->is_link - x->is_link
           : large != 0             ? large
                                    : newer;
}

static bool is_found(const struct search *search, const struct stat *target)
{
    for (size_t i = 0; i < search->files.len; i++) {
        const struct found *file = &search->files.ptr[i];
        if (!file->is_link && file->status.st_ino == target->st_ino) {
            return true;
        }
    }
    return false;
}

/* ---- capturing ---- */

/* Returns why the file was not captured; NULL: it was. */
static const char *take_file(const struct search *search,
                             struct capture *capture,
                             const struct found *file)
{
    AUTO_FREE char *path = fsx_path_join(search->dir, file->path);
    AUTO_FREE char *as = fsx_path_join(
        search->is_checkpoint ? CHECKPOINT_FILES_DIR : WORK_FILES_DIR, file->name);
    size_t before = capture->files.len;
    if (before >= capture->files_max) {
        return "there are too many files; write an archive instead";
    }
    /* Under another name, the user or the next trial could change the stored file. */
    bool is_private = file->status.st_nlink == 1 && capture_name_fault(as) == NULL
                      && (!file->is_link || is_found(search, &file->status));
    if (is_private && !search->is_checkpoint && !file->is_link) {
        capture_own(capture, path, as);
    } else {
        AUTO_FD int fd = beneath_open(search->fd, file->path, OPEN_FILE);
        (is_private ? capture_shared : capture_open)(capture, fd, as);
    }
    return capture->files.len > before ? NULL : "its log has the reason";
}

/* A shared checkpoint directory outlasts the agent, so it can stay instead. */
static char *
warn_of_rest(const struct search *search, const char *names, const char *reason)
{
    const struct trial *trial = search->trial;
    uint32_t number = run_of_number(trial->key.trial).trial;
    if (search->is_checkpoint && trial->sweep->checkpoint_path != NULL
        && checkpoint_spare(search->dir)) {
        return mem_printf("did not store %s of trial %u: %s. Such checkpoint "
                          "directories stay until you remove them: '%s'",
                          names, number, reason, search->dir);
    }
    return mem_printf("discarded %s of %strial %u: %s", names,
                      search->is_checkpoint ? "the checkpoint of " : "", number,
                      reason);
}

/* Returns the warning, or NULL. */
static char *take_all(const struct search *search, struct capture *capture)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(SIZE_MAX / 2);
    const char *first_reason = NULL;
    size_t discarded = 0;
    for (size_t i = 0; i < search->files.len; i++) {
        const struct found *file = &search->files.ptr[i];
        const char *reason = take_file(search, capture, file);
        if (reason != NULL && discarded++ < NAMES_SHOWN_MAX) {
            strbuf_addf(&names, "%s'%s'", names.len > 0 ? ", " : "",
                        show_path(file->name).text);
            first_reason = text_or(first_reason, reason);
        }
    }
    if (discarded > NAMES_SHOWN_MAX) {
        strbuf_addf(&names, " and %zu more", discarded - NAMES_SHOWN_MAX);
    }
    return discarded > 0 ? warn_of_rest(search, strbuf_cstr(&names), first_reason)
                         : NULL;
}

static void take_directory(struct search *search,
                           struct capture *capture,
                           struct work_files *result)
{
    AUTO_FD int fd = open(search->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    search->fd = fd;
    (search->is_checkpoint ? find_checkpoint_files : find_files)(search);
    if (search->files.len > 0) {
        qsort(search->files.ptr, search->files.len, sizeof *search->files.ptr,
              compare_found);
    }
    AUTO_FREE char *warning = take_all(search, capture);
    if (warning != NULL) {
        AUTO_FREE char *earlier = result->discarded;
        result->discarded = earlier != NULL ? mem_printf("%s; %s", earlier, warning)
                                            : mem_take(&warning);
    }
    result->written += search->files.len;
    for (size_t i = 0; i < search->files.len; i++) {
        mem_free(search->files.ptr[i].name);
    }
    vec_free_members(&search->files, path);
}

void work_files_take(const struct trial *trial,
                     struct capture *capture,
                     struct work_files *result)
{
    struct search search = { .trial = trial,
                             .dir = work_copy_ancestors(trial->project)->top };
    take_directory(&search, capture, result);
}

/* An interrupted or failed trial still has its directory. */
bool work_files_need_checkpoint(const struct trial *trial)
{
    const struct helper_news *end = &trial->end;
    if (!trial->sweep->keeps_checkpoints || trial->agent->observer != NULL
        || (run_of_number(trial->key.trial).run != 1 && !trial->sweep->spec->once)) {
        return false;
    }
    bool stopped =
        trial->stopping
        && (end->term_sent || end->kill_sent || end->signalled || trial->told);
    return stopped ? !trial->agent->leaving
                         && objective_keeps_best(&trial->sweep->spec->objective)
                   : end->outcome == HELPER_OUTCOME_ENDED && end->exit_code == 0
                         && end->signal == 0;
}

void work_files_take_checkpoint(const struct trial *trial,
                                struct capture *capture,
                                struct work_files *result)
{
    AUTO_FREE char *scratch =
        fsx_path_join(trial->scratch->dir, SCRATCH_CHECKPOINT_NAME);
    struct search search = { .trial = trial,
                             .dir = text_or(trial->checkpoint_dir, scratch),
                             .is_checkpoint = true };
    take_directory(&search, capture, result);
}
