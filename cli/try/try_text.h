/* SPDX-License-Identifier: Apache-2.0 */
/* try_text.h – what `plan --try` found, in words. */
#ifndef CLI_TRY_TRY_TEXT_H
#define CLI_TRY_TRY_TEXT_H

#include "base/json.h"
#include "base/strbuf.h"

/* Appends the report (its members: docs/reference/json.md). */
void try_print(const json_t *report, struct strbuf *out);

#endif
