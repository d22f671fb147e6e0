/* SPDX-License-Identifier: Apache-2.0 */
/* program.c – runs a program with --help, and reads its source and the Python
 * modules that it imports. */
#include "project/infer/program.h"

#include <string.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "base/sys/command.h"
#include "base/sys/fsx.h"
#include "base/vec.h"
#include "project/infer/find.h"
#include "project/infer/help_text.h"
#include "project/infer/source.h"

/* Frameworks take long to import; a training takes longer. */
#define HELP_MS 30000
/* A program that trains instead of printing its help must not fill the disk. */
#define HELP_FILE_BYTES_MAX ((uint64_t)64 * 1024 * 1024)

static bool is_script(const char *word)
{
    return finds("\\.(?:py|R|r|sh|jl|pl|rb|js|jar|lua|m)$", str_from(word));
}

/* `java -cp . Train` */
static bool is_class(const char *word)
{
    char *AUTO_FREE made = mem_printf("%s.class", word);
    char *AUTO_FREE source = mem_printf("%s.java", word);
    return word[0] != '-' && (fsx_exists(made) || fsx_exists(source));
}

size_t program_len(char *const *words)
{
    for (size_t i = 0; words[i] != NULL; i++) {
        if (i > 0 && strcmp(words[i], "-m") == 0 && words[i + 1] != NULL) {
            return i + 2;
        }
        if (is_script(words[i]) || (i > 0 && is_class(words[i]))) {
            return i + 1;
        }
    }
    return 1;
}

enum err_code program_help(const struct program *program,
                           bool bare,
                           const char *word,
                           struct strbuf *out,
                           struct err *err)
{
    /* Requests wide output without colours, so that no line is wrapped or truncated. */
    static const char *const environment[] = { "COLUMNS=400",        "TERM=dumb",
                                               "NO_COLOR=1",         "FORCE_COLOR",
                                               "PYTHONUNBUFFERED=1", NULL };
    struct strbuf AUTO_STRBUF raw = STRBUF_INIT(HELP_BYTES_MAX);
    VEC(const char *) argv = { 0 };
    for (size_t i = 0; program->words[i] != NULL && (!bare || i < program->len); i++) {
        vec_push(&argv, program->words[i]);
    }
    vec_push(&argv, word);
    vec_push(&argv, NULL);
    const struct command command = { .argv = argv.ptr,
                                     .environment = environment,
                                     .timeout_ms = HELP_MS,
                                     .file_bytes_max = HELP_FILE_BYTES_MAX,
                                     .alone = true };
    enum err_code code = command_run(&command, &raw, err);
    if (code == ERR_NOTFOUND && strcmp(argv.ptr[0], "python") == 0) {
        argv.ptr[0] = "python3"; /* trials find it under both names too */
        code = command_run(&command, &raw, err);
    }
    vec_fini(&argv);
    help_clean(strbuf_str(&raw), out);
    return code;
}

/* ---- source ---- */

/* Returns false if the file is missing or binary. */
static bool add_file(const char *path, struct strbuf *out)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(SOURCE_BYTES_MAX / 4);
    struct stat found;
    if (stat(path, &found) != 0 || !S_ISREG(found.st_mode)
        || fsx_read_text(path, &text, NULL) != ERR_OK
        || memchr(strbuf_cstr(&text), '\0', text.len) != NULL) {
        return false;
    }
    help_clean(strbuf_str(&text), out);
    strbuf_addc(out, '\n');
    return true;
}

/* Adds a module such as "pkg.train" from a directory. */
static bool add_module(const char *directory, struct str name, struct strbuf *out)
{
    static const char *const ends[] = { ".py", "/__main__.py", "/__init__.py" };
    char *AUTO_FREE base = mem_printf("%s/%.*s", directory, STR_ARG(name));
    replace_char(base + strlen(directory), '.', '/');
    for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
        char *AUTO_FREE path = mem_printf("%s%s", base, ends[i]);
        if (add_file(path, out)) {
            return true;
        }
    }
    return false;
}

/* Adds the directly imported modules that are in the script's directory or the
 * current one. */
static void add_imports(const char *directory, struct strbuf *out)
{
    char *AUTO_FREE copy = mem_strndup(strbuf_cstr(out), out->len);
    struct str rest = str_from(copy);
    struct str line = { 0 };
    while (str_split_next(&rest, '\n', &line)) {
        struct pattern_match match;
        if ((str_starts(line, STR_LIT("from")) || str_starts(line, STR_LIT("import")))
            && find("^(?:from|import) +\\.?(?<name>[\\w.]+)", line, &match)
            && !add_module(directory, match.groups[0], out)
            && strcmp(directory, ".") != 0) {
            add_module(".", match.groups[0], out);
        }
    }
}

/* Adds the likely source file of a compiled program. */
static void add_compiled(const char *path, struct strbuf *out)
{
    static const char *const ends[] = { ".cpp", ".cc", ".cxx", ".c",
                                        ".rs",  ".go", ".java" };
    for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
        char *AUTO_FREE source = mem_printf("%s%s", path, ends[i]);
        if (add_file(source, out)) {
            return;
        }
    }
}

/* `python -m pkg.train` */
static bool is_module(const struct program *program)
{
    return program->len > 2 && strcmp(program->words[program->len - 2], "-m") == 0;
}

bool program_is_script(const struct program *program)
{
    return is_module(program) || is_script(program->words[program->len - 1]);
}

void program_source(const struct program *program, struct strbuf *out)
{
    const char *last = program->words[program->len - 1];
    bool module = is_module(program);
    const char *end = strrchr(last, module ? '.' : '/');
    char *AUTO_FREE directory =
        end == NULL ? mem_strdup(".") : mem_strndup(last, (size_t)(end - last));
    if (module && end != NULL) {
        replace_char(directory, '.', '/');
    }
    if (module) {
        add_module(".", str_from(last), out);
    } else if (!is_script(last)) {
        add_compiled(last, out);
    } else if (!add_file(last, out)) {
        return;
    }
    if (module || str_ends(str_from(last), STR_LIT(".py"))) {
        add_imports(directory, out);
    }
}
