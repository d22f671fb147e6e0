/* SPDX-License-Identifier: Apache-2.0 */
/* chars.c – names and words in a program's output, in any script. Pure.
 *
 * A rough table of non-ASCII symbols decides where a name begins and ends, because a
 * regular expression would be too slow. Whether a name can be stored is decided by
 * core/entry.h. */
#include "metrics/state/state.h"

#include "base/json.h"

/* Marks, symbols, spaces and pictures; in order. */
static const struct {
    uint32_t first, last;
} marks[] = { { 0x80, 0xA9 },       { 0xAB, 0xB4 },       { 0xB6, 0xB9 },
              { 0xBB, 0xBF },       { 0xD7, 0xD7 },       { 0xF7, 0xF7 },
              { 0x2000, 0x2BFF },   { 0x2E00, 0x2E7F },   { 0x3000, 0x3004 },
              { 0x3008, 0x3020 },   { 0x3030, 0x3030 },   { 0xE000, 0xF8FF },
              { 0xFE10, 0xFE6F },   { 0xFEFF, 0xFF0F },   { 0xFF1A, 0xFF20 },
              { 0xFF3B, 0xFF40 },   { 0xFF5B, 0xFF65 },   { 0xFFE0, 0xFFFF },
              { 0x1F000, 0x1FAFF }, { 0xE0000, 0x10FFFF } };

size_t metric_word_char(struct str text)
{
    size_t len = str_utf8_len(text);
    if (len <= 1) {
        return len == 1 && ascii_is_word(text.ptr[0]) ? 1 : 0;
    }
    uint32_t code = str_code_point(str_sub(text, 0, len));
    for (size_t i = 0; i < ARRAY_LEN(marks) && marks[i].first <= code; i++) {
        if (code <= marks[i].last) {
            return 0;
        }
    }
    return len;
}

char *metric_json_name(struct str quoted)
{
    AUTO_FREE char *list = mem_printf("[\"%.*s\"]", STR_ARG(quoted));
    AUTO_JSON json_t *said = NULL;
    if (json_parse(list, strlen(list), &said, NULL) != ERR_OK) {
        return NULL;
    }
    return mem_strdup(json_string_value(json_array_get(said, 0)));
}

bool metric_parse_value(struct str text, double *out)
{
    bool is_signed_nan = str_eq_nocase_c(text, "-nan") || str_eq_nocase_c(text, "+nan");
    return num_parse_f64_ext(is_signed_nan ? STR_LIT("nan") : text, out) == ERR_OK;
}

/* An apostrophe counts only inside a word: "constant's". */
static inline bool is_in_word(struct str text, size_t at)
{
    if (ascii_is_lower(text.ptr[at])) {
        return true;
    }
    if (text.ptr[at] == '\'') {
        return at > 0 && at + 1 < text.len && ascii_is_letter(text.ptr[at - 1])
               && ascii_is_letter(text.ptr[at + 1]);
    }
    return (unsigned char)text.ptr[at] < 0x80 && metric_is_name_char(text.ptr[at]);
}

bool next_word(struct str text, size_t *at, struct str *word_out)
{
    for (size_t i = *at; i < text.len; i++) {
        size_t begin = i;
        while (i < text.len && is_in_word(text, i)) {
            i++;
        }
        if (i > begin && ascii_is_letter(text.ptr[begin])) {
            *word_out = str_from_n(text.ptr + begin, i - begin);
            *at = i;
            return true;
        }
    }
    return false;
}

struct str trailing_word(struct str text)
{
    while (text.len > 0 && ascii_is_blank(text.ptr[text.len - 1])) {
        text.len--;
    }
    size_t begin = text.len;
    while (begin > 0 && is_in_word(text, begin - 1)) {
        begin--;
    }
    bool is_word = begin < text.len && ascii_is_letter(text.ptr[begin]);
    return is_word ? str_from_n(text.ptr + begin, text.len - begin) : STR_LIT("");
}

bool names_phase_or_step(struct str text)
{
    struct str word;
    for (size_t at = 0; next_word(text, &at, &word);) {
        enum word_kind kind = word_kind_of(word);
        if (kind == WORD_EPOCH || kind == WORD_BATCH
            || word_kind_phase(kind) != DATA_PHASE_NONE) {
            return true;
        }
    }
    return false;
}
