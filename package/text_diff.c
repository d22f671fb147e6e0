/* SPDX-License-Identifier: Apache-2.0 */
/* text_diff.c – compares two texts by running `diff -u` on temporary files. */
#include "package/text_diff.h"

#include <unistd.h>

#include "base/mem.h"
#include "base/sys/command.h"
#include "base/sys/fsx.h"

#define DIFF_MS 60000

bool text_diff_is_text(struct str content)
{
    return str_chr(content, '\0') == content.len;
}

/* The output of diff after the two lines with file names. */
static struct str hunks(struct str written)
{
    struct str name;
    str_split_next(&written, '\n', &name);
    str_split_next(&written, '\n', &name);
    return written;
}

static enum err_code
run_diff(const char *was, const char *is, struct strbuf *out, struct err *err)
{
    static const char script[] = "diff -u -- \"$1\" \"$2\"; test $? -le 1";
    const char *const argv[] = { "sh", "-c", script, "sh", was, is, NULL };
    static const char *const environment[] = { "LC_ALL=C", NULL };
    const struct command command = { .argv = argv,
                                     .environment = environment,
                                     .timeout_ms = DIFF_MS };
    AUTO_STRBUF struct strbuf written = STRBUF_INIT(out->max);
    enum err_code code = command_run(&command, &written, err);
    if (code == ERR_OK && written.toobig) {
        return err_set(err, ERR_TOOBIG, "the diff is too large");
    }
    if (code == ERR_OK && written.len > 0) {
        strbuf_add_str(out, hunks(strbuf_str(&written)));
    }
    return code;
}

enum err_code text_diff(const char *scratch,
                        struct str was,
                        struct str is,
                        struct strbuf *out,
                        struct err *err)
{
    AUTO_FREE char *old = fsx_path_join(scratch, "was.txt");
    AUTO_FREE char *new = fsx_path_join(scratch, "is.txt");
    enum err_code code = fsx_write_atomic(old, was.ptr, was.len, 0600, err);
    if (code == ERR_OK) {
        code = fsx_write_atomic(new, is.ptr, is.len, 0600, err);
    }
    if (code == ERR_OK) {
        code = run_diff(old, new, out, err);
    }
    IGNORE_ERR(unlink(old), "it may not be there");
    IGNORE_ERR(unlink(new), "it may not be there");
    return code;
}
