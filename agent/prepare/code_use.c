/* SPDX-License-Identifier: Apache-2.0 */
/* code_use.c – collects the words of used files, and looks up those of paths. */
#include "agent/prepare/code_use.h"

#include <ctype.h>

#include "package/rules/file_rules.h"

/* Removes the next run of letters from the text. Returns its hash, or 0 at the end. */
static uint64_t take_word(struct str *text)
{
    size_t start = 0;
    while (start < text->len && !isalpha((unsigned char)text->ptr[start])) {
        start++;
    }
    size_t end = start;
    uint64_t hash = 0;
    for (; end < text->len && isalpha((unsigned char)text->ptr[end]); end++) {
        hash = hash * 131 + (uint64_t)tolower((unsigned char)text->ptr[end]);
    }
    *text = (struct str){ text->ptr + end, text->len - end };
    return hash;
}

void code_use_add_text(struct code_use *use, struct str text)
{
    for (uint64_t word = take_word(&text); word != 0; word = take_word(&text)) {
        map_u64_set(&use->words, word, use);
    }
}

static bool has_words(const struct code_use *use, const char *from, const char *to)
{
    struct str name = { from, (size_t)(to - from) };
    uint64_t word = take_word(&name);
    while (word != 0 && map_u64_has(&use->words, word)) {
        word = take_word(&name);
    }
    return word == 0;
}

bool code_use_has_sweep(const struct code_use *use, const char *sweep_text)
{
    return map_u64_has(&use->sweeps, str_hash64(str_from(sweep_text)));
}

void code_use_add_sweep(struct code_use *use,
                        const char *sweep_text,
                        const code_paths *paths)
{
    bool names_script = false;
    for (size_t i = 0; i < paths->len && !names_script; i++) {
        names_script = file_is_script(paths->ptr[i])
                       && strstr(sweep_text, text_base_name(paths->ptr[i])) != NULL;
    }
    use->has_unknown_start |= !names_script;
    map_u64_set(&use->sweeps, str_hash64(str_from(sweep_text)), use);
    code_use_add_text(use, str_from(sweep_text));
}

bool code_use_covers(const struct code_use *use, const char *path)
{
    const char *name = text_base_name(path);
    if (file_is_text_input(path)) {
        return has_words(use, path, path + strlen(path));
    }
    /* A package may load all modules in its directory. */
    return use->has_unknown_start || !file_is_script(path)
           || has_words(use, name, strrchr(name, '.'))
           || (name != path && has_words(use, path, name));
}

void code_use_fini(struct code_use *use)
{
    map_u64_fini(&use->words);
    map_u64_fini(&use->sweeps);
}
