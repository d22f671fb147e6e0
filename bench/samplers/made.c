/* SPDX-License-Identifier: Apache-2.0 */
/* made.c – generates a test function from a number.
 *
 * Each numeric parameter is normalised to its range and shifted by a random optimum.
 * The resulting vector is rotated (in half of the functions), stretched, and passed to
 * a base shape. Wrong categorical choices add a penalty and move the numeric optimum.
 * In branched spaces, the first categorical parameter has conditional parameters.
 * Finally, the value may be warped or terraced. The optimum is always a point of the
 * space, so the minimum is exactly 0. */
#include "bench/samplers/made.h"

#include <math.h>

#include "base/compiler.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/rng.h"
#include "base/strbuf.h"

#define PI 3.14159265358979323846

enum {
    SHAPED_MAX = 12, /* numbers that the shape takes */
    CHOSEN_MAX = 3,
    ITEMS = 4, /* of a choice */
    OWN = 2,   /* parameters of each branch */
    NUMBERS_MAX = SHAPED_MAX + ITEMS * OWN,
    SAMPLES = 256
};

enum shape {
    SHAPE_BOWL,
    SHAPE_VALLEY, /* narrow and bent */
    SHAPE_WAVES,  /* a bowl with many dents */
    SHAPE_FUNNEL, /* steep only near the best */
    SHAPE_CREASE, /* not smooth at the best */
    SHAPE_WELLS,  /* some basins of different depth */
    SHAPE_NR
};

enum bend {
    BEND_NONE,
    BEND_LOG,
    BEND_SQUARE,
    BEND_TERRACES,
    BEND_NR
};

static const char *const shapes[SHAPE_NR] = { "bowl",   "valley", "waves",
                                              "funnel", "crease", "wells" };

struct number {
    bool log, whole;
    double low, high;
    double steps; /* 0: continuous */
    double best;  /* its place in the range, from 0 to 1 */
    int branch;   /* of the first choice; -1: always there */
};

struct choice {
    double cost[ITEMS];  /* of each item; the best one's is 0 */
    double moves[ITEMS]; /* the best place of the first number */
};

struct made {
    char *name;
    enum shape shape;
    enum bend bend;
    size_t shaped; /* numbers that the shape takes; the others have bowls */
    size_t numbers_len, choices_len;
    struct number numbers[NUMBERS_MAX];
    struct choice choices[CHOSEN_MAX];
    double turn[SHAPED_MAX][SHAPED_MAX];
    double stretch[SHAPED_MAX];
    double typical; /* mean of the shape's values */
};

/* ---- shapes: 0 at 0, z within some [-5, 5] ---- */

static double bowl(const double *z, size_t len)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += z[i] * z[i];
    }
    return sum;
}

static double valley(const double *z, size_t len)
{
    double sum = 0.01 * z[0] * z[0];
    for (size_t i = 0; i + 1 < len; i++) {
        double off = z[i + 1] - z[i] * z[i] / 4;
        sum += off * off + 0.01 * z[i] * z[i];
    }
    return sum;
}

static double waves(const double *z, size_t len)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += z[i] * z[i] + 4 * (1 - cos(PI * z[i]));
    }
    return sum;
}

static double crease(const double *z, size_t len)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += fabs(z[i]);
    }
    return sum;
}

/* The least of three bowls, of which two are wide and do not reach 0. */
static double wells(const double *z, size_t len)
{
    double near = 0;
    double left = 0;
    double right = 0;
    for (size_t i = 0; i < len; i++) {
        double side = i % 2 == 0 ? 2.5 : -2.5;
        near += z[i] * z[i];
        left += (z[i] - side) * (z[i] - side);
        right += (z[i] + side) * (z[i] + side);
    }
    double n = (double)len;
    return fmin(near, fmin(0.6 * left + 0.8 * n, 0.4 * right + 1.2 * n));
}

static double shape_value(enum shape shape, const double *z, size_t len)
{
    switch (shape) {
    case SHAPE_BOWL:
        return bowl(z, len);
    case SHAPE_VALLEY:
        return valley(z, len);
    case SHAPE_WAVES:
        return waves(z, len);
    case SHAPE_FUNNEL:
        return 1 - exp(-0.4 * sqrt(bowl(z, len) / (double)len));
    case SHAPE_CREASE:
        return crease(z, len);
    case SHAPE_WELLS:
        return wells(z, len);
    case SHAPE_NR:
        break;
    }
    UNREACHABLE();
}

/* ---- drawing one ---- */

static struct number draw_number(struct rng *rng, bool mixed, int branch)
{
    struct number number = { .branch = branch, .best = 0.1 + 0.8 * rng_uniform(rng) };
    uint64_t kind = rng_below(rng, mixed ? 4 : 2);
    number.log = kind == 1;
    number.low = number.log ? 1e-5 : -2;
    number.high = number.log ? 1 : 6;
    if (kind >= 2) {
        number.whole = kind == 2;
        number.steps = (double)(3 + rng_below(rng, 30));
        number.low = 1;
        number.high = 1 + number.steps * (number.whole ? 1 : 0.1);
        number.best = rint(number.best * number.steps) / number.steps;
    }
    return number;
}

static struct choice draw_choice(struct rng *rng)
{
    struct choice choice = { .cost = {} };
    size_t best = (size_t)rng_below(rng, ITEMS);
    for (size_t i = 0; i < ITEMS; i++) {
        choice.cost[i] = i == best ? 0 : 0.05 + 0.5 * rng_uniform(rng);
        choice.moves[i] = i == best ? 0 : 0.4 * (rng_uniform(rng) - 0.5);
    }
    return choice;
}

/* Normal vectors made orthogonal one after another. */
static void draw_turn(struct rng *rng, struct made *made, bool turned)
{
    size_t len = made->shaped;
    for (size_t i = 0; i < len; i++) {
        double *row = made->turn[i];
        for (size_t j = 0; j < len; j++) {
            double drawn = rng_normal(rng);
            row[j] = turned ? drawn : i == j;
        }
        for (size_t k = 0; k < i; k++) {
            double along = 0;
            for (size_t j = 0; j < len; j++) {
                along += row[j] * made->turn[k][j];
            }
            for (size_t j = 0; j < len; j++) {
                row[j] -= along * made->turn[k][j];
            }
        }
        double length = sqrt(bowl(row, len));
        for (size_t j = 0; j < len; j++) {
            row[j] /= length;
        }
    }
}

static double shaped_value(const struct made *made, const double *off)
{
    double z[SHAPED_MAX] = {};
    for (size_t i = 0; i < made->shaped; i++) {
        for (size_t j = 0; j < made->shaped; j++) {
            z[i] += 8 * made->stretch[i] * made->turn[i][j] * off[j];
        }
    }
    return shape_value(made->shape, z, made->shaped);
}

static double typical_value(struct rng *rng, const struct made *made)
{
    double sum = 0;
    for (size_t k = 0; k < SAMPLES; k++) {
        double off[SHAPED_MAX] = {};
        for (size_t i = 0; i < made->shaped; i++) {
            off[i] = rng_uniform(rng) - made->numbers[i].best;
        }
        sum += shaped_value(made, off);
    }
    return sum / SAMPLES;
}

struct made *made_create(uint64_t number)
{
    static const char *const kinds[] = { "", "mixed-", "branched-" };
    struct rng rng = rng_stream(number, 0, STR_LIT("made"), RNG_TEST);
    struct made *made = mem_alloc(sizeof *made);
    size_t kind = (size_t)rng_below(&rng, 4); /* floats alone in half of them */
    kind = kind == 3 ? 0 : kind;
    made->shape = (enum shape)rng_below(&rng, SHAPE_NR);
    made->bend = (enum bend)rng_below(&rng, BEND_NR);
    made->shaped = (size_t)(2 + rng_below(&rng, kind == 0 ? SHAPED_MAX - 1 : 5));
    for (size_t i = 0; i < made->shaped; i++) {
        made->numbers[made->numbers_len++] = draw_number(&rng, kind != 0, -1);
    }
    made->choices_len = kind == 0 ? 0 : (size_t)(1 + rng_below(&rng, CHOSEN_MAX));
    for (size_t i = 0; i < made->choices_len; i++) {
        made->choices[i] = draw_choice(&rng);
    }
    for (int i = 0; kind == 2 && i < ITEMS * OWN; i++) {
        made->numbers[made->numbers_len++] = draw_number(&rng, true, i / OWN);
    }
    draw_turn(&rng, made, rng_below(&rng, 2) == 1);
    double widest = 1 + 9 * rng_uniform(&rng) * rng_uniform(&rng);
    for (size_t i = 0; i < made->shaped; i++) {
        made->stretch[i] = pow(widest, -rng_uniform(&rng));
    }
    made->typical = typical_value(&rng, made);
    made->name = mem_printf("%s%s%zu-%llu", kinds[kind], shapes[made->shape],
                            made->shaped, (unsigned long long)number);
    return made;
}

void made_destroy(struct made *made)
{
    if (made != NULL) {
        mem_free(made->name);
        mem_free(made);
    }
}

const char *made_name(const struct made *made)
{
    return made->name;
}

/* ---- as a space, and its values ---- */

char *made_space(const struct made *made)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(JSON_BYTES_MAX);
    for (size_t i = 0; i < made->choices_len; i++) {
        strbuf_addf(&text, "%sc%zu: [a, b, c, d]", i == 0 ? "{" : ", ", i);
    }
    for (size_t i = 0; i < made->numbers_len; i++) {
        const struct number *n = &made->numbers[i];
        strbuf_addf(&text, "%sn%zu: {%s: [%g, %g]", text.len == 0 ? "{" : ", ", i,
                    n->whole ? "int" : "float", n->low, n->high);
        if (n->steps > 0 && !n->whole) {
            strbuf_adds(&text, ", step: 0.1");
        }
        strbuf_adds(&text, n->log ? ", scale: log" : "");
        if (n->branch >= 0) {
            strbuf_addf(&text, ", when: c0 == %c", 'a' + n->branch);
        }
        strbuf_adds(&text, "}");
    }
    strbuf_adds(&text, "}");
    return strbuf_take(&text);
}

/* Where v lies in the number's range. */
static double place_of(const struct number *n, double v)
{
    double at = n->log ? log(v / n->low) / log(n->high / n->low)
                       : (v - n->low) / (n->high - n->low);
    return n->steps > 0 ? rint(at * n->steps) / n->steps : at;
}

static double bent(const struct made *made, double v)
{
    switch (made->bend) {
    case BEND_NONE:
        return v;
    case BEND_LOG:
        return log1p(20 * v);
    case BEND_SQUARE:
        return v * v;
    case BEND_TERRACES:
        return floor(v * 50) / 50;
    case BEND_NR:
        break;
    }
    UNREACHABLE();
}

double made_value(const struct made *made, const double *x)
{
    const double *numbers = x + made->choices_len;
    double off[NUMBERS_MAX] = {};
    double value = 0;
    for (size_t i = 0; i < made->numbers_len; i++) {
        const struct number *n = &made->numbers[i];
        off[i] = isnan(numbers[i]) ? 0 : place_of(n, numbers[i]) - n->best;
        value += i < made->shaped ? 0 : off[i] * off[i];
    }
    for (size_t i = 0; i < made->choices_len; i++) {
        const struct choice *choice = &made->choices[i];
        value += choice->cost[(size_t)x[i]];
        off[0] -= choice->moves[(size_t)x[i]];
    }
    return bent(made, value + shaped_value(made, off) / made->typical);
}
