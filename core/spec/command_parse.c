/* SPDX-License-Identifier: Apache-2.0 */
/* command_parse.c – the `command:` of a sweep file.
 * Owns the words while they are read. Knows strings, lists and brackets. Does not know
 * MLproject files. */
#include "core/spec/command.h"

#include "base/mem.h"
#include "core/spec/command_internal.h"
#include "core/spec/spec_read.h"

#include <string.h>

/* The words and where each stands, whichever way the command is written. */
struct command_source {
    struct spec_item item;
    struct split_words words;
};

static bool fail_word(const struct command_source *source, size_t word, const char *msg)
{
    struct spec_item item = source->item;
    return item.node->kind == YAML_SEQ
               ? spec_fail_at(spec_at(item, item.node->items[word]), 0, msg)
               : spec_fail_at(item, source->words.list.ptr[word].at, msg);
}

static bool read_list(struct command_source *source)
{
    struct spec_item item = source->item;
    bool good = spec_list(item, COMMAND_WORDS_MAX);
    for (size_t i = 0; good && i < item.node->len; i++) {
        const char *text = NULL;
        good = spec_text(spec_at(item, item.node->items[i]), &text);
        if (good) {
            split_words_add(&source->words, text, 0);
        }
    }
    return good;
}

static bool read_words(struct command_source *source)
{
    struct spec_item item = source->item;
    struct err problem = {};
    const char *text = NULL;
    size_t at = 0;
    if (item.node->kind == YAML_SEQ) {
        return read_list(source);
    }
    if (item.node->kind == YAML_MAP) {
        return spec_fail(
            item, "'%s' must be a string or a list of arguments, not a map", item.name);
    }
    if (!spec_text(item, &text)) {
        return false;
    }
    /* No shell sets the variable of `NAME=value program`. */
    size_t name_len = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
    if (name_len > 0 && text[name_len] == '=') {
        split_words_add(&source->words, "env", 0);
    }
    return split_command(str_from(text), &source->words, &at, &problem) == ERR_OK
           || spec_fail_at(item, at, problem.msg);
}

static void add_bracket(struct command_template *command, const char *text)
{
    struct word word = { .raw = mem_strdup(text), .group = -1, .bracket = true };
    vec_push(&command->words, word);
}

/* Words since the bracket `opened` must hold a parameter, or nothing could drop them.
 */
static bool group_has_param(const struct command_template *command, size_t opened)
{
    for (size_t i = opened; i < command->words.len; i++) {
        const struct word *word = &command->words.ptr[i];
        for (size_t k = 0; k < word->len; k++) {
            const struct piece *piece = &command->pieces.ptr[word->first + k];
            if (piece->param >= 0
                || piece->placeholder == PLACEHOLDER_LATEST_CHECKPOINT) {
                return true;
            }
        }
    }
    return false;
}

struct group_state {
    int32_t current; /* -1: outside */
    size_t opened;   /* index of the word '[' */
};

static bool take_word(const struct command_source *source,
                      const struct command_names *names,
                      size_t i,
                      struct command_template *command,
                      struct group_state *group)
{
    const char *text = source->words.list.ptr[i].text;
    if (strcmp(text, "[") == 0) {
        if (group->current >= 0) {
            return fail_word(source, i, "'[' inside '[': groups cannot be nested");
        }
        if (i == 0) {
            return fail_word(source, i, "the program's name cannot be optional");
        }
        *group = (struct group_state){ .current = command->groups++, .opened = i };
        add_bracket(command, text);
        return true;
    }
    if (strcmp(text, "]") == 0) {
        if (group->current < 0) {
            return fail_word(source, i, "unmatched ']'");
        }
        if (!group_has_param(command, group->opened)) {
            return fail_word(source, group->opened,
                             "this optional group contains no parameter; remove the "
                             "brackets, or quote them to pass them literally");
        }
        group->current = -1;
        add_bracket(command, text);
        return true;
    }
    struct err problem = {};
    return command_add_word(command, names, text, group->current, &problem) == ERR_OK
           || fail_word(source, i, problem.msg);
}

static bool build(const struct command_source *source,
                  const struct space *space,
                  struct command_template *command)
{
    const struct command_names names = { .space = space,
                                         .inputs = source->item.r->inputs };
    struct group_state group = { .current = -1 };
    if (source->words.list.len == 0) {
        return spec_fail(source->item, "'%s' is empty", source->item.name);
    }
    for (size_t i = 0; i < source->words.list.len; i++) {
        if (!take_word(source, &names, i, command, &group)) {
            return false;
        }
    }
    return group.current < 0 || fail_word(source, group.opened, "'[' is not closed");
}

struct command_template *command_parse(struct spec_item item, const struct space *space)
{
    struct command_source source = { .item = item };
    struct command_template *command = command_create();
    if (!read_words(&source) || !build(&source, space, command)) {
        command_destroy(command);
        command = NULL;
    }
    split_words_fini(&source.words);
    return command;
}
