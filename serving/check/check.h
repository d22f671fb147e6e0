/* SPDX-License-Identifier: Apache-2.0 */
/* check.h – one `winnow models check` at work. Only for the files of this room. */
#ifndef SERVING_CHECK_CHECK_H
#define SERVING_CHECK_CHECK_H

#include <stdbool.h>

#include "base/strbuf.h"
#include "base/vec.h"
#include "cli/io/opt.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "cli/mlflow/model_ref.h"
#include "serving/check/check_trial.h"
#include "serving/deploy/model_folder.h"
#include "serving/measure/require.h"

/* A version, and what was measured of it. */
struct side {
    struct model_ref ref; /* without a model: there is none */
    json_t *version;      /* as model-versions/get gives it; owned */
    struct model_folder folder;
    struct check_trial trial; /* without a sweep: an earlier one counts */
    char *run;                /* owned */
    struct metrics metrics;
};

/* Something that is required. */
struct demand {
    struct requirement *requirement; /* owned */
    bool holds;
};

struct check {
    const struct opts *opts;
    struct where where;
    struct side own;
    struct side other;
    const char *other_name; /* how requirements call it; NULL: there is none */
    const char *alias;      /* to be given when all holds; NULL: none */
    struct check_data data;
    char *label; /* for it; owned */
    VEC(struct demand) demands;
    bool passed; /* all of them hold, and there are some */
    bool moved;  /* the alias is given now */
};

/* "passed: …" or "failed: …" with those that do not hold; owned. */
char *check_result(const struct check *check);
void check_print(const struct check *check,
                 enum output_format format,
                 struct strbuf *out);

#endif
