/* SPDX-License-Identifier: Apache-2.0 */
/* report_truncate.h – reports for coordinators of an earlier release. */
#ifndef AGENT_REPORT_TRUNCATE_H
#define AGENT_REPORT_TRUNCATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"

/* Makes a packed report one that a coordinator takes which counts bytes where we count
 * characters: it refuses a report as a whole, and then hears nothing more. Texts that
 * are too long are cut; a name keeps a mark of what was cut, so that two stay two.
 * Takes *data and gives it, or another, back. True: something was cut. */
bool report_narrow(uint8_t **data, size_t *len) MUST_USE;

#endif
