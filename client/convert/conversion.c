/* SPDX-License-Identifier: Apache-2.0 */
/* conversion.c – warnings, refusals, parameters, command words and objectives of a
 * conversion, whatever its source format. */
#include "client/convert/internal.h"

#include <math.h>
#include <stdarg.h>

#include "base/ascii.h"
#include "base/base.h"
#include "base/sys/fsx.h"
#include "base/yaml_python.h"
#include "core/metric_name.h"

void conversion_fini(struct conversion *c)
{
    draft_fini(&c->draft);
    vec_fini(&c->warnings);
    vec_fini(&c->objectives);
}

/* ---- reports ---- */

void conversion_warn(struct conversion *c, const char *subject, const char *fmt, ...)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&text, fmt, args);
    va_end(args);
    c->warned = draft_keep(&c->draft, "%s", subject);
    c->note = draft_keep(&c->draft, "%s", strbuf_cstr(&text));
    vec_push(&c->warnings, draft_keep(&c->draft, "%s: %s", subject, c->note));
}

const char *
conversion_refuse(struct conversion *c, const char *subject, const char *fmt, ...)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&text, fmt, args);
    va_end(args);
    if (!c->refused) {
        IGNORE_ERR(err_set(c->err, ERR_INVALID, "cannot convert '%.*s': %s",
                           STR_ARG(str_head(str_from(subject), 60)),
                           strbuf_cstr(&text)),
                   "`refused` records it");
    }
    c->refused = true;
    return NULL;
}

void conversion_warn_unknown(struct conversion *c,
                             const char *prefix,
                             const struct yaml_node *map,
                             const char *known)
{
    for (size_t i = 0; map != NULL && map->kind == YAML_MAP && i < map->len; i++) {
        const char *key = map->keys[i]->text;
        if (!str_list_has(str_from(known), ' ', key)) {
            conversion_warn(c, draft_keep(&c->draft, "%s%s", prefix, key),
                            "ignored; winnow has no equivalent");
        }
    }
}

/* ---- reading ---- */

enum err_code conversion_parse(struct str text,
                               const char *source,
                               struct yaml_node **out,
                               struct err *err)
{
    /* JSON may be indented with tabs, which YAML rejects; its strings contain none. */
    char *AUTO_FREE copy = mem_strndup(text.ptr, text.len);
    if (str_at(str_trim(text), 0) == '{') {
        replace_char(copy, '\t', ' ');
    }
    return yaml_parse_python(str_from_n(copy, text.len), source, out, err);
}

enum err_code conversion_read(const char *path, struct yaml_node **out, struct err *err)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code =
        fsx_read_text(strcmp(path, "-") == 0 ? "/dev/stdin" : path, &text, err);
    return code == ERR_OK ? conversion_parse(strbuf_str(&text), path, out, err) : code;
}

double conversion_number(struct conversion *c,
                         const char *subject,
                         const char *what,
                         const struct yaml_node *node)
{
    double value = (double)NAN;
    if (node == NULL) {
        conversion_refuse(c, subject, "%s is missing", what);
    } else if (num_parse_f64(str_trim(str_from(node_text(node, ""))), &value)
               != ERR_OK) {
        conversion_refuse(c, subject, "%s must be a finite number, not '%.40s'", what,
                          node_text(node, yaml_kind_text(node->kind)));
    }
    return value;
}

/* ---- the file ---- */

const char *
conversion_add_param(struct conversion *c, const char *name, const char *range)
{
    if (c->draft.space.len == PARAMS_MAX) {
        conversion_refuse(c, name, "a sweep has at most %d parameters", PARAMS_MAX);
    }
    if (range == NULL || c->refused) {
        return name;
    }
    bool noted = c->warned != NULL && strcmp(c->warned, name) == 0;
    return draft_add_param(&c->draft, str_from(name), range, noted ? c->note : "");
}

void conversion_add_section(struct conversion *c,
                            const char *key,
                            const struct strbuf *fields,
                            const char *note)
{
    if (fields->len > 0) {
        draft_add_key(&c->draft, key,
                      draft_keep(&c->draft, "{%s}", strbuf_cstr(fields) + 2), note);
    }
}

void conversion_add_run(struct conversion *c, struct strbuf *fields, struct str source)
{
    if (source_uses_gpu(source) && c->request->gpus > 0) {
        strbuf_addf(fields, ", resources: {gpus: %zu}",
                    command_count_gpus(c->draft.words.ptr, c->draft.words.len,
                                       c->request->gpus));
    } else if (source_uses_gpu(source)) {
        conversion_warn(c, "run", "trials see no GPU; " NO_GPU_NOTE);
    }
    conversion_add_section(c, "run", fields, "");
}

/* ---- the command ---- */

const char *conversion_literal(struct conversion *c, const char *text)
{
    struct strbuf AUTO_STRBUF out = STRBUF_INIT(YAML_BYTES_MAX);
    for (const char *at = text; *at != '\0'; at++) {
        strbuf_addc(&out, *at);
        if (*at == '{' || *at == '}') {
            strbuf_addc(&out, *at);
        }
    }
    return draft_keep(&c->draft, "%s", strbuf_cstr(&out));
}

const char *conversion_quote(struct conversion *c, const char *word)
{
    bool bare = word[0] != '\0' && strstr(word, "{{") == NULL;
    for (const char *at = word; *at != '\0'; at++) {
        bare = bare && (ascii_is_word(*at) || strchr("-./:=,+@%^{}", *at) != NULL);
    }
    if (bare) {
        return draft_keep(&c->draft, "%s", word);
    }
    if (strchr(word, '\'') != NULL && strpbrk(word, "\"$`\\") == NULL) {
        return draft_keep(&c->draft, "\"%s\"", word);
    }
    struct strbuf AUTO_STRBUF out = STRBUF_INIT(YAML_BYTES_MAX);
    for (const char *at = word; *at != '\0'; at++) {
        strbuf_add_str(&out, *at == '\'' ? STR_LIT("'\\''") : str_from_n(at, 1));
    }
    return draft_keep(&c->draft, "'%s'", strbuf_cstr(&out));
}

void conversion_add_word(struct conversion *c, const char *word)
{
    draft_add_template(&c->draft, conversion_quote(c, word));
}

/* ---- objectives ---- */

void conversion_add_objective(struct conversion *c,
                              const char *metric,
                              const char *goal)
{
    struct converted_objective objective = {
        .metric = metric != NULL ? draft_keep(&c->draft, "%s", metric) : NULL,
        .goal = goal
    };
    vec_push(&c->objectives, objective);
}

bool conversion_lacks_metric(const struct conversion *c)
{
    return c->request->metrics_len == 0
           && (c->objectives.len == 0 || c->objectives.ptr[0].metric == NULL);
}

/* The source's goal belongs to the source's metric, so it is compared with the name of
 * one that the user gave. */
static const char *choose_goal(struct conversion *c, size_t i, const char *metric)
{
    const char *goal = i < c->objectives.len ? c->objectives.ptr[i].goal : NULL;
    bool known = false;
    const char *usual = metric_is_max(str_from(metric), &known) ? "max" : "min";
    if (i < c->request->goals_len) {
        return c->request->goals[i];
    }
    if (goal == NULL && !known) {
        conversion_warn(c, metric,
                        DRAFT_CHECK "the goal is assumed to be %s; set it with --goal",
                        usual);
    } else if (goal != NULL && known && strcmp(goal, usual) != 0
               && i < c->request->metrics_len) {
        conversion_warn(c, metric,
                        DRAFT_CHECK
                        "the source's goal is %s, but the name suggests %s; "
                        "set it with --goal",
                        goal, usual);
    }
    return text_or(goal, usual);
}

void conversion_write_objectives(struct conversion *c)
{
    const struct convert_request *request = c->request;
    struct strbuf AUTO_STRBUF list = STRBUF_INIT(YAML_BYTES_MAX);
    if (conversion_lacks_metric(c)) {
        conversion_warn(c, "objective",
                        DRAFT_CHECK
                        "no metric was found, so `loss` is assumed; name one "
                        "that the program prints with --metric");
    }
    size_t len = request->metrics_len > 0 ? request->metrics_len
                 : c->objectives.len > 0  ? c->objectives.len
                                          : 1;
    if (c->objectives.len > 1 && len != c->objectives.len) {
        conversion_refuse(c, "--metric", "the sweep has %zu objectives; name each one",
                          c->objectives.len);
    } else if (request->goals_len > len) {
        conversion_refuse(c, "--goal", "there are more goals than objectives");
    }
    for (size_t i = 0; i < len && !c->refused; i++) {
        const char *own = i < c->objectives.len ? c->objectives.ptr[i].metric : NULL;
        c->draft.metric =
            i < request->metrics_len ? request->metrics[i] : text_or(own, "loss");
        c->draft.goal = choose_goal(c, i, c->draft.metric);
        const char *read = own != NULL && strcmp(own, c->draft.metric) == 0
                               ? c->objectives.ptr[i].read
                               : NULL;
        c->draft.read = text_or(read, "last");
        strbuf_addf(&list, ", {metric: %s, goal: %s, read: %s}",
                    draft_text(&c->draft, c->draft.metric), c->draft.goal,
                    c->draft.read);
    }
    if (len > 1 && !c->refused) {
        c->draft.metric = NULL;
        draft_add_key(&c->draft, "objectives",
                      draft_keep(&c->draft, "[%s]", strbuf_cstr(&list) + 2), "");
    }
}
