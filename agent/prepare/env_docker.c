/* SPDX-License-Identifier: Apache-2.0 */
/* env_docker.c – the image of a container, fetched if it is not here.
 * Owns nothing. Knows `image inspect`, `pull` and `info` of docker and podman. Does not
 * know how trials are started in it (container.c). */
#include <string.h>
#include <unistd.h>

#include "agent/prepare/env_work.h"
#include "agent/prepare/environment.h"
#include "agent/prepare/prepare.h"
#include "agent/prepare/programs.h"
#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "core/spec/sweep_spec.h"

#define PATH_DEFAULT "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* What the list of installed things says of an image: one line of JSON. */
static const char format[] =
    "{\"id\": {{json .Id}}, \"digests\": {{json .RepoDigests}}, "
    "\"env\": {{json .Config.Env}}}";
/* Its words are arguments, never part of the text. */
static const char script[] =
    "\"$1\" image inspect --format \"$2\" \"$3\" 2>/dev/null && exit\n"
    "[ \"$4\" = offline ] && { echo \"the image $3 is not here\" >&2; exit 1; }\n"
    "\"$1\" pull \"$3\" >&2 && exec \"$1\" image inspect --format \"$2\" \"$3\"\n";

/* What the engine says of itself. Only podman has the second; its client may be called
 * docker. */
#define ENGINE_NAME "engine.txt"
static const char about_script[] =
    "\"$1\" info --format '{{json .SecurityOptions}}' 2>/dev/null && exit\n"
    "\"$1\" info --format 'podman {{json .Host.Security}}' 2>/dev/null || exit 0\n";

static void docker_find(struct env_work *work)
{
    static const char *const programs[] = { "docker", "podman" };
    struct err err = {};
    for (size_t i = 0; i < ARRAY_LEN(programs); i++) {
        work->program = program_find(work->prep->preparer->host.path, programs[i]);
        if (work->program != NULL) {
            work->program_note = mem_strdup(programs[i]);
            env_program_found(work, ERR_OK, &err);
            return;
        }
    }
    (void)err_set(&err, ERR_NOTFOUND,
                  "docker_env needs docker or podman, but neither is on PATH "
                  "(project.env: system does without)");
    env_program_found(work, err.code, &err);
}

static void docker_commands(struct env_work *work)
{
    const struct sweep_spec *spec = work->prep->sweep->spec;
    const char *words[] = { "/bin/sh",
                            "-c",
                            script,
                            "sh",
                            work->program,
                            format,
                            sweep_spec_env(spec)->docker.image,
                            spec->project.env_options.offline ? "offline" : "online",
                            NULL };
    const char *about[] = { "/bin/sh", "-c", about_script, "sh", work->program, NULL };
    env_command_add(work, "docker pull", words)->output = ENV_PACKAGES_NAME;
    env_command_add(work, "docker info", about)->output = ENGINE_NAME;
}

/* `text`: of about_script; empty when the engine did not tell. */
static void engine_take(const struct strbuf *text, bool podman, struct environment *env)
{
    env->podman = podman || str_starts(strbuf_str(text), STR_LIT("podman "));
    env->user = CONTAINER_USER_SAME;
    if (env->podman) {
        bool rootless = text->len > 0
                            ? str_contains(strbuf_str(text), "\"rootless\":true")
                            : getuid() != 0;
        env->user = rootless ? CONTAINER_USER_KEPT : CONTAINER_USER_SAME;
    } else if (str_contains(strbuf_str(text), "name=rootless")) {
        env->user = CONTAINER_USER_ROOT;
    } else if (str_contains(strbuf_str(text), "name=userns")) {
        env->user = CONTAINER_USER_REMAPPED;
    }
}

/* PATH of the image's own variables. */
static char *image_path(const json_t *variables)
{
    for (size_t i = 0; i < json_array_size(variables); i++) {
        const char *text = json_string_value(json_array_get(variables, i));
        if (text != NULL && strncmp(text, "PATH=", 5) == 0) {
            return mem_strdup(text + 5);
        }
    }
    return mem_strdup(PATH_DEFAULT);
}

static enum err_code
docker_take(const struct env_work *work, struct environment *env, struct err *err)
{
    AUTO_FREE char *list = fsx_path_join(work->entry.dir, ENV_PACKAGES_NAME);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_FREE char *engine = fsx_path_join(work->entry.dir, ENGINE_NAME);
    AUTO_STRBUF struct strbuf engine_text = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_JSON json_t *about = NULL;
    const char *id = NULL;
    enum err_code code = fsx_read_file(list, &text, err);
    if (code == ERR_OK) {
        code = fsx_read_file(engine, &engine_text, err);
    }
    if (code == ERR_OK) {
        code = json_parse(strbuf_cstr(&text), text.len, &about, err);
    }
    if (code == ERR_OK) {
        code = json_get_str(about, "id", "", &id, err);
    }
    if (code != ERR_OK) {
        (void)err_wrap(err, "%s image inspect", work->program_note);
        return code;
    }
    env->program = mem_strdup(work->program);
    engine_take(&engine_text, strcmp(work->program_note, "podman") == 0, env);
    env->image = mem_strdup(id);
    const json_t *variables = json_object_get(about, "env");
    env->path = image_path(variables);
    for (size_t i = 0; i < json_array_size(variables); i++) {
        if (json_is_string(json_array_get(variables, i))) {
            env_texts_add(&env->variables,
                          json_string_value(json_array_get(variables, i)));
        }
    }
    return ERR_OK;
}

const struct env_ops env_docker = { .find = docker_find,
                                    .commands = docker_commands,
                                    .take = docker_take };
