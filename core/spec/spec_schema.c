/* SPDX-License-Identifier: Apache-2.0 */
/* spec_schema.c – derives the JSON Schema of the sweep file from its parser.
 *
 * Most keys are declared only by the code that reads them. So this file puts sample
 * values at each position of a small sweep file, and records what the parser expects
 * there. Where that shows nothing, the schema allows everything. */
#include "core/spec/spec_schema.h"

#include "base/base.h"
#include "base/yaml.h"

enum {
    DEPTH_MAX = 5
};

struct position {
    struct sweep_spec_input input;
    const char *before, *after; /* the file around the value, each on one line */
    const char *outer_key;      /* the first one of the enclosing map */
    int depth;
};

static void trace_fini(struct spec_trace *trace)
{
    json_decref(trace->keys);
    json_decref(trace->words);
}
#define AUTO_TRACE CLEANUP(trace_fini)

static struct spec_trace probe(struct position at, const char *value)
{
    struct spec_trace trace = { .line = 2,
                                .keys = json_object(),
                                .words = json_object() };
    AUTO_FREE char *text = mem_printf("%s\n%s\n%s", at.before, value, at.after);
    at.input.text = text;
    at.input.text_len = strlen(text);
    sweep_spec_trace(&at.input, &trace);
    return trace;
}

static bool accepts(struct position at, const char *value)
{
    AUTO_TRACE struct spec_trace trace = probe(at, value);
    return !trace.is_refused;
}

static json_t *list_words(json_t *words)
{
    json_t *list = json_array();
    for (void *at = json_object_iter(words); at != NULL;
         at = json_object_iter_next(words, at)) {
        const char *word = json_object_iter_key(at);
        json_push(list, json_string(word));
    }
    return list;
}

/* `fallback` is assumed for a reader that does not use spec_read.h to check the type.
 */
static void
add_scalars(struct position at, unsigned fallback, json_t *schema, json_t *types)
{
    static const struct {
        unsigned type;
        const char *name, *sample;
    } scalars[] = { { SPEC_BOOLEAN, "boolean", "true" },
                    { SPEC_INTEGER, "integer", "1" },
                    { SPEC_NUMBER, "number", "0.5" },
                    { SPEC_STRING, "string", "a/b" },
                    { SPEC_NULL, "null", "null" } };
    AUTO_TRACE struct spec_trace trace = probe(at, "x");
    unsigned expected = trace.has_all_words ? 0
                        : trace.types != 0  ? trace.types
                                            : fallback;
    for (void *word = json_object_iter(trace.words); word != NULL;
         word = json_object_iter_next(trace.words, word)) {
        /* A word with a number, such as `mean10`, may be only an example. */
        AUTO_FREE char *other = mem_printf("%s0", json_object_iter_key(word));
        expected |= accepts(at, other) ? SPEC_STRING : 0;
    }
    bool takes_any_string = false;
    for (size_t i = 0; i < ARRAY_LEN(scalars); i++) {
        if ((expected & scalars[i].type) != 0 || accepts(at, scalars[i].sample)) {
            json_push(types, json_string(scalars[i].name));
            takes_any_string |= scalars[i].type == SPEC_STRING;
        }
    }
    if (json_object_size(trace.words) == 0) {
        return;
    }
    json_put(schema, "examples", list_words(trace.words));
    if (!takes_any_string) {
        json_put(schema, "anyOf",
                 json_pack("[{so}{s{ss}}]", "enum", list_words(trace.words), "not",
                           "type", "string"));
        json_push(types, json_string("string"));
    }
}

/* NOLINTBEGIN(misc-no-recursion): up to DEPTH_MAX */

static json_t *describe(struct position at);

static json_t *describe_inside(struct position at, const char *open, const char *close)
{
    AUTO_FREE char *before = mem_printf("%s%s", at.before, open);
    AUTO_FREE char *after = mem_printf("%s%s", close, at.after);
    at.before = before;
    at.after = after;
    at.depth++;
    return describe(at);
}

/* The top-level keys without which others would not be read, except `key`. Owned. */
static char *required_entries(const char *key)
{
    static const char *const entries[][2] = {
        { "sweep", "1" },           { "name", "x" },
        { "command", "x" },         { "objective", "{metric: x}" },
        { "space", "{x: [a, b]}" }, { "budget", "{trials: 9}" }
    };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < ARRAY_LEN(entries); i++) {
        if (strcmp(entries[i][0], key) != 0) {
            strbuf_addf(&text, "%s: %s, ", entries[i][0], entries[i][1]);
        }
    }
    return strbuf_take(&text);
}

/* Takes the schema. Two pruners, say, may give one key different meanings. */
static void add_property(json_t *properties, const char *key, json_t *schema)
{
    const json_t *known = json_object_get(properties, key);
    if (known != NULL && !json_equal(known, schema)) {
        IGNORE_ERR(json_object_clear(schema), "it is an object");
    }
    json_put(properties, key, schema);
}

/* For a key that is read only beside one of the others, as `scale` is beside `float`.
 */
static json_t *describe_dependent(struct position at, const char *key, json_t *others)
{
    AUTO_JSON json_t *found = json_object();
    const char *other = NULL;
    const json_t *unused = NULL;
    json_object_foreach(others, other, unused)
    {
        AUTO_FREE char *open = mem_printf("{%s: [1, 2], %s: ", other, key);
        AUTO_JSON json_t *schema = describe_inside(at, open, "}");
        if (json_object_size(schema) > 0) {
            add_property(found, key, mem_take(&schema));
        }
    }
    return json_object_size(found) > 0 ? json_incref(json_object_get(found, key))
                                       : json_object();
}

/* Adds the keys that are read beside `entry`. Returns whether others are refused. */
static bool add_keys(struct position at, const char *entry, json_t *properties)
{
    AUTO_FREE char *map = mem_printf("{%s}", entry);
    AUTO_TRACE struct spec_trace trace = probe(at, map);
    const char *key = NULL;
    const json_t *unused = NULL;
    json_object_foreach(trace.keys, key, unused)
    {
        AUTO_FREE char *others =
            at.depth == 0 ? required_entries(key) : mem_strdup(entry);
        AUTO_FREE char *open = mem_printf("{%s%s: ", others, key);
        if (text_has_head(entry, key, ':')) {
            continue;
        }
        json_t *schema = describe_inside(at, open, "}");
        if (json_object_size(schema) == 0 && others[0] == '\0') {
            json_decref(schema);
            schema = describe_dependent(at, key, trace.keys);
        }
        add_property(properties, key, schema);
    }
    return trace.has_all_keys;
}

static void add_map(struct position at, const char *first_key, json_t *schema)
{
    json_t *properties = json_object();
    at.outer_key = first_key;
    bool is_closed = add_keys(at, "", properties);
    /* The first key may decide which others there are, as `sampler` does. */
    const json_t *first = json_object_get(properties, first_key);
    AUTO_JSON json_t *words = json_copy(json_object_get(first, "examples"));
    if (words != NULL && json_object_get(first, "anyOf") == NULL) {
        json_push(words, json_string("a/b"));
    }
    for (size_t i = 0; i < json_array_size(words); i++) {
        AUTO_FREE char *entry = mem_printf("%s: %s, ", first_key,
                                           json_string_value(json_array_get(words, i)));
        is_closed |= add_keys(at, entry, properties);
    }
    json_put(schema, "properties", properties);
    json_put_bool(schema, "additionalProperties", !is_closed);
}

static json_t *describe(struct position at)
{
    AUTO_TRACE struct spec_trace map = probe(at, "{}");
    AUTO_TRACE struct spec_trace list = probe(at, "[x]");
    const char *first_key = json_object_iter_key(json_object_iter(map.keys));
    json_t *schema = json_object();
    bool is_unread =
        (map.types | list.types) == 0 && !map.is_refused && !list.is_refused;
    /* As for a pruner within a pruner. */
    bool is_recursive =
        first_key != NULL && !map.has_all_keys && strcmp(at.outer_key, first_key) == 0;
    if (is_unread || is_recursive || at.depth > DEPTH_MAX) {
        return schema;
    }
    json_t *types = json_array();
    json_put(schema, "type", types);
    bool is_custom = ((map.types | list.types) & SPEC_MAP) == 0;
    add_scalars(at, is_custom ? SPEC_NUMBER | SPEC_STRING : 0, schema, types);
    if (!list.is_refused || accepts(at, "[x, y]") || (is_custom && list.types == 0)
        || (list.types & SPEC_LIST) != 0) {
        json_push(types, json_string("array"));
        json_put(schema, "items", describe_inside(at, "[", "]"));
    }
    if (!map.is_refused || map.types == 0 || (map.types & SPEC_MAP) != 0) {
        json_push(types, json_string("object"));
        if (first_key != NULL && strcmp(first_key, "x") != 0) {
            add_map(at, first_key, schema);
        } else { /* the user chooses the keys */
            json_put(schema, "additionalProperties", describe_inside(at, "{x: ", "}"));
        }
    }
    return schema;
}

/* NOLINTEND(misc-no-recursion) */

json_t *spec_schema(const struct sampler_registry *samplers,
                    const struct pruner_registry *pruners)
{
    const struct position top = {
        .input = { .source = "", .samplers = samplers, .pruners = pruners },
        .before = "",
        .after = ""
    };
    json_t *schema =
        json_pack("{ssssss}", "$schema", "http://json-schema.org/draft-07/schema#",
                  "title", "winnow sweep file", "type", "object");
    add_map(top, "sweep", schema);
    return schema;
}
