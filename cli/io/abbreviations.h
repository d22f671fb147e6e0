/* SPDX-License-Identifier: Apache-2.0 */
/* abbreviations.h – abbreviated options that were unique in an earlier release. They
 * keep their meaning, although newer options start with the same letters. */
#ifndef CLI_IO_ABBREVIATIONS_H
#define CLI_IO_ABBREVIATIONS_H

/* The option that word, such as "--max" or "--max=2", stood for in this command, with
 * its dashes. NULL if there is none. */
const char *abbreviation_expand(const char *command, const char *word);

#endif
