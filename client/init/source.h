/* SPDX-License-Identifier: Apache-2.0 */
/* source.h – finds defaults and metric names in a program's source. It uses patterns
 * rather than a parser, as option declarations look alike in Python and R. */
#ifndef CLIENT_INIT_SOURCE_H
#define CLIENT_INIT_SOURCE_H

#include <stdbool.h>

#include "base/str.h"
#include "client/init/help_text.h"
#include "client/init/settings.h"

/* Total size of the source that is read. */
#define SOURCE_BYTES_MAX ((size_t)4 * 1024 * 1024)

/* Adds the options that the source declares, for a program that is not started or
 * fails. `word` is the user's first argument that may be a subcommand, or NULL. */
struct usage source_read(struct str source, const char *word, struct settings *out);
/* The same for the function that Fire calls. */
struct usage
source_read_fire(struct str source, const char *word, struct settings *out);
/* Adds the options that dataclasses and absl's DEFINE_ calls declare. */
void source_read_fields(struct str source, struct settings *out);
/* Sets the choices from a list of literals. */
void source_read_choices(struct settings *owner,
                         struct setting *setting,
                         struct str list);
/* Fills in defaults, types and choices that are not known yet. */
void source_describe(struct str source, struct settings *settings);
/* Fills in `uses`, and excludes settings that the program overwrites or never reads. */
void source_find_uses(struct str source, struct settings *settings);

/* Whether the program reads values from wandb.config. */
bool source_reads_wandb(struct str source);
/* Adds the keys of wandb.config that are not settings yet. */
void source_read_wandb(struct str source, struct settings *out);

/* Where a program reports a metric. Of two equally good metrics, the later one wins. */
enum metric_origin {
    ORIGIN_UNKNOWN, /* its name occurs in the source, but not in a logging call */
    ORIGIN_CSV,
    ORIGIN_TENSORBOARD,
    ORIGIN_LIGHTNING,
    ORIGIN_WANDB,
    ORIGIN_OUTPUT, /* also MLflow, which needs no metric source */
    ORIGIN_NR
};

/* The metric that is most likely the objective. */
struct inferred_objective {
    char metric[128]; /* "": none was found */
    enum metric_origin origin;
    bool max;          /* greater is better */
    bool sure;         /* a validation or test metric, or the only one */
    char pattern[320]; /* that reads it from the output; "": none is needed */
    char others[256];  /* other metrics, separated by ", " */
};
struct inferred_objective source_objective(struct str source);

#endif
