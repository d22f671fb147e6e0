/* SPDX-License-Identifier: Apache-2.0 */
/* decide.h – asks a home's engine what running a file would do. */
#ifndef CLIENT_START_DECIDE_H
#define CLIENT_START_DECIDE_H

#include "client/connection/where.h"
#include "client/project/spec_file.h"
#include "core/spec/file_decision.h"

/* The decision without --continue or --new; the submission decides again. `sweep` is
 * from `show`, and the file's inputs are pinned. *earlier_out is owned, and has at
 * least "differs" and "refusal" of engine_describe_earlier; also "is_guess" if the
 * engine gave no answer. */
enum file_decision start_decide(const struct where *where,
                                const struct spec_file *file,
                                const struct sweep_spec *spec,
                                const json_t *sweep,
                                json_t **earlier_out);

/* Whether the sweep's results go on counting without a question. */
static inline bool file_decision_keeps_results(enum file_decision decision)
{
    return decision == FILE_RESUME || decision == FILE_EDIT || decision == FILE_NOTHING;
}

bool start_has_ended(const json_t *sweep);
/* Whether a command or a coordinator is running it. */
bool start_is_held(const json_t *sweep);

#endif
