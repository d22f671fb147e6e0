/* SPDX-License-Identifier: Apache-2.0 */
/* expr.c – evaluates compiled expressions, in three-valued logic: VALUE_NONE is
 * "unknown". The parser has checked the types.
 *
 * In doubles, 0.6 + 0.3 + 0.1 is not 1. A computed number therefore carries a bound on
 * its rounding error, and two numbers are equal if they differ by no more than their
 * bounds. Other numbers are compared exactly. */
#include "core/spec/expr.h"

#include "base/base.h"
#include "base/minmax.h"
#include "core/spec/expr_internal.h"
#include "core/spec/logscale.h"

#include <float.h>
#include <math.h>

/* Half the distance from 1 to the next double: how far rounding moves a number,
 * relative to it. */
#define ROUNDING 0x1p-53
/* The same for the points of `grid: N`, which have 12 significant digits. */
#define GRID_ROUNDING 5e-12
/* Whole numbers up to here are exact. */
#define WHOLE_MAX 0x1p53
/* A result with no more digits, up to rounding, is taken to be that decimal. */
#define DECIMAL_DIGITS 9

/* What stands on the stack. */
struct operand {
    struct value value;
    double slack; /* number: how far rounding may have moved it; truth value: how far
                     numbers have to move to change it, above 0 */
};

static const struct operand unknown = { .value = { .kind = VALUE_NONE } };

/* The distance assigned to non-numeric differences, such as between strings. */
#define CHOICE_AWAY 1.0

static struct operand of_bool(bool b, double away)
{
    return (struct operand){ { .kind = VALUE_BOOL, .as.boolean = b },
                             away > 0.0 ? away : DBL_MIN };
}

static struct operand of_number(double number, double slack)
{
    return (struct operand){ { .kind = VALUE_FLOAT, .as.real = number }, slack };
}

static bool is_unknown(struct operand a)
{
    return a.value.kind == VALUE_NONE;
}

static struct operand load_param(const struct space *space, uint32_t i, double v)
{
    const struct param *param = &space->params[i];
    struct value value = space_value(space, i, v);
    double number = 0.0;
    if (!value_number(value, &number)) {
        return (struct operand){ value, CHOICE_AWAY };
    }
    bool rounded = param->grid != 0 && number != nearbyint(number);
    return of_number(number, rounded ? GRID_ROUNDING * fabs(number) : 0.0);
}

static bool is_bool(struct value value, bool wanted)
{
    return value.kind == VALUE_BOOL && value.as.boolean == wanted;
}

/* An operand that decides alone has to change for the result to do so; else one of both
 * is enough. */
static struct operand eval_logic(enum opcode op, struct operand a, struct operand b)
{
    bool decides = op == OP_OR; /* the operand that settles the matter */
    bool by_a = is_bool(a.value, decides);
    bool by_b = is_bool(b.value, decides);
    if (by_a || by_b) {
        return of_bool(decides, (by_a ? a.slack : 0.0) + (by_b ? b.slack : 0.0));
    }
    if (is_unknown(a) || is_unknown(b)) {
        return unknown;
    }
    return of_bool(!decides, MIN_OF(a.slack, b.slack));
}

static double calculate(enum opcode op, double a, double b)
{
    if (op == OP_ADD) {
        return a + b;
    }
    if (op == OP_SUB) {
        return a - b;
    }
    return op == OP_MUL ? a * b : a / b;
}

/* How far the result is from what exact decimals would give, at most. */
static double
slack_of(enum opcode op, struct operand a, struct operand b, double result)
{
    double x = a.value.as.real;
    double y = b.value.as.real;
    bool whole = a.slack == 0.0 && b.slack == 0.0 && op != OP_DIV && x == nearbyint(x)
                 && y == nearbyint(y) && fabs(result) <= WHOLE_MAX;
    if (whole || !isfinite(result)) {
        return 0.0;
    }
    double of_x = a.slack + ROUNDING * fabs(x);
    double of_y = b.slack + ROUNDING * fabs(y);
    double of_result = 2.0 * ROUNDING * fabs(result);
    if (op == OP_MUL) {
        return of_x * fabs(y) + of_y * fabs(x) + of_result;
    }
    if (op == OP_DIV) {
        return isfinite(y) ? (of_x + of_y * fabs(result)) / fabs(y) + of_result : 0.0;
    }
    return of_x + of_y + of_result;
}

/* As in Python, the remainder has the sign of the divisor. 0.3 % 0.1 is 0. */
static struct operand eval_modulo(enum opcode op, struct operand a, struct operand b)
{
    double x = a.value.as.real;
    double y = b.value.as.real;
    double rest = fmod(x, y);
    rest += rest != 0 && (rest < 0) != (y < 0) ? y : 0;
    double slack = slack_of(OP_MUL, of_number(nearbyint(x / y), 0), b, x) + a.slack
                   + (x == nearbyint(x) ? 0 : ROUNDING * fabs(x));
    rest = fabs(rest) <= slack || fabs(y - rest) <= slack ? 0 : rest;
    return op == OP_MOD ? of_number(rest, slack)
                        : of_number(y == 0 ? x / y : nearbyint((x - rest) / y), 0);
}

/* Without libm's pow, whose last bit depends on the machine. */
static struct operand eval_power(struct operand a, struct operand b)
{
    double x = a.value.as.real;
    double y = b.value.as.real;
    double result = 1;
    double logarithm = x != 0 && isfinite(x) ? logscale_log(fabs(x)) : 0;
    if (y == nearbyint(y) && fabs(y) <= WHOLE_MAX) {
        double square = x;
        for (uint64_t bits = (uint64_t)fabs(y); bits > 0; bits >>= 1) {
            result *= (bits & 1) != 0 ? square : 1;
            square *= square;
        }
        result = y < 0 ? 1 / result : result;
    } else if (x > 0 && isfinite(x * y)) {
        result = logscale_exp(y * logarithm);
    } else {
        result = x == 0 && y > 0 ? 0 : (double)NAN;
    }
    if (x == 0 || !isfinite(result)
        || (y >= 0 && slack_of(OP_MUL, a, b, result) == 0)) {
        return of_number(result, 0);
    }
    double share = fabs(y) * (a.slack / fabs(x) + 2 * ROUNDING) + 8 * ROUNDING
                   + fabs(logarithm) * (b.slack + 8 * ROUNDING * fabs(y));
    return of_number(result, share * fabs(result));
}

static struct operand eval_arith(enum opcode op, struct operand a, struct operand b)
{
    if (op > OP_DIV) {
        return op == OP_POW ? eval_power(a, b) : eval_modulo(op, a, b);
    }
    if (op == OP_DIV && b.slack > 0.0 && fabs(b.value.as.real) <= b.slack) {
        b.value.as.real = 0.0; /* as exact decimals have it */
    }
    double result = calculate(op, a.value.as.real, b.value.as.real);
    return of_number(result, slack_of(op, a, b, result));
}

/* Whether two numbers differ by no more than rounding explains. */
static bool is_same(struct operand a, struct operand b)
{
    double x = a.value.as.real;
    double y = b.value.as.real;
    double slack = a.slack + b.slack;
    if (x == y || slack == 0.0 || !isfinite(x) || !isfinite(y)) {
        return x == y;
    }
    return fabs(x - y) <= slack + ROUNDING * (fabs(x) + fabs(y));
}

static struct operand eval_compare(enum opcode op, struct operand a, struct operand b)
{
    double x = a.value.as.real;
    double y = b.value.as.real;
    bool same = is_same(a, b);
    bool holds = same;
    if (op == OP_NE) {
        holds = !same;
    } else if (op == OP_LT || op == OP_LE) {
        holds = same ? op == OP_LE : x < y;
    } else if (op == OP_GT || op == OP_GE) {
        holds = same ? op == OP_GE : x > y;
    }
    return of_bool(holds, same ? 0.0 : fabs(x - y));
}

static struct operand eval_binary(enum opcode op, struct operand a, struct operand b)
{
    if (op == OP_AND || op == OP_OR) {
        return eval_logic(op, a, b);
    }
    if (op == OP_WHEN) {
        return is_bool(b.value, true) ? a : unknown;
    }
    if (is_unknown(a) || is_unknown(b)) {
        return unknown;
    }
    if (a.value.kind == VALUE_FLOAT && b.value.kind == VALUE_FLOAT) {
        return op >= OP_ADD ? eval_arith(op, a, b) : eval_compare(op, a, b);
    }
    ASSERT(op == OP_EQ || op == OP_NE);
    return of_bool(value_eq(a.value, b.value) == (op == OP_EQ), CHOICE_AWAY);
}

static struct operand
eval_in(const struct expr *expr, const struct instr *instr, struct operand a)
{
    double away = HUGE_VAL;
    for (uint32_t i = 0; i < instr->len; i++) {
        struct operand item = { .value = expr->literals.ptr[instr->arg + i] };
        struct operand equal = eval_binary(OP_EQ, a, item);
        if (is_bool(equal.value, true)) {
            return equal;
        }
        away = MIN_OF(equal.slack, away);
    }
    return of_bool(false, away);
}

static struct operand
eval_unary(const struct expr *expr, const struct instr *instr, struct operand a)
{
    if (is_unknown(a)) {
        return unknown;
    }
    if (instr->op == OP_NOT) {
        return of_bool(!a.value.as.boolean, a.slack);
    }
    if (instr->op == OP_NEG) {
        return of_number(-a.value.as.real, a.slack);
    }
    return eval_in(expr, instr, a);
}

/* Returns the new depth of the stack. */
static inline size_t execute(const struct expr *expr,
                             const struct instr *instr,
                             const struct space *space,
                             const double *x,
                             struct operand *stack,
                             size_t depth)
{
    ASSERT(depth < EXPR_STACK_MAX + 2);
    if (instr->op == OP_LITERAL) {
        stack[depth++] = (struct operand){ .value = expr->literals.ptr[instr->arg] };
    } else if (instr->op == OP_PARAM) {
        stack[depth++] = load_param(space, instr->arg, x[instr->arg]);
    } else if (instr->op <= OP_NOT) {
        ASSERT(depth >= 1);
        stack[depth - 1] = eval_unary(expr, instr, stack[depth - 1]);
    } else {
        ASSERT(depth >= 2);
        depth--;
        stack[depth - 1] = eval_binary(instr->op, stack[depth - 1], stack[depth]);
    }
    return depth;
}

static struct operand
evaluate(const struct expr *expr, const struct space *space, const double *x)
{
    struct operand stack[EXPR_STACK_MAX + 2];
    size_t depth = 0;
    for (size_t i = 0; i < expr->program.len; i++) {
        depth = execute(expr, &expr->program.ptr[i], space, x, stack, depth);
    }
    ASSERT(depth == 1);
    return stack[0];
}

static enum truth truth_of(struct operand result)
{
    if (is_unknown(result)) {
        return TRUTH_UNKNOWN;
    }
    return is_bool(result.value, true) ? TRUTH_TRUE : TRUTH_FALSE;
}

enum truth
expr_eval(const struct expr *expr, const struct space *space, const double *x)
{
    return truth_of(evaluate(expr, space, x));
}

enum truth expr_eval_either(const struct expr *expr,
                            const struct space *space,
                            const double *x,
                            const double *fallback)
{
    struct operand first[EXPR_STACK_MAX + 2];
    struct operand second[EXPR_STACK_MAX + 2];
    size_t depth = 0;
    for (size_t i = 0; i < expr->program.len; i++) {
        execute(expr, &expr->program.ptr[i], space, fallback, second, depth);
        depth = execute(expr, &expr->program.ptr[i], space, x, first, depth);
        if (is_unknown(first[depth - 1])
            && second[depth - 1].value.kind == VALUE_BOOL) {
            first[depth - 1] = second[depth - 1];
        }
    }
    ASSERT(depth == 1);
    return truth_of(first[0]);
}

double expr_excess(const struct expr *expr, const struct space *space, const double *x)
{
    struct operand result = evaluate(expr, space, x);
    return is_bool(result.value, true) ? result.slack : 0.0;
}

double expr_number(const struct expr *expr, const struct space *space, const double *x)
{
    struct operand result = evaluate(expr, space, x);
    if (is_unknown(result)) {
        return (double)NAN;
    }
    double number = result.value.as.real;
    return fabs(number) <= result.slack
               ? 0
               : space_shorten(number, DECIMAL_DIGITS, result.slack);
}

bool expr_is_integer(const struct expr *expr)
{
    return expr->is_integer;
}

const struct expr *expr_first_condition(const struct expr *expr,
                                        const struct space *space)
{
    for (size_t i = 0; i < expr->program.len; i++) {
        const struct instr *instr = &expr->program.ptr[i];
        if ((instr->op == OP_PARAM || instr->op == OP_WHEN)
            && space->params[instr->arg].when != nullptr) {
            return space->params[instr->arg].when;
        }
    }
    return nullptr;
}

int32_t expr_first_outside(const struct expr *expr, const bool *set)
{
    for (size_t i = 0; i < expr->program.len; i++) {
        const struct instr *instr = &expr->program.ptr[i];
        if (instr->op == OP_PARAM && !set[instr->arg]) {
            return (int32_t)instr->arg;
        }
    }
    return -1;
}

const char *expr_text(const struct expr *expr)
{
    return expr->text;
}

static void add_op(struct expr *expr, enum opcode op, size_t arg)
{
    vec_push(&expr->program, ((struct instr){ .op = op, .arg = (uint32_t)arg }));
}

static void
add_comparison(struct expr *expr, uint32_t param, enum opcode op, struct value literal)
{
    add_op(expr, OP_PARAM, param);
    add_op(expr, OP_LITERAL, expr->literals.len);
    add_op(expr, op, 0);
    vec_push(&expr->literals, literal);
}

static void
add_range(struct expr *expr, const struct space *space, const struct expr_range *range)
{
    if (space->params[range->param].kind != PARAM_CHOICE) {
        add_comparison(expr, range->param, OP_GE, of_number(range->low, 0.0).value);
        add_comparison(expr, range->param, OP_LE, of_number(range->high, 0.0).value);
        add_op(expr, OP_AND, 0);
        return;
    }
    struct value item = load_param(space, range->param, range->low).value;
    if (item.kind == VALUE_STR) {
        item.as.str = mem_strdup(item.as.str);
    }
    add_comparison(expr, range->param, OP_EQ, item);
}

struct expr *
expr_of_ranges(const struct space *space, const struct expr_range *ranges, size_t len)
{
    struct expr *expr = mem_alloc(sizeof *expr);
    for (size_t i = 0; i < len;) {
        size_t first = i;
        add_range(expr, space, &ranges[i++]);
        for (; i < len && ranges[i].param == ranges[first].param; i++) {
            add_range(expr, space, &ranges[i]);
            add_op(expr, OP_OR, 0);
        }
        if (first > 0) {
            add_op(expr, OP_AND, 0);
        }
    }
    return expr;
}

void expr_destroy(struct expr *expr)
{
    if (expr == NULL) {
        return;
    }
    for (size_t i = 0; i < expr->literals.len; i++) {
        if (expr->literals.ptr[i].kind == VALUE_STR) {
            char *text = NULL;
            memcpy(&text, &expr->literals.ptr[i].as.str, sizeof text);
            mem_free(text);
        }
    }
    vec_fini(&expr->literals);
    vec_fini(&expr->program);
    mem_free(expr->text);
    mem_free(expr);
}
