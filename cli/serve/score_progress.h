/* SPDX-License-Identifier: Apache-2.0 */
/* score_progress.h – the progress of `winnow score` on stderr: a line that is
 * redrawn on a terminal, or else one line per tenth of the input. */
#ifndef CLI_SERVE_SCORE_PROGRESS_H
#define CLI_SERVE_SCORE_PROGRESS_H

#include "cli/term/progress.h"
#include "serving/score/flow.h"

struct course {
    struct progress line;
    const char *name; /* of the input */
    uint64_t size;    /* its bytes; 0: not known */
    struct mono start;
    struct flow_figures first; /* done before */
    uint64_t said;             /* the last step that was printed without a terminal */
};

/* The name is borrowed. */
void course_init(struct course *course,
                 const char *name,
                 uint64_t size,
                 bool quiet,
                 struct flow_figures first);
void course_show(struct course *course, struct flow_figures done);
/* One line without newline: "rows.csv: 512000 rows, 51%, 210000/s, 3s left". */
void course_line(const struct course *course,
                 struct flow_figures done,
                 struct mono now,
                 struct strbuf *out);

#endif
