/* SPDX-License-Identifier: Apache-2.0 */
/* run_scope.h – the options that limit a search of runs to experiments or to the runs
 * below a parent. */
#ifndef CLI_IO_RUN_SCOPE_H
#define CLI_IO_RUN_SCOPE_H

#include "base/base.h"
#include "cli/io/io.h"
#include "cli/io/pages.h"

/* Adds the options to pages->args. Needs pages->look, to resolve names. */
enum err_code
run_scope_apply(struct pages *pages, const struct opts *opts, struct err *err);

#endif
