/* SPDX-License-Identifier: Apache-2.0 */
/* spec_read.h – typed reading of YAML nodes for sweep files and MLproject files. An
 * error has the position, the value found and the value expected.
 *
 * Errors are collected and reading continues, so a section needs no checks between its
 * keys:
 *
 *     struct spec_map map = spec_map(item);
 *     spec_u32(spec_key(&map, "trials"), 1, TRIALS_MAX, &budget->trials);
 *     spec_duration(spec_key(&map, "time"), &budget->time_ms);
 *     spec_map_end(&map);
 *
 * The first error is the one reported. A function that returns bool returns true if the
 * value is present and valid, and otherwise leaves its output unchanged. An absent
 * value is not an error. */
#ifndef CORE_SPEC_SPEC_READ_H
#define CORE_SPEC_SPEC_READ_H

#include "base/base.h"
#include "base/yaml.h"
#include "core/value.h"

/* Errors in the order in which they are reported. Zeroed: none. */
#define SPEC_FAULTS_MAX 16
struct spec_faults {
    struct err list[SPEC_FAULTS_MAX]; /* the first ones */
    size_t len;                       /* of all, also of those that are not kept */
};

/* Returns the first error, or ERR_OK. */
enum err_code spec_faults_first(const struct spec_faults *faults, struct err *err);

struct spec_reader {
    const char *source; /* the file's name, for messages */
    struct str text;    /* its bytes, to find columns inside a scalar; may be empty */
    struct spec_faults *faults;
    bool is_request; /* a program's own choices, in which 2.5e5 is a float */
    const struct input_list *inputs; /* that templates may name; may be NULL */
    struct spec_trace *trace;        /* see spec_schema.h; may be NULL */
};

/* A value in the file, and what messages call it: "budget.trials". */
struct spec_item {
    const struct spec_reader *r;
    const struct yaml_node *node; /* NULL: not given */
    const char *in;               /* the map's name; NULL: it has none */
    const char *name;             /* NULL: the whole file */
};

static inline struct spec_item
spec_item(const struct spec_reader *r, const struct yaml_node *node, const char *name)
{
    return (struct spec_item){ .r = r, .node = node, .name = name };
}

/* Another node under the same name, such as an item of a list. */
static inline struct spec_item spec_at(struct spec_item item,
                                       const struct yaml_node *node)
{
    item.node = node;
    return item;
}

/* The value of a key of a map, which messages call by the key alone. */
struct spec_item spec_get(struct spec_item map, const char *key);

/* The value at a dotted path such as "run.retry.oom", or NULL. */
const struct yaml_node *spec_find(const struct yaml_node *root, const char *path);

/* Is there, and more than an empty value or `null`. */
bool spec_has_value(struct spec_item item);
/* Is this one word. */
bool spec_is(struct spec_item item, const char *word);

/* "budget.trials"; gives buf. */
const char *spec_name(struct spec_item item, char buf[ERR_MSG_SIZE]);
/* "'abc'", "a list", "a map" or "nothing", cut to fit. Gives buf. */
#define SPEC_DESCRIBE_SIZE 64
const char *spec_describe(const struct yaml_node *node, char buf[SPEC_DESCRIBE_SIZE]);

/* ---- faults; all of them give false ---- */

/* At the item, with ERR_INVALID. */
bool spec_fail(struct spec_item item, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* At byte `offset` of the scalar's text, as far as that can be found in the file; else
 * at the scalar. */
bool spec_fail_at(struct spec_item item, size_t offset, const char *msg);
/* Adds an error from other code, with or without a position. */
bool spec_fail_as(const struct spec_reader *r, const struct err *fault);
/* Unknown `kind` 'text', with the nearest candidate or all of them. */
bool spec_unknown(struct spec_item item,
                  const char *kind,
                  const char *const *candidates,
                  size_t candidates_len);

/* ---- maps ---- */

#define SPEC_KEYS_MAX   48
#define SPEC_NEEDED_MAX 8
struct spec_map {
    struct spec_item item; /* its node is NULL also when it is no map */
    bool plain;            /* messages call values by their keys alone; may be set */
    /* private */
    char name[ERR_MSG_SIZE];
    size_t faults_before;
    const char *keys[SPEC_KEYS_MAX]; /* that were asked for */
    size_t keys_len;
    struct {
        const char *key;
        size_t fault; /* which one says so */
    } missing[SPEC_NEEDED_MAX];
    size_t missing_len;
};

/* Other things than maps are a fault. */
struct spec_map spec_map(struct spec_item item);
/* Good as long as the struct spec_map. */
struct spec_item spec_key(struct spec_map *map, const char *key);
/* Reads a required key. `hint` ends the error message: "'name' is missing<hint>". */
struct spec_item spec_need(struct spec_map *map, const char *key, const char *hint);
/* Nothing was wrong since spec_map. */
bool spec_map_is_good(const struct spec_map *map);
/* Rejects keys that were not read. An unknown key is reported before the map's other
 * errors, since it may be the misspelling of a missing one. Returns spec_map_is_good.
 */
bool spec_map_end(struct spec_map *map);

/* The same for keys that are known beforehand: true when it is a map that has no
 * others. */
bool spec_known_keys(struct spec_item item, const char *const *keys, size_t keys_len);

/* ---- values ---- */

/* A list; its items are read with spec_at. */
bool spec_list(struct spec_item item, size_t len_max);
/* Text of a scalar that is not null; borrowed from the node. */
bool spec_text(struct spec_item item, const char **out);
/* A finite number. */
bool spec_f64(struct spec_item item, double *out);
bool spec_u32(struct spec_item item, uint32_t min, uint32_t max, uint32_t *out);
bool spec_bool(struct spec_item item, bool *out);
/* A size with a unit. */
void spec_size(struct spec_item item, uint64_t *bytes_out);
/* A duration with a unit, above 0. */
bool spec_duration(struct spec_item item, int64_t *ms_out);
/* A typed scalar: boolean, integer, finite float or string (borrowed from the node). */
bool spec_value(struct spec_item item, struct value *out);
/* What a parameter may be: such a scalar, null, or a list of them, whose text `list`
 * keeps. */
bool spec_choice(struct spec_item item, struct strbuf *list, struct value *out);
/* Appends a valid choice that is not a string as it was typed. A list stays JSON, so
 * items that JSON spells differently (True, 007, .5) get their canonical text. */
void spec_print_spelling(struct spec_item item, struct strbuf *out);
/* The index of one of the words; else `preset`. */
size_t spec_word(struct spec_item item,
                 const char *const *words,
                 size_t words_len,
                 size_t preset);

/* ---- what several sections have ---- */

struct pattern;
/* Compiles the scalar, which pattern_destroy frees. */
bool spec_pattern(struct spec_item item, struct pattern **out);
/* One of the parts between slashes is "..". */
bool spec_path_climbs(const char *path);

#endif
