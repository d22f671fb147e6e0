/* SPDX-License-Identifier: Apache-2.0 */
/* table_options.h – the options of `winnow table`, which a sweep file's `table` stores.
 * Pure.
 *
 * In JSON each is a string as on the command line. Only `names` may be an object. */
#ifndef CORE_SPEC_TABLE_OPTIONS_H
#define CORE_SPEC_TABLE_OPTIONS_H

#include "base/json.h"
#include "core/spec/spec_read.h"
#include "core/spec/sweep_spec.h"

extern const char *const table_option_names[]; /* ends with NULL */

/* New reference; NULL without that section. */
json_t *table_options_read(struct spec_item table) MUST_USE;
/* Also gives the sweep's name. The caller frees both, even after an error. */
enum err_code table_options_of_file(const char *text,
                                    const char *source,
                                    char **name_out,
                                    json_t **options_out,
                                    struct err *err);
/* The expected values if this one is invalid, or else NULL. */
const char *table_option_fault(const char *name, const char *value);
/* "a=b,c" as {"a": "b", "": "c"}; an object stays. New reference. */
json_t *table_option_pairs(json_t *option) MUST_USE;

void spec_read_table(struct spec_item item, struct sweep_spec *spec);
void spec_print_table(const struct sweep_spec *spec, struct strbuf *out);

#endif
