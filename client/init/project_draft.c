/* SPDX-License-Identifier: Apache-2.0 */
/* project_draft.c – decides where trials run: in copies of the repository, or, if they
 * would share a file or the data is too large, in place and one at a time. */
#include "client/init/internal.h"

#include <stdlib.h>

#include "agent/files/copy_plan.h"
#include "base/sys/fsx.h"
#include "base/sys/git_top.h"

#define TO_ISOLATE                                                                     \
    "replace `copy` and `package` by `freeze: true`, add `keep_files: true` and "

/* Such a repository holds dotfiles or a whole system, not a project. */
static bool contains_home(const char *top)
{
    AUTO_FREE char *home = NULL;
    /* One thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    bool has_home = fsx_real_path(text_or(getenv("HOME"), ""), &home, NULL) == ERR_OK;
    return strcmp(top, "/") == 0
           || (has_home && (strcmp(home, top) == 0 || text_has_head(home, top, '/')));
}

enum err_code project_draft_locate(struct inference *init, struct err *err)
{
    struct draft *draft = &init->draft;
    AUTO_FREE char *here = NULL;
    if (fsx_real_path(".", &here, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *top = git_find_top(here);
    init->top = ".";
    if (top != NULL && strcmp(top, here) != 0 && !contains_home(top)) {
        init->workdir = draft_keep(draft, "%s", here + strlen(top) + 1);
        init->top = "..";
        for (const char *at = init->workdir; (at = strchr(at, '/')) != NULL; at++) {
            init->top = draft_keep(draft, "../%s", init->top);
        }
    }
    if (strchr(init->input.file, '/') != NULL) {
        init->top = draft_keep(draft, "%s", init->workdir != NULL ? top : here);
    }
    return ERR_OK;
}

static void add_writes(struct inference *init, struct strbuf *keys)
{
    json_t *paths = json_object_get(init->input.writes, "linked");
    const char *before = "writes: [";
    const char *path = NULL;
    json_t *unused = NULL;
    json_object_foreach(paths, path, unused)
    {
        strbuf_addf(keys, "%s%s", before, draft_text(&init->draft, path));
        before = ", ";
    }
    strbuf_adds(keys, json_object_size(paths) > 0 ? "], " : "");
}

static void explain_alone(struct inference *init)
{
    const struct infer_result *result = init->result;
    vec_push(
        &init->draft.command_notes,
        draft_keep(
            &init->draft,
            "%sthe program writes '%s', which trials would share, so they run one at a "
            "time. The last one's file stays, and none should resume from an earlier "
            "one's. For parallel trials, "
            "write it inside the project by a relative path; `project: {path: .., "
            "workdir: DIRECTORY}` makes the parent directory the project. After that, "
            "or if its name differs for each trial or it is written only once, %sset "
            "`parallel: auto`.",
            init->input.is_confirmed ? "Note: " : DRAFT_CHECK, result->shared_file,
            result->is_in_place ? TO_ISOLATE : ""));
}

static void explain_too_large(struct inference *init)
{
    vec_push(&init->draft.command_notes,
             draft_keep(&init->draft,
                        "Note: '%s' has too many files for a working copy, so trials "
                        "run in place, one at a time. To isolate them, move it out of "
                        "the project and leave a symbolic link to it. Then " TO_ISOLATE
                        "set `parallel: auto`.",
                        init->result->too_large));
}

/* Owned; NULL: none. Listing a dataset is slow, so later drafts reuse the answer. */
static char *find_too_large(const struct inference *init)
{
    json_t *known = init->input.outputs;
    if (json_str(known, "too_large") == NULL) {
        const struct sweep_spec spec = { .project = { .workdir = unconst(init->workdir),
                                                      .freeze = true } };
        const struct copy_source source = { .spec = &spec, .directory = init->top };
        CLEANUP(copy_plan_fini) struct copy_plan plan = { .entries = {} };
        struct err ignored = {};
        IGNORE_ERR(copy_plan_update(&plan, &source, &ignored), "trials will report it");
        json_put(known, "too_large", json_utf8(text_or(plan.too_large, "")));
    }
    const char *path = json_text(known, "too_large");
    return path[0] != '\0' ? mem_strdup(path) : NULL;
}

static void choose_isolation(struct inference *init)
{
    struct infer_result *result = init->result;
    json_t *seen = json_object_get(init->input.writes, "shared");
    const char *shared = json_object_iter_key(json_object_iter(seen));
    if (shared == NULL
        && (json_array_size(init->input.reports) == 0 || result->is_cut_short)) {
        shared = init->shared_file;
    }
    result->shared_file = shared != NULL ? mem_strdup(shared) : NULL;
    result->too_large = init->config_in_place ? NULL : find_too_large(init);
    result->is_alone = init->input.isolation == ISOLATION_AUTO
                           ? shared != NULL || result->too_large != NULL
                           : init->input.isolation == ISOLATION_ALONE;
    /* The user's own config file must not be replaced. */
    result->is_in_place = result->is_alone && !init->config_in_place;
    if (result->is_alone && shared != NULL) {
        explain_alone(init);
    }
    if (result->is_alone && result->too_large != NULL) {
        explain_too_large(init);
    }
}

void project_draft(struct inference *init, const char *more_keys)
{
    struct draft *draft = &init->draft;
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(YAML_BYTES_MAX);
    choose_isolation(init);
    if (strcmp(init->top, ".") != 0 || init->mlproject.len > 0) {
        strbuf_addf(&keys, "path: %s, ", draft_text(draft, init->top));
    }
    if (init->workdir != NULL) {
        strbuf_addf(&keys, "workdir: %s, ", draft_text(draft, init->workdir));
    }
    strbuf_adds(&keys, more_keys);
    add_writes(init, &keys);
    draft_add_project(draft, strbuf_cstr(&keys), !init->result->is_in_place);
}
