/* SPDX-License-Identifier: Apache-2.0 */
/* check_options.h – the options that `models check` shares with its trials. */
#ifndef CLI_SERVE_CHECK_OPTIONS_H
#define CLI_SERVE_CHECK_OPTIONS_H

#include "cli/io/opt.h"
#include "serving/importance/permutation.h"

enum err_code check_options_read(const struct opts *opts,
                                 struct evaluate_options *out,
                                 struct err *err) MUST_USE;
/* The same, with the options of `models importance`. */
enum err_code check_options_permutation(const struct opts *opts,
                                        struct evaluate_options *evaluate,
                                        struct permutation_options *out,
                                        struct err *err) MUST_USE;
/* The given options that the trial needs, as a new array of "--name=value". */
json_t *check_options_forward(const struct opts *opts) MUST_USE;

#endif
