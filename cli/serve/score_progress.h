/* SPDX-License-Identifier: Apache-2.0 */
/* score_progress.h – the progress of `winnow score` on stderr: a line that is
 * redrawn on a terminal, or else one line per tenth of the input. */
#ifndef CLI_SERVE_SCORE_PROGRESS_H
#define CLI_SERVE_SCORE_PROGRESS_H

#include "cli/term/progress.h"
#include "serving/score/pipeline.h"

struct score_progress {
    struct progress line;
    const char *name; /* of the input */
    uint64_t size;    /* its bytes; 0: not known */
    struct mono start;
    struct pipeline_stats first; /* done before */
    uint64_t said;               /* the last step that was printed without a terminal */
};

/* The name is borrowed. */
void score_progress_init(struct score_progress *progress,
                         const char *name,
                         uint64_t size,
                         bool quiet,
                         struct pipeline_stats first);
void score_progress_show(struct score_progress *progress, struct pipeline_stats done);
/* One line without newline: "rows.csv: 512000 rows, 51%, 210000/s, 3s left". */
void score_progress_line(const struct score_progress *progress,
                         struct pipeline_stats done,
                         struct mono now,
                         struct strbuf *out);

#endif
