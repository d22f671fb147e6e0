/* SPDX-License-Identifier: Apache-2.0 */
/* track_match.c – see track_match.h.
 * Knows which statement has a thing's tags. Does not know how anything is shown. */
#include "store/track/track_match.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/owned.h"
#include "core/tracking/tracking.h"

/* Models that hold prompts are left out unless a filter names this tag. */
#define PROMPT_TAG "mlflow.prompt.is_prompt"

/* ---- values ---- */

static struct match_value
tag_of(const struct matches *matches, const struct match_item *item, const char *name)
{
    bool experiment = matches->rules.of == FILTER_EXPERIMENTS;
    struct match_value value = { .missing = true };
    struct stmt *row =
        stmt_of(matches->t->db, experiment ? SQL_EXPERIMENT_TAG_ONE : SQL_MODEL_TAG_ONE,
                (uint64_t)item->id);
    if (!experiment) {
        bind_i64(row, item->version);
    }
    bind_text(row, name);
    if (stmt_next(row)) {
        value = (struct match_value){ .text = mem_strdup(col_text(row, 0)) };
        stmt_end(row);
    }
    return value;
}

static struct match_value text_value(const char *text)
{
    return (struct match_value){ .missing = text == NULL,
                                 .text = mem_strdup(text != NULL ? text : "") };
}

static struct match_value number_value(int64_t number)
{
    return (struct match_value){ .number = (double)number };
}

static struct match_value value_of(const struct matches *matches,
                                   const struct match_item *item,
                                   const struct filter_key *key)
{
    if (key->entity == FILTER_TAG) {
        return tag_of(matches, item, key->name);
    }
    if (key->field == FIELD_NAME) {
        return text_value(item->name);
    }
    if (key->field == FIELD_RUN_ID) {
        return text_value(item->run_id);
    }
    if (key->field == FIELD_SOURCE_PATH) {
        return text_value(item->source);
    }
    if (key->field == FIELD_CREATION_TIME) {
        return number_value(item->created_ms);
    }
    if (key->field == FIELD_LAST_UPDATE_TIME) {
        return number_value(item->updated_ms);
    }
    if (key->field == FIELD_VERSION_NUMBER) {
        return number_value(item->version);
    }
    if (key->field == FIELD_EXPERIMENT_ID) {
        return number_value(item->id);
    }
    return (struct match_value){ .missing = true };
}

static bool is_prompt_tag(const struct filter_key *key)
{
    return key->entity == FILTER_TAG && strcmp(key->name, PROMPT_TAG) == 0;
}

static bool holds(const struct filter_clause *clause, const struct match_value *value)
{
    if (value->missing) {
        /* Clients use `!=` to ask for models that are not prompts. */
        return filter_matches_missing(clause)
               || (clause->op == FILTER_NE && is_prompt_tag(&clause->key));
    }
    return value->text != NULL ? filter_matches_text(clause, VALUE_STR, value->text)
                               : filter_matches_number(clause, value->number);
}

/* ---- the request ---- */

void match_begin(struct matches *matches,
                 struct track *t,
                 const struct match_rules *rules)
{
    const json_t *orders = json_object_get(t->request, "order_by");
    const char *filter = track_text(t, "filter");
    struct err *err = &t->db->failure;
    *matches = (struct matches){ .t = t, .rules = *rules };
    if (filter != NULL) {
        DB_TRY(t->db, filter_parse(rules->of, str_from(filter), &matches->filter, err));
    }
    for (size_t i = 0; i < json_array_size(orders); i++) {
        struct str text = str_from(json_string_value(json_array_get(orders, i)));
        DB_TRY(t->db, filter_order_parse(rules->of, text, &matches->order, err));
    }
    struct str rest =
        str_from(json_array_size(orders) > 0 ? rules->behind : rules->order);
    struct str part;
    while (str_split_next(&rest, ',', &part)) {
        /* What the request orders by already comes first, and once. */
        IGNORE_ERR(filter_order_parse(rules->of, part, &matches->order, NULL),
                   "it is there");
    }
}

static bool names_prompts(const struct filter *filter)
{
    for (size_t i = 0; i < filter->clauses.len; i++) {
        if (is_prompt_tag(&filter->clauses.ptr[i].key)) {
            return true;
        }
    }
    return false;
}

static bool is_hidden(const struct matches *matches, const struct match_item *item)
{
    if (matches->rules.of == FILTER_EXPERIMENTS || names_prompts(&matches->filter)) {
        return false;
    }
    struct match_value value = tag_of(matches, item, PROMPT_TAG);
    bool hidden = !value.missing && strcmp(value.text, "true") == 0;
    mem_free(value.text);
    return hidden;
}

static void item_fini(struct match_item *item)
{
    for (size_t i = 0; item->values != NULL && i < item->owner->order.keys.len; i++) {
        mem_free(item->values[i].text);
    }
    mem_free(item->values);
    mem_free(item->name);
    mem_free(item->run_id);
    mem_free(item->source);
}

void match_add(struct matches *matches, struct match_item item)
{
    size_t keys = matches->order.keys.len;
    bool found = !is_hidden(matches, &item);
    item.owner = matches;
    for (size_t i = 0; i < matches->filter.clauses.len && found; i++) {
        const struct filter_clause *clause = &matches->filter.clauses.ptr[i];
        struct match_value value = value_of(matches, &item, &clause->key);
        found = holds(clause, &value);
        mem_free(value.text);
    }
    if (!found) {
        item_fini(&item);
        return;
    }
    item.values = mem_alloc_array(keys, sizeof *item.values);
    for (size_t i = 0; i < keys; i++) {
        item.values[i] = value_of(matches, &item, &matches->order.keys.ptr[i].key);
    }
    vec_push(&matches->items, item);
}

/* ---- the answer ---- */

static int compare_values(const struct match_value *a, const struct match_value *b)
{
    if (a->text != NULL && b->text != NULL) {
        return strcmp(a->text, b->text);
    }
    return a->number < b->number ? -1 : a->number > b->number;
}

static int compare_items(const void *a, const void *b)
{
    const struct match_item *x = a;
    const struct match_item *y = b;
    const struct filter_order *order = &x->owner->order;
    for (size_t i = 0; i < order->keys.len; i++) {
        const struct match_value *p = &x->values[i];
        const struct match_value *q = &y->values[i];
        int found = p->missing != q->missing        ? (p->missing ? 1 : -1)
                    : p->missing                    ? 0
                    : order->keys.ptr[i].descending ? compare_values(q, p)
                                                    : compare_values(p, q);
        if (found != 0) {
            return found;
        }
    }
    return x->id != y->id ? (x->id < y->id ? 1 : -1) : x->version < y->version;
}

static void read_page(const struct matches *matches, int64_t *from, int64_t *max)
{
    struct db *db = matches->t->db;
    const json_t *asked = json_object_get(matches->t->request, "max_results");
    const char *token = track_text(matches->t, "page_token");
    *max = asked != NULL ? json_integer_value(asked) : matches->rules.max_default;
    *from = 0;
    if (*max < 1 || *max > matches->rules.max_limit) {
        db_fail(db, ERR_INVALID,
                "Invalid value %lld for parameter 'max_results' supplied: It must "
                "be between 1 and %lld",
                (long long)*max, (long long)matches->rules.max_limit);
    }
    if (token != NULL && token[0] != '\0'
        && (num_parse_i64(str_from(token), from) != ERR_OK || *from < 0)) {
        db_fail(db, ERR_INVALID, "Invalid page token, could not decode '%.60s'", token);
    }
}

void match_answer(struct matches *matches, const char *name, match_render_fn render)
{
    struct strbuf *out = matches->t->out;
    int64_t from = 0;
    int64_t max = 0;
    int64_t len = (int64_t)matches->items.len;
    read_page(matches, &from, &max);
    if (!db_ok(matches->t->db) || from >= len) {
        return;
    }
    qsort(matches->items.ptr, matches->items.len, sizeof *matches->items.ptr,
          compare_items);
    int64_t end = len - from > max ? from + max : len;
    strbuf_addf(out, "{\"%s\": [", name);
    for (int64_t i = from; i < end; i++) {
        strbuf_adds(out, i > from ? ", " : "");
        render(matches->t, &matches->items.ptr[i]);
    }
    strbuf_addc(out, ']');
    if (end < len) {
        strbuf_addf(out, ", \"next_page_token\": \"%lld\"", (long long)end);
    }
    strbuf_addc(out, '}');
}

void match_fini(struct matches *matches)
{
    vec_fini_all(&matches->items, item_fini);
    filter_fini(&matches->filter);
    filter_order_fini(&matches->order);
}
