/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of client/follow_up/ use. */
#ifndef CLIENT_FOLLOW_UP_INTERNAL_H
#define CLIENT_FOLLOW_UP_INTERNAL_H

#include "analysis/findings/findings.h"
#include "base/base.h"
#include "base/json.h"
#include "core/spec/space.h"

/* ---- changes.c: how each parameter differs in the sweep that follows another, and
 * why. */

/* Responses of the earlier sweep's queries; all borrowed. */
struct change_evidence {
    const json_t *findings;   /* with `ranges` */
    const json_t *importance; /* NULL: unknown */
    const json_t *best;       /* the best trial's `params` */
};

struct change {
    double guess;           /* internal value of the old space; NaN: none */
    bool fixed;             /* at the guess */
    double bounds[SIDE_NR]; /* as the program gets them; NaN: as before */
    bool on_bound[SIDE_NR]; /* the best trials were on the old one */
    bool acts_on_log_scale; /* although its range was linear … */
    bool gets_log_scale;    /* … which needs a lower bound above 0 */
};

struct change change_find(const struct space *space,
                          size_t param,
                          const struct change_evidence *evidence);

/* The same parameter with only its guess. */
struct change change_dropped(const struct change *change);
/* Whether it changes more than the guess. */
bool change_alters_range(const struct change *change);

/* Appends the new definition of the parameter, as YAML on one line. */
void change_print(const struct space *space,
                  size_t param,
                  const struct change *change,
                  struct strbuf *out);

/* Appends the reasons, one a line. `sweep` names the earlier sweep. */
void change_explain(const struct param *param,
                    const struct change *change,
                    const char *sweep,
                    struct strbuf *out);

/* ---- follow_up.c */

/* digits-2 follows digits, and digits-3 follows that. Owned. */
char *follow_up_name_after(const char *name) MUST_USE;

/* ---- comments.c: comments for a sweep file whose sections were written again. */

/* Appends `text` with comments above its keys: those of `original` that it has lost,
 * and then `notes`. That is an object of strings with one or more lines, by top-level
 * key or by "space.NAME". */
enum err_code comments_add(const char *text,
                           const char *original,
                           const json_t *notes,
                           struct strbuf *out,
                           struct err *err);

/* `text` without the lines that begin, after their indentation, with one of `starts`.
 * The caller frees it. */
char *comments_remove(const char *text, const char *const *starts, size_t len) MUST_USE;

#endif
