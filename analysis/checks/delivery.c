/* SPDX-License-Identifier: Apache-2.0 */
/* delivery.c – weighs the echoes of each parameter. Each source is judged alone, in the
 * order of its echoes, and the report combines the sources. */
#include "analysis/checks/checks.h"

#include <float.h>
#include <math.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "core/logged_param.h"

#define KEY_BYTES_MAX ((size_t)2048)
/* Characters of an echoed value in the report. */
#define VALUE_SHOWN_MAX 80
/* A fraction with this many digits does not appear under another name by chance. */
#define DISTINCTIVE_DIGITS 3
/* A scaled value has as many digits as the given one; a default has at most these. */
#define DEFAULT_DIGITS_MAX 2

/* A run of echoes that differ from the given value. */
struct mismatch {
    json_t *first; /* {source, key, value}; NULL: there is none */
    size_t count;
    bool varies;
    bool is_default; /* the first one is the program's default */
};

/* The echoes of one source, under names that match equally well. */
struct tally {
    json_t *match;
    struct mismatch settings, progress; /* since the last match */
};

struct expected {
    struct delivery_param param;
    char *given, *fallback; /* as text; the latter may be NULL */
    char *name, *option;    /* normalized; the latter may be empty */
    struct command_usage usage;
    bool fractional;            /* schedules change only such values */
    struct tally exact, nested; /* of the current source */
    /* Echoes of all sources so far: */
    json_t *match;
    json_t *renamed; /* the value under another name */
    json_t *unclear;
    struct mismatch by_name, by_leaf, constant;
    bool overridden; /* one source has the value, and later the default */
};

struct delivery {
    struct str command, argv;
    VEC(struct expected) params;
    struct strbuf key; /* of the current echo, normalized */
    /* The current source: */
    const char *source;
    const char *prefix; /* only keys below it count; NULL: all */
    bool loose;         /* its values may belong to something else */
    bool unrounded;     /* it is a serialized config, which keeps all digits */
    bool partial;       /* it may lack the parameters' own names */
};

static char *normalized(struct str name)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(KEY_BYTES_MAX);
    echo_normalize_name(name, &text);
    return strbuf_take(&text);
}

struct delivery *delivery_create(struct str command, struct str argv)
{
    struct delivery *delivery = mem_alloc(sizeof *delivery);
    *delivery = (struct delivery){ .command = command,
                                   .argv = argv,
                                   .key = STRBUF_INIT(KEY_BYTES_MAX) };
    return delivery;
}

static void mismatch_reset(struct mismatch *mismatch)
{
    json_decref(mismatch->first);
    *mismatch = (struct mismatch){ .first = NULL };
}

static void tally_reset(struct tally *tally)
{
    json_decref(mem_take(&tally->match));
    mismatch_reset(&tally->settings);
    mismatch_reset(&tally->progress);
}

void delivery_cleanup(struct delivery **delivery)
{
    struct delivery *d = mem_take(delivery);
    if (d == NULL) {
        return;
    }
    for (size_t i = 0; i < d->params.len; i++) {
        struct expected *e = &d->params.ptr[i];
        mem_free(e->given);
        mem_free(e->fallback);
        mem_free(e->name);
        mem_free(e->option);
        json_decref(e->match);
        json_decref(e->renamed);
        json_decref(e->unclear);
        mismatch_reset(&e->by_name);
        mismatch_reset(&e->by_leaf);
        mismatch_reset(&e->constant);
    }
    vec_fini(&d->params);
    strbuf_fini(&d->key);
    mem_free(d);
}

void delivery_expect(struct delivery *delivery, const struct delivery_param *param)
{
    struct expected e = { .param = *param,
                          .given = echo_value_text(param->given),
                          .usage = command_usage_find(delivery->command, param->name) };
    double number = json_number_value(param->given);
    e.fallback = param->fallback != NULL ? echo_value_text(param->fallback) : NULL;
    e.fractional = number != floor(number);
    e.name = normalized(str_from(param->name));
    e.option = normalized(e.usage.option.len > 1 ? e.usage.option : STR_LIT(""));
    vec_push(&delivery->params, e);
}

/* ---- one echo ---- */

static void remember(const struct delivery *d, const struct echo *echo, json_t **place)
{
    if (*place == NULL) {
        struct str shown = str_head(echo->value, VALUE_SHOWN_MAX);
        AUTO_FREE char *key = mem_printf("%.*s", STR_ARG(echo->key));
        AUTO_FREE char *value = mem_printf("%.*s", STR_ARG(shown));
        *place = json_object();
        json_put(*place, "source", json_utf8(d->source));
        json_put(*place, "key", json_utf8(key));
        json_put(*place, "value", json_utf8(value));
    }
}

static bool is_default(const struct expected *e, const struct echo *echo)
{
    return e->fallback != NULL
           && echo_match_value(echo->value, str_from(e->fallback)) == VALUE_MATCH_SAME;
}

static bool is_other_choice(const struct expected *e, const struct echo *echo)
{
    for (size_t i = 0; i < json_array_size(e->param.choices); i++) {
        const char *choice = json_string_value(json_array_get(e->param.choices, i));
        if (choice != NULL && strcmp(choice, e->given) != 0
            && str_eq_nocase_c(echo->value, choice)) {
            return true;
        }
    }
    return false;
}

/* Whether both are numbers, and rounding the given one has left a default's digits. */
static bool is_coarser(const struct expected *e, const struct echo *echo)
{
    double echoed = 0;
    return json_is_number(e->param.given)
           && num_parse_f64(echo->value, &echoed) == ERR_OK
           && echo_digits(echo->value) <= DEFAULT_DIGITS_MAX
           && fabs(echoed - json_number_value(e->param.given))
                  > fabs(echoed) * (double)FLT_EPSILON;
}

/* Whether a string such as "1e3" has become a number, which may or may not be meant. */
static bool is_respelled(const struct expected *e, const struct echo *echo)
{
    return json_is_string(e->param.given) && echo_digits(str_from(e->given)) > 0
           && !str_eq_c(echo->value, e->given);
}

static enum value_match
judge_value(const struct delivery *d, const struct expected *e, const struct echo *echo)
{
    enum value_match match = echo_match_value(echo->value, str_from(e->given));
    if (d->unrounded && is_coarser(e, echo)) {
        return VALUE_MATCH_OTHER;
    }
    if (match == VALUE_MATCH_SAME) { /* which may be the default too, after rounding */
        return is_default(e, echo) || is_respelled(e, echo) ? VALUE_MATCH_UNKNOWN
                                                            : match;
    }
    if (is_other_choice(e, echo) || (match == VALUE_MATCH_OTHER_WORD && echo->quoted)
        || (json_is_string(e->param.given) && is_default(e, echo))) {
        return VALUE_MATCH_OTHER;
    }
    return match == VALUE_MATCH_OTHER ? match : VALUE_MATCH_UNKNOWN;
}

static void add_mismatch(const struct delivery *d,
                         const struct expected *e,
                         const struct echo *echo,
                         struct mismatch *mismatch)
{
    if (mismatch->count++ == 0) {
        remember(d, echo, &mismatch->first);
        mismatch->is_default = is_default(e, echo);
    } else if (!str_eq_c(str_head(echo->value, VALUE_SHOWN_MAX),
                         json_text(mismatch->first, "value"))) {
        mismatch->varies = true;
    }
}

/* `certain`: the echo cannot be that of something else. */
static void count_echo(const struct delivery *d,
                       struct expected *e,
                       const struct echo *echo,
                       struct tally *tally,
                       bool certain)
{
    enum value_match match = judge_value(d, e, echo);
    if (match == VALUE_MATCH_SAME) {
        remember(d, echo, &tally->match);
        if (echo->kind != ECHO_LOOSE) {
            mismatch_reset(&tally->settings);
            mismatch_reset(&tally->progress);
        }
        return;
    }
    if (echo->kind != ECHO_LOOSE) {
        remember(d, echo, &e->unclear);
    }
    bool transformed = e->usage.named && !e->usage.whole;
    if (match == VALUE_MATCH_OTHER && certain && !transformed) {
        add_mismatch(d, e, echo,
                     echo->kind == ECHO_PROGRESS ? &tally->progress : &tally->settings);
    }
}

/* If the command has an option for the parameter, that is the program's name for it. */
static enum name_match match_name(const struct delivery *d, const struct expected *e)
{
    struct str key = strbuf_str(&d->key);
    enum name_match own = echo_match_name(key, str_from(e->name));
    if (e->option[0] == '\0') {
        return own;
    }
    enum name_match option = echo_match_name(key, str_from(e->option));
    if (option != NAME_OTHER) {
        return option;
    }
    return own == NAME_SAME ? NAME_SHORTER : own;
}

/* With `--train_batch_size {batch_size}`, a plain "batch size" may be that of
 * evaluation. */
static bool lacks_qualifier(const struct expected *e, struct str key)
{
    struct str option = str_from(e->option);
    return str_ends(option, key) && str_at(option, option.len - key.len - 1) == '_';
}

static bool is_on_command_line(const struct delivery *d, struct str text)
{
    struct str rest = d->argv;
    while (text.len > 0 && rest.len >= text.len) {
        if (str_starts(rest, text)
            && (rest.len == text.len || rest.ptr[text.len] == ' ')) {
            return true;
        }
        rest = str_sub(rest, str_chr(rest, ' ') + 1, rest.len);
    }
    return false;
}

static bool has_distinctive_value(const struct delivery *d,
                                  const struct expected *e,
                                  const struct echo *echo)
{
    return e->fractional && e->renamed == NULL && echo->kind == ECHO_SETTING
           && echo_digits(str_from(e->given)) >= DISTINCTIVE_DIGITS
           && echo_digits(echo->value) >= DISTINCTIVE_DIGITS
           && judge_value(d, e, echo) == VALUE_MATCH_SAME;
}

/* Many unrelated settings have these names. */
static bool has_common_leaf(struct str key)
{
    size_t at = key.len;
    while (at > 0 && key.ptr[at - 1] != '.') {
        at--;
    }
    return key.len - at == 1
           || words_has("name type kind size mode path id dim value enabled",
                        str_sub(key, at, key.len));
}

static void weigh_echo(struct delivery *d, const struct echo *echo)
{
    enum name_match best = NAME_OTHER;
    size_t named = 0;
    size_t fitting = 0; /* of the named ones, those with this value */
    for (size_t i = 0; i < d->params.len; i++) {
        enum name_match match = match_name(d, &d->params.ptr[i]);
        named += match != NAME_OTHER;
        fitting += match != NAME_OTHER
                   && judge_value(d, &d->params.ptr[i], echo) == VALUE_MATCH_SAME;
        best = MAX_OF(match, best);
    }
    bool trusted = echo->kind != ECHO_LOOSE && !d->loose;
    for (size_t i = 0; i < d->params.len; i++) {
        struct expected *e = &d->params.ptr[i];
        enum name_match match = match_name(d, e);
        bool renamed = best == NAME_OTHER && has_distinctive_value(d, e, echo)
                       && !words_has("argv command cmd", strbuf_str(&d->key));
        if ((match == NAME_OTHER && !renamed) || is_on_command_line(d, echo->text)) {
            continue;
        }
        if (renamed) {
            remember(d, echo, &e->renamed);
        } else if (match == NAME_SAME) {
            count_echo(d, e, echo, &e->exact, trusted);
        } else if (best != NAME_SAME && fitting > 1) {
            remember(d, echo, &e->unclear);
        } else if (best != NAME_SAME) {
            count_echo(d, e, echo, &e->nested,
                       trusted && named == 1 && !has_common_leaf(strbuf_str(&d->key))
                           && !lacks_qualifier(e, strbuf_str(&d->key))
                           && !(d->partial && match == NAME_LONGER));
        }
    }
}

static void on_echo(void *ctx, const struct echo *echo)
{
    struct delivery *d = ctx;
    struct str prefix = str_from(d->prefix);
    if (str_starts(echo->key, prefix)) {
        strbuf_reset(&d->key);
        echo_normalize_name(str_sub(echo->key, prefix.len, echo->key.len), &d->key);
        weigh_echo(d, echo);
    }
}

/* ---- one source ---- */

static void keep_mismatch(struct mismatch *kept, const struct mismatch *found)
{
    if (kept->first == NULL || (found->is_default && !kept->is_default)) {
        mismatch_reset(kept);
        *kept = *found;
        json_incref(kept->first);
    }
}

/* A schedule would have changed the value, and scaling would have kept its digits. */
static bool
is_constant(const struct expected *e, const struct mismatch *progress, bool complete)
{
    if (progress->count == 0 || progress->varies) {
        return false;
    }
    if (progress->is_default) {
        return complete || progress->count > 1;
    }
    struct str value = str_from(json_text(progress->first, "value"));
    while (str_contains(value, ".") && !str_contains(value, "e")
           && str_ends(value, STR_LIT("0"))) {
        value.len--;
    }
    return complete && progress->count > 1
           && (!e->fractional || echo_digits(value) <= DEFAULT_DIGITS_MAX);
}

static void judge_source(struct expected *e, bool complete)
{
    bool exact = e->exact.match != NULL || e->exact.settings.count > 0
                 || e->exact.progress.count > 0;
    const struct tally *tally = exact ? &e->exact : &e->nested;
    const struct mismatch *settings = &tally->settings;
    bool scheduled =
        settings->varies && (e->fractional || !exact) && !settings->is_default;
    bool differs = settings->count > 0 && !scheduled;
    bool constant = is_constant(e, &tally->progress, complete);
    if (e->match == NULL) {
        e->match = json_incref(tally->match);
    }
    if (tally->match != NULL && (!exact || settings->varies)) {
        return; /* the others have other parents, or follow a schedule */
    }
    if (differs) {
        keep_mismatch(exact ? &e->by_name : &e->by_leaf, settings);
        /* A name in prose, such as "Batch size", may be that of another setting. */
        bool in_prose = strchr(json_text(settings->first, "key"), ' ') != NULL;
        e->overridden |= tally->match != NULL && settings->is_default && !in_prose;
    } else if (constant && exact && tally->progress.is_default) {
        keep_mismatch(&e->by_name, &tally->progress);
        e->overridden |= tally->match != NULL;
    } else if (constant) {
        keep_mismatch(&e->constant, &tally->progress);
    }
}

static void end_source(struct delivery *d, bool complete)
{
    for (size_t i = 0; i < d->params.len; i++) {
        judge_source(&d->params.ptr[i], complete);
        tally_reset(&d->params.ptr[i].exact);
        tally_reset(&d->params.ptr[i].nested);
    }
    d->prefix = NULL;
    d->loose = false;
    d->partial = false;
    d->unrounded = false;
}

void delivery_read_output(struct delivery *delivery, struct str output, bool complete)
{
    delivery->source = "output";
    echo_scan_text(output, on_echo, delivery);
    end_source(delivery, complete);
}

static bool is_pickle(const char *path)
{
    return strcmp(text_base_name(path), "training_args.bin") == 0;
}

bool delivery_wants_file(const char *path)
{
    const char *name = text_base_name(path);
    const char *extension = strrchr(name, '.');
    if (extension == NULL
        || !words_has(".yaml .yml .json .txt .toml", str_from(extension))) {
        return is_pickle(path);
    }
    size_t at = 0;
    struct str word;
    while (words_next(str_from(name), &at, &word)) {
        if (words_has(
                "config conf cfg configuration args arguments hparams hyp params "
                "parameters hyperparams hyperparameters opt opts options settings "
                "flags hydra",
                word)) {
            return true;
        }
    }
    return false;
}

void delivery_read_file(struct delivery *delivery, const char *path, struct str bytes)
{
    delivery->source = path;
    /* The rest of hydra.yaml repeats the command line. */
    if (strcmp(text_base_name(path), "hydra.yaml") == 0) {
        delivery->prefix = "hydra.runtime.choices.";
    }
    /* The configs of a pretrained model and its tokenizer are not the script's. */
    delivery->loose = str_contains(bytes, "\"transformers_version\"")
                      || str_contains(bytes, "\"tokenizer_class\"");
    delivery->unrounded = !str_ends(str_from(path), STR_LIT(".txt"));
    if (is_pickle(path)) {
        echo_scan_pickle(bytes, on_echo, delivery);
    } else {
        echo_scan_text(bytes, on_echo, delivery);
    }
    end_source(delivery, true);
}

static void read_logged_value(struct delivery *d, const char *key, const json_t *value)
{
    const struct echo echo = { .key = str_from(key),
                               .value = str_from(json_string_value(value)),
                               .quoted = true };
    on_echo(d, &echo);
}

static bool is_searched(const struct delivery *d, const char *name)
{
    for (size_t i = 0; i < d->params.len; i++) {
        if (strcmp(d->params.ptr[i].param.name, name) == 0) {
            return true;
        }
    }
    return false;
}

void delivery_read_logged(struct delivery *delivery, const json_t *run, bool complete)
{
    const char *key = NULL;
    json_t *value = NULL;
    delivery->source = "logged parameters";
    delivery->partial = !complete;
    json_object_foreach(json_object_get(run, "params"), key, value)
    {
        if (!is_searched(delivery, key)) {
            read_logged_value(delivery, key, value);
        }
    }
    json_object_foreach(json_object_get(run, "tags"), key, value)
    {
        if (str_starts(str_from(key), STR_LIT(LOGGED_PARAM_TAG))) {
            read_logged_value(delivery, key + strlen(LOGGED_PARAM_TAG), value);
        }
    }
    end_source(delivery, true);
}

/* ---- the report ---- */

static void put_status(json_t *row, const char *status, json_t *echo)
{
    json_put_str(row, "status", status);
    if (echo != NULL) {
        IGNORE_ERR(json_object_update(row, echo), "both are objects");
    }
}

/* The echo that contradicts the given value; NULL if none, or a match outweighs it. */
static const struct mismatch *find_objection(const struct expected *e, bool matched)
{
    if (e->by_name.first != NULL) {
        return &e->by_name;
    }
    if (e->by_leaf.first != NULL && (!matched || e->by_leaf.is_default)) {
        return &e->by_leaf;
    }
    return e->constant.first != NULL && !matched ? &e->constant : NULL;
}

static void put_verdict(const struct expected *e, json_t *row)
{
    json_t *match = e->match != NULL ? e->match : e->renamed;
    const struct mismatch *objection = find_objection(e, match != NULL);
    if (objection == NULL) {
        put_status(row, match != NULL ? "confirmed" : "unverified",
                   match != NULL ? match : e->unclear);
    } else if (match == NULL || e->overridden
               || (e->match == NULL && objection == &e->by_name
                   && objection->is_default)) {
        put_status(row, "contradicted", objection->first);
    } else {
        put_status(row, "conflicting", objection->first);
        json_put(row, "matched", json_incref(match));
    }
}

json_t *delivery_report(const struct delivery *delivery)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < delivery->params.len; i++) {
        const struct expected *e = &delivery->params.ptr[i];
        json_t *row = json_object_with("parameter", e->param.name);
        json_put(row, "given", json_incref(e->param.given));
        if (e->param.fallback != NULL) {
            json_put(row, "default", json_deep_copy(e->param.fallback));
        }
        put_verdict(e, row);
        json_push(rows, row);
    }
    return rows;
}
