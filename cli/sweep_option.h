/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_option.h – the FILE argument of run, submit and plan, with --set applied. */
#ifndef CLI_SWEEP_OPTION_H
#define CLI_SWEEP_OPTION_H

#include "base/base.h"
#include "cli/io/io.h"
#include "client/project/spec_file.h"

/* As spec_file_read for the first argument. Each --set overrides a key of the file,
 * except those that belong to --pool. */
enum err_code sweep_option_read(const struct opts *opts,
                                struct spec_file *out,
                                struct err *err) MUST_USE;

#endif
