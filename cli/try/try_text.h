/* SPDX-License-Identifier: Apache-2.0 */
/* try_text.h – formats the report of `plan --try` as text. */
#ifndef CLI_TRY_TRY_TEXT_H
#define CLI_TRY_TRY_TEXT_H

#include "base/json.h"
#include "base/strbuf.h"

/* docs/reference/json.md lists the fields of `report`. */
void try_print(const json_t *report, struct strbuf *out);

#endif
