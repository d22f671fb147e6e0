/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_schema.c – `winnow schema`: prints the JSON Schema of the sweep file. */
#include "cli/io/io.h"

#include "cli/io/output.h"
#include "core/spec/spec_schema.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

static int cmd_schema(const struct opts *)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *schema = spec_schema(&sampler_registry_all, &pruner_registry_all);
    json_emit(schema, &out, true);
    strbuf_addc(&out, '\n');
    return output_flush(&out);
}

/* clang-format off */
const struct verb cli_schema = {
    .name = "schema", .fn = cmd_schema,
    .summary = "Print the JSON Schema of the sweep file, for editors",
    .text = "With it, an editor completes keys and marks unknown keys and wrong types.\n"
            "`winnow plan` checks the rest. Save the schema, and begin the sweep file with:\n\n"
            "  # yaml-language-server: $schema=sweep.schema.json\n",
    .example = "  winnow schema >sweep.schema.json\n",
};
/* clang-format on */
