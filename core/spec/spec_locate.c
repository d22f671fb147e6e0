/* SPDX-License-Identifier: Apache-2.0 */
/* spec_locate.c – finds the node at a message's position, and the one it came from. */
#include "core/spec/spec_locate.h"

#include "core/spec/spec_read.h"

const char *
spec_take_position(const char *message, const char *source, struct yaml_node *place)
{
    uint32_t *fields[] = { &place->line, &place->col };
    if (!text_has_head(message, source, ':')) {
        return message;
    }
    message += strlen(source) + 1;
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        size_t len = strspn(message, "0123456789");
        uint64_t number = 0;
        if (message[len] == ':'
            && num_parse_u64(str_from_n(message, len), &number) == ERR_OK) {
            *fields[i] = (uint32_t)number;
            message += len + 1;
        }
    }
    return message + strspn(message, " ");
}

static bool starts_by(const struct yaml_node *node, const struct yaml_node *place)
{
    return node->line != place->line ? node->line < place->line
                                     : node->col <= place->col;
}

/* The entry of `original` that corresponds to entry i of `written`, or its key. */
static const struct yaml_node *counterpart(const struct yaml_node *written,
                                           size_t i,
                                           const struct yaml_node *original,
                                           bool is_key)
{
    if (original == NULL || original->kind != written->kind) {
        return NULL;
    }
    size_t at =
        written->kind == YAML_MAP ? yaml_find(original, written->keys[i]->text) : i;
    return at >= original->len ? NULL
           : is_key            ? original->keys[at]
                               : original->items[at];
}

void spec_locate(const struct spec_origin *origin,
                 const char *text,
                 const char *source,
                 struct err *fault)
{
    AUTO_YAML struct yaml_node *root = NULL;
    struct yaml_node place = { .col = 1 };
    const char *message = spec_take_position(fault->msg, source, &place);
    IGNORE_ERR(yaml_parse(text, strlen(text), source, &root, NULL),
               "then root is NULL");
    /* Descend to the position, and follow the same path in both maps.
     * An error at the very start is about the whole file. */
    const struct yaml_node *written = place.line + place.col > 2 ? root : NULL;
    const struct yaml_node *own = origin->own;
    const struct yaml_node *shared = origin->shared;
    const struct yaml_node *found = origin->whole;
    while (written != NULL && written->len > 0) {
        struct yaml_node *const *starts =
            written->kind == YAML_MAP ? written->keys : written->items;
        size_t i = written->len;
        while (i > 0 && !starts_by(starts[i - 1], &place)) {
            i--;
        }
        if (i-- == 0) {
            break;
        }
        bool is_key = !starts_by(written->items[i], &place);
        own = counterpart(written, i, own, is_key);
        shared = counterpart(written, i, shared, is_key);
        found = own != NULL ? own : shared != NULL ? shared : found;
        written = is_key ? NULL : written->items[i];
    }
    size_t offset = 0;
    if (written != NULL && written->kind == YAML_SCALAR && found->kind == YAML_SCALAR
        && place.col > written->col) {
        size_t chars = place.col - written->col - (written->quoted ? 1 : 0);
        offset = str_head(str_from(found->text), chars).len;
    }
    AUTO_FREE char *located = mem_printf("%s%s", origin->prefix, message);
    struct spec_faults faults = { .len = 0 };
    const struct spec_reader r = { .source = origin->source,
                                   .text = str_from(origin->text),
                                   .faults = &faults };
    if (offset > 0) {
        spec_fail_at(spec_item(&r, found, NULL), offset, located);
    } else {
        spec_fail(spec_item(&r, found, NULL), "%s", located);
    }
    *fault = faults.list[0];
}
