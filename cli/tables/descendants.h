/* SPDX-License-Identifier: Apache-2.0 */
/* descendants.h – the options --descendants and --depth of `show` and `export`. */
#ifndef CLI_TABLES_DESCENDANTS_H
#define CLI_TABLES_DESCENDANTS_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "cli/io/opt.h"
#include "cli/io/pages.h"

#define DESCENDANTS_OPTIONS OPT_DESCENDANTS, OPT_DEPTH
/* The help text of --depth for these commands. */
#define DESCENDANTS_DEPTH "include nested runs, down to N levels"

bool descendants_wanted(const struct opts *opts);

/* As pages_init, for the runs below `run`, depth first. The caller sets pages->look. */
enum err_code descendants_pages(struct pages *pages,
                                const struct opts *opts,
                                const char *run,
                                bool with_root,
                                struct err *err) MUST_USE;

/* Prints such pages, without the root, as a table with indented names. Returns the exit
 * status. */
int descendants_print(struct pages *pages, const struct opts *opts);

#endif
