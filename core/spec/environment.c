/* SPDX-License-Identifier: Apache-2.0 */
/* environment.c – memory, printing and comparing of what was asked for.
 * Owns nothing. Knows how `project.env` is written, so that reading it back gives the
 * same. Does not know files. */
#include "core/spec/environment.h"

#include <string.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/num.h"

const char *env_kind_name(enum env_kind kind)
{
    static const char *const names[ENV_NR] = { "auto",       "system",
                                               "python_env", "conda_env",
                                               "docker_env", "apptainer_env" };
    return names[kind];
}

/* ---- memory ---- */

void env_texts_add(struct env_texts *texts, const char *text)
{
    texts->items = mem_realloc_array(texts->items, texts->len + 1, sizeof(char *));
    texts->items[texts->len++] = mem_strdup(text);
}

void env_texts_set(struct env_texts *texts, const char *entry)
{
    size_t len = strcspn(entry, "=");
    for (size_t i = 0; i < texts->len; i++) {
        if (strcspn(texts->items[i], "=") == len
            && strncmp(texts->items[i], entry, len) == 0) {
            mem_free(texts->items[i]);
            texts->items[i] = mem_strdup(entry);
            return;
        }
    }
    env_texts_add(texts, entry);
}

void env_texts_fini(struct env_texts *texts)
{
    for (size_t i = 0; i < texts->len; i++) {
        mem_free(texts->items[i]);
    }
    mem_free(texts->items);
    *texts = (struct env_texts){};
}

void env_python_fini(struct env_python *python)
{
    mem_free(python->version);
    env_texts_fini(&python->build);
    env_texts_fini(&python->needed);
    *python = (struct env_python){};
}

static void docker_fini(struct env_docker *docker)
{
    for (size_t i = 0; i < docker->mounts_len; i++) {
        mem_free(docker->mounts[i].from);
        mem_free(docker->mounts[i].to);
    }
    for (size_t i = 0; i < docker->variables_len; i++) {
        mem_free(docker->variables[i].name);
        mem_free(docker->variables[i].value);
    }
    mem_free(docker->mounts);
    mem_free(docker->variables);
    mem_free(docker->image);
    *docker = (struct env_docker){};
}

void env_source_fini(struct env_source *source)
{
    mem_free(source->file);
    env_python_fini(&source->python);
    docker_fini(&source->docker);
    *source = (struct env_source){};
}

void env_options_fini(struct env_options *options)
{
    env_texts_fini(&options->find_links);
    mem_free(options->install);
    *options = (struct env_options){};
}

/* ---- printing ---- */

static void put_text(const char *text, struct strbuf *out)
{
    json_emit_str(str_from(text), out);
}

static void
put_texts(const char *key, const struct env_texts *texts, struct strbuf *out)
{
    strbuf_addf(out, "%s: [", key);
    for (size_t i = 0; i < texts->len; i++) {
        strbuf_adds(out, i > 0 ? ", " : "");
        put_text(texts->items[i], out);
    }
    strbuf_addc(out, ']');
}

static void put_python(const struct env_python *python, struct strbuf *out)
{
    strbuf_addc(out, '{');
    if (python->version != NULL) {
        strbuf_adds(out, "python: ");
        put_text(python->version, out);
        strbuf_adds(out, ", ");
    }
    put_texts("build_dependencies", &python->build, out);
    strbuf_adds(out, ", ");
    put_texts("dependencies", &python->needed, out);
    strbuf_addc(out, '}');
}

static void put_docker(const struct env_docker *docker, struct strbuf *out)
{
    strbuf_adds(out, "{image: ");
    put_text(docker->image, out);
    strbuf_adds(out, ", volumes: [");
    for (size_t i = 0; i < docker->mounts_len; i++) {
        char *AUTO_FREE text =
            mem_printf("%s:%s%s", docker->mounts[i].from, docker->mounts[i].to,
                       docker->mounts[i].read_only ? ":ro" : "");
        strbuf_adds(out, i > 0 ? ", " : "");
        put_text(text, out);
    }
    strbuf_adds(out, "], environment: [");
    for (size_t i = 0; i < docker->variables_len; i++) {
        const struct env_variable *variable = &docker->variables[i];
        strbuf_adds(out, i > 0 ? ", " : "");
        strbuf_adds(out, variable->value != NULL ? "[" : "");
        put_text(variable->name, out);
        if (variable->value != NULL) {
            strbuf_adds(out, ", ");
            put_text(variable->value, out);
            strbuf_addc(out, ']');
        }
    }
    strbuf_adds(out, "]}");
}

static void put_source(const struct env_source *source, struct strbuf *out)
{
    strbuf_addf(out, "%s: ", env_kind_name(source->kind));
    if (source->file != NULL) {
        put_text(source->file, out);
    } else if (source->kind == ENV_PYTHON) {
        put_python(&source->python, out);
    } else {
        put_docker(&source->docker, out);
    }
    strbuf_adds(out, ", ");
}

static bool are_defaults(const struct env_options *options)
{
    return !options->system_packages && !options->offline
           && options->find_links.len == 0 && options->install == NULL
           && options->time_limit_ms == ENV_TIME_LIMIT_MS_DEFAULT;
}

void env_print(const struct env_source *source,
               const struct env_options *options,
               struct strbuf *out)
{
    if (source->kind == ENV_SYSTEM
        || (source->kind == ENV_AUTO && are_defaults(options))) {
        strbuf_adds(out, env_kind_name(source->kind));
        return;
    }
    strbuf_addc(out, '{');
    if (source->kind != ENV_AUTO) {
        put_source(source, out);
    }
    if (source->kind == ENV_AUTO || source->kind == ENV_PYTHON) {
        strbuf_addf(out, "system_packages: %s, ",
                    options->system_packages ? "true" : "false");
        put_texts("find_links", &options->find_links, out);
        strbuf_adds(out, ", ");
    }
    if (options->install != NULL) {
        strbuf_adds(out, "install: ");
        put_text(options->install, out);
        strbuf_adds(out, ", ");
    }
    char limit[NUM_TEXT_SIZE];
    num_format_duration_ms(options->time_limit_ms, limit);
    strbuf_addf(out, "offline: %s, time_limit: %s}",
                options->offline ? "true" : "false", limit);
}

bool env_source_eq(const struct env_source *a, const struct env_source *b)
{
    const struct env_options none = {};
    struct strbuf AUTO_STRBUF left = STRBUF_INIT(YAML_BYTES_MAX);
    struct strbuf AUTO_STRBUF right = STRBUF_INIT(YAML_BYTES_MAX);
    env_print(a, &none, &left);
    env_print(b, &none, &right);
    return strcmp(strbuf_cstr(&left), strbuf_cstr(&right)) == 0;
}
