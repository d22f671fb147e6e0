/* SPDX-License-Identifier: Apache-2.0 */
/* output_guess.c – scans output backwards for a metric's name, and builds a pattern
 * from that line. */
#include "core/output_guess.h"

#include <ctype.h>
#include <string.h>

#include "base/ascii.h"
#include "base/limits.h"
#include "base/mem.h"

static bool is_word_char(char c)
{
    return isalnum((unsigned char)c) || (unsigned char)c >= 0x80;
}

/* Where the word begins in the line, in any case; line.len: it is not there. */
size_t output_word(struct str line, struct str word)
{
    for (size_t at = 0; at + word.len <= line.len; at++) {
        size_t i = 0;
        while (i < word.len
               && ascii_lower(line.ptr[at + i]) == ascii_lower(word.ptr[i])) {
            i++;
        }
        if (i == word.len && (at == 0 || !is_word_char(line.ptr[at - 1]))) {
            return at;
        }
    }
    return line.len;
}

/* "accuracy" of "val/accuracy". */
struct str output_last_word(const char *name)
{
    struct str word = str_from(name);
    while (word.len > 0 && !is_word_char(word.ptr[word.len - 1])) {
        word.len--;
    }
    size_t begin = word.len;
    while (begin > 0 && is_word_char(word.ptr[begin - 1])) {
        begin--;
    }
    return str_sub(word, begin, word.len);
}

/* The line before `from` that is not a line of winnow's; false: there is none. */
bool output_line_before(struct str output, size_t *from, struct str *line_out)
{
    size_t end = *from;
    while (end > 0 && (output.ptr[end - 1] == '\n' || output.ptr[end - 1] == '\r')) {
        end--;
    }
    size_t begin = end;
    while (begin > 0 && output.ptr[begin - 1] != '\n'
           && output.ptr[begin - 1] != '\r') {
        begin--;
    }
    *from = begin;
    *line_out = str_sub(output, begin, end - begin);
    return end > 0;
}

bool output_is_winnows(struct str line)
{
    return str_starts(line, STR_LIT("winnow: "));
}

/* A pattern for the text, in YAML's single quotes: other numbers may stand there, and
 * any number of blanks. */
static void add_literal(struct str text, struct strbuf *out)
{
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (c == '\'') {
            strbuf_adds(out, "''");
        } else if (c == ' ' || c == '\t') {
            bool follows = i > 0 && (text.ptr[i - 1] == ' ' || text.ptr[i - 1] == '\t');
            strbuf_adds(out, follows ? "" : "\\s+");
        } else {
            strbuf_adds(out, strchr("\\^$.[]|()?*+{}", c) != NULL ? "\\" : "");
            strbuf_addc(out, c);
        }
    }
}

/* As the name of a group: letters, digits and '_'. */
static void add_group(const char *metric, struct strbuf *out)
{
    strbuf_adds(out, isdigit((unsigned char)metric[0]) ? "_" : "");
    for (const char *at = metric; *at != '\0'; at++) {
        bool fits = (unsigned char)*at < 0x80 && isalnum((unsigned char)*at);
        strbuf_add(out, fits ? at : "_", 1);
    }
}

bool output_guess(const char *metric,
                  struct str output,
                  struct str *line_out,
                  struct strbuf *source)
{
    struct str word = output_last_word(metric);
    struct str line;
    size_t end = output.len;
    while (word.len > 0 && output_line_before(output, &end, &line)) {
        size_t begin = output_is_winnows(line) ? line.len : output_word(line, word);
        size_t number = begin;
        while (number < line.len && !isdigit((unsigned char)line.ptr[number])) {
            number++;
        }
        if (number == line.len) {
            continue;
        }
        size_t sign = number > begin + word.len && line.ptr[number - 1] == '-' ? 1 : 0;
        strbuf_adds(source, "{pattern: '");
        add_literal(str_sub(line, begin, number - sign - begin), source);
        strbuf_adds(source, "(?<");
        add_group(metric, source);
        strbuf_adds(source, ">[-+0-9.eE]+)'}");
        *line_out = line;
        return true;
    }
    return false;
}

/* The last remark on something that was not read; false: there is none. */
static bool find_remark(struct str output, struct str *line_out)
{
    size_t end = output.len;
    while (output_line_before(output, &end, line_out)) {
        if (output_is_winnows(*line_out)
            && str_find(*line_out, STR_LIT(" is not read")) < line_out->len) {
            return true;
        }
    }
    return false;
}

char *output_advice(const char *metric, struct str output)
{
    AUTO_STRBUF struct strbuf source = STRBUF_INIT(YAML_BYTES_MAX);
    struct str line;
    if (find_remark(output, &line)) {
        size_t begin = strlen("winnow: ");
        return mem_printf("%.*s", STR_ARG(str_sub(line, begin, line.len - begin)));
    }
    return metric != NULL && output_guess(metric, output, &line, &source)
               ? mem_printf("'%.*s' looks like it: write `metrics: [output, %s]`",
                            STR_ARG(line), strbuf_cstr(&source))
               : NULL;
}
