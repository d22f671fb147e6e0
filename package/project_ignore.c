/* SPDX-License-Identifier: Apache-2.0 */
/* project_ignore.c – reads a project's .winnowignore files. */
#include "package/package.h"

#include <errno.h>
#include <fcntl.h>

#include "base/sys/fsx.h"
#include "package/ignore.h"

static enum err_code
read_rules(const char *root, const char *dir, struct ignore **out, struct err *err)
{
    AUTO_FREE char *name = fsx_path_join(dir, IGNORE_FILE);
    AUTO_FREE char *path = fsx_path_join(root, name);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(IGNORE_BYTES_MAX);
    AUTO_FD int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? ERR_OK
                               : err_set_errno(err, errno, "cannot read '%s'", name);
    }
    enum err_code code = fsx_read_text_fd(fd, name, &text, err);
    if (code != ERR_OK) {
        return code;
    }
    code = ignore_parse(strbuf_str(&text), out, err);
    return code != ERR_OK && err != NULL ? err_wrap(err, "%s", name) : code;
}

enum err_code project_ignore_read(const char *root,
                                  const char *workdir,
                                  struct project_ignore *out,
                                  struct err *err)
{
    *out = (struct project_ignore){ .workdir = workdir };
    enum err_code code = read_rules(root, "", &out->top, err);
    return code == ERR_OK && workdir != NULL
               ? read_rules(root, workdir, &out->inner, err)
               : code;
}

bool project_ignore_matches(const struct project_ignore *ignore,
                            const char *path,
                            bool is_dir)
{
    return ignore_matches(ignore->top, path, is_dir)
           || (ignore->inner != NULL && text_has_head(path, ignore->workdir, '/')
               && ignore_matches(ignore->inner, path + strlen(ignore->workdir) + 1,
                                 is_dir));
}

void project_ignore_fini(struct project_ignore *ignore)
{
    ignore_destroy(mem_take(&ignore->top));
    ignore_destroy(mem_take(&ignore->inner));
}
