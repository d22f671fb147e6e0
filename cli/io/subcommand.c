/* SPDX-License-Identifier: Apache-2.0 */
/* subcommand.c – finds a subcommand by its name, and checks a command line for it. */
#include "cli/io/io.h"

#include "base/minmax.h"
#include "base/str.h"

const char *subcommand_name(const struct verb *sub)
{
    return strchr(sub->name, ' ') + 1;
}

const struct verb *subcommand_find(const struct verb *verb, const char *name)
{
    for (size_t i = 0; i < verb->subcommands_len && name != NULL; i++) {
        if (strcmp(subcommand_name(&verb->subcommands[i]), name) == 0) {
            return &verb->subcommands[i];
        }
    }
    return NULL;
}

const char *subcommand_nearest(const struct verb *verb, const char *name)
{
    const char *found = NULL;
    size_t len = strlen(name);
    size_t distance = 1 + (len < 3 ? 1 : len / 3); /* as str_nearest */
    for (size_t i = 0; i < verb->subcommands_len; i++) {
        const struct verb *sub = &verb->subcommands[i];
        AUTO_FREE char *all =
            mem_printf("%s %s", subcommand_name(sub), text_or(sub->synonyms, ""));
        struct str rest = str_from(all);
        for (struct str one; str_split_next(&rest, ' ', &one);) {
            size_t here = one.len > 0 ? str_distance(str_from(name), one) : distance;
            found = here < distance ? subcommand_name(sub) : found;
            distance = MIN_OF(here, distance);
        }
    }
    return found;
}

enum err_code
subcommand_unknown(const struct verb *verb, const char *name, struct err *err)
{
    const char *nearest = subcommand_nearest(verb, name);
    if (nearest != NULL) {
        return err_set(err, ERR_USAGE,
                       "%s: unknown subcommand '%.60s', did you mean '%s'?", verb->name,
                       name, nearest);
    }
    return err_set(err, ERR_USAGE,
                   "%s: unknown subcommand '%.60s', see winnow %s --help", verb->name,
                   name, verb->name);
}

enum err_code
subcommand_check(const struct verb *sub, const struct opts *opts, struct err *err)
{
    size_t args_len = opts->args_len > 0 ? opts->args_len - 1 : 0;
    if (args_len < sub->args_min || args_len > sub->args_max) {
        return err_set(err, ERR_USAGE, "expected: winnow %s %s", sub->name,
                       text_or(sub->args, "without arguments"));
    }
    for (size_t i = 0; i < OPT_NR; i++) {
        enum opt_id id = (enum opt_id)i;
        struct opt_about about;
        if (opt_given(opts, id) && !opt_about(sub, id, &about)) {
            return err_set(err, ERR_USAGE,
                           "%s does not accept %s, see winnow %s --help", sub->name,
                           opt_name(id), sub->name);
        }
    }
    return ERR_OK;
}
