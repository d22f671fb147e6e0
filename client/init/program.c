/* SPDX-License-Identifier: Apache-2.0 */
/* program.c – runs a program with --help, and reads its source and the Python
 * modules that it imports. */
#include "client/init/init.h"

#include <sys/stat.h>

#include "base/map.h"
#include "base/sys/command.h"
#include "base/sys/fsx.h"
#include "client/init/internal.h"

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
        if (i > 0 && strcmp(words[i], "-m") == 0 && words[i + 1] != NULL
            && !contains_any(str_from(words[i + 1]),
                             "torch.distributed.|accelerate.commands.")) {
            return i + 2;
        }
        if (is_script(words[i]) || (i > 0 && is_class(words[i]))) {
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
                                        NULL };
    struct strbuf AUTO_STRBUF raw = STRBUF_INIT(HELP_BYTES_MAX);
    VEC(const char *) argv = { 0 };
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

#define MODULES_MAX 300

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

/* The Python files of one program, in the order in which they were found. */
struct modules {
    const char *root; /* the script's directory; imports are also tried in "." */
    VEC(char *) paths;
    struct map_str seen;
};

static char *directory_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? mem_strdup(".") : mem_strndup(path, (size_t)(slash - path));
}

static void queue_file(struct modules *modules, const char *path)
{
    char *AUTO_FREE real = NULL;
    if (modules->paths.len < MODULES_MAX && fsx_real_path(path, &real, NULL) == ERR_OK
        && !map_str_has(&modules->seen, str_from(real))) {
        map_str_set(&modules->seen, str_from(real), NULL);
        vec_push(&modules->paths, mem_strdup(path));
    }
}

/* Queues a module such as "pkg.train", or ".train" relative to the importing file. */
static void queue_module(struct modules *modules, const char *importer, struct str name)
{
    char *AUTO_FREE package = directory_of(importer);
    bool is_relative = str_at(name, 0) == '.';
    const char *roots[] = { is_relative ? package : modules->root, "." };
    for (size_t i = 0; i < (is_relative ? 1U : ARRAY_LEN(roots)); i++) {
        const char *up = str_starts(name, STR_LIT("..")) ? "/.." : "";
        char *AUTO_FREE base = mem_printf("%s%s/%.*s", roots[i], up, STR_ARG(name));
        replace_char(base + strlen(roots[i]) + strlen(up), '.', '/');
        char *AUTO_FREE file = mem_printf("%s.py", base);
        char *AUTO_FREE init = mem_printf("%s/__init__.py", base);
        queue_file(modules, file);
        queue_file(modules, init);
    }
}

/* `import a, b.c as d`, or `from a import b`, where b may be a module too. */
static void
queue_imports(struct modules *modules, const char *importer, struct str line)
{
    struct str from = { 0 };
    struct str item = { 0 };
    size_t at = str_find(line, STR_LIT("import "));
    if (str_starts(line, STR_LIT("from "))) {
        from = str_trim(str_sub(str_sub(line, 0, at), strlen("from "), SIZE_MAX));
        queue_module(modules, importer, from);
    } else if (at != 0) {
        return;
    }
    struct str names = str_trim(str_sub(line, at + strlen("import "), SIZE_MAX));
    names = str_at(names, 0) == '(' ? python_inside(names, 0) : names;
    while (python_next_item(&names, ',', &item)) {
        char *AUTO_FREE name =
            mem_printf("%.*s%s%.*s", STR_ARG(from), from.len > 1 ? "." : "",
                       STR_ARG(str_sub(item, 0, str_chr(item, ' '))));
        queue_module(modules, importer, str_from(name));
    }
}

/* Reads the queued files and those that they import. `has_script`: the first is run. */
static void add_modules(struct modules *modules, bool has_script, struct strbuf *out)
{
    for (size_t i = 0; i < modules->paths.len; i++) {
        struct strbuf AUTO_STRBUF text = STRBUF_INIT(SOURCE_BYTES_MAX);
        struct strbuf AUTO_STRBUF statements = STRBUF_INIT(SOURCE_BYTES_MAX);
        if (!add_file(modules->paths.ptr[i], &text)) {
            continue;
        }
        python_statements(strbuf_str(&text), i > 0 || !has_script, &statements);
        if (str_find(strbuf_str(out), strbuf_str(&statements)) == out->len) {
            strbuf_add_str(out, strbuf_str(&statements));
        }
        struct str rest = strbuf_str(&statements);
        struct str line = { 0 };
        while (str_split_next(&rest, '\n', &line)) {
            struct str file =
                python_argument(python_call(line, "exec(open("), "file", 0);
            char *AUTO_FREE executed = mem_printf("%.*s", STR_ARG(python_string(file)));
            if (executed[0] != '\0') {
                queue_file(modules, executed);
            }
            queue_imports(modules, modules->paths.ptr[i], str_trim(line));
        }
    }
    for (size_t i = 0; i < modules->paths.len; i++) {
        mem_free(modules->paths.ptr[i]);
    }
    vec_fini(&modules->paths);
    map_str_fini(&modules->seen);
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

/* The Python file that the command runs. Owned; NULL for other programs. */
static char *python_script(const struct program *program)
{
    const char *last = program->words[program->len - 1];
    if (is_module(program)) {
        char *AUTO_FREE base = mem_strdup(last);
        replace_char(base, '.', '/');
        return mem_printf("%s%s", base, fsx_is_dir(base) ? "/__main__.py" : ".py");
    }
    char *AUTO_FREE shebang = shebang_of(last);
    return str_ends(str_from(last), STR_LIT(".py")) || strstr(shebang, "python") != NULL
               ? mem_strdup(last)
               : wrapped_script(last);
}

bool program_is_python(const struct program *program)
{
    char *AUTO_FREE script = python_script(program);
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

void program_source(const struct program *program, struct strbuf *out)
{
    const char *last = program->words[program->len - 1];
    char *AUTO_FREE script = python_script(program);
    if (script != NULL) {
        char *AUTO_FREE root = directory_of(script);
        struct modules modules = { .root = root };
        queue_file(&modules, script);
        add_modules(&modules, true, out);
    } else if (program_is_script(program)) {
        add_file(last, out);
    } else {
        add_compiled(last, out);
    }
}

void program_add_module(const struct program *program,
                        struct str name,
                        struct strbuf *out)
{
    char *AUTO_FREE root = directory_of(program->words[program->len - 1]);
    struct modules modules = { .root = root };
    queue_module(&modules, "", name);
    add_modules(&modules, false, out);
}
