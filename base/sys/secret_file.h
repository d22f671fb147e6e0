/* SPDX-License-Identifier: Apache-2.0 */
/* secret_file.h – files that hold keys and tokens. */
#ifndef BASE_SYS_SECRET_FILE_H
#define BASE_SYS_SECRET_FILE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

/* Appends the file to buf, as fsx_read_file does. ERR_DENIED, with what to do about it,
 * when anybody but its owner may read or change it. */
enum err_code secret_file_read(const char *path, struct strbuf *buf, struct err *err);

#endif
