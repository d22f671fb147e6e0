/* SPDX-License-Identifier: Apache-2.0 */
/* seed_tags.h – tags that the engine gives to runs after an edit of `repeats`. */
#ifndef CORE_SEED_TAGS_H
#define CORE_SEED_TAGS_H

/* The run's seed, if its sweep file has another one in that position. */
#define TAG_SEED "winnow.run.seed"
/* "true" while the newest file lacks the run's seed. Results then leave the run out. */
#define TAG_SEED_REMOVED "winnow.run.removed"

#endif
