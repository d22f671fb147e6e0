/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_manual.c – `winnow manual DIR`: writes the manual pages. The build runs it. */
#include "cli/io/io.h"

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/cli.h"
#include "cli/io/output.h"
#include "cli/manual/man_page.h"

static enum err_code write_page(const char *dir,
                                const char *name,
                                const struct strbuf *page,
                                struct err *err)
{
    AUTO_FREE char *file = mem_printf("%s.1", name);
    AUTO_FREE char *path = fsx_path_join(dir, file);
    return fsx_write_atomic(path, page->ptr, page->len, 0644, err);
}

static enum err_code
write_command(const char *dir, const struct verb *verb, struct err *err)
{
    AUTO_STRBUF struct strbuf page = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_FREE char *name = man_page_name(verb);
    man_page_verb(verb, &page);
    return write_page(dir, name, &page, err);
}

static enum err_code write_pages(const char *dir, struct err *err)
{
    AUTO_STRBUF struct strbuf page = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    size_t len = 0;
    const struct command_row *rows = commands_list(&len);
    enum err_code code = fsx_mkdirs(dir, 0755, err);
    if (code == ERR_OK) {
        man_page_program(rows, len, &page);
        code = write_page(dir, "winnow", &page, err);
    }
    for (size_t i = 0; i < len && code == ERR_OK; i++) {
        const struct verb *verb = rows[i].verb;
        code = write_command(dir, verb, err);
        for (size_t k = 0; k < verb->subcommands_len && code == ERR_OK; k++) {
            code = write_command(dir, &verb->subcommands[k], err);
        }
    }
    return code;
}

static int cmd_manual(const struct opts *opts)
{
    struct err err = {};
    return write_pages(opts->args[0], &err) == ERR_OK ? 0 : output_fail(&err);
}

/* clang-format off */
const struct verb cli_manual = {
    .name = "manual", .fn = cmd_manual, .args = "DIR", .args_min = 1,
    .args_max = 1,
    .summary = "Write the manual pages to a directory",
};
/* clang-format on */
