/* SPDX-License-Identifier: Apache-2.0 */
/* init_review.h – shows what `winnow init` chose, and lets the user change it. */
#ifndef CLI_INIT_REVIEW_H
#define CLI_INIT_REVIEW_H

#include "client/init/init.h"

/* Prints the choices to standard error, with their alternatives unless it `is_brief`.
 */
void init_review_show(struct infer_input input,
                      struct infer_result *draft,
                      bool is_brief);

/* Replaces the draft after each answer, until the user accepts it. At the end of the
 * input, its guesses stay marked. */
enum err_code
init_review_ask(struct infer_input input, struct infer_result *draft, struct err *err);

#endif
