/* SPDX-License-Identifier: Apache-2.0 */
/* help_hydra.c – reads the configuration that a Hydra program prints; its keys are
 * the parameters. */
#include "client/init/init.h"

#include "client/init/internal.h"

static struct str up_to(struct str text, const char *mark)
{
    return str_sub(text, 0, str_find(text, str_from(mark)));
}

/* The configuration: after "== Config ==" and its line about overrides, up to the
 * next section. */
static struct str config_of(struct str text)
{
    const struct str title = STR_LIT("== Config ==\n");
    struct str config = str_sub(text, str_find(text, title) + title.len, SIZE_MAX);
    if (str_starts(config, STR_LIT("Override"))) {
        config = str_sub(config, str_chr(config, '\n'), SIZE_MAX);
    }
    return up_to(up_to(config, "\n== "), "\nPowered by");
}

bool help_read_hydra(struct str text, struct settings *out)
{
    struct str yaml = config_of(text);
    return yaml.len > 0 && settings_tree_parse(yaml, "config", out, NULL) == ERR_OK;
}

bool help_next_hydra_group(struct str *rest, struct str *name, struct str *options)
{
    struct str line = {};
    while (str_split_next(rest, '\n', &line) && !str_eq_c(line, "== Config ==")) {
        size_t colon = str_find(line, STR_LIT(": "));
        if (colon < line.len && str_chr(line, ' ') > colon) {
            *name = str_sub(line, 0, colon);
            *options = str_sub(line, colon + 2, SIZE_MAX);
            return true;
        }
    }
    return false;
}
