/* SPDX-License-Identifier: Apache-2.0 */
/* shape_learn.c – records the shape of a line: its fixed text, and the position and
 * name of each number. Pure.
 *
 * A program prints the same few lines many times, so shape_match.c can skip tokenizing
 * and naming for most of them. */
#include "metrics/name/name.h"

#include <string.h>

#include "base/ascii.h"

void shape_begin(struct metric_names *names, struct str line)
{
    names->learned.len = 0;
    names->learned.section_before = names->section;
    names->learning = line.len < SHAPE_BYTES_MAX / 2 && !names->shapeless;
}

void shape_add(struct metric_names *names, struct str number, struct shape_slot slot)
{
    struct line_shape *learned = &names->learned;
    if (number.len == 0 || learned->len == SHAPE_SLOTS_MAX) {
        names->learning = false;
        return;
    }
    slot.text = number.ptr;
    slot.len = number.len;
    size_t at = learned->len++;
    for (; at > 0 && learned->slots[at - 1].text > number.ptr; at--) {
        learned->slots[at] = learned->slots[at - 1];
    }
    learned->slots[at] = slot;
    bool is_pair = slot.kind == SLOT_POINT || slot.kind == SLOT_STEP;
    names->learning &= !is_pair || at + 1 == learned->len; /* in the line's order */
}

/* Whether a word that begins at `at` is a number, maybe with its unit: what it says may
 * change. Digits within a name may not. */
static bool is_number_word(struct str line, size_t at)
{
    for (size_t i = at; i < line.len && metric_is_name_char(line.ptr[i]); i++) {
        if ((unsigned char)line.ptr[i] >= 0x80) {
            return false;
        }
    }
    return !ascii_starts_name(line.ptr[at]) && line.ptr[at] != '@';
}

/* The number at `at` was none, but with other digits it might be: "loss=12,34.5". Of
 * "12:33:44,123" it never is. */
static bool might_be_value(struct str line, size_t at)
{
    size_t marks = 0;
    size_t begin = at;
    for (size_t i = at; i < line.len && strchr("+-0123456789.,", line.ptr[i]); i++) {
        marks += line.ptr[i] == ',' ? 2u : line.ptr[i] == '.';
    }
    while (begin > 0 && strchr(" \t+-'[", line.ptr[begin - 1]) != NULL) {
        begin--;
    }
    bool behind = begin > 0 && strchr("=:(", line.ptr[begin - 1]) != NULL;
    bool clock = behind && begin > 1 && ascii_is_digit(line.ptr[begin - 2]);
    return !clock && (behind || marks > 1);
}

/* Digits between the slots that are there. */
static void add_digits(struct metric_names *names, struct str line)
{
    const struct line_shape *learned = &names->learned;
    size_t next = 0;  /* of its slots */
    bool free = true; /* digits of this word may change */
    for (size_t at = 0; at < line.len && names->learning;) {
        if (next < learned->len && learned->slots[next].text == line.ptr + at) {
            at += learned->slots[next++].len;
            free = true;
            continue;
        }
        if (at == 0 || !metric_is_name_char(line.ptr[at - 1])) {
            free = is_number_word(line, at);
            names->learning &= strchr("+-.0123456789", line.ptr[at]) == NULL
                               || !might_be_value(line, at);
        }
        size_t end = at;
        while (end < line.len && ascii_is_digit(line.ptr[end])) {
            end++;
        }
        if (end > at && free) {
            shape_add(names, str_sub(line, at, end - at),
                      (struct shape_slot){ .kind = SLOT_ANY });
            next++;
        }
        at = end > at ? end : at + 1;
    }
}

void shape_learn(struct metric_names *names, struct str line)
{
    if (!names->learning) {
        return;
    }
    add_digits(names, line);
    if (!names->learning) {
        return;
    }
    struct line_shape *shape = &names->shapes[names->shapes_next];
    names->shapes_next = (names->shapes_next + 1) % SHAPES_MAX;
    names->shapes_len += names->shapes_len < SHAPES_MAX ? 1u : 0u;
    memcpy(shape->text, line.ptr, line.len);
    shape->text_len = line.len;
    shape->meant = names->meant;
    shape->printed = names->learned.printed;
    shape->layout = names->learned.layout;
    shape->section_before = names->learned.section_before;
    shape->section_after = names->section;
    shape->len = names->learned.len;
    shape->has_pairs = false;
    for (size_t i = 0; i < shape->len; i++) {
        struct shape_slot slot = names->learned.slots[i];
        slot.at = (size_t)(slot.text - line.ptr);
        shape->has_pairs |= slot.kind != SLOT_ANY;
        if (slot.name.len > 0) {
            slot.name.ptr = shape->text + (slot.name.ptr - line.ptr);
        }
        shape->slots[i] = slot;
    }
}
