/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_convert.c – `winnow convert`: prints a sweep file made of another tool's.
 * Owns the draft. Knows files and what to say. Does not know the formats. */
#include "cli/io/cmd.h"

#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "project/convert/convert.h"
#include "project/infer/distribution.h"
#include "project/infer/sweep_check.h"

static enum err_code
read_tree(const char *path, struct yaml_node **out, struct err *err)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code =
        fsx_read_text(strcmp(path, "-") == 0 ? "/dev/stdin" : path, &text, err);
    return code == ERR_OK ? foreign_parse(strbuf_str(&text), path, out, err) : code;
}

/* An experiment has its space inside, or names the file beside it. */
static enum err_code convert_experiment(const char *path,
                                        const struct yaml_node *config,
                                        struct draft *draft,
                                        struct losses *losses,
                                        struct err *err)
{
    struct yaml_node *AUTO_YAML other = NULL;
    const struct yaml_node *space = node_get(config, "searchSpace");
    const char *name = node_text(node_get(config, "searchSpaceFile"),
                                 node_text(node_get(config, "searchSpacePath"), ""));
    if (space == NULL) {
        const char *slash = strrchr(path, '/');
        char *AUTO_FREE folder =
            mem_strndup(path, slash != NULL ? (size_t)(slash - path) : 0);
        char *AUTO_FREE file =
            slash != NULL ? fsx_path_join(folder, name) : mem_strdup(name);
        if (read_tree(file, &other, err) != ERR_OK) {
            return err->code;
        }
        space = other;
    }
    if (space->kind != YAML_MAP) {
        return err_set(err, ERR_INVALID, "%s: its search space is no map of parameters",
                       path);
    }
    convert_nni(space, config, draft, losses);
    return ERR_OK;
}

static enum err_code
convert(const char *path, struct draft *draft, struct losses *losses, struct err *err)
{
    struct yaml_node *AUTO_YAML root = NULL;
    enum err_code code = read_tree(path, &root, err);
    if (code != ERR_OK) {
        return code;
    }
    switch (foreign_of(root)) {
    case FOREIGN_WANDB:
        convert_wandb(root, draft, losses);
        return ERR_OK;
    case FOREIGN_NNI_SPACE:
        convert_nni(root, NULL, draft, losses);
        return ERR_OK;
    case FOREIGN_NNI:
        return convert_experiment(path, root, draft, losses, err);
    case FOREIGN_NONE:
        return err_set(
            err, ERR_INVALID,
            "%s is neither a sweep of W&B nor a search space or experiment of NNI%s",
            path,
            node_get(root, "sweep") != NULL ? ": it is a sweep file already" : "");
    }
    UNREACHABLE();
}

/* On stderr, and as comments, since the file is read again later. */
static void
tell_losses(const char *path, const struct losses *losses, struct draft *draft)
{
    vec_push(&draft->title, draft_keep(draft, "Made by `winnow convert %s`.", path));
    for (size_t i = 0; i < losses->list.len; i++) {
        output_say("%s: %s", path, losses->list.ptr[i]);
        vec_push(&draft->title, draft_keep(draft, "- %s", losses->list.ptr[i]));
    }
}

int cmd_convert(const struct opts *opts)
{
    const char *path = opts->args[0];
    struct err err = { 0 };
    struct draft AUTO_DRAFT draft;
    struct losses losses = { .list = { 0 } };
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    draft_init(&draft);
    enum err_code code = convert(path, &draft, &losses, &err);
    if (code == ERR_OK) {
        tell_losses(path, &losses, &draft);
        draft_print(&draft, &text);
        (void)fwrite(strbuf_cstr(&text), 1, text.len, stdout);
        code = fflush(stdout) == 0
                   ? sweep_check(strbuf_str(&text), (struct str){ 0 }, &err)
                   : err_set(&err, ERR_IO, "cannot write the file");
    }
    vec_fini(&losses.list);
    return code == ERR_OK ? 0 : output_fail(&err);
}
