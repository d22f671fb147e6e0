/* SPDX-License-Identifier: Apache-2.0 */
/* option_rules.h – warns of options that the rest of the command line makes
 * ineffective.
 *
 * These are warnings because scripts may pass such options. A command itself reports
 * what it finds out only while it runs (opt_warn_unused), and rejects combinations
 * that would do harm. */
#ifndef CLI_OPTION_RULES_H
#define CLI_OPTION_RULES_H

#include "cli/io/io.h"

void option_rules_warn(const struct verb *verb, const struct opts *opts);

#endif
