/* SPDX-License-Identifier: Apache-2.0 */
/* view.h – renders the model on a canvas. */
#ifndef CLI_TOP_VIEW_H
#define CLI_TOP_VIEW_H

#include "cli/term/canvas.h"
#include "cli/top/model.h"

void top_view(const struct top_model *model, int64_t now_ms, struct canvas *out);

/* ---- its parts ---- */

/* The table of trials, with titles, in so many rows from `row` on. */
void top_view_trials(const struct top_model *model,
                     int64_t now_ms,
                     struct strip at,
                     int rows,
                     struct canvas *out);
/* Everything between the first and the last line, for an open trial. */
void top_view_trial(const struct top_model *model, int64_t now_ms, struct canvas *out);

enum style top_state_style(const char *state);
/* How long it ran or runs; "" for one that did not begin. */
void top_time_text(const json_t *trial, int64_t now_ms, struct strbuf *out);

#endif
