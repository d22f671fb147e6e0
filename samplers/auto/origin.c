/* SPDX-License-Identifier: Apache-2.0 */
/* origin.c – packs the origin of a point into a cursor, and describes it. */
#include "samplers/auto/internal.h"

/* Bits from the lowest on; the trial's number is above them. */
enum {
    KNOWN_BITS = 23,
    SHARE_BITS = 3,
    MAKER_BITS = 3,
    TRIAL_BITS = 27 /* one is left: the store's integers have a sign */
};

static_assert(TRIALS_MAX < 1 << TRIAL_BITS, "it has room");

/* Puts a value below those that are there. */
static uint64_t put(uint64_t cursor, unsigned bits, uint64_t value)
{
    ASSERT(value < UINT64_C(1) << bits);
    return cursor << bits | value;
}

static uint32_t take(uint64_t *cursor, unsigned bits)
{
    uint64_t value = *cursor & ((UINT64_C(1) << bits) - 1);
    *cursor >>= bits;
    return (uint32_t)value;
}

uint64_t auto_origin_pack(struct auto_origin origin)
{
    uint64_t cursor = put(0, TRIAL_BITS, origin.trial);
    cursor = put(cursor, MAKER_BITS, origin.maker);
    cursor = put(cursor, SHARE_BITS, origin.share);
    return put(cursor, KNOWN_BITS, origin.known);
}

struct auto_origin auto_origin_unpack(uint64_t cursor)
{
    struct auto_origin origin = { .known = take(&cursor, KNOWN_BITS) };
    origin.share = take(&cursor, SHARE_BITS);
    uint32_t maker = take(&cursor, MAKER_BITS);
    origin.trial = take(&cursor, TRIAL_BITS);
    if (maker >= AUTO_MAKER_NR || cursor != 0) {
        return (struct auto_origin){ .maker = AUTO_NOBODY };
    }
    origin.maker = (enum auto_maker)maker;
    return origin;
}

void auto_origin_print(struct auto_origin origin, size_t params, struct strbuf *out)
{
    static const char *const makers[AUTO_MAKER_NR] = {
        [AUTO_NOBODY] = "",
        [AUTO_START] = "quasi-random: the first trials cover the space",
        [AUTO_TPE] = "tree-structured Parzen estimator",
        [AUTO_GP] = "Gaussian process",
        [AUTO_ENSEMBLE] = "ensemble of Gaussian processes",
        [AUTO_EXPLORE] = "far from other trials, because the search has converged",
        [AUTO_GUESS] = "near the guess: the first trials start from it",
        [AUTO_FAMILY] = "a model of this family alone, which has had few trials",
    };
    strbuf_adds(out, makers[origin.maker]);
    if (origin.maker == AUTO_TPE || origin.maker == AUTO_GP
        || origin.maker == AUTO_ENSEMBLE) {
        strbuf_addf(out, ": %u known trial%s, %zu parameter%s", origin.known,
                    origin.known == 1 ? "" : "s", params, params == 1 ? "" : "s");
    }
    if (origin.maker == AUTO_TPE && origin.share > 0) {
        strbuf_addf(out, "; it makes %u of 8 beside a Gaussian process", origin.share);
    }
}
