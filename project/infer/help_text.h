/* SPDX-License-Identifier: Apache-2.0 */
/* help_text.h – reads what programs answer to --help. */
#ifndef PROJECT_INFER_HELP_TEXT_H
#define PROJECT_INFER_HELP_TEXT_H

#include <stddef.h>

#include "base/str.h"
#include "base/strbuf.h"
#include "project/infer/settings.h"

/* Longer help is not read to its end. */
#define HELP_BYTES_MAX ((size_t)1024 * 1024)

/* Appends the text without colours, boxes and tabs, every character as wide as before.
 */
void help_clean(struct str text, struct strbuf *out);

/* Adds the options that a cleaned text lists: argparse, click and typer, absl, gflags,
 * R's optparse, cxxopts, CLI11, boost, and what people write by hand in such a form. */
void help_read(struct str text, struct settings *out);

/* The part of it that reads what is said of one option: default, type, choices, bounds.
 * takes_value: it has one although nothing stands for it. */
void help_describe(struct settings *owner, struct setting *setting, bool takes_value);

/* What Hydra prints of a configuration: `name: value` lines, nested. False: the text is
 * not Hydra's. */
bool help_read_hydra(struct str text, struct settings *out);

/* What stands behind "usage:", up to the next empty line or title; or nothing. */
struct str help_usage_line(struct str text);

/* What its usage line asks for. */
#define USAGE_WORDS_MAX 8
struct usage {
    struct str words[USAGE_WORDS_MAX]; /* positional arguments, as "data" */
    size_t words_len;
    bool command; /* one of its commands must be named: `train.py fit` */
};
/* Marks required options and gives the rest. Views into the text. */
struct usage help_usage(struct str text, const struct settings *settings);

#endif
