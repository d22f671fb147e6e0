/* SPDX-License-Identifier: Apache-2.0 */
/* report_truncate.h – adapts reports for coordinators of an earlier release. */
#ifndef AGENT_REPORT_TRUNCATE_H
#define AGENT_REPORT_TRUNCATE_H

#include "base/base.h"

/* A coordinator that counts bytes instead of characters rejects a report with too long
 * a string, and all later ones. This truncates such strings; a name gets a hash suffix,
 * so that distinct names stay distinct. May replace *data. True: something was
 * truncated. */
bool report_truncate(uint8_t **data, size_t *len) MUST_USE;

#endif
