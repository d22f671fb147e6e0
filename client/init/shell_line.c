/* SPDX-License-Identifier: Apache-2.0 */
/* shell_line.c – splits off what surrounds the program in the user's command, and
 * writes it back around the drafted command. */
#include "client/init/internal.h"

#include "base/sys/fsx.h"
#include "core/spec/command_internal.h"

/* A comment, a redirection, an operator or a word. The shell never sees a choice(). */
#define WORD                                                                           \
    "(?:\\bchoice\\([^()\\s]*\\)|"                                                     \
    "'[^']*'|\"(?:[^\"\\\\]|\\\\.)*\"|\\$\\([^()]*\\)|`[^`]*`|\\\\.|[^\\s;&|<>()])"    \
    "+"
#define TOKEN "(?s)\\\\\\n|#[^\\n]*|\\d*[<>]+&? *" WORD "|[;&|()\\n]|(?<word>" WORD ")"

size_t shell_line_index(char *const *words)
{
    enum shell_next next = SHELL_NEXT_ANY;
    for (size_t i = 0; words[i] != NULL; i++) {
        if (next == SHELL_NEXT_TEXT && words[i][0] != '-') {
            return i;
        }
        next = shell_next(next, words[i]);
    }
    return 0;
}

/* Adds the leading `[env] NAME=VALUE…` to the environment, and returns the rest. */
static char *const *read_assignments(struct shell_line *line, char *const *words)
{
    char *const *first = words + (strcmp(text_base_name(words[0]), "env") == 0);
    char *const *rest = first;
    while (*rest != NULL && finds("^[A-Za-z_]\\w*=", str_from(*rest))) {
        rest++;
    }
    if (*rest == NULL || (*rest)[0] == '-') {
        return words;
    }
    for (; first < rest; first++) {
        vec_push(&line->environment, *first);
    }
    return rest;
}

/* Removes a word's quotes, unless the shell would expand it. */
static char *read_word(struct draft *draft, struct shell_line *line, struct str word)
{
    CLEANUP(split_words_fini) struct split_words split = {};
    struct err ignored = {};
    size_t at = 0;
    if (finds("^[\\w./=-]*choice\\([^$`]*\\)$", word)) {
        return unconst(draft_keep(draft, "%.*s", STR_ARG(word)));
    }
    if (!finds("^(?:'[^']*'|\"[^\"$`]*\"|\\\\.|[^'\"$`*?[{~])*$", word)
        || split_command(word, &split, &at, &ignored) != ERR_OK
        || split.list.len != 1) {
        vec_push(&line->expanded, draft_keep(draft, "%.*s", STR_ARG(word)));
        return unconst(line->expanded.ptr[line->expanded.len - 1]);
    }
    return unconst(draft_keep(draft, "%s", split.list.ptr[0].text));
}

bool shell_line_next(struct draft *draft,
                     struct shell_line *line,
                     struct str text,
                     size_t from)
{
    struct pattern *AUTO_COMPILED token = find_compile(TOKEN);
    struct pattern_match match = { .end = from };
    vec_reset(&line->parsed);
    vec_reset(&line->expanded);
    while (find_next(token, text, &match)) {
        if (match.groups[0].ptr != NULL) {
            if (line->parsed.len == 0) {
                line->before = str_sub(text, 0, (size_t)(match.whole.ptr - text.ptr));
            }
            line->after = str_sub(text, match.end, SIZE_MAX);
            vec_push(&line->parsed, read_word(draft, line, match.whole));
        } else if (line->parsed.len > 0 && match.whole.ptr[0] != '\\') {
            break;
        }
    }
    vec_push(&line->parsed, NULL);
    return line->parsed.len > 1;
}

static bool starts_python(char *const *words)
{
    size_t len = program_len(words);
    for (size_t i = 0; i + 1 < len; i++) {
        if (python_is_interpreter(words[i])) {
            return true;
        }
    }
    return script_is_file(words[0]);
}

static bool has_range(char *const *words)
{
    for (; *words != NULL; words++) {
        AUTO_RANGE_TEXT struct range_text range =
            range_text_parse(command_range_in(str_from(*words)));
        if (range.kind == RANGE_INTERVAL || range.kind == RANGE_CHOICE) {
            return true;
        }
    }
    return false;
}

/* After `cd`, the program's files would be looked for in the wrong directory. */
static bool
find_program(struct draft *draft, struct shell_line *line, struct str text, size_t skip)
{
    for (size_t from = 0; shell_line_next(draft, line, text, from)
                          && strcmp(line->parsed.ptr[0], "cd") != 0;
         from = text.len - line->after.len) {
        if ((starts_python(line->parsed.ptr) || has_range(line->parsed.ptr))
            && skip-- == 0) {
            return true;
        }
    }
    return false;
}

static bool is_only_command(const struct shell_line *line)
{
    const char *idle = "\\A(?:\\s|#[^\\n]*+|set -[eux]+\\n)*+\\z";
    return line->expanded.len == 0 && finds(idle, line->before)
           && finds(idle, line->after);
}

/* The text of `sh FILE` or `FILE.sh` without arguments; otherwise empty. */
static struct str read_script(struct draft *draft, char *const *words)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    words += shell_next(SHELL_NEXT_ANY, words[0]) == SHELL_NEXT_OPTION;
    bool found = words[0] != NULL && words[1] == NULL
                 && str_ends(str_from(words[0]), STR_LIT(".sh"))
                 && fsx_read_text(words[0], &text, NULL) == ERR_OK;
    return str_from(found ? draft_keep(draft, "%s", strbuf_cstr(&text)) : "");
}

bool shell_line_split(struct draft *draft,
                      char *const *command,
                      size_t skip,
                      struct shell_line *line)
{
    bool is_quoted = command[1] == NULL && strpbrk(command[0], " \n") != NULL
                     && !fsx_exists(command[0]);
    char *const *words = is_quoted ? command : read_assignments(line, command);
    size_t at = shell_line_index(words);
    bool is_script = !is_quoted && at == 0;
    line->words = words;
    line->outer_len = line->environment.len;
    if (!find_program(draft, line,
                      is_script ? read_script(draft, words) : str_from(words[at]), skip)
        || (at > 0 && words[at + 1] != NULL) || (is_script && !is_only_command(line))) {
        return false;
    }
    line->is_from_script = is_script;
    line->words = read_assignments(line, line->parsed.ptr);
    if (at == 0 && is_only_command(line)) {
        line->outer_len = line->environment.len;
        return true;
    }
    for (size_t i = 0; i < (is_quoted ? 2 : at); i++) {
        vec_push(&line->shell, !is_quoted ? words[i] : i == 0 ? "sh" : "-c");
    }
    return true;
}

/* ---- writing ---- */

/* Those that precede the shell. */
static void add_assignments(const struct shell_line *line, struct draft *draft)
{
    if (line->outer_len > 0) {
        draft_add_word(draft, STR_LIT("env"));
    }
    for (size_t i = 0; i < line->outer_len; i++) {
        shell_line_add_word(line, draft, line->environment.ptr[i]);
    }
}

/* A single brace would begin a placeholder. */
static void add_literal(struct str text, struct strbuf *out)
{
    for (size_t i = 0; i < text.len; i++) {
        strbuf_addc(out, text.ptr[i]);
        if (text.ptr[i] == '{' || text.ptr[i] == '}') {
            strbuf_addc(out, text.ptr[i]);
        }
    }
}

void shell_line_add_word(const struct shell_line *line,
                         struct draft *draft,
                         const char *word)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    if (line->shell.len > 0
        && text_is_one_of(word, line->expanded.ptr, line->expanded.len)) {
        add_literal(str_from(word), &text);
        draft_add_template(draft, strbuf_cstr(&text));
    } else if (text_is_one_of(word, line->patterns.ptr, line->patterns.len)) {
        draft_add_pattern(draft, word);
    } else {
        draft_add_word(draft, str_from(word));
    }
}

void shell_line_begin(const struct shell_line *line, struct draft *draft)
{
    if (line->shell.len == 0) {
        add_assignments(line, draft);
    } else if (line->environment.len > line->outer_len) {
        draft_add_word(draft, STR_LIT("env"));
        for (size_t i = line->outer_len; i < line->environment.len; i++) {
            shell_line_add_word(line, draft, line->environment.ptr[i]);
        }
    }
}

void shell_line_end(const struct shell_line *line, struct draft *draft)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    if (line->shell.len == 0) {
        return;
    }
    add_literal(line->before, &text);
    for (size_t i = 0; i < draft->words.len; i++) {
        strbuf_addf(&text, "%s%s", i > 0 ? " " : "", draft->words.ptr[i]);
    }
    add_literal(line->after, &text);
    vec_reset(&draft->words);
    add_assignments(line, draft);
    for (size_t i = 0; i < line->shell.len; i++) {
        draft_add_word(draft, str_from(line->shell.ptr[i]));
    }
    draft_add_pattern(draft, strbuf_cstr(&text));
}

void shell_line_fini(struct shell_line *line)
{
    vec_fini(&line->environment);
    vec_fini(&line->shell);
    vec_fini(&line->parsed);
    vec_fini(&line->expanded);
    vec_fini(&line->patterns);
}
