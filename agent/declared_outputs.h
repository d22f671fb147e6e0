/* SPDX-License-Identifier: Apache-2.0 */
/* declared_outputs.h – takes the files and directories that a sweep lists in `outputs`
 * from an attempt's working copy (core/output_names.h). Blocking; any thread.
 */
#ifndef AGENT_DECLARED_OUTPUTS_H
#define AGENT_DECLARED_OUTPUTS_H

#include "base/base.h"
#include "base/json.h"

struct capture;
struct trial;

/* Before the program starts: removes what the project has under the outputs' names, so
 * that it is never taken for a result, and creates their parent directories. */
enum err_code declared_outputs_clear(const struct trial *trial,
                                     struct err *err) MUST_USE;

/* After it has exited: adds each output to the capture, or moves it to its shared
 * directory, and appends its pin to the array `pins`. The error names the output. */
enum err_code declared_outputs_take(const struct trial *trial,
                                    struct capture *capture,
                                    json_t *pins,
                                    struct err *err) MUST_USE;

#endif
