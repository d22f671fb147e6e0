/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_docs.c – `winnow docs`: prints a page of the manual, which the program contains.
 */
#include "cli/io/io.h"

#include "base/base.h"
#include "cli/io/output.h"

/* Paths and texts in turn, each terminated by NUL (cmake/Embed.cmake). */
extern const unsigned char docs_tree[];
extern const size_t docs_tree_len;

static const char *next_string(const char *text)
{
    return text + strlen(text) + 1;
}

/* A link such as `../guides/gpus.md#memory` names the page `guides/gpus`. */
static struct str page_name(const char *link)
{
    struct str name = str_from(link + strspn(link, "./"));
    if (str_starts(name, STR_LIT("docs/"))) {
        name = str_sub(name, strlen("docs/"), SIZE_MAX);
    }
    return str_sub(name, 0, strcspn(name.ptr, ".#"));
}

static int cmd_docs(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *wanted = opts->args_len > 0 ? opts->args[0] : NULL;
    const char *path = (const char *)docs_tree;
    for (const char *end = path + docs_tree_len; path < end;
         path = next_string(next_string(path))) {
        const char *text = next_string(path);
        if (wanted == NULL) {
            const char *title = text + strspn(text, "# ");
            strbuf_addf(&out, "%-26.*s %.*s\n", STR_ARG(page_name(path)),
                        (int)strcspn(title, "\n"), title);
        } else if (str_eq(page_name(wanted), page_name(path))
                   || str_eq(page_name(wanted), page_name(text_base_name(path)))) {
            strbuf_adds(&out, text);
            break;
        }
    }
    if (out.len == 0) {
        output_say("the manual has no page '%s'; `winnow docs` lists them",
                   text_or(wanted, ""));
        return err_exit_status(ERR_USAGE);
    }
    return output_flush(&out);
}

/* clang-format off */
const struct verb cli_docs = {
    .name = "docs", .fn = cmd_docs, .args = "[PAGE]", .args_max = 1,
    .summary = "Print a page of the manual, or list the pages",
    .text = "The pages are Markdown. PAGE may omit its directory, or end in .md, as in a link.\n",
    .example = "  winnow docs how-do-i | less\n"
               "  winnow docs reference/metrics\n",
};
/* clang-format on */
