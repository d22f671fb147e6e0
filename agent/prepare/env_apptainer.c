/* SPDX-License-Identifier: Apache-2.0 */
/* env_apptainer.c – the image of an Apptainer or Singularity container. A file is used
 * where it is; a reference such as docker://… is pulled into the cache.
 * agent/container.c starts trials in it. */
#include <sys/stat.h>
#include <unistd.h>

#include "agent/prepare/env_work.h"
#include "agent/prepare/environment.h"
#include "agent/prepare/prepare.h"
#include "agent/prepare/programs.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "core/spec/sweep_spec.h"

#define IMAGE_NAME "image.sif"
/* Deeper directories hold data sets and libraries, which take long to search. */
#define LINK_DEPTH_MAX 3

/* ---- links ---- */

/* Binding these would replace parts of the image, such as its Python. /dev/shm holds
 * users' data, like /tmp. */
static bool is_system_path(const char *path)
{
    static const char *const roots[] = { "/bin",  "/dev",  "/etc", "/lib", "/lib64",
                                         "/proc", "/sbin", "/sys", "/usr" };
    bool found = strcmp(path, "/") == 0;
    for (size_t i = 0; i < ARRAY_LEN(roots); i++) {
        found =
            found || strcmp(path, roots[i]) == 0 || text_has_head(path, roots[i], '/');
    }
    return found && !text_has_head(path, "/dev/shm", '/');
}

/* An absolute link is bound as written, since its path may contain further links. */
static void
add_link_target(const char *project, const char *link, struct env_texts *out)
{
    char text[PATH_BYTES_MAX] = "";
    AUTO_FREE char *real = NULL;
    if (readlink(link, text, sizeof text - 1) < 0
        || fsx_real_path(link, &real, NULL) != ERR_OK) {
        return;
    }
    const char *target = text[0] == '/' ? text : real;
    bool is_inside =
        text[0] != '/'
        && (strcmp(real, project) == 0 || text_has_head(real, project, '/'));
    if (!is_inside && !is_system_path(target)) {
        env_texts_add(out, target);
    }
}

static void find_link_targets(const char *project, struct env_texts *out)
{
    AUTO_FREE char *root = NULL;
    if (fsx_real_path(project, &root, NULL) != ERR_OK) {
        return;
    }
    AUTO_WALK struct walk walk = walk_open(root);
    while (walk_next(&walk) && walk.depth < LINK_DEPTH_MAX) {
        if (S_ISLNK(walk.status.st_mode)) {
            add_link_target(root, walk.path, out);
        } else if (walk.name[0] == '.') {
            walk_prune(&walk);
        }
    }
}

/* A package leaves out links and large ignored files. Working copies link to those in
 * the user's directory. */
void env_apptainer_locate(struct env_work *work)
{
    const char *original = work->prep->made->left_out.directory;
    find_link_targets(work->prep->made->root, &work->link_targets);
    if (original == NULL || !fsx_is_dir(original)) {
        return;
    }
    env_texts_add(&work->link_targets, original);
    find_link_targets(original, &work->link_targets);
    if (work->recipe.file != NULL && !fsx_exists(work->recipe.file)) {
        mem_free(work->recipe.file);
        AUTO_FREE char *workdir =
            project_workdir(&work->prep->sweep->spec->project, original);
        work->recipe.file = fsx_path_join(
            workdir, sweep_spec_env(work->prep->sweep->spec)->docker.image);
    }
}

/* ---- the image ---- */

static void apptainer_find(struct env_work *work)
{
    const char *path = work->prep->preparer->host.path;
    const char *file = work->recipe.file;
    struct err err = {};
    work->program = program_find(path, "apptainer");
    if (work->program == NULL) {
        work->program = program_find(path, "singularity");
    }
    work->program_note = mem_strdup("apptainer");
    if (work->program == NULL) {
        (void)err_set(
            &err, ERR_NOTFOUND,
            "apptainer_env needs apptainer or singularity, but neither is on PATH: "
            "in a pool, load its module with --before");
    } else if (file != NULL && !fsx_exists(file)) {
        (void)err_set(
            &err, ERR_NOTFOUND,
            "the image file '%s' does not exist: give an absolute path that agents "
            "see, or a reference such as docker://NAME",
            sweep_spec_env(work->prep->sweep->spec)->docker.image);
    }
    env_program_found(work, err.code, &err);
}

static char *image_path(const struct env_work *work)
{
    return work->recipe.file != NULL ? mem_strdup(work->recipe.file)
                                     : fsx_path_join(work->prefix, IMAGE_NAME);
}

static void apptainer_commands(struct env_work *work)
{
    /* Values are passed as arguments, never interpolated into the script. */
    static const char pull_script[] =
        "[ \"$4\" = offline ] && { echo \"the image $3 is not in the cache\" >&2; exit "
        "1; }\n"
        "mkdir -p \"${2%/*}\" && exec \"$1\" pull \"$2\" \"$3\"\n";
    const struct sweep_spec *spec = work->prep->sweep->spec;
    AUTO_FREE char *image = image_path(work);
    const char *pull[] = { "/bin/sh",
                           "-c",
                           pull_script,
                           "sh",
                           work->program,
                           image,
                           sweep_spec_env(spec)->docker.image,
                           spec->project.env_options.offline ? "offline" : "online",
                           NULL };
    const char *inspect[] = { work->program, "--quiet", "inspect", image, NULL };
    /* This also shows, before any trial fails, whether containers run on this machine.
     */
    const char *variables[] = { work->program, "--quiet", "exec",
                                "--cleanenv",  "--pwd",   "/",
                                image,         "cat",     "/proc/self/environ",
                                NULL };
    if (work->recipe.file == NULL) {
        env_command_add(work, "apptainer pull", pull)->output = "pull.txt";
    }
    env_command_add(work, "apptainer inspect", inspect)->output = ENV_PACKAGES_NAME;
    env_command_add(work, "apptainer exec", variables)->output = ENV_VARIABLES_NAME;
}

static enum err_code
apptainer_take(const struct env_work *work, struct environment *env, struct err *err)
{
    env->program = mem_strdup(work->program);
    env->image = image_path(work);
    return env_take_variables(work, env, err);
}

const struct env_ops env_apptainer = { .find = apptainer_find,
                                       .commands = apptainer_commands,
                                       .take = apptainer_take,
                                       .needed_file = IMAGE_NAME };
