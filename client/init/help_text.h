/* SPDX-License-Identifier: Apache-2.0 */
/* help_text.h – parses the output of --help. */
#ifndef CLIENT_INIT_HELP_TEXT_H
#define CLIENT_INIT_HELP_TEXT_H

#include <stddef.h>

#include "base/str.h"
#include "base/strbuf.h"
#include "client/init/settings.h"

/* Longer output is truncated. */
#define HELP_BYTES_MAX ((size_t)1024 * 1024)

/* Appends the text without colours, box drawing and tabs, preserving the columns. */
void help_clean(struct str text, struct strbuf *out);

/* Adds the options that a cleaned text lists: argparse, click and typer, absl, gflags,
 * R's optparse, cxxopts, CLI11, boost, and what people write by hand in such a form. */
void help_read(struct str text, struct settings *out);

/* Reads default, type, choices and bounds from one option's description.
 * takes_value: the option has a value even without a metavar. */
void help_describe(struct settings *owner, struct setting *setting, bool takes_value);

/* Reads Hydra's nested `name: value` lines. Returns false if the text is not from
 * Hydra. */
bool help_read_hydra(struct str text, struct settings *out);

/* Reads the next line such as "model: cnn, mlp" of Hydra's configuration groups, and
 * advances *rest. */
bool help_next_hydra_group(struct str *rest, struct str *name, struct str *options);

/* The text after "usage:" up to the next empty line or heading; may be empty. */
struct str help_usage_line(struct str text);

/* The arguments that the usage line requires. */
#define USAGE_WORDS_MAX 8
struct usage {
    struct str words[USAGE_WORDS_MAX]; /* positional arguments, as "data" */
    size_t words_len;
    struct str program; /* the program's name or title, and its subcommands */
    bool command;       /* a subcommand is required: `train.py fit` */
};
/* Marks required options and returns the other arguments, as views into the text. */
struct usage help_usage(struct str text, struct settings *settings);

#endif
