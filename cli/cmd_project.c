/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_project.c – `winnow project`: lists, compares or copies the files that a sweep's
 * trials run with. */
#include "cli/io/io.h"

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "cli/io/output.h"
#include "client/project/project.h"

/* As in cmd_look.c. */
#define ANSWER_BYTES_MAX ((size_t)512 * 1024 * 1024)

static const struct output_column columns[] = { { "path", "path", OUTPUT_TEXT },
                                                { "size", "size", OUTPUT_SIZE },
                                                { "executable", "executable",
                                                  OUTPUT_TEXT },
                                                { "target", "link to", OUTPUT_TEXT },
                                                { "hash", "hash", OUTPUT_ID } };

/* As `diff -ru` does; what is no text is one line. */
static void print_change(const json_t *row, struct strbuf *out)
{
    const char *path = json_str(row, "path");
    const char *diff = json_str(row, "diff");
    strbuf_addf(out, "%s ", json_str(row, "change"));
    output_clean(path != NULL ? path : "?", out);
    strbuf_addc(out, '\n');
    struct str rest = str_from(diff);
    struct str line;
    while (str_split_next(&rest, '\n', &line) && rest.ptr != NULL) {
        AUTO_FREE char *text = mem_strndup(line.ptr, line.len);
        output_clean(text, out);
        strbuf_addc(out, '\n');
    }
}

static enum err_code view(const struct where *where,
                          const struct opts *opts,
                          enum output_format format,
                          int *status_out,
                          struct err *err)
{
    static const struct output_column changed[] = {
        { "path", "path", OUTPUT_TEXT }, { "change", "change", OUTPUT_TEXT }
    };
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(ANSWER_BYTES_MAX);
    AUTO_JSON json_t *rows = json_array();
    const char *other = opts->args_len > 1 ? opts->args[1] : NULL;
    if (project_view(where, opts->args[0], other, rows, err) != ERR_OK) {
        return err->code;
    }
    if (other == NULL) {
        output_rows(rows, columns, ARRAY_LEN(columns), format, output_width(), &out);
    } else if (format != OUTPUT_TABLE) {
        output_rows(rows, changed, ARRAY_LEN(changed), format, 0, &out);
    } else {
        for (size_t i = 0; i < json_array_size(rows); i++) {
            print_change(json_array_get(rows, i), &out);
        }
    }
    int status = output_flush_as(&out, format);
    *status_out =
        status == 0 && other != NULL && json_array_size(rows) > 0 ? 1 : status;
    return ERR_OK;
}

static int cmd_project(const struct opts *opts)
{
    enum output_format format = OUTPUT_TABLE;
    struct where where;
    struct err err = {};
    const char *dir = opts->values[OPT_TO];
    int status = 0;
    where_resolve(opts, &where);
    enum err_code code = output_format_get(opts, &format, &err);
    if (code == ERR_OK && dir != NULL && opts->args_len > 1) {
        code = err_set(&err, ERR_USAGE, "project: give OTHER or --to, not both");
    }
    if (code == ERR_OK) {
        code = dir != NULL ? project_copy(&where, opts->args[0], dir, &err)
                           : view(&where, opts, format, &status, &err);
    }
    return code == ERR_OK ? status : output_fail(&err);
}

/* clang-format off */
const struct verb cli_project = {
    .name = "project", .fn = cmd_project, .args = "SWEEP [OTHER]", .args_min = 1,
    .args_max = 2, .options = OPTS(QUERY_OPTIONS, OPT_TO),
    .says = { { OPT_TO, "copy the files to this new directory" } },
    .summary = "List, compare or download the project files of a sweep",
    .text = "OTHER is a directory or another sweep to compare with; the exit status is 1 if\n"
            "they differ. --to copies the files into a new directory.\n\n"
            REF_TEXT,
    .example = "  winnow project last\n"
               "  winnow project last .\n"
               "  winnow project svm --to old-svm\n",
};
/* clang-format on */
