/* SPDX-License-Identifier: Apache-2.0 */
/* param_role.h – what the name of a parameter or run says about its purpose. Pure. */
#ifndef ANALYSIS_PARAM_ROLE_H
#define ANALYSIS_PARAM_ROLE_H

#include "base/base.h"

enum param_role {
    PARAM_ROLE_SETTING,
    PARAM_ROLE_FOLD,
    PARAM_ROLE_SEED,
    PARAM_ROLE_REPEAT /* such as `split`: a seed if its values are integers */
};

enum param_role param_role_of(const char *name);
/* Such as `trial_number`. */
bool param_names_index(const char *name);
/* Such as `dataset` or `task`: results with different values are not comparable. */
bool param_names_dataset(const char *name);
/* Such as `output_dir`. */
bool param_names_identifier(const char *name);

/* Finds "fold" and "3" in a run's name such as "svm-fold_3". */
bool run_name_has_number(const char *name,
                         struct str *word_out,
                         struct str *number_out);

#endif
