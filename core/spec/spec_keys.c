/* SPDX-License-Identifier: Apache-2.0 */
/* spec_keys.c – reads, prints and lists the keys of spec_keys.def. */
#include "core/spec/spec_keys.h"

#include <inttypes.h>

#include "core/spec/input_spec.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_sections.h"
#include "core/spec/spec_space.h"
#include "core/spec/table_options.h"

enum key_type {
    TYPE_CUSTOM,   /* only the key's functions */
    TYPE_U32,      /* unset when it is below `min` */
    TYPE_DURATION, /* unset when it is 0 */
    TYPE_SIZE,
    TYPE_MAP,   /* of the rows below its name */
    TYPE_BLOCK, /* a top-level map that is printed with one key per line */
};

/* Keys of one map are read in three rounds, since some depend on others. */
enum key_order {
    EARLY = -1,
    IN_TURN,
    LATE
};

struct key {
    const char *name;
    unsigned flags;
    enum key_order order;
    enum key_type type;
    size_t offset; /* of a plain type's field in struct sweep_spec */
    uint32_t min, max;
    int64_t preset;    /* the default of a plain type */
    const char *unset; /* a word that means the same as leaving the key out */
    const char *fixed; /* why it cannot be edited; NULL: it can */
    /* Both run after the type's reader, even if the key is absent. */
    spec_read_fn *read;
    spec_read_in_fn *read_in;
    spec_print_fn *print;       /* the value; nothing if it is unset */
    spec_print_fn *print_lines; /* at the top level: whole lines, with their keys */
};

/* ---- sections whose readers have other arguments ---- */

static void read_inputs(struct spec_item item, struct sweep_spec *spec)
{
    spec_read_inputs(item, &spec->inputs);
}

static void read_files(const struct spec_context *in, struct sweep_spec *spec)
{
    spec_read_files(in->map, spec);
}

static void read_config(const struct spec_context *in, struct sweep_spec *spec)
{
    spec_read_config(in->map->item, spec);
}

static void read_objectives(const struct spec_context *in, struct sweep_spec *spec)
{
    spec_read_objectives(in->map, spec);
}

static void read_space(const struct spec_context *in, struct sweep_spec *spec)
{
    if (!spec->once) {
        spec_need(in->map, "space", ", such as 'space: {lr: {float: [0.001, 1]}}'");
    }
    spec->space = spec_read_space(in->item, in->map);
}

static void read_search(const struct spec_context *in, struct sweep_spec *spec)
{
    spec_read_search(in->item, in->input->samplers, spec);
}

static void read_stop(const struct spec_context *in, struct sweep_spec *spec)
{
    spec_read_stop(in->item, in->input->pruners, spec);
}

static void check_promotion(const struct spec_context *in, struct sweep_spec *spec)
{
    if (spec_map_is_good(in->map)) {
        spec_check_promotion(spec_key(in->map, "stop"), spec);
    }
}

static void read_metrics(struct spec_item item, struct sweep_spec *spec)
{
    spec_read_metrics(item, spec);
    spec_expand_metric_paths(item, spec);
}

/* ---- the table ---- */

/* A field of another type does not compile. */
/* NOLINTBEGIN(bugprone-macro-parentheses): a type and a member */
#define FIELD(c_type, field)                                                           \
    _Generic(((struct sweep_spec *)NULL)->field, c_type                                \
             : offsetof(struct sweep_spec, field))
/* NOLINTEND(bugprone-macro-parentheses) */
#define U32(field, low, high)                                                          \
    .type = TYPE_U32, .offset = FIELD(uint32_t, field), .min = (low), .max = (high)
#define DURATION(field)        .type = TYPE_DURATION, .offset = FIELD(int64_t, field)
#define SIZE(field)            .type = TYPE_SIZE, .offset = FIELD(uint64_t, field)
#define VALUE(reader, printer) .read = (reader), .print = (printer)
#define LINES(reader, printer) .read = (reader), .print_lines = (printer)
#define KEY(dotted, ...)       { .name = (dotted), .flags = __VA_ARGS__ },

static const struct key keys[] = {
#include "core/spec/spec_keys.def"
};
static_assert(ARRAY_LEN(keys) + 2 <= SPEC_KEY_ROWS_MAX, "a workflow adds two keys");

struct spec_key_names spec_keys_with(unsigned flags)
{
    struct spec_key_names names = { .len = 0 };
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        if ((keys[i].flags & flags) != 0) {
            names.ptr[names.len++] = keys[i].name;
        }
    }
    return names;
}

struct spec_change spec_key_change(struct str name)
{
    unsigned flags = 0;
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        struct str row = str_from(keys[i].name);
        if (!str_starts(name, row)
            || (name.len > row.len && strchr(". ", name.ptr[row.len]) == NULL)) {
            continue;
        }
        if (keys[i].fixed != NULL) {
            return (struct spec_change){ CHANGE_FIXED, keys[i].name, keys[i].fixed };
        }
        /* A key that only affects operation may be inside one of the program. */
        flags &= (keys[i].flags & KEY_RESUMES) != 0 ? ~(unsigned)KEY_PROGRAM : ~0u;
        flags |= keys[i].flags;
    }
    return (struct spec_change){ .kind = (flags & KEY_PROGRAM) != 0   ? CHANGE_PROGRAM
                                         : (flags & KEY_BUDGET) != 0  ? CHANGE_BUDGET
                                         : (flags & KEY_RESUMES) != 0 ? CHANGE_OPERATION
                                         : (flags & KEY_REPEATS) != 0 ? CHANGE_REPEATS
                                                                      : CHANGE_SEARCH };
}

/* The keys of one map, with the last parts of their names. */
struct members {
    const struct key *keys[SPEC_KEY_ROWS_MAX];
    const char *names[SPEC_KEY_ROWS_MAX];
    size_t len;
};

/* "" is the file. */
static struct members members_of(const char *map)
{
    struct members members = { .len = 0 };
    size_t map_len = strlen(map);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const char *name = keys[i].name;
        const char *dot = strrchr(name, '.');
        size_t len = dot != NULL ? (size_t)(dot - name) : 0;
        if (len == map_len && strncmp(name, map, len) == 0) {
            members.keys[members.len] = &keys[i];
            members.names[members.len++] = dot != NULL ? dot + 1 : name;
        }
    }
    return members;
}

/* NOLINTBEGIN(misc-no-recursion): only as deep as the names in the table */

/* ---- reading ---- */

static void
read_key(const struct key *key, struct spec_context in, struct sweep_spec *spec)
{
    void *field = (char *)spec + key->offset;
    if (key->unset != NULL && spec_is(in.item, key->unset)) {
        in.item.node = NULL;
    }
    switch (key->type) {
    case TYPE_U32:
        *(uint32_t *)field = (uint32_t)key->preset;
        spec_u32(in.item, key->min, key->max, field);
        break;
    case TYPE_DURATION:
        *(int64_t *)field = key->preset;
        spec_duration(in.item, field);
        break;
    case TYPE_SIZE:
        *(uint64_t *)field = (uint64_t)key->preset;
        spec_size(in.item, field);
        break;
    case TYPE_MAP:
    case TYPE_BLOCK: {
        struct spec_map map = spec_map(in.item);
        spec_read_keys(&map, key->name, in.input, spec);
        spec_map_end(&map);
        break;
    }
    case TYPE_CUSTOM:
        break;
    }
    if (key->read != NULL) {
        key->read(in.item, spec);
    }
    if (key->read_in != NULL) {
        key->read_in(&in, spec);
    }
}

void spec_read_keys(struct spec_map *map,
                    const char *name,
                    const struct sweep_spec_input *input,
                    struct sweep_spec *spec)
{
    const struct members members = members_of(name);
    /* Errors list the known keys in the order in which they were first asked for. */
    for (size_t i = 0; i < members.len; i++) {
        if ((members.keys[i]->flags & KEY_RARE) == 0) {
            spec_key(map, members.names[i]);
        }
    }
    for (int order = EARLY; order <= LATE; order++) {
        for (size_t i = 0; i < members.len; i++) {
            if (members.keys[i]->order == order) {
                struct spec_context in = { spec_key(map, members.names[i]), map,
                                           input };
                read_key(members.keys[i], in, spec);
            }
        }
    }
}

/* ---- printing ---- */

/* The text around the keys of a map. */
struct layout {
    const char *open, *between, *after_each, *close;
};

static void print_map(const char *name,
                      struct layout layout,
                      const struct sweep_spec *spec,
                      struct strbuf *out);

static void
print_value(const struct key *key, const struct sweep_spec *spec, struct strbuf *out)
{
    const void *field = (const char *)spec + key->offset;
    char text[NUM_TEXT_SIZE];
    switch (key->type) {
    case TYPE_U32:
        if (*(const uint32_t *)field >= key->min) {
            strbuf_addf(out, "%" PRIu32, *(const uint32_t *)field);
        }
        break;
    case TYPE_DURATION:
        if (*(const int64_t *)field != 0) {
            strbuf_add(out, text,
                       num_format_duration_ms(*(const int64_t *)field, text));
        }
        break;
    case TYPE_SIZE:
        strbuf_add(out, text, num_format_size_bytes(*(const uint64_t *)field, text));
        break;
    case TYPE_MAP:
        print_map(key->name, (struct layout){ "{", ", ", "", "}" }, spec, out);
        break;
    case TYPE_BLOCK:
        print_map(key->name, (struct layout){ "\n  ", "\n  ", "", "" }, spec, out);
        break;
    case TYPE_CUSTOM:
        if (key->print != NULL) {
            key->print(spec, out);
        }
        break;
    }
}

static void print_map(const char *name,
                      struct layout layout,
                      const struct sweep_spec *spec,
                      struct strbuf *out)
{
    const struct members members = members_of(name);
    AUTO_STRBUF struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
    const char *separator = "";
    strbuf_adds(out, layout.open);
    for (size_t i = 0; i < members.len; i++) {
        const struct key *key = members.keys[i];
        strbuf_reset(&value);
        print_value(key, spec, &value);
        const char *text = value.len > 0 ? strbuf_cstr(&value) : key->unset;
        if (text != NULL) {
            strbuf_addf(out, "%s%s:%s%s%s", separator, members.names[i],
                        key->type == TYPE_BLOCK ? "" : " ", text, layout.after_each);
            separator = layout.between;
        } else if (key->print_lines != NULL) {
            key->print_lines(spec, out);
        }
    }
    strbuf_adds(out, layout.close);
}

/* NOLINTEND(misc-no-recursion) */

void sweep_spec_print(const struct sweep_spec *spec, struct strbuf *out)
{
    print_map("", (struct layout){ "", "", "\n", "" }, spec, out);
}
