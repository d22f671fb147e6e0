/* SPDX-License-Identifier: Apache-2.0 */
/* preset_detect.h – applies presets to the programs that `output` recognises. */
#ifndef METRICS_PRESET_DETECT_H
#define METRICS_PRESET_DETECT_H

#include "metrics/state/scan.h"

struct known_programs;
struct known_programs *known_programs_create(void) MUST_USE;
/* NULL allowed. */
void known_programs_destroy(struct known_programs *known);
/* True: the line is of such a program, and has been read. `memories` has one for each
 * preset. */
bool scan_known(struct line_scan *scan,
                struct known_programs *known,
                struct preset_memory *memories,
                struct str line);
void scan_known_held(struct line_scan *scan,
                     const struct known_programs *known,
                     struct preset_memory *memories);

#endif
