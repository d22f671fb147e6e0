/* SPDX-License-Identifier: Apache-2.0 */
/* project_path.c – converts paths between a project's top and its working directory. */
#include "core/spec/project_path.h"

#include "core/spec/spec_sections.h"
#include "core/spec/sweep_spec.h"

char *project_path_from_top(const char *workdir, const char *path)
{
    struct str dir = str_from(path[0] == '/' ? "" : text_or(workdir, ""));
    path += text_has_head(path, ".", '/') ? strlen("./") : 0;
    for (; dir.len > 0 && text_has_head(path, "..", '/'); path += strlen("../")) {
        do {
            dir.len--;
        } while (dir.len > 0 && dir.ptr[dir.len] != '/');
    }
    return mem_printf("%.*s%s%s", STR_ARG(dir), dir.len > 0 ? "/" : "", path);
}

char *project_path_inside(const char *workdir, const char *path)
{
    AUTO_FREE char *from_top = project_path_from_top(workdir, path);
    return path[0] == '/' || spec_path_climbs(from_top) ? NULL : mem_take(&from_top);
}

const char *project_path_from_workdir(const char *workdir, const char *path)
{
    if (workdir == NULL) {
        return path;
    }
    return text_has_head(path, workdir, '/') ? path + strlen(workdir) + 1 : NULL;
}

char *project_path_relative(const char *dir, const char *path)
{
    AUTO_STRBUF struct strbuf up = STRBUF_INIT(SIZE_MAX / 2);
    struct str rest = str_from(text_or(dir, ""));
    struct str part;
    while (rest.len > 0 && str_split_next(&rest, '/', &part)) {
        if (up.len == 0 && strcspn(path, "/") == part.len
            && str_starts(str_from(path), part)) {
            path += part.len + (path[part.len] == '/');
        } else {
            strbuf_adds(&up, "../");
        }
    }
    return mem_printf("%s%s", strbuf_cstr(&up), path[0] != '\0' ? path : ".");
}

bool project_path_contains(const char *outer, const char *inner)
{
    return outer != NULL && inner != NULL
           && (strcmp(inner, outer) == 0 || text_has_head(inner, outer, '/'));
}

#define NAMES_SHOWN_MAX 3

char *project_paths_list(json_t *names)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    size_t len = json_object_size(names);
    void *at = json_object_iter(names);
    for (size_t i = 0; at != NULL && i < NAMES_SHOWN_MAX; i++) {
        strbuf_addf(&text, "%s'%s'", i > 0 ? ", " : "", json_object_iter_key(at));
        at = json_object_iter_next(names, at);
    }
    if (len > NAMES_SHOWN_MAX) {
        strbuf_addf(&text, " and %zu more", len - NAMES_SHOWN_MAX);
    }
    return len > 0 ? strbuf_take(&text) : NULL;
}

bool project_is_frozen(const char *sweep_text)
{
    CLEANUP(project_fini) struct project project = { .path = NULL };
    return sweep_spec_parse_project(sweep_text, strlen(sweep_text), "", &project, NULL)
               == ERR_OK
           && project.freeze && project.git == NULL && project.archive == NULL;
}
