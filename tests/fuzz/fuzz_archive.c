/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_archive.c – any bytes as an archive: a folder within the limits, or an error and
 * no folder. Beside it nothing ever appears. */
#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "package/unpack.h"
#include "tests/fuzz/fuzz.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static size_t count_names(const char *folder)
{
    size_t n = 0;
    DIR *dir = opendir(folder);
    ASSERT(dir != NULL);
    while (readdir(dir) != NULL) {
        n++;
    }
    closedir(dir);
    return n - 2; /* . and .. */
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char dir[] = "/dev/shm/winnow-fuzz-XXXXXX";
    struct package_limits limits = { .bytes_max = 100000, .files_max = 50 };
    struct err err = {};
    if (mkdtemp(dir) == NULL) {
        abort();
    }
    AUTO_FREE char *archive = fsx_path_join(dir, "archive");
    AUTO_FREE char *out = fsx_path_join(dir, "out");
    ASSERT(fsx_write_atomic(archive, data, size, 0600, NULL) == ERR_OK);
    enum err_code code = package_unpack(archive, out, &limits, &err);
    ASSERT(fsx_exists(out) == (code == ERR_OK));
    ASSERT(count_names(dir) == (code == ERR_OK ? 2 : 1));
    ASSERT(code == ERR_OK || err.msg[0] != '\0');
    ASSERT(fsx_remove_tree(dir, NULL) == ERR_OK);
    return 0;
}
