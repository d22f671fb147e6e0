/* SPDX-License-Identifier: Apache-2.0 */
/* spec_files.c – parses and prints `code` and `outputs`, and checks them and `inputs`
 * against the rest of the sweep file. */
#include "core/spec/spec_sections.h"

#include "base/base.h"
#include "base/glob.h"
#include "core/output_names.h"
#include "core/spec/input_spec.h"

#define OUTPUTS_MAX    64u
#define CODE_PATHS_MAX 1024u

char *spec_relative_path(struct spec_item item)
{
    const char *text = NULL;
    if (!spec_text(item, &text)) {
        return NULL;
    }
    struct str path = str_from(text);
    while (path.len > 1 && path.ptr[path.len - 1] == '/') {
        path.len--;
    }
    while (str_starts(path, STR_LIT("./"))) {
        path = str_sub(path, 2, path.len);
    }
    return mem_strndup(path.ptr, path.len);
}

static bool is_inner(const char *path)
{
    return str_is_inner_path(str_from(path)) && strlen(path) < PATH_BYTES_MAX;
}

static void read_code(struct spec_item list, struct sweep_spec *spec)
{
    if (!spec_list(list, CODE_PATHS_MAX)) {
        return;
    }
    if (list.node->len == 0) {
        spec_fail(list, "'code' is empty; list the program's files, or remove the key");
    }
    spec->code_len = list.node->len;
    spec->code = mem_alloc_array(spec->code_len, sizeof *spec->code);
    for (size_t i = 0; i < spec->code_len; i++) {
        struct spec_item item = spec_at(list, list.node->items[i]);
        struct err problem = {};
        char *path = spec->code[i] = spec_relative_path(item);
        if (path == NULL || strcmp(path, ".") == 0) {
            continue;
        }
        if (!is_inner(path)) {
            spec_fail(item, "'code' must list paths inside the project, not '%s'",
                      path);
        } else if (glob_check(str_from(path), &problem) != ERR_OK) {
            spec_fail(item, "invalid path in 'code': %s", problem.msg);
        }
    }
}

static void
read_shared(struct spec_item item, const struct sweep_spec *spec, char **shared)
{
    const char *text = NULL;
    if (!spec_text(item, &text)) {
        return;
    }
    if (text[0] != '/' || strlen(text) >= PATH_BYTES_MAX) {
        spec_fail(item, "'outputs.shared' must be an absolute path, not '%s'", text);
    } else if (!spec->once || spec->repeats.most > 1) {
        spec_fail(item,
                  "'outputs.shared' cannot be combined with 'space' or 'repeats', "
                  "since every trial would leave a copy; write the output in a "
                  "refit step");
    }
    *shared = mem_strdup(text);
}

static bool contains(const char *outer, const char *inner)
{
    size_t len = strlen(outer);
    return strncmp(outer, inner, len) == 0 && (inner[len] == '\0' || inner[len] == '/');
}

static void read_output(struct spec_item item, struct sweep_spec *spec, size_t index)
{
    struct output_spec *output = &spec->outputs[index];
    if (item.node->kind == YAML_MAP) {
        struct spec_map map = spec_map(item);
        output->path = spec_relative_path(spec_need(&map, "path", ", such as model"));
        read_shared(spec_key(&map, "shared"), spec, &output->shared);
        spec_map_end(&map);
    } else {
        output->path = spec_relative_path(item);
    }
    const char *path = output->path;
    if (path != NULL && (!is_inner(path) || strpbrk(path, "*?[]\\") != NULL)) {
        spec_fail(item,
                  "an output must be one file or directory inside the working "
                  "directory, without wildcards, not '%s'",
                  path);
    }
    for (size_t i = 0; path != NULL && i < index; i++) {
        const char *other = spec->outputs[i].path;
        if (other != NULL && (contains(other, path) || contains(path, other))) {
            spec_fail(item, "outputs '%s' and '%s' overlap; remove one", other, path);
        }
    }
}

static void keep_outputs(struct sweep_spec *spec)
{
    uint32_t best = spec->more_len > 0 ? ARTIFACT_KEEP_MAX : 1;
    spec->artifacts = mem_realloc_array(spec->artifacts, spec->artifacts_len + 1,
                                        sizeof *spec->artifacts);
    spec->artifacts[spec->artifacts_len++] =
        (struct artifact_rule){ .path = mem_strdup(OUTPUTS_PATTERN),
                                .keep = spec->once ? KEEP_ALL : KEEP_BEST,
                                .keep_len = spec->once ? 0 : best,
                                .implied = true };
}

static void read_outputs(struct spec_item list, struct sweep_spec *spec)
{
    if (!spec_list(list, OUTPUTS_MAX) || list.node->len == 0) {
        return;
    }
    spec->outputs_len = list.node->len;
    spec->outputs = mem_alloc_array(spec->outputs_len, sizeof *spec->outputs);
    for (size_t i = 0; i < spec->outputs_len; i++) {
        read_output(spec_at(list, list.node->items[i]), spec, i);
    }
    if (spec->project.copying == PROJECT_COPYING_OFF) {
        spec_fail(list, "'outputs' need a working directory for each attempt; remove "
                        "'project.copy: false'");
    }
    spec->project.copying = PROJECT_COPYING_ON;
    keep_outputs(spec);
}

void spec_read_files(struct spec_map *file, struct sweep_spec *spec)
{
    struct spec_item inputs = spec_key(file, "inputs");
    for (size_t i = 0; spec->space != NULL && i < spec->inputs.len; i++) {
        if (space_find_all(spec->space, spec->inputs.ptr[i].name) >= 0) {
            spec_fail(spec_at(inputs, inputs.node->keys[i]),
                      "'%s' is both an input and a parameter; rename one",
                      spec->inputs.ptr[i].name);
        }
    }
    read_outputs(spec_key(file, "outputs"), spec);
    read_code(spec_key(file, "code"), spec);
}

void spec_print_files(const struct sweep_spec *spec, struct strbuf *out)
{
    if (spec->inputs.len > 0) {
        strbuf_adds(out, "inputs: ");
        input_list_print(&spec->inputs, out);
        strbuf_addc(out, '\n');
    }
    for (size_t i = 0; i < spec->outputs_len; i++) {
        strbuf_adds(out, i == 0 ? "outputs:\n  - {path: " : "  - {path: ");
        spec_print_text(spec->outputs[i].path, out);
        if (spec->outputs[i].shared != NULL) {
            strbuf_adds(out, ", shared: ");
            spec_print_text(spec->outputs[i].shared, out);
        }
        strbuf_adds(out, "}\n");
    }
    for (size_t i = 0; i < spec->code_len; i++) {
        strbuf_adds(out, i == 0 ? "code: [" : ", ");
        spec_print_text(spec->code[i], out);
    }
    strbuf_adds(out, spec->code_len > 0 ? "]\n" : "");
}

void spec_files_fini(struct sweep_spec *spec)
{
    for (size_t i = 0; i < spec->outputs_len; i++) {
        mem_free(spec->outputs[i].path);
        mem_free(spec->outputs[i].shared);
    }
    for (size_t i = 0; i < spec->code_len; i++) {
        mem_free(spec->code[i]);
    }
    mem_free(spec->outputs);
    mem_free(spec->code);
    input_list_fini(&spec->inputs);
}
