/* SPDX-License-Identifier: Apache-2.0 */
/* spec_reproduce.c – edits a sweep file to run a single point, and lists the keys that
 * affect what a trial computes. */
#include "core/spec/spec_reproduce.h"

#include <inttypes.h>

#include "base/limits.h"
#include "base/mem.h"
#include "core/record.h"
#include "core/spec/spec_set.h"
#include "core/spec/sweep_spec.h"

enum err_code
spec_reproduce_text(const struct spec_reproduce *of, char **text_out, struct err *err)
{
    AUTO_FREE char *text = mem_strdup(of->text);
    AUTO_FREE char *name = mem_printf("%.*s-%u-again", NAME_BYTES_MAX - 32, of->name,
                                      run_of_number(of->number).trial);
    AUTO_FREE char *points = mem_printf("[%s]", of->point);
    AUTO_FREE char *search =
        mem_printf("{sampler: random, seed: %" PRIu32 "}",
                   seed_of_run(sweep_seed_of(of->text), of->number));
    const struct {
        const char *key, *value;
    } changes[] = {
        { "name", name },
        { "search", search },
        { "budget", "{trials: 1}" },
        { "stop", "{pruner: none}" },
        { "enqueue", points },
        { "tags." TAG_REPRODUCES, of->run_id },
    };
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(changes) && code == ERR_OK; i++) {
        code = spec_text_replace(&text, changes[i].key, changes[i].value, err);
    }
    if (code == ERR_OK) {
        IGNORE_ERR(spec_text_replace(&text, "notify", NULL, NULL),
                   "it does not say that");
        IGNORE_ERR(spec_text_replace(&text, "model", NULL, NULL), "likewise");
        IGNORE_ERR(spec_text_replace(&text, "import", NULL, NULL), "likewise");
        *text_out = mem_take(&text);
    }
    return code;
}

bool spec_keys_change_program(const char *keys)
{
    struct str rest = str_from(keys);
    struct str key;
    while (str_split_next(&rest, ',', &key)) {
        if (str_starts(str_trim(key), STR_LIT("command"))
            || str_starts(str_trim(key), STR_LIT("project"))
            || str_starts(str_trim(key), STR_LIT("config"))
            || str_starts(str_trim(key), STR_LIT("wandb"))) {
            return true;
        }
    }
    return false;
}
