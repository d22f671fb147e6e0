/* SPDX-License-Identifier: Apache-2.0 */
/* words.c – finds pairs without a separator: "Epoch 3 train loss 0.41 val loss 0.52",
 * "score 0.96". Pure.
 *
 * Prose looks the same, so such a line is accepted only if it names a step or a metric
 * of the sweep file, and has nothing else on it but a logger's prefix. */
#include "metrics/tokenize/internal.h"

#include "base/ascii.h"
#include "metrics/tokenize/tokenize.h"

/* Words before a number, of which the last ones may be its name. */
#define WORDS_MAX 5u

static struct str next_token(struct str line, size_t *at)
{
    while (*at < line.len && ascii_is_blank(line.ptr[*at])) {
        *at += 1;
    }
    size_t begin = *at;
    while (*at < line.len && !ascii_is_blank(line.ptr[*at])) {
        *at += 1;
    }
    return str_sub(line, begin, *at - begin);
}

static bool is_listed(struct str word, const char *const *words, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (word.ptr[0] == words[i][0] && str_eq_c(word, words[i])) {
            return true;
        }
    }
    return false;
}

/* "accuracy is 0.9" */
static bool is_verb(struct str word)
{
    static const char *const words[] = { "is", "was", "at" };
    return is_listed(word, words, ARRAY_LEN(words));
}

/* "epoch 3 of 10", "after 5" name nothing. */
static bool names_nothing(struct str word)
{
    static const char *const words[] = { "of",   "in",    "to",   "and", "for", "on",
                                         "with", "after", "from", "by",  "the", "a" };
    return is_listed(word, words, ARRAY_LEN(words));
}

bool word_is_not_finite(struct str word)
{
    char first = ascii_lower(str_at(word, 0));
    return word.len == 3 && (first == 'n' || first == 'i')
           && str_eq_nocase_c(word, first == 'n' ? "nan" : "inf");
}

static bool is_word(struct str token)
{
    for (size_t i = 0; i < token.len; i++) {
        if (!metric_is_name_char(token.ptr[i])) {
            return false;
        }
    }
    return token.len > 0 && ascii_starts_name(token.ptr[0]);
}

/* Parses a token as a number, optionally followed by a unit and punctuation. */
static bool is_number(struct line_scan *scan, struct str token, struct metric_pair *out)
{
    struct number number = {};
    bool punctuated = token.len > 0 && strchr(":|", token.ptr[token.len - 1]) != NULL;
    token.len -= punctuated ? 1 : 0; /* "step 250: loss 1.9" */
    if (metric_number(token, &scan->names->decimal, &number) != NUMBER_READ) {
        return false;
    }
    out->value = number.value;
    out->digits = str_sub(token, 0, number.len);
    out->syntax = SYNTAX_WORD;
    out->number =
        !punctuated && number_is_word(out->digits) ? out->digits : (struct str){};
    for (size_t i = number.len; i < token.len; i++) {
        if (token.ptr[i] >= '0' && token.ptr[i] <= '9') {
            return false;
        }
    }
    return true;
}

/* "( 50.12)" behind a number is its mean. */
static void skip_mean(struct str line, size_t *at)
{
    size_t next = *at;
    while (next < line.len && ascii_is_blank(line.ptr[next])) {
        next++;
    }
    size_t end = next + str_chr(str_sub(line, next, line.len), ')');
    if (next < line.len && line.ptr[next] == '(' && end < line.len) {
        *at = end + 1;
    }
}

static void
push(struct line_scan *scan, struct str line, struct str name, struct metric_pair pair)
{
    if (!names_nothing(name)) {
        pair.name = name;
        pair.before = str_sub(line, 0, (size_t)(name.ptr - line.ptr));
        vec_push(&scan->names->pairs, pair);
    }
}

static bool is_plausible(const struct metric_names *names)
{
    for (size_t i = 0; i < names->pairs.len; i++) {
        const struct metric_pair *pair = &names->pairs.ptr[i];
        bool stepped = metric_step_rank(pair->name) < STEP_NONE && names->pairs.len > 1;
        if (stepped || metric_is_wanted(names, pair)) {
            return true;
        }
    }
    return false;
}

void tokenize_words(struct line_scan *scan, struct str line)
{
    size_t signed_len = scan->names->pairs.len; /* with a sign: "Epoch: [3]" */
    struct str name = {};
    size_t words = 0; /* since the last number */
    for (size_t at = 0; at < line.len;) {
        struct str token = next_token(line, &at);
        struct metric_pair pair = { .value = 0 };
        if (is_word(token) && !(words > 0 && word_is_not_finite(token))) {
            name = words > 0 && is_verb(token) ? name : token;
            words++;
        } else if (words > 0 && words <= WORDS_MAX && is_number(scan, token, &pair)) {
            push(scan, line, name, pair);
            words = 0;
            skip_mean(line, &at);
        } else if (token.len > 0) {
            scan->names->pairs.len = signed_len;
            words = 0;
        }
    }
    if (words > 0 || !is_plausible(scan->names)) {
        scan->names->pairs.len = signed_len;
    }
}
