/* SPDX-License-Identifier: Apache-2.0 */
/* param_role.c – the names of seeds, folds and identifiers. */
#include "analysis/param_role.h"

#include "analysis/infer_space.h"
#include "base/ascii.h"

enum param_role param_role_of(const char *name)
{
    static const char *const folds[] = {
        "fold",     "kfold",       "fold_idx",  "fold_index", "fold_id", "fold_no",
        "fold_num", "fold_number", "foldidx",   "foldindex",  "foldid",  "foldnum",
        "cv_split", "split_num",   "split_idx", "split_index"
    };
    static const char *const seeds[] = { "seed",       "random_state",    "randomseed",
                                         "manualseed", "seed_everything", "seed_id",
                                         "seed_idx" };
    static const char *const repeats[] = { "repeat", "repetition", "replicate" };
    if (text_has_head(name, "n", '_') || text_has_head(name, "num", '_')) {
        return PARAM_ROLE_SETTING; /* how many there are */
    }
    if (logged_name_ends_in(name, folds, ARRAY_LEN(folds))) {
        return PARAM_ROLE_FOLD;
    }
    if (logged_name_ends_in(name, seeds, ARRAY_LEN(seeds))) {
        return PARAM_ROLE_SEED;
    }
    return logged_name_ends_in(name, repeats, ARRAY_LEN(repeats))
                   || str_list_has(STR_LIT("split rep cv"), ' ', name)
               ? PARAM_ROLE_REPEAT
               : PARAM_ROLE_SETTING;
}

bool param_names_index(const char *name)
{
    static const char *const names[] = { "trial", "number",    "run",
                                         "i",     "trial_num", "run_num" };
    static const char *const endings[] = { "index",        "idx",        "id",
                                           "trial_number", "run_number", "timestamp" };
    return text_is_one_of(name, names, ARRAY_LEN(names))
           || logged_name_ends_in(name, endings, ARRAY_LEN(endings));
}

bool param_names_dataset(const char *name)
{
    static const char *const names[] = { "data", "task",   "task_name",
                                         "env",  "env_id", "env_name" };
    static const char *const endings[] = { "dataset", "dataset_name", "data_name",
                                           "corpus" };
    return text_is_one_of(name, names, ARRAY_LEN(names))
           || logged_name_ends_in(name, endings, ARRAY_LEN(endings));
}

bool param_names_identifier(const char *name)
{
    static const char *const endings[] = { "id",        "uuid",    "path", "dir",
                                           "logdir",    "date",    "time", "uri",
                                           "timestamp", "run_name" };
    return logged_name_ends_in(name, endings, ARRAY_LEN(endings));
}

/* "split_0.2" is a fraction, not a number of a split. */
bool run_name_has_number(const char *name, struct str *word_out, struct str *number_out)
{
    for (const char *at = name; *at != '\0';) {
        size_t len = 0;
        while (ascii_is_letter(at[len])) {
            len++;
        }
        const char *digits = at + len + strspn(at + len, " _-=:#");
        size_t count = len > 0 ? strspn(digits, "0123456789") : 0;
        AUTO_FREE char *word =
            count > 0 && digits[count] != '.' ? mem_strndup(at, len) : NULL;
        if (word != NULL && param_role_of(word) != PARAM_ROLE_SETTING) {
            *word_out = str_from_n(at, len);
            *number_out = str_from_n(digits, count);
            return true;
        }
        at += len > 0 ? len : 1;
    }
    return false;
}
