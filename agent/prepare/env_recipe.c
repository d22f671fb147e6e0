/* SPDX-License-Identifier: Apache-2.0 */
/* env_recipe.c – reads what an environment is made of.
 *
 * Requirement files are read here and not by pip, so that all that they name is part of
 * the hash: files that name each other become one, wheels are named by their content,
 * and source folders are copied, because pip writes into them and a project may be
 * read-only. A link to sources (`-e`) therefore becomes an installed copy. conda starts
 * pip itself, so the pip section of its file is read only for the hash.
 *
 * Owns: the recipe while it is read. Knows: files and core/spec/requirements.h. Does
 * not know: interpreters, pip's own syntax beyond that. */
#include "agent/prepare/env_recipe.h"

#include <string.h>

#include "agent/machine/tree_sum.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "core/spec/requirements.h"
#include "core/spec/sweep_spec.h"

struct reader {
    const char *folder; /* the project */
    struct env_recipe *recipe;
    struct env_texts files; /* requirement files that were read, in order */
    size_t lines;
    struct err *err;
};

/* A file of requirements that is still to be read, and where its lines go. */
struct pending {
    char *path;
    struct strbuf *out;
};

static enum err_code read_text(const char *path, struct strbuf *out, struct err *err)
{
    *out = STRBUF_INIT(YAML_BYTES_MAX);
    return fsx_read_text(path, out, err);
}

static void note(struct reader *r, const char *what, const char *text)
{
    strbuf_addf(&r->recipe->text, "%s %s\n", what, text);
}

/* ---- files that lines name ---- */

static bool is_wheel(const char *name)
{
    struct str s = str_from(name);
    return str_ends(s, STR_LIT(".whl")) || str_ends(s, STR_LIT(".zip"))
           || str_ends(s, STR_LIT(".gz")) || str_ends(s, STR_LIT(".xz"))
           || str_ends(s, STR_LIT(".bz2")) || str_ends(s, STR_LIT(".html"));
}

/* A folder of wheels, or a URL. */
static enum err_code add_links(struct reader *r, const char *dir, const char *path)
{
    struct blob_hash hash;
    if (requirement_is_url(str_from(path))) {
        note(r, "links", path);
        env_texts_add(&r->recipe->links, path);
        return ERR_OK;
    }
    AUTO_FREE char *full = fsx_path_join(dir, path);
    if (!fsx_exists(full)) {
        return err_set(r->err, ERR_NOTFOUND,
                       "the project has no folder '%s' to find packages in", path);
    }
    env_texts_add(&r->recipe->paths, full);
    enum err_code code = tree_sum(full, is_wheel, &hash, r->err);
    if (code == ERR_OK) {
        note(r, "links", hash.hex);
        env_texts_add(&r->recipe->links, full);
    }
    return code;
}

/* conda keeps a link to the sources, so only their description is installed. */
static void add_editable(struct reader *r, const char *dir)
{
    static const char *const names[] = { "pyproject.toml", "setup.py", "setup.cfg" };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        AUTO_FREE char *path = fsx_path_join(dir, names[i]);
        struct blob_hash hash;
        if (tree_sum(path, NULL, &hash, NULL) == ERR_OK) {
            note(r, "editable", hash.hex);
        }
    }
}

/* pip takes local paths from the project's folder, whichever file names them. */
static enum err_code
add_local(struct reader *r, const struct requirement *local, struct strbuf *out)
{
    AUTO_FREE char *path = mem_strndup(local->path.ptr, local->path.len);
    AUTO_FREE char *full = fsx_path_join(r->folder, path);
    struct blob_hash hash;
    if (!fsx_exists(full)) {
        return err_set(r->err, ERR_NOTFOUND, "the project has no '%s' to install",
                       path);
    }
    env_texts_add(&r->recipe->paths, full);
    r->recipe->installs_project |= r->recipe->kind == ENV_CONDA && fsx_is_dir(full);
    if (r->recipe->kind == ENV_CONDA && local->is_editable) {
        add_editable(r, full);
        return ERR_OK;
    }
    enum err_code code = tree_sum(full, NULL, &hash, r->err);
    if (code != ERR_OK) {
        return code;
    }
    strbuf_addf(&r->recipe->text, "local %s%.*s\n", hash.hex, STR_ARG(local->rest));
    if (r->recipe->kind == ENV_PYTHON && fsx_is_dir(full)) {
        strbuf_addf(out, "./" ENV_SOURCE_FORMAT, r->recipe->sources.len);
        env_texts_add(&r->recipe->sources, full);
    } else {
        strbuf_adds(out, full);
    }
    strbuf_addf(out, "%.*s\n", STR_ARG(local->rest));
    return ERR_OK;
}

/* ---- lines ---- */

struct queue {
    VEC(struct pending) list;
};

static bool was_read(const struct reader *r, const char *path)
{
    return text_is_one_of(path, (const char *const *)r->files.items, r->files.len);
}

static enum err_code add_line(struct reader *r,
                              struct str line,
                              const char *dir,
                              struct strbuf *out,
                              struct queue *queue)
{
    struct requirement found = requirement_read(line);
    AUTO_FREE char *path = mem_strndup(found.path.ptr, found.path.len);
    if (++r->lines > ENV_LINES_MAX) {
        return err_set(r->err, ERR_TOOBIG, "more than %d requirements", ENV_LINES_MAX);
    }
    switch (found.kind) {
    case REQUIREMENT_LINKS:
        return add_links(r, dir, path);
    case REQUIREMENT_LOCAL:
        return add_local(r, &found, out);
    case REQUIREMENT_FILE:
    case REQUIREMENT_CONSTRAINT: {
        char *full = fsx_path_join(dir, path);
        struct pending next = { .path = full,
                                .out = found.kind == REQUIREMENT_FILE
                                           ? out
                                           : &r->recipe->constraints };
        vec_push(&queue->list, next);
        return ERR_OK;
    }
    case REQUIREMENT_OTHER:
        break;
    }
    strbuf_addf(out, "%.*s\n", STR_ARG(line));
    /* The text of a conda file is there already. */
    if (r->recipe->kind == ENV_PYTHON || r->files.len > 0) {
        strbuf_addf(&r->recipe->text, "line %.*s\n", STR_ARG(line));
    }
    return ERR_OK;
}

static enum err_code
read_file(struct reader *r, const char *path, struct strbuf *out, struct queue *queue)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(0);
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(LINE_BYTES_MAX);
    const char *slash = strrchr(path, '/');
    AUTO_FREE char *dir = mem_strndup(path, (size_t)(slash - path));
    if (was_read(r, path)) {
        return ERR_OK;
    }
    if (r->files.len == ENV_FILES_MAX) {
        return err_set(r->err, ERR_TOOBIG, "more than %d requirement files",
                       ENV_FILES_MAX);
    }
    env_texts_add(&r->files, path);
    env_texts_add(&r->recipe->paths, path);
    enum err_code code = read_text(path, &bytes, r->err);
    struct str rest = strbuf_str(&bytes);
    while (code == ERR_OK && requirement_next(&rest, &line)) {
        code = add_line(r, str_trim(strbuf_str(&line)), dir, out, queue);
        if (code != ERR_OK) {
            (void)err_wrap(r->err, "%s", slash + 1);
        }
    }
    return code;
}

/* The lines of a list, then the files that they name, and so on. */
static enum err_code
read_lines(struct reader *r, const struct env_texts *lines, struct strbuf *out)
{
    struct queue queue = {};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < lines->len && code == ERR_OK; i++) {
        code = add_line(r, str_from(lines->items[i]), r->folder, out, &queue);
    }
    for (size_t i = 0; i < queue.list.len && code == ERR_OK; i++) {
        struct pending next = queue.list.ptr[i];
        code = read_file(r, next.path, next.out, &queue);
    }
    vec_free_members(&queue.list, path);
    return code;
}

/* ---- kinds ---- */

static enum err_code read_python(struct reader *r,
                                 const struct env_python *python,
                                 const struct env_options *options)
{
    struct env_recipe *recipe = r->recipe;
    recipe->build = STRBUF_INIT(YAML_BYTES_MAX);
    recipe->needed = STRBUF_INIT(YAML_BYTES_MAX);
    recipe->constraints = STRBUF_INIT(YAML_BYTES_MAX);
    recipe->version = python->version != NULL ? mem_strdup(python->version) : NULL;
    note(r, "system_packages", options->system_packages ? "true" : "false");
    note(r, "offline", options->offline ? "true" : "false");
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < options->find_links.len && code == ERR_OK; i++) {
        code = add_links(r, r->folder, options->find_links.items[i]);
    }
    note(r, "build", "");
    if (code == ERR_OK) {
        code = read_lines(r, &python->build, &recipe->build);
    }
    note(r, "needed", "");
    return code == ERR_OK ? read_lines(r, &python->needed, &recipe->needed) : code;
}

static enum err_code
read_python_file(struct reader *r, const char *path, const struct env_options *options)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(0);
    struct env_python python = {};
    enum err_code code = read_text(path, &bytes, r->err);
    if (code == ERR_OK) {
        code = env_parse_python(strbuf_cstr(&bytes), bytes.len, path, &python, r->err);
    }
    if (code == ERR_OK) {
        code = read_python(r, &python, options);
    }
    env_python_fini(&python);
    return code;
}

/* Line by line, because pip accepts more than is known here, and reports the rest. */
static void
read_pip_section(const struct reader *r, const char *path, struct env_texts *lines)
{
    AUTO_FREE char *dir = mem_strndup(path, (size_t)(text_base_name(path) - path));
    AUTO_STRBUF struct strbuf unused = STRBUF_INIT(YAML_BYTES_MAX);
    r->recipe->constraints = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < lines->len; i++) {
        struct err ignored = {};
        struct reader pip = { .folder = dir, .recipe = r->recipe, .err = &ignored };
        IGNORE_ERR(
            read_lines(&pip, &(struct env_texts){ &lines->items[i], 1 }, &unused),
            "pip reports it");
        env_texts_fini(&pip.files);
    }
}

static enum err_code read_conda_file(struct reader *r, const char *path)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(0);
    CLEANUP(env_texts_fini) struct env_texts pip = {};
    enum err_code code = read_text(path, &bytes, r->err);
    if (code == ERR_OK) {
        code = env_parse_conda(strbuf_cstr(&bytes), bytes.len, path, &pip, r->err);
    }
    strbuf_add_str(&r->recipe->text, strbuf_str(&bytes));
    read_pip_section(r, path, &pip);
    r->recipe->file = mem_strdup(path);
    return code;
}

/* An image file may exist only on the agents' machines, so they check it. */
static void read_image(struct reader *r, const char *image)
{
    note(r, "image", image);
    if (r->recipe->kind == ENV_APPTAINER && strstr(image, "://") == NULL) {
        r->recipe->file = fsx_path_join(r->folder, image);
        env_texts_add(&r->recipe->paths, r->recipe->file);
    }
    r->recipe->is_external = r->recipe->kind == ENV_DOCKER || r->recipe->file != NULL;
}

/* The file that MLflow takes when nothing is said. */
static enum env_kind find_beside(const char *folder, const char **name_out)
{
    static const struct {
        const char *name;
        enum env_kind kind;
    } table[] = { { "python_env.yaml", ENV_PYTHON }, { "conda.yaml", ENV_CONDA } };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        AUTO_FREE char *path = fsx_path_join(folder, table[i].name);
        if (fsx_exists(path)) {
            *name_out = table[i].name;
            return table[i].kind;
        }
    }
    return ENV_SYSTEM;
}

enum err_code env_recipe_read(const struct sweep_spec *spec,
                              const char *folder,
                              struct env_recipe *out,
                              struct err *err)
{
    const struct env_source *source = sweep_spec_env(spec);
    const struct env_options *options = &spec->project.env_options;
    const char *name = source->file;
    struct reader r = { .folder = folder, .recipe = out, .err = err };
    *out = (struct env_recipe){ .kind = source->kind };
    if (source->kind == ENV_AUTO) {
        out->kind = find_beside(folder, &name);
    }
    out->text = STRBUF_INIT(2 * YAML_BYTES_MAX);
    out->from = name != NULL ? mem_strdup(name) : NULL;
    note(&r, "winnow environment 1", env_kind_name(out->kind));
    AUTO_FREE char *path = name != NULL ? fsx_path_join(folder, name) : NULL;
    enum err_code code = ERR_OK;
    if (path != NULL) {
        env_texts_add(&out->paths, path);
    }
    if (out->kind == ENV_CONDA) {
        code = read_conda_file(&r, path);
    } else if (out->kind == ENV_PYTHON) {
        code = path != NULL ? read_python_file(&r, path, options)
                            : read_python(&r, &source->python, options);
    } else if (env_is_container(out->kind)) {
        read_image(&r, source->docker.image);
    }
    env_texts_fini(&r.files);
    if (code == ERR_OK && out->text.toobig) {
        code = err_set(err, ERR_TOOBIG, "the requirements are too long");
    }
    if (code != ERR_OK) {
        (void)err_wrap(err, "environment of the project");
        env_recipe_fini(out);
    }
    return code;
}

void env_recipe_fini(struct env_recipe *recipe)
{
    strbuf_fini(&recipe->text);
    strbuf_fini(&recipe->build);
    strbuf_fini(&recipe->needed);
    strbuf_fini(&recipe->constraints);
    env_texts_fini(&recipe->sources);
    env_texts_fini(&recipe->links);
    env_texts_fini(&recipe->paths);
    mem_free(recipe->version);
    mem_free(recipe->from);
    mem_free(recipe->file);
    *recipe = (struct env_recipe){};
}
