/* SPDX-License-Identifier: Apache-2.0 */
/* header.c – detects a header and its separator from two lines.
 *
 * With the right separator, a row has as many cells as its header, and has numbers
 * below names. */
#include "core/table/header.h"

#include "base/limits.h"
#include "core/table/cell_reader.h"
#include "core/table/number.h"

/* Of the ways that fit, the one that explains more wins. */
enum {
    SCORE_EVEN = 4000,
    SCORE_INDEX = 3000,
    SCORE_COMMAS = 2000,
    SCORE_ONE = 1000,
    SCORE_SEPARATOR = 500, /* columns beyond are not counted */
};

/* What two lines have in common under one separator. */
struct sides {
    size_t names; /* without empty ones at the end */
    size_t cells; /* likewise … */
    size_t all;   /* … and with them */
    size_t named; /* numbers under a text */
    size_t after; /* the same if the row's first cell has no name */
    bool quoted;  /* the row's first cell stands in quotes */
};

/* The next cell of a row; *count is how many there are up to it, *full up to the last
 * that is not empty. */
static enum cell_kind next_kind(struct cell_reader *cells, size_t *count, size_t *full)
{
    char decimal = '\0';
    double value = 0;
    if (cells->row_ends || cell_reader_next(cells, NULL) != ERR_OK) {
        cells->row_ends = true;
        return CELL_EMPTY;
    }
    *count += 1;
    *full = str_trim(strbuf_str(&cells->cell)).len > 0 ? *count : *full;
    return cell_parse(strbuf_str(&cells->cell), &decimal, &value);
}

static bool is_number(enum cell_kind is)
{
    return is == CELL_NUMBER || is == CELL_AMBIGUOUS;
}

static struct sides compare(struct str names, struct str row, char sep)
{
    struct cell_reader above = { .text = names, .line = 1, .sep = sep };
    struct cell_reader below = { .text = row, .line = 1, .sep = sep };
    struct sides sides = { 0 };
    enum cell_kind before = CELL_EMPTY; /* in the row above, one to the left */
    size_t above_all = 0;
    strbuf_init(&above.cell, LINE_BYTES_MAX);
    strbuf_init(&below.cell, LINE_BYTES_MAX);
    while (!above.row_ends || !below.row_ends) {
        enum cell_kind name = next_kind(&above, &above_all, &sides.names);
        enum cell_kind cell = next_kind(&below, &sides.all, &sides.cells);
        sides.quoted = sides.all == 1 ? below.quoted : sides.quoted;
        sides.named += name == CELL_TEXT && is_number(cell);
        sides.after += before == CELL_TEXT && is_number(cell);
        before = name;
    }
    strbuf_fini(&above.cell);
    strbuf_fini(&below.cell);
    return sides;
}

/* How well the sides go together, without what tells equals apart. */
static unsigned score_of(const struct sides *sides, char sep, enum table_shape *shape)
{
    size_t names = sides->names;
    if (sep == SEP_NONE) {
        return sides->named > 0 ? SCORE_ONE : 0;
    }
    if (names > 1 && names >= sides->cells && sides->named > 0) {
        bool cut_short = names > sides->all;
        return !cut_short ? SCORE_EVEN : sides->cells > 1 ? SCORE_ONE : 0;
    }
    if (names + 1 == sides->cells && (sides->quoted || sep == SEP_BLANKS)) {
        *shape = SHAPE_INDEX;
        return sides->after > 0 ? SCORE_INDEX : 0;
    }
    *shape = SHAPE_COMMAS;
    return names > 1 && sides->cells > names && sep == ',' && sides->named > 0
               ? SCORE_COMMAS
               : 0;
}

static struct table_fit fit_of(const struct sides *sides, char sep)
{
    struct table_fit fit = { .sep = sep };
    fit.score = score_of(sides, sep, &fit.shape);
    if (sep == SEP_BLANKS && 2 * (sides->named + sides->after) < sides->cells) {
        fit.score = 0; /* two sentences */
    }
    if (fit.score > 0) {
        fit.score += sides->names < SCORE_SEPARATOR ? (unsigned)sides->names
                                                    : SCORE_SEPARATOR - 1;
        /* Blanks may stand beside the sign that separates. */
        fit.score += sep != SEP_BLANKS ? SCORE_SEPARATOR : 0;
    }
    return fit;
}

/* Whether it is worth a closer look: most lines are no table. */
static bool may_separate(struct str names, struct str row, char sep, bool blanks)
{
    bool found = str_chr(row, sep) < row.len;
    if (sep == SEP_NONE || sep == SEP_BLANKS) {
        return blanks;
    }
    return found && (str_chr(names, sep) < names.len || row.ptr[0] == '"');
}

struct table_fit table_fit(struct str names, struct str row, bool blanks)
{
    struct table_fit best = { 0 };
    for (size_t i = 0; i <= SEPARATORS_LEN; i++) {
        char sep = SEP_NONE;
        if (i < SEPARATORS_LEN) {
            sep = table_separators[i];
        }
        if (!may_separate(names, row, sep, blanks)) {
            continue;
        }
        struct sides sides = compare(names, row, sep);
        struct table_fit fit = fit_of(&sides, sep);
        if (fit.score > best.score) {
            best = fit;
        }
    }
    return best;
}
