/* SPDX-License-Identifier: Apache-2.0 */
/* environment_read.c – parses environments in sweep files, MLproject files and the
 * files that they name, with MLflow's keys. */
#include "core/spec/environment.h"
#include "core/spec/spec_read.h"

/* ---- small parts ---- */

/* One line: it becomes a line of a file, or a word for a program. */
static bool read_line(struct spec_item item, const char **out)
{
    char name[ERR_MSG_SIZE];
    const char *text = "";
    if (!spec_text(item, &text)) {
        return false;
    }
    ASSERT(item.node != NULL); /* it has a text */
    if (text[0] == '\0' || item.node->text_len > ENV_LINE_BYTES_MAX
        || strchr(text, '\n') != NULL) {
        return spec_fail(item, "'%s' must be one line of 1 to %d bytes",
                         spec_name(item, name), ENV_LINE_BYTES_MAX);
    }
    *out = text;
    return true;
}

static void read_texts(struct spec_item item, struct env_texts *out)
{
    if (!spec_has_value(item) || !spec_list(item, ENV_LINES_MAX)) {
        return;
    }
    ASSERT(item.node != NULL); /* it is a list */
    for (size_t i = 0; i < item.node->len; i++) {
        const char *text = "";
        if (read_line(spec_at(item, item.node->items[i]), &text)) {
            env_texts_add(out, text);
        }
    }
}

/* ---- python ---- */

/* "3", "3.11", "3.11.4" */
static bool is_version(const char *text)
{
    size_t parts = 0;
    while (parts < 3) {
        size_t digits = strspn(text, "0123456789");
        if (digits == 0 || digits > 4) {
            return false;
        }
        parts++;
        if (text[digits] != '.') {
            return text[digits] == '\0';
        }
        text += digits + 1;
    }
    return false;
}

static void read_python(struct spec_item item, struct env_python *out)
{
    char found[SPEC_DESCRIBE_SIZE];
    struct spec_map map = spec_map(item);
    map.plain = true;
    struct spec_item version = spec_key(&map, "python");
    if (version.node != NULL) {
        if (version.node->kind == YAML_SCALAR && is_version(version.node->text)) {
            out->version = mem_strdup(version.node->text);
        } else {
            spec_fail(version, "'python' must be a version such as 3.11, not %s",
                      spec_describe(version.node, found));
        }
    }
    read_texts(spec_key(&map, "build_dependencies"), &out->build);
    read_texts(spec_key(&map, "dependencies"), &out->needed);
    spec_map_end(&map);
}

enum err_code env_parse_python(const char *text,
                               size_t len,
                               const char *source,
                               struct env_python *out,
                               struct err *err)
{
    struct yaml_node *AUTO_YAML root = NULL;
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = source,
                                   .text = str_from_n(text, len),
                                   .faults = &faults };
    enum err_code code = yaml_parse_aliases(text, len, source, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    read_python(spec_item(&r, root, source), out);
    return spec_faults_first(&faults, err);
}

/* ---- conda ---- */

enum err_code env_parse_conda(const char *text,
                              size_t len,
                              const char *source,
                              struct env_texts *pip,
                              struct err *err)
{
    struct yaml_node *AUTO_YAML root = NULL;
    enum err_code code = yaml_parse_aliases(text, len, source, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    const struct yaml_node *needed = yaml_get(root, "dependencies");
    if (needed == NULL || needed->kind != YAML_SEQ) {
        return yaml_err(err, source, root,
                        "a conda environment must be a map with a list 'dependencies'");
    }
    for (size_t i = 0; pip != NULL && i < needed->len; i++) {
        const struct yaml_node *lines = yaml_get(needed->items[i], "pip");
        for (size_t k = 0; lines != NULL && k < lines->len; k++) {
            env_texts_add(pip, text_or(lines->items[k]->text, ""));
        }
    }
    return ERR_OK;
}

/* ---- docker ---- */

/* Takes the options, as in "/a:/b:ro", off the path in the container. */
static void read_mount_options(struct spec_item item, struct env_mount *mount)
{
    char *colon = strrchr(mount->to, ':');
    if (colon == NULL || strchr(colon, '/') != NULL) {
        return;
    }
    struct str rest = str_from(colon + 1);
    struct str option = {};
    while (str_split_next(&rest, ',', &option)) {
        bool read_only = str_eq_c(option, "ro");
        /* The last three mean nothing on Linux. */
        if (!read_only && !str_eq_c(option, "rw") && !str_eq_c(option, "cached")
            && !str_eq_c(option, "delegated") && !str_eq_c(option, "consistent")) {
            spec_fail(item,
                      "the volume '%s' has the unknown option '%.*s'; use ro or rw",
                      item.node->text, STR_ARG(option));
            return;
        }
        mount->read_only = mount->read_only || read_only;
    }
    *colon = '\0';
}

static void read_mount(struct spec_item item, struct env_docker *out)
{
    const char *text = "";
    if (!read_line(item, &text)) {
        return;
    }
    size_t colon = str_chr(str_from(text), ':');
    if (colon == 0 || text[colon] == '\0' || text[colon + 1] == '\0') {
        spec_fail(item,
                  "a volume must be '/on/the/machine:/in/the/container', not '%s'",
                  text);
        return;
    }
    struct env_mount *mount = &out->mounts[out->mounts_len++];
    *mount = (struct env_mount){ .from = mem_strndup(text, colon),
                                 .to = mem_strdup(text + colon + 1) };
    read_mount_options(item, mount);
}

/* "COPY_FROM_AGENT" or ["NAME", "value"]. */
static void read_variable(struct spec_item item, struct env_docker *out)
{
    const struct yaml_node *node = item.node;
    const char *name = "";
    const char *value = NULL;
    if (node->kind == YAML_SEQ && node->len == 2) {
        if (!spec_text(spec_at(item, node->items[1]), &value)) {
            return;
        }
        item.node = node->items[0];
    }
    if (!read_line(item, &name)) {
        return;
    }
    if (strchr(name, '=') != NULL) {
        spec_fail(item,
                  "an environment variable must be NAME (copied from the agent) or "
                  "[NAME, value], not '%s'",
                  name);
        return;
    }
    out->variables[out->variables_len++] =
        (struct env_variable){ .name = mem_strdup(name), .value = mem_strdup(value) };
}

static void read_docker(struct spec_item item, struct env_docker *out)
{
    const char *image = "";
    struct spec_map map = spec_map(item);
    struct spec_item image_item = spec_key(&map, "image");
    struct spec_item volumes = spec_key(&map, "volumes");
    struct spec_item variables = spec_key(&map, "environment");
    if (map.item.node != NULL && image_item.node == NULL) {
        spec_fail(item, "'%s' needs an 'image'", item.name);
    }
    if (read_line(image_item, &image)) {
        if (image[0] == '-' || strpbrk(image, " \t") != NULL) {
            spec_fail(image_item, "'%s' is not a valid image name", image);
        }
        out->image = mem_strdup(image);
    }
    if (spec_list(volumes, ENV_LINES_MAX)) {
        out->mounts = mem_alloc_array(volumes.node->len + 1, sizeof *out->mounts);
        for (size_t i = 0; i < volumes.node->len; i++) {
            read_mount(spec_at(volumes, volumes.node->items[i]), out);
        }
    }
    if (spec_list(variables, ENV_LINES_MAX)) {
        out->variables =
            mem_alloc_array(variables.node->len + 1, sizeof *out->variables);
        for (size_t i = 0; i < variables.node->len; i++) {
            read_variable(spec_at(variables, variables.node->items[i]), out);
        }
    }
    spec_map_end(&map);
}

/* ---- which of them ---- */

/* Reads the one of these keys that the map has; ENV_AUTO stays when it has none.
 * inner: the content of a python_env.yaml may stand here itself. */
static void read_source(struct spec_map *map, bool inner, struct env_source *out)
{
    const struct yaml_node *node = map->item.node;
    struct spec_item found = { .node = NULL };
    for (int kind = ENV_PYTHON; kind < ENV_NR; kind++) {
        const char *name = env_kind_name((enum env_kind)kind);
        struct spec_item item = spec_key(map, name);
        if (item.node != NULL && found.node != NULL) {
            spec_fail(spec_at(item, node->keys[yaml_find(node, name)]),
                      "both '%s' and '%s' are given; specify only one environment",
                      found.name, name);
        } else if (item.node != NULL) {
            found = spec_item(item.r, item.node, name);
            out->kind = (enum env_kind)kind;
        }
    }
    if (env_is_container(out->kind)) {
        read_docker(found, &out->docker);
    } else if (out->kind == ENV_PYTHON && inner && found.node != NULL
               && found.node->kind == YAML_MAP) {
        read_python(found, &out->python);
    } else {
        const char *file = NULL;
        read_line(found, &file);
        out->file = mem_strdup(file);
    }
}

void env_read_mlproject(struct spec_item root, struct env_source *source)
{
    *source = (struct env_source){ .kind = ENV_AUTO };
    if (root.node->kind == YAML_MAP) {
        struct spec_map map = spec_map(root);
        read_source(&map, false, source);
    }
}

static void
read_options(struct spec_map *map, enum env_kind kind, struct env_options *options)
{
    struct spec_item offline = spec_key(map, "offline");
    struct spec_item links = spec_key(map, "find_links");
    struct spec_item system = spec_key(map, "system_packages");
    struct spec_item only_python = system.node != NULL ? system : links;
    if (only_python.node != NULL && kind != ENV_AUTO && kind != ENV_PYTHON) {
        spec_fail(only_python,
                  "'system_packages' and 'find_links' apply only to 'python_env', not "
                  "to '%s'",
                  env_kind_name(kind));
    }
    struct spec_item install = spec_key(map, "install");
    const char *command = NULL;
    if (read_line(install, &command) && kind != ENV_AUTO) {
        spec_fail(install, "'install' applies to uv, Poetry, pixi and PDM, not to '%s'",
                  env_kind_name(kind));
    }
    options->install = mem_strdup(command);
    read_texts(links, &options->find_links);
    spec_bool(system, &options->system_packages);
    spec_bool(offline, &options->offline);
    spec_duration(spec_key(map, "time_limit"), &options->time_limit_ms);
}

void env_read(struct spec_item item,
              struct env_source *source,
              struct env_options *options)
{
    static const char *const words[] = { "auto", "system" };
    *source = (struct env_source){ .kind = ENV_AUTO };
    *options = (struct env_options){ .time_limit_ms = ENV_TIME_LIMIT_MS_DEFAULT };
    if (item.node != NULL && item.node->kind != YAML_MAP) {
        size_t word = spec_word(item, words, ARRAY_LEN(words), 0);
        source->kind = word == 0 ? ENV_AUTO : ENV_SYSTEM;
        return;
    }
    struct spec_map map = spec_map(item);
    read_source(&map, true, source);
    read_options(&map, source->kind, options);
    spec_map_end(&map);
}
