/* SPDX-License-Identifier: Apache-2.0 */
/* secret_file.c – checks the mode of the open file, so that the path cannot be swapped
 * between the check and the read. */
#include "base/sys/secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "base/sys/fsx.h"

enum err_code secret_file_read(const char *path, struct strbuf *buf, struct err *err)
{
    struct stat status;
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &status) != 0) {
        return err_set_errno(err, errno, "cannot read '%s'", path);
    }
    if ((status.st_mode & 077U) != 0) {
        return err_set(err, ERR_DENIED, "'%s' can be read by others: chmod 600 '%s'",
                       path, path);
    }
    return fsx_read_text_fd(fd, path, buf, err);
}
