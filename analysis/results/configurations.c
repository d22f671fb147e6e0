/* SPDX-License-Identifier: Apache-2.0 */
/* configurations.c – decides which runs are averaged. That needs evidence: they are
 * repeats of a trial, differ in a seed or fold, or differ in nothing that is known. */
#include "analysis/results/results.h"

#include "base/ascii.h"
#include "core/tracking/run_name.h"

#define KEY_INIT STRBUF_INIT(SIZE_MAX / 2)

struct siblings {
    struct result_run **runs;
    size_t len;
};

/* ---- folds ---- */

/* A number in the name counts as a parameter. */
static void find_fold(struct run_table *results, struct result_run *run)
{
    struct str word;
    struct str number;
    if (run_name_has_number(run->name, &word, &number)) {
        AUTO_FREE char *name = mem_strndup(word.ptr, word.len);
        AUTO_FREE char *text = mem_strndup(number.ptr, number.len);
        for (char *at = name; *at != '\0'; at++) {
            *at = ascii_lower(*at);
        }
        struct result_param *param = run_table_param(results, name);
        if (value_list_find(&run->values, param) == NULL) {
            result_run_set(run, run_table_value(results, param, text, VALUE_NONE));
        }
        run->fold = value_list_find(&run->values, param);
        while (word.ptr > run->name && !ascii_is_alnum(word.ptr[-1])
               && (unsigned char)word.ptr[-1] < 0x80) {
            word.ptr--;
        }
        run->stem = mem_printf("%.*s%s", (int)(word.ptr - run->name), run->name,
                               number.ptr + number.len);
    }
    for (size_t i = 0; run->fold == NULL && i < run->values.len; i++) {
        const struct result_value *value = run->values.ptr[i];
        run->fold = value->param->role == PARAM_ROLE_FOLD ? value : NULL;
    }
}

/* How a parameter behaves among siblings with one stem. */
struct dependence {
    struct map_u64 by_fold; /* its first value in each */
    const struct result_value *first;
    bool varies, varies_in_fold;
};

static void dependence_destroy(struct dependence *dependence)
{
    map_u64_fini(&dependence->by_fold);
    mem_free(dependence);
}

static struct dependence *dependence_of(struct map_str *all,
                                        const struct result_run *run,
                                        const struct result_param *param)
{
    AUTO_STRBUF struct strbuf key = KEY_INIT;
    result_key_add(&key, param->index);
    strbuf_adds(&key, text_or(run->stem, ""));
    struct dependence *found = map_str_get(all, strbuf_str(&key));
    if (found == NULL) {
        found = mem_alloc(sizeof *found);
        map_str_set(all, strbuf_str(&key), found);
    }
    return found;
}

static void note_dependences(struct map_str *all, const struct result_run *run)
{
    for (size_t i = 0; run->fold != NULL && i < run->values.len; i++) {
        const struct result_value *value = run->values.ptr[i];
        struct dependence *d = dependence_of(all, run, value->param);
        const void *earlier =
            map_u64_set(&d->by_fold, run->fold->index, unconst(value));
        d->first = d->first != NULL ? d->first : value;
        d->varies |= value != d->first;
        d->varies_in_fold |= earlier != NULL && earlier != value;
    }
}

/* A parameter that changes only with the fold, such as its number of rows, describes
 * that fold and not the configuration. */
static void drop_facts_of_folds(struct siblings siblings)
{
    struct map_str all = {};
    for (size_t i = 0; i < siblings.len; i++) {
        note_dependences(&all, siblings.runs[i]);
    }
    for (size_t i = 0; i < siblings.len; i++) {
        struct result_run *run = siblings.runs[i];
        size_t kept = 0;
        for (size_t k = 0; run->fold != NULL && k < run->values.len; k++) {
            const struct result_value *value = run->values.ptr[k];
            const struct dependence *d = dependence_of(&all, run, value->param);
            if (!d->varies || d->varies_in_fold || value == run->fold
                || value->param->is_compared) {
                run->values.ptr[kept++] = value;
            }
        }
        run->values.len = run->fold != NULL ? kept : run->values.len;
    }
    map_str_destroy_all(&all, dependence_destroy);
}

/* ---- names and inheritance ---- */

static const char *stem_of(const struct result_run *run)
{
    return text_or(run->stem, run->name);
}

/* Parents such as "gcn" and "sage", or runs such as "gcn_seed0" and "sage_seed0", may
 * have logged nothing else that differs. */
static bool only_names_differ(struct siblings siblings)
{
    CLEANUP(map_str_fini) struct map_str seen = {};
    bool found = false;
    for (size_t i = 0; i < siblings.len && !found; i++) {
        struct result_run *run = siblings.runs[i];
        if (run->name == NULL || (run->stem == NULL && !run->has_children)) {
            continue;
        }
        AUTO_STRBUF struct strbuf key = KEY_INIT;
        for (size_t k = 0; k < run->values.len; k++) {
            result_key_add(&key, run->values.ptr[k]->index);
        }
        const struct result_run *other =
            map_str_set(&seen, str_from(strbuf_cstr(&key)), run);
        found = other != NULL && strcmp(stem_of(other), stem_of(run)) != 0;
    }
    return found;
}

static void add_name(struct run_table *results, struct result_run *run)
{
    struct result_param *param = run_table_param(results, RESULT_RUN_NAME);
    const struct result_value *above =
        run->parent != NULL ? value_list_find(&run->parent->values, param) : NULL;
    AUTO_FREE char *text = above != NULL
                               ? mem_printf("%s/%s", above->text, stem_of(run))
                               : mem_strdup(stem_of(run));
    if (stem_of(run)[0] != '\0') {
        result_run_set(run, run_table_value(results, param, text, VALUE_STR));
    }
}

/* A search logs its winner as `best_NAME`, which is no setting of its children. */
static void inherit(struct result_run *run)
{
    for (size_t i = 0; run->parent != NULL && i < run->parent->values.len; i++) {
        const struct result_value *value = run->parent->values.ptr[i];
        if (value->param->is_chosen
            || !text_has_head(value->param->name, "best", '_')) {
            value_list_add(&run->values, value);
        }
    }
}

static void complete_siblings(struct run_table *results, struct siblings siblings)
{
    const struct result_param *name = run_table_param(results, RESULT_RUN_NAME);
    const struct result_run *parent = siblings.runs[0]->parent;
    for (size_t i = 0; i < siblings.len; i++) {
        if (siblings.runs[i]->name != NULL) {
            find_fold(results, siblings.runs[i]);
        }
    }
    if (!results->has_over) {
        drop_facts_of_folds(siblings);
    }
    bool are_named =
        only_names_differ(siblings)
        || (name->is_compared
            && (parent == NULL || value_list_find(&parent->values, name) == NULL));
    for (size_t i = 0; i < siblings.len; i++) {
        if (are_named && siblings.runs[i]->name != NULL) {
            add_name(results, siblings.runs[i]);
        }
        inherit(siblings.runs[i]);
    }
}

/* ---- configurations ---- */

static void choose_averaged(struct run_table *results)
{
    bool any = false;
    void *item = NULL;
    for (size_t at = 0; map_str_next(&results->params, &at, NULL, &item);) {
        struct result_param *param = item;
        if (!results->has_over) {
            param->is_averaged = param->role != PARAM_ROLE_SETTING
                                 && !param->is_compared
                                 && !(param->role == PARAM_ROLE_REPEAT
                                      && (param->has_text || param->has_fraction))
                                 && param->values.len > 1;
        }
        any |= param->is_averaged;
    }
    /* Without a seed or fold, `model_id` or `data_dir` may be what is compared. */
    for (size_t at = 0; map_str_next(&results->params, &at, NULL, &item);) {
        struct result_param *param = item;
        bool identifies = param->has_text ? any && param_names_identifier(param->name)
                                          : param_names_index(param->name);
        param->is_ignored = identifies && !param->is_chosen && !param->is_compared
                            && param->values.len == param->runs;
    }
}

static bool is_setting(const struct result_value *value)
{
    return !value->param->is_averaged && !value->param->is_ignored;
}

/* Of its settings, and of its seeds and folds. */
static void
print_keys(const struct result_run *run, struct strbuf *key, struct strbuf *label)
{
    for (size_t i = 0; i < run->values.len; i++) {
        const struct result_value *value = run->values.ptr[i];
        if (is_setting(value) || value->param->is_averaged) {
            result_key_add(is_setting(value) ? key : label, value->index);
        }
    }
}

/* ---- runs that only look alike ---- */

/* What may stand for a change that was not logged; "": nothing. */
typedef const char *origin_fn(const struct result_run *run);

static const char *chosen_name(const struct result_run *run)
{
    return run_name_is_automatic(run->name) ? "" : stem_of(run);
}

static const char *commit_of(const struct result_run *run)
{
    return text_or(run->commit, "");
}

/* The logged runs with the same settings. */
struct lookalikes {
    const char *origin;      /* of the first */
    struct map_str by_label; /* origins */
    bool are_mixed;          /* in their origins */
    bool collide;            /* no seed or fold explains that */
};

static void lookalikes_destroy(struct lookalikes *alike)
{
    map_str_fini(&alike->by_label);
    mem_free(alike);
}

static struct lookalikes *
note_origin(struct map_str *all, const struct result_run *run, const char *origin)
{
    AUTO_STRBUF struct strbuf key = KEY_INIT;
    AUTO_STRBUF struct strbuf label = KEY_INIT;
    print_keys(run, &key, &label);
    struct lookalikes *alike = map_str_get(all, str_from(strbuf_cstr(&key)));
    if (alike == NULL) {
        alike = mem_alloc(sizeof *alike);
        alike->origin = origin;
        map_str_set(all, str_from(strbuf_cstr(&key)), alike);
    }
    alike->are_mixed |= strcmp(alike->origin, origin) != 0;
    if (run->outcome != OUTCOME_FAILED && run->outcome != OUTCOME_CANCELLED) {
        const char *other = map_str_set(&alike->by_label, str_from(strbuf_cstr(&label)),
                                        unconst(origin));
        alike->collide |= other != NULL && strcmp(other, origin) != 0;
    }
    return alike;
}

/* A parent's name stays in front of it. */
static void set_origin(struct run_table *results,
                       struct result_run *run,
                       struct result_param *param,
                       const char *origin)
{
    const struct result_value *above = value_list_find(&run->values, param);
    AUTO_FREE char *text =
        above != NULL ? mem_printf("%s/%s", above->text, origin) : mem_strdup(origin);
    const struct result_value *value = run_table_value(results, param, text, VALUE_STR);
    for (size_t i = 0; i < run->values.len; i++) {
        run->values.ptr[i] = run->values.ptr[i] == above ? value : run->values.ptr[i];
    }
    result_run_set(run, value);
}

/* If runs differ only in their origins, these become a parameter, except where that
 * would part seeds. */
static void
keep_apart(struct run_table *results, const char *name, origin_fn *origin_of)
{
    const run_list *runs = &results->runs;
    struct result_param *param = run_table_param(results, name);
    struct map_str all = {};
    AUTO_FREE const struct lookalikes **groups =
        mem_alloc_array(runs->len, sizeof(void *));
    bool any = false;
    for (size_t i = 0; i < runs->len && !param->is_averaged; i++) {
        const struct result_run *run = runs->ptr[i];
        if (run->counts && run->name != NULL) {
            groups[i] = note_origin(&all, run, origin_of(run));
            any |= groups[i]->collide;
        }
    }
    for (size_t i = 0; i < runs->len && any; i++) {
        struct result_run *run = runs->ptr[i];
        if (groups[i] != NULL && origin_of(run)[0] != '\0'
            && (groups[i]->collide
                || (!groups[i]->are_mixed
                    && value_list_find(&run->values, param) == NULL))) {
            set_origin(results, run, param, origin_of(run));
        }
    }
    map_str_destroy_all(&all, lookalikes_destroy);
}

/* ---- grouping ---- */

/* NOLINTBEGIN(bugprone-sizeof-expression): arrays of pointers */
static void
add_run(struct run_table *results, struct map_str *known, struct result_run *run)
{
    AUTO_STRBUF struct strbuf key = KEY_INIT;
    AUTO_STRBUF struct strbuf label = KEY_INIT;
    print_keys(run, &key, &label);
    run->label = (label.len > 0 ? str_hash64(strbuf_str(&label)) : 0) + run->repeat;
    struct str text = str_from(strbuf_cstr(&key));
    struct configuration *configuration = map_str_get(known, text);
    if (configuration == NULL) {
        configuration = mem_alloc(sizeof *configuration);
        map_str_set(known, text, configuration);
        vec_push(&results->configurations, configuration);
        for (size_t i = 0; i < run->values.len; i++) {
            if (is_setting(run->values.ptr[i])) {
                vec_push(&configuration->values, run->values.ptr[i]);
            }
        }
    }
    vec_push(&configuration->runs, run);
    struct result_run *parent = run->parent;
    if (parent != NULL) {
        parent->has_rivals_below |=
            parent->below != NULL && parent->below != configuration;
        parent->below = configuration;
    }
}
/* NOLINTEND(bugprone-sizeof-expression) */

/* A confirmed trial is judged by its repeats, since its first run was selected for its
 * value. Among trials that differ in a seed, they would only outweigh the others. */
static void apply_confirmation(struct configuration *configuration)
{
    run_list *runs = &configuration->runs;
    for (size_t i = 0; i < runs->len; i++) {
        const struct result_run *run = runs->ptr[i];
        configuration->is_confirmed |= run->is_confirmed && run->label == run->repeat;
    }
    size_t kept = 0;
    for (size_t i = 0; i < runs->len; i++) {
        struct result_run *run = runs->ptr[i];
        if (configuration->is_confirmed ? run->is_confirmed && run->repeat > 1
                                        : !run->is_extra) {
            runs->ptr[kept++] = run;
        }
    }
    runs->len = kept;
}

void run_table_group(struct run_table *results)
{
    CLEANUP(map_str_fini) struct map_str known = {};
    const run_list *runs = &results->runs;
    for (size_t first = 0, end = 0; first < runs->len; first = end) {
        while (end < runs->len && runs->ptr[end]->parent == runs->ptr[first]->parent) {
            end++;
        }
        complete_siblings(results, (struct siblings){ runs->ptr + first, end - first });
    }
    choose_averaged(results);
    keep_apart(results, RESULT_RUN_NAME, chosen_name);
    keep_apart(results, RESULT_COMMIT, commit_of);
    for (size_t i = 0; i < runs->len; i++) {
        if (runs->ptr[i]->counts) {
            add_run(results, &known, runs->ptr[i]);
        }
    }
    for (size_t i = 0; i < results->configurations.len; i++) {
        apply_confirmation(results->configurations.ptr[i]);
    }
}

bool configurations_differ(const configuration_list *list,
                           const struct result_value *value)
{
    bool differ = false;
    for (size_t i = 0; i < list->len && !differ; i++) {
        differ = value_list_find(&list->ptr[i]->values, value->param) != value;
    }
    return differ;
}
