/* SPDX-License-Identifier: Apache-2.0 */
/* project_source.c – brings a project's folder to this machine.
 * Owns: the temporary folder. Knows: the three kinds of projects. Does not know: what
 * becomes of the folder. */
#include "client/project/project_source.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/sys/dir.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "package/unpack.h"

/* Where files lie that nobody needs for long. */
static const char *temporary(void)
{
    const char *folder = environ_or("TMPDIR", NULL);
    return folder != NULL && folder[0] == '/' ? folder : "/tmp";
}

enum err_code project_make_scratch(char **path_out, struct err *err)
{
    AUTO_FREE char *path = mem_printf("%s/winnow-project-XXXXXX", temporary());
    if (mkdtemp(path) == NULL) {
        return err_set_errno(err, errno, "cannot create a temporary directory in '%s'",
                             temporary());
    }
    *path_out = mem_take(&path);
    return ERR_OK;
}

/* Both are real paths. */
static bool lies_in(const char *top, const char *path)
{
    size_t len = strlen(top);
    return strncmp(path, top, len) == 0 && strchr("/", path[len]) != NULL;
}

bool project_source_holds(const struct project_source *source, const char *path)
{
    AUTO_FREE char *real = NULL;
    return fsx_real_path(path, &real, NULL) == ERR_OK && lies_in(source->root, real);
}

/* The folder that the file asks for, in what was brought. A link may not lead out: what
 * is packed is sent away. */
static enum err_code enter(struct project_source *source,
                           const char *top,
                           const char *subdir,
                           struct err *err)
{
    AUTO_FREE char *wanted = fsx_path_join(top, subdir != NULL ? subdir : ".");
    AUTO_FREE char *real_top = NULL;
    enum err_code code = fsx_real_path(top, &real_top, err);
    if (code != ERR_OK) {
        return code;
    }
    bool there =
        fsx_is_dir(wanted) && fsx_real_path(wanted, &source->folder, NULL) == ERR_OK;
    if (!there || !lies_in(real_top, source->folder)) {
        return err_set(err, ERR_NOTFOUND, "it has no directory '%s'", subdir);
    }
    return ERR_OK;
}

static enum err_code open_git(const struct project *project,
                              const char *directory,
                              struct project_source *source,
                              struct err *err)
{
    AUTO_FREE char *top = fsx_path_join(source->scratch, "files");
    enum err_code code =
        git_fetch(project->git, project->rev, directory, top, &source->git, err);
    if (code != ERR_OK) {
        return code;
    }
    source->uri =
        mem_printf("%s%s%s", source->git.remote, project->subdir != NULL ? "#" : "",
                   project->subdir != NULL ? project->subdir : "");
    return enter(source, top, project->subdir, err);
}

/* The name of the one folder that holds everything in `folder` (owned), or NULL. */
static char *lone_folder(const char *folder)
{
    AUTO_DIR struct dir dir = dir_open(folder);
    AUTO_FREE char *name = NULL;
    size_t count = 0;
    while (count < 2 && dir_next(&dir)) {
        mem_free(name);
        name = mem_strdup(dir.name);
        count++;
    }
    AUTO_FREE char *path = count == 1 ? fsx_path_join(folder, name) : NULL;
    return path != NULL && fsx_is_dir(path) ? mem_take(&name) : NULL;
}

void project_source_warn_lone(const struct project_source *source,
                              const char *file,
                              warn_fn *warn)
{
    warn("%s: all files of the archive are in its directory '%s'; to run trials there, "
         "add 'subdir: %s' next to 'archive'",
         file, source->lone, source->lone);
}

static enum err_code open_archive(const struct project *project,
                                  const char *directory,
                                  struct project_source *source,
                                  struct err *err)
{
    AUTO_FREE char *archive = fsx_path_join(directory, project->archive);
    AUTO_FREE char *top = fsx_path_join(source->scratch, "files");
    enum err_code code = package_unpack(archive, top, NULL, err);
    if (code != ERR_OK) {
        return code;
    }
    source->uri = mem_printf("file://%s", archive);
    source->lone = project->subdir == NULL ? lone_folder(top) : NULL;
    return enter(source, top, project->subdir, err);
}

static enum err_code
open_folder(const char *path, struct project_source *source, struct err *err)
{
    if (!fsx_is_dir(path)) {
        return err_set(err, ERR_NOTFOUND, "no directory '%s'", path);
    }
    enum err_code code = fsx_real_path(path, &source->folder, err);
    source->uri = code == ERR_OK ? mem_printf("file://%s", source->folder) : NULL;
    return code;
}

enum err_code project_source_open(const struct project *project,
                                  const char *directory,
                                  const char *source,
                                  struct project_source *out,
                                  struct err *err)
{
    struct project_source opened = { .folder = NULL };
    struct err cause = {};
    enum err_code code = ERR_OK;
    const char *key = project->git != NULL ? "git" : "archive";
    if (project->git == NULL && project->archive == NULL) {
        AUTO_FREE char *path = fsx_path_join(directory, project->path);
        code = open_folder(path, &opened, &cause);
        key = "path";
    } else {
        code = project_make_scratch(&opened.scratch, &cause);
    }
    if (code == ERR_OK && opened.scratch != NULL) {
        code = project->git != NULL ? open_git(project, directory, &opened, &cause)
                                    : open_archive(project, directory, &opened, &cause);
    }
    if (code == ERR_OK) {
        opened.root = mem_take(&opened.folder);
        code = enter(&opened, opened.root, project->workdir, &cause);
        key = "workdir";
    }
    if (code != ERR_OK) {
        project_source_close(&opened);
        return err_set(err, code, "%s: project.%s: %s", source, key, cause.msg);
    }
    *out = opened;
    return ERR_OK;
}

void project_source_close(struct project_source *source)
{
    /* An empty name stands for a directory that another source owns. */
    if (source->scratch != NULL && source->scratch[0] != '\0') {
        IGNORE_ERR(fsx_remove_tree(source->scratch, NULL), "it is only left over");
    }
    mem_free(source->root);
    mem_free(source->folder);
    mem_free(source->scratch);
    mem_free(source->uri);
    mem_free(source->lone);
    git_state_fini(&source->git);
    *source = (struct project_source){ .folder = NULL };
}
