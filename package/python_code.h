/* SPDX-License-Identifier: Apache-2.0 */
/* python_code.h – the packages of python/, which are embedded in the program so that
 * commands and trials can use them with a Python that does not have them installed. */
#ifndef PACKAGE_PYTHON_CODE_H
#define PACKAGE_PYTHON_CODE_H

#include "base/base.h"

/* Unpacks the packages into the user's cache, or into a private temporary directory if
 * the cache is unusable, and returns the directory for PYTHONPATH (mem_free). Each
 * version has its own directory, and only missing or changed files are written. Safe
 * with concurrent callers, also on other hosts. */
enum err_code python_code_unpack(char **dir_out, struct err *err);
/* The same below `root` instead of the cache. */
enum err_code
python_code_unpack_below(const char *root, char **dir_out, struct err *err);

/* Replaces this process with argv (NULL-terminated; argv[0] is searched in PATH), with
 * the packages first in PYTHONPATH and WINNOW_PROGRAM naming this executable. Returns
 * only on failure: ERR_NOTFOUND if there is no such program. No other thread may be
 * running. */
enum err_code python_code_exec(char *const argv[], struct err *err);
/* A value of PYTHONPATH without the entry that python_code_exec has added. */
const char *python_code_user_path(const char *path);

#endif
