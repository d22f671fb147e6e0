/* SPDX-License-Identifier: Apache-2.0 */
/* program.c – runs a program with --help, and reads its source and the Python
 * modules that it imports. */
#include "client/init/init.h"

#include <sys/stat.h>

#include "agent/prepare/programs.h"
#include "base/sys/command.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "client/init/internal.h"

#define EXECUTABLE_BYTES_MAX ((size_t)256 * 1024 * 1024)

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

/* Other programs have an option -m too, for a number or a file. */
static bool is_module_name(const char *word)
{
    return word != NULL && finds("^[A-Za-z_][\\w.-]*(/[\\w.]+)?$", str_from(word))
           && (!fsx_exists(word) || fsx_is_dir(word))
           && !contains_any(str_from(word), "torch.distributed.|accelerate.commands.");
}

size_t program_len(char *const *words)
{
    for (size_t i = 0; words[i] != NULL; i++) {
        if (i > 0 && strcmp(words[i], "-m") == 0 && is_module_name(words[i + 1])) {
            return i + 2;
        }
        if (is_script(words[i]) || script_is_notebook(words[i])
            || (i > 0 && is_class(words[i]))) {
            return i + 1;
        }
    }
    return 1;
}

enum err_code program_help(const struct program *program,
                           const struct help_request *request,
                           struct strbuf *out,
                           struct err *err)
{
    /* Requests wide output without colours, so that no line is wrapped or truncated. */
    const char *const environment[] = { request->narrow ? "COLUMNS=150" : "COLUMNS=400",
                                        "TERM=dumb",
                                        "NO_COLOR=1",
                                        "FORCE_COLOR",
                                        "PYTHONUNBUFFERED=1",
                                        "PYTHONDONTWRITEBYTECODE=1",
                                        NULL };
    struct strbuf AUTO_STRBUF raw = STRBUF_INIT(HELP_BYTES_MAX);
    VEC(const char *) argv = {};
    for (size_t i = 0;
         program->words[i] != NULL && (!request->bare || i < program->len); i++) {
        vec_push(&argv, program->words[i]);
    }
    vec_push(&argv, request->word);
    vec_push(&argv, NULL);
    const struct command command = { .argv = argv.ptr,
                                     .environment = environment,
                                     .timeout_ms = request->timeout_ms,
                                     .file_bytes_max = HELP_FILE_BYTES_MAX,
                                     .alone = true };
    enum err_code code = probe_command(program, &command, &raw, err);
    if (code == ERR_NOTFOUND && strcmp(argv.ptr[0], "python") == 0) {
        argv.ptr[0] = "python3"; /* trials find it under both names too */
        code = probe_command(program, &command, &raw, err);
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
    if (stat(path, &found) != 0 || !S_ISREG(found.st_mode)) {
        return false;
    }
    if (fsx_read_text(path, &text, NULL) != ERR_OK) {
        strbuf_reset(&text); /* a legacy encoding affects only comments and strings */
        if (fsx_read_file(path, &text, NULL) != ERR_OK) {
            return false;
        }
    }
    if (memchr(strbuf_cstr(&text), '\0', text.len) != NULL) {
        return false;
    }
    if (text.len > 0 && strchr(text.ptr, '\n') == NULL) {
        replace_char(text.ptr, '\r', '\n');
    }
    help_clean(strbuf_str(&text), out);
    strbuf_addc(out, '\n');
    return true;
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

/* The first line of an executable script; empty for other programs. Owned. */
static char *shebang_of(const char *path)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(SOURCE_BYTES_MAX);
    bool found = strchr(path, '/') != NULL && add_file(path, &text)
                 && str_starts(strbuf_str(&text), STR_LIT("#!"));
    return mem_strndup(text.ptr, found ? str_chr(strbuf_str(&text), '\n') : 0);
}

/* The Python script to which a shell script passes its arguments, if it runs no other.
 * Owned; NULL if there is none. */
static char *wrapped_script(const char *path)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(SOURCE_BYTES_MAX);
    struct pattern_match match;
    struct pattern_match other;
    if (!str_ends(str_from(path), STR_LIT(".sh")) || !add_file(path, &text)
        || !find(
            "(?m)^[^#\\n]*?(?<script>[\\w./-]+\\.py)\\b(?:[^\\n]|(?<=\\\\)\\n)*\\$[@*]",
            strbuf_str(&text), &match)
        || !find("(?m)^[^#\\n]*\\.py\\b", strbuf_str(&text), &other)
        || other.whole.ptr != match.whole.ptr
        || find_from("(?m)^[^#\\n]*\\.py\\b", strbuf_str(&text), match.end, &other)) {
        return NULL;
    }
    char *AUTO_FREE script = mem_strndup(match.groups[0].ptr, match.groups[0].len);
    return fsx_exists(script) ? mem_take(&script) : NULL;
}

char *program_python_file(const struct program *program)
{
    const char *last = program->words[program->len - 1];
    if (is_module(program)) {
        char *AUTO_FREE base = mem_strdup(last);
        replace_char(base, '.', '/');
        return mem_printf("%s%s", base, fsx_is_dir(base) ? "/__main__.py" : ".py");
    }
    char *AUTO_FREE shebang = shebang_of(last);
    return script_is_file(last) || strstr(shebang, "python") != NULL
               ? mem_strdup(last)
               : wrapped_script(last);
}

bool program_is_python(const struct program *program)
{
    char *AUTO_FREE script = program_python_file(program);
    return script != NULL;
}

bool program_is_script(const struct program *program)
{
    const char *last = program->words[program->len - 1];
    char *AUTO_FREE shebang = shebang_of(last);
    return is_module(program) || is_script(last) || shebang[0] != '\0';
}

bool program_is_unreadable(const struct program *program)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(SOURCE_BYTES_MAX);
    const char *last = program->words[program->len - 1];
    return is_script(last) && !str_ends(str_from(last), STR_LIT(".jar"))
           && fsx_exists(last) && !add_file(last, &text);
}

bool program_contains(const struct program *program, struct str word)
{
    const char *name = program->words[program->len - 1];
    struct strbuf AUTO_STRBUF bytes = STRBUF_INIT(EXECUTABLE_BYTES_MAX);
    char *AUTO_FREE path = strchr(name, '/') != NULL
                               ? mem_strdup(name)
                               : program_find(environ_or("PATH", NULL), name);
    return path != NULL && !program_is_script(program)
           && fsx_read_file(path, &bytes, NULL) == ERR_OK
           && find_word(strbuf_str(&bytes), word, 0) < bytes.len;
}

/* Passes the script, `detail` and the user's arguments to a module of the probe. */
static enum err_code probe_script(const struct program *program,
                                  const char *module,
                                  const char *detail,
                                  json_t **out,
                                  struct err *err)
{
    char *AUTO_FREE script = program_python_file(program);
    if (!fsx_exists(script)) {
        return err_set(err, ERR_NOTFOUND, "'%s' does not exist", script);
    }
    AUTO_VEC VEC(const char *) arguments = {};
    vec_push(&arguments, module);
    vec_push(&arguments, script);
    vec_push(&arguments, detail);
    for (size_t i = program->len; program->words[i] != NULL; i++) {
        vec_push(&arguments, program->words[i]);
    }
    vec_push(&arguments, NULL);
    return probe_run(program, arguments.ptr, STR_LIT(""), out, err);
}

json_t *
program_source(const struct program *program, const char *modules, struct strbuf *out)
{
    const char *last = program->words[program->len - 1];
    json_t *facts = NULL;
    if (program_is_python(program)) {
        struct err why = {};
        enum err_code code = probe_script(program, "describe", modules, &facts, &why);
        if (code != ERR_OK && code != ERR_NOTFOUND && code != ERR_DENIED) {
            facts = json_object();
            json_put_str(facts, "start", "unreadable");
            json_put(facts, "start_line", json_utf8(why.msg));
        }
        strbuf_add_str(
            out, str_head(str_from(json_str(facts, "source")), SOURCE_BYTES_MAX - 1));
    } else if (program_is_script(program)) {
        add_file(last, out);
    } else {
        add_compiled(last, out);
    }
    return facts;
}

enum err_code
program_parser(const struct program *program, json_t **out, struct err *err)
{
    const char *module = is_module(program) ? program->words[program->len - 1] : "";
    return probe_script(program, "parsers", module, out, err);
}
