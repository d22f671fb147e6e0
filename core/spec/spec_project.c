/* SPDX-License-Identifier: Apache-2.0 */
/* spec_project.c – parses and prints `project`. MLproject files are in mlproject.c. */
#include "core/spec/spec_sections.h"

#include "base/mem.h"

#include <string.h>

#define WRITES_MAX 1024u

static const char *const copy_words[] = { "auto", "true", "false" };

/* ---- reading ---- */

static void replace_text(struct spec_item item, size_t len_max, char **text)
{
    char name[ERR_MSG_SIZE];
    const char *given = NULL;
    if (!spec_text(item, &given)) {
        return;
    }
    if (given[0] == '\0' || item.node->text_len > len_max) {
        spec_fail(item, "'%s' must have 1 to %zu bytes", spec_name(item, name),
                  len_max);
        return;
    }
    mem_free(*text);
    *text = mem_strdup(given);
}

/* These become arguments of git, which takes a '-' in front for an option. */
static void check_argument(struct spec_item item, const char *text)
{
    char name[ERR_MSG_SIZE];
    bool good = text == NULL || text[0] != '-';
    for (size_t i = 0; good && text != NULL && text[i] != '\0'; i++) {
        good = (unsigned char)text[i] > ' ' && text[i] != 0x7f;
    }
    if (!good) {
        spec_fail(item, "'%s' must not begin with '-' or contain spaces",
                  spec_name(item, name));
    }
}

/* A '#' or '/' in a password ends the host too early: what is left would be told as a
 * part of the URL. */
static void check_host(struct spec_item item, const char *url)
{
    const char *host = url != NULL ? strstr(url, "://") : NULL;
    size_t len = host != NULL ? strcspn(host + 3, "/#") : 0;
    struct str rest = str_from_n(len > 0 ? host + 3 : "", len);
    size_t colon = str_chr(rest, ':');
    bool good = str_chr(rest, '@') < len || str_chr(rest, '[') == 0 || colon + 1 >= len
                || (rest.ptr[colon + 1] >= '0' && rest.ptr[colon + 1] <= '9');
    if (!good) {
        spec_fail(item, "'project.git' has an invalid port; in a password, write %%23 "
                        "for '#', %%2F for '/' and %%40 for '@'");
    }
}

/* "URL#folder", as MLflow writes it. */
static void split_subdir(struct spec_item item, char *uri, char **subdir)
{
    char *hash = uri != NULL ? strchr(uri, '#') : NULL;
    if (hash == NULL) {
        return;
    }
    if (*subdir != NULL || hash[1] == '\0' || hash == uri) {
        spec_fail(
            item,
            "specify the subdirectory either as URL#DIR or with 'subdir', not both");
        return;
    }
    *subdir = mem_strdup(hash + 1);
    *hash = '\0';
}

static void read_place(struct spec_map *map, struct project *project)
{
    struct spec_item path = spec_key(map, "path");
    struct spec_item git = spec_key(map, "git");
    struct spec_item rev = spec_key(map, "rev");
    struct spec_item subdir = spec_key(map, "subdir");
    replace_text(path, PATH_BYTES_MAX, &project->path);
    replace_text(subdir, PATH_BYTES_MAX, &project->subdir);
    replace_text(spec_key(map, "archive"), PATH_BYTES_MAX, &project->archive);
    replace_text(git, PATH_BYTES_MAX, &project->git);
    check_argument(git, project->git);
    check_host(git, project->git);
    replace_text(rev, METRIC_NAME_CHARS_MAX, &project->rev);
    check_argument(rev, project->rev);
    split_subdir(git, project->git, &project->subdir);
    /* A folder below the project's top. */
    if (project->subdir != NULL
        && (project->subdir[0] == '/' || spec_path_climbs(project->subdir))) {
        spec_fail(subdir.node != NULL ? subdir : map->item,
                  "'project.subdir' must be a directory inside the project, not '%s'",
                  project->subdir);
    }
}

/* NULL for ".". */
static char *read_inner_path(struct spec_item item, const char *key)
{
    AUTO_FREE char *path = spec_relative_path(item);
    if (path == NULL || strcmp(path, ".") == 0) {
        return NULL;
    }
    if (!str_is_inner_path(str_from(path)) || strlen(path) >= PATH_BYTES_MAX) {
        spec_fail(item, "'project.%s' needs a path below the project's top, not '%s'",
                  key, path);
    }
    return mem_take(&path);
}

static void read_writes(struct spec_item list, struct project *project)
{
    if (!spec_list(list, WRITES_MAX)) {
        return;
    }
    project->writes = mem_alloc_array(list.node->len, sizeof *project->writes);
    for (size_t i = 0; i < list.node->len; i++) {
        char *path = read_inner_path(spec_at(list, list.node->items[i]), "writes");
        if (path != NULL) {
            project->writes[project->writes_len++] = path;
        }
    }
}

static void read_shared(struct spec_item list, struct project *project)
{
    if (!spec_list(list, WRITES_MAX)) {
        return;
    }
    project->shared = mem_alloc_array(list.node->len, sizeof *project->shared);
    for (size_t i = 0; i < list.node->len; i++) {
        struct spec_item item = spec_at(list, list.node->items[i]);
        AUTO_FREE char *path = read_inner_path(item, "shared");
        if (path == nullptr) {
            spec_fail(item, "'project.shared' needs a path below the project's top");
            return;
        }
        bool is_directory = str_ends(str_from(item.node->text), STR_LIT("/"));
        project->shared[project->shared_len++] =
            mem_printf("%s%s", path, is_directory ? "/" : "");
    }
}

/* Keys that exclude or need each other. */
static void check_together(struct spec_item item, const struct project *project)
{
    bool elsewhere = project->git != NULL || project->archive != NULL;
    if ((elsewhere && spec_get(item, "path").node != NULL)
        || (project->git != NULL && project->archive != NULL)) {
        spec_fail(item, "'project' has more than one of 'path', 'git' and 'archive'");
    } else if (project->rev != NULL && project->git == NULL) {
        spec_fail(spec_get(item, "rev"), "'project.rev' needs 'project.git'");
    } else if (project->subdir != NULL && !elsewhere) {
        spec_fail(spec_get(item, "subdir"),
                  "'project.subdir' needs 'project.git' or 'project.archive'; for a "
                  "local directory, use 'project.path'");
    } else if (project->shared_len > 0 && elsewhere) {
        spec_fail(spec_get(item, "shared"),
                  "'project.shared' needs 'project.path': archives and git revisions "
                  "have no directory to share");
    } else if (!project->package && elsewhere) {
        spec_fail(spec_get(item, "package"),
                  "'project.package: false' needs 'project.path': archives and git "
                  "revisions are always packaged");
    } else if (project->freeze
               && (!project->package || project->copying == PROJECT_COPYING_OFF)) {
        spec_fail(spec_get(item, "freeze"),
                  "'project.freeze' runs trials in copies of a package; remove it to "
                  "use 'project.%s: false'",
                  project->package ? "copy" : "package");
    }
}

bool spec_read_project(struct spec_item item, struct project *project)
{
    struct spec_map map = spec_map(item);
    project->path = mem_strdup(".");
    project->entry = mem_strdup(SPEC_ENTRY_DEFAULT);
    project->package = true;
    read_place(&map, project);
    project->workdir = read_inner_path(spec_key(&map, "workdir"), "workdir");
    read_writes(spec_key(&map, "writes"), project);
    read_shared(spec_key(&map, "shared"), project);
    replace_text(spec_key(&map, "entry"), NAME_BYTES_MAX, &project->entry);
    spec_bool(spec_key(&map, "package"), &project->package);
    spec_bool(spec_key(&map, "freeze"), &project->freeze);
    project->copying =
        (enum project_copying)spec_word(spec_key(&map, "copy"), copy_words,
                                        ARRAY_LEN(copy_words), PROJECT_COPYING_AUTO);
    if (spec_map_is_good(&map)) {
        check_together(item, project);
    }
    env_read(spec_key(&map, "env"), &project->env, &project->env_options);
    return spec_map_end(&map);
}

void project_fini(struct project *project)
{
    mem_free(project->path);
    mem_free(project->git);
    mem_free(project->rev);
    mem_free(project->archive);
    mem_free(project->subdir);
    mem_free(project->workdir);
    for (size_t i = 0; i < project->writes_len; i++) {
        mem_free(project->writes[i]);
    }
    mem_free(project->writes);
    for (size_t i = 0; i < project->shared_len; i++) {
        mem_free(project->shared[i]);
    }
    mem_free(project->shared);
    mem_free(project->entry);
    env_source_fini(&project->env);
    env_options_fini(&project->env_options);
    *project = (struct project){ .path = NULL };
}

char *project_workdir(const struct project *project, const char *top)
{
    return project->workdir != NULL ? mem_printf("%s/%s", top, project->workdir)
                                    : mem_strdup(top);
}

bool project_copies(const struct project *project, bool packaged)
{
    return project->copying == PROJECT_COPYING_AUTO
               ? packaged || project->needs_copy || project->keeps_files
                     || project->freeze
               : project->copying == PROJECT_COPYING_ON;
}

/* The same text or both absent. */
static bool same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

bool project_same_place(const struct project *a, const struct project *b)
{
    return same_text(a->path, b->path) && same_text(a->git, b->git)
           && same_text(a->rev, b->rev) && same_text(a->archive, b->archive)
           && same_text(a->subdir, b->subdir) && same_text(a->workdir, b->workdir)
           && a->package == b->package;
}

/* ---- printing ---- */

bool spec_project_is_default(const struct project *project)
{
    return strcmp(project->path, ".") == 0 && project->git == NULL
           && project->archive == NULL && project->package && project->workdir == NULL
           && project->writes_len == 0 && project->shared_len == 0 && !project->freeze
           && project->copying == PROJECT_COPYING_AUTO;
}

static void put_key(const char *key, const char *text, struct strbuf *out)
{
    if (text != NULL) {
        strbuf_addf(out, "%s%s: ", out->ptr[out->len - 1] == '{' ? "" : ", ", key);
        spec_print_text(text, out);
    }
}

static void
put_paths(const char *key, char *const *paths, size_t len, struct strbuf *out)
{
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(out, ", %s%s", i == 0 ? key : "", i == 0 ? ": [" : "");
        spec_print_text(paths[i], out);
    }
    strbuf_adds(out, len > 0 ? "]" : "");
}

void spec_print_project(const struct sweep_spec *spec, struct strbuf *out)
{
    const struct project *project = &spec->project;
    bool elsewhere = project->git != NULL || project->archive != NULL;
    strbuf_adds(out, "project: {");
    put_key("path", elsewhere ? NULL : project->path, out);
    put_key("git", project->git, out);
    put_key("rev", project->rev, out);
    put_key("archive", project->archive, out);
    put_key("subdir", project->subdir, out);
    put_key("workdir", project->workdir, out);
    put_paths("writes", project->writes, project->writes_len, out);
    put_paths("shared", project->shared, project->shared_len, out);
    strbuf_adds(out, project->freeze ? ", freeze: true" : "");
    put_key("entry", spec->command_from_entry ? project->entry : NULL, out);
    strbuf_addf(out,
                ", package: %s, copy: %s, env: ", project->package ? "true" : "false",
                copy_words[project->copying]);
    env_print(&project->env, &project->env_options, out);
    strbuf_adds(out, "}\n");
}
