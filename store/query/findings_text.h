/* SPDX-License-Identifier: Apache-2.0 */
/* findings_text.h – the findings of a sweep as sentences, so that the terminal, the web
 * page and reports show the same ones. */
#ifndef STORE_QUERY_FINDINGS_TEXT_H
#define STORE_QUERY_FINDINGS_TEXT_H

#include "base/json.h"

/* Adds `notes`, a list of {kind, text}, to a response of the query `findings`. */
void findings_put_notes(json_t *findings);

#endif
