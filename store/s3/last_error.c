/* SPDX-License-Identifier: Apache-2.0 */
/* last_error.c – reads and writes the last upload error of a home. */
#include "store/s3/s3.h"

#include <unistd.h>

#include "base/sys/fsx.h"

static char *path_of(const char *home)
{
    return mem_printf("%s/bucket/trouble", home);
}

void bucket_set_last_error(const char *home, const char *why)
{
    AUTO_FREE char *path = path_of(home);
    if (why == NULL) {
        unlink(path);
        return;
    }
    IGNORE_ERR(fsx_write_atomic(path, why, strlen(why), 0600, NULL),
               "the log says it, too");
}

char *bucket_last_error(const char *home)
{
    AUTO_FREE char *path = path_of(home);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ERR_MSG_SIZE);
    return fsx_read_file(path, &text, NULL) == ERR_OK ? strbuf_take(&text) : NULL;
}
