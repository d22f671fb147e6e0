/* SPDX-License-Identifier: Apache-2.0 */
/* source_start.c – follows a Python script in the order of execution, through the
 * functions that it calls, until it meets an argument parser or a sign of work. Calls
 * are resolved by name, and all branches count as taken. */
#include "client/init/internal.h"

#include "base/ascii.h"
#include "base/map.h"

enum {
    CALL_DEPTH_MAX = 16
};

/* Calls, decorators and base classes that handle --help. */
static const char parsers[] =
    "hydra.main(|LightningCLI|click.command|click.group|click.option|.command(|"
    "typer.run(|typer.Typer(|tyro.cli(|tyro.extras.|docopt(|CLI(|auto_cli(|"
    "simple_parsing.parse(|draccus.|pyrallis.|.automain|.run_commandline(|"
    ".parse_args_and_config(|\"--help\"|'--help'";
static const char *const argparse_calls[] = {
    ".parse_args(",
    ".parse_known_args(",
    ".parse_intermixed_args(",
    ".parse_args_into_dataclasses(",
};
static const char work_signs[] =
    ".backward(|.fit(|.step(|.learn(|trainer.train(|.train_on_batch(|xgb.train(|"
    "lgb.train(|.save(|rmtree(|.write_text(|.write_bytes(|for epoch in ";

struct definition {
    struct str name;
    size_t line;
    bool visited;
};

struct walk {
    VEC(struct str) lines;
    VEC(struct definition) definitions;
    struct map_str names;   /* of the definitions, to skip most calls quickly */
    bool argparse_has_help; /* not every parser has add_help=False */
    bool has_absl;
    struct str fixed; /* a statement that parses a fixed list */
    struct start found;
};

static size_t count_parts(struct str text, const char *part)
{
    size_t count = 0;
    for (size_t at = 0; (at = str_find(text, str_from(part))) < text.len; count++) {
        text = str_sub(text, at + 1, SIZE_MAX);
    }
    return count;
}

static bool is_decorator(struct str line)
{
    return str_at(str_trim(line), 0) == '@';
}

static bool is_import(struct str line)
{
    struct str code = str_trim(line);
    return str_starts(code, STR_LIT("import ")) || str_starts(code, STR_LIT("from "));
}

static bool writes_file(struct str line)
{
    struct str mode = python_argument(python_call(line, "open("), "mode", 1);
    return str_contains(python_string(mode), "w") && !str_contains(line, "devnull");
}

static bool calls_argparse(struct walk *walk, struct str line)
{
    for (size_t i = 0; i < ARRAY_LEN(argparse_calls); i++) {
        struct str arguments = python_call(line, argparse_calls[i]);
        struct str list = python_argument(arguments, "args", 0);
        if (list.len > 0 && contains_any(str_sub(list, 0, 1), "[|(|\"|'")
            && !contains_any(list, "argv| if ")) {
            walk->fixed = line;
        } else if (arguments.ptr != NULL && walk->argparse_has_help) {
            return true;
        }
    }
    return false;
}

/* Whether the statement settles the question; the answer is then in walk->found. */
static bool judge(struct walk *walk, struct str line)
{
    if (is_import(line)) {
        return false;
    }
    if (contains_any(line, "fire.Fire(| Fire(") || str_starts(line, STR_LIT("Fire("))) {
        walk->found = (struct start){ .kind = START_FIRE };
    } else if (contains_any(line, parsers) || calls_argparse(walk, line)
               || (walk->has_absl && str_contains(line, "app.run("))) {
        walk->found = (struct start){ .kind = START_HELP };
    } else if (contains_any(line, work_signs) || writes_file(line)) {
        walk->found = (struct start){ .kind = START_WORKS_FIRST, .line = line };
    } else {
        return false;
    }
    return true;
}

static bool walk_block(struct walk *walk, size_t first, size_t indent, int depth);

/* Calling a class runs its __init__. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by CALL_DEPTH_MAX */
static bool walk_definition(struct walk *walk, size_t at, int depth)
{
    const struct str *lines = walk->lines.ptr;
    size_t indent = python_indent(lines[at]);
    for (size_t i = at; i > 0 && is_decorator(lines[i - 1]); i--) {
        if (judge(walk, lines[i - 1])) {
            return true;
        }
    }
    if (!str_starts(str_trim(lines[at]), STR_LIT("class "))) {
        return walk_block(walk, at + 1, indent + 1, depth);
    }
    if (judge(walk, lines[at])) {
        return true;
    }
    for (size_t i = at + 1; i < walk->lines.len && python_indent(lines[i]) > indent;
         i++) {
        if (str_eq_c(python_defined_name(lines[i]), "__init__")) {
            return walk_definition(walk, i, depth);
        }
    }
    return false;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by CALL_DEPTH_MAX */
static bool walk_call(struct walk *walk, struct str name, bool is_attribute, int depth)
{
    if (depth > CALL_DEPTH_MAX || !map_str_has(&walk->names, name)) {
        return false;
    }
    for (size_t i = 0; i < walk->definitions.len; i++) {
        struct definition *definition = &walk->definitions.ptr[i];
        if (!definition->visited && str_eq(definition->name, name)
            && (is_attribute
                || !str_contains(walk->lines.ptr[definition->line], "(self"))) {
            definition->visited = true;
            if (walk_definition(walk, definition->line, depth)) {
                return true;
            }
        }
    }
    return false;
}

/* From right to left, as `main(get_args())` calls get_args first. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by CALL_DEPTH_MAX */
static bool walk_calls(struct walk *walk, struct str line, int depth)
{
    for (size_t end = line.len; end-- > 0;) {
        size_t start = end;
        while (line.ptr[end] == '(' && start > 0
               && ascii_is_word(line.ptr[start - 1])) {
            start--;
        }
        if (start < end
            && walk_call(walk, str_sub(line, start, end - start),
                         start > 0 && line.ptr[start - 1] == '.', depth + 1)) {
            return true;
        }
    }
    return false;
}

/* Runs through the statements from `first` on that are indented by at least `indent`.
 */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by CALL_DEPTH_MAX */
static bool walk_block(struct walk *walk, size_t first, size_t indent, int depth)
{
    size_t skipped = SIZE_MAX; /* lines indented by more are in a definition */
    for (size_t i = first; i < walk->lines.len; i++) {
        struct str line = walk->lines.ptr[i];
        size_t own = python_indent(line);
        if (own < indent || str_eq_c(line, PYTHON_FILE_END)) {
            return false;
        }
        if (own > skipped) {
            continue;
        }
        skipped = python_defined_name(line).len > 0 ? own : SIZE_MAX;
        /* Only Sacred's decorator runs the function as soon as it is defined. */
        bool runs =
            is_decorator(line) ? str_contains(line, ".automain") : own != skipped;
        if (runs && (judge(walk, line) || walk_calls(walk, line, depth))) {
            return true;
        }
    }
    return false;
}

/* Imported modules run before the script. Their order is unknown, so work in any of
 * them outweighs a parser in another. */
static bool walk_program(struct walk *walk)
{
    struct start parser = { .kind = START_NO_HELP };
    for (size_t i = 0; i < walk->lines.len; i++) {
        if (str_eq_c(walk->lines.ptr[i], PYTHON_FILE_END)
            && walk_block(walk, i + 1, 0, 0)) {
            if (walk->found.kind == START_WORKS_FIRST) {
                return true;
            }
            parser = walk->found;
        }
    }
    walk->found = parser;
    return parser.kind != START_NO_HELP || walk_block(walk, 0, 0, 0);
}

static void index_lines(struct walk *walk, struct str source)
{
    struct str line = { 0 };
    while (str_split_next(&source, '\n', &line)) {
        struct definition definition = { .name = python_defined_name(line),
                                         .line = walk->lines.len };
        vec_push(&walk->lines, line);
        if (definition.name.len > 0) {
            vec_push(&walk->definitions, definition);
            map_str_set(&walk->names, definition.name, NULL);
        }
    }
}

struct start source_start_python(struct str source)
{
    size_t without_help = count_parts(source, "add_help=False");
    struct walk walk = {
        .argparse_has_help =
            without_help == 0 || count_parts(source, "ArgumentParser(") > without_help,
        .has_absl = contains_any(source, "absl|DEFINE_"),
    };
    index_lines(&walk, source);
    bool settled = walk_program(&walk);
    vec_fini(&walk.lines);
    vec_fini(&walk.definitions);
    map_str_fini(&walk.names);
    if (settled && walk.found.kind != START_WORKS_FIRST) {
        return walk.found;
    }
    if (walk.fixed.len > 0) {
        return (struct start){ .kind = START_FIXED, .line = walk.fixed };
    }
    bool has_argparse = contains_any(source, ".parse_args|.parse_known_args");
    bool has_parser = contains_any(source, parsers) || str_contains(source, "Fire(")
                      || (has_argparse && walk.argparse_has_help);
    if (settled && has_parser) {
        return walk.found;
    }
    /* A script that does nothing visible leaves everything to an installed package. */
    bool delegates = !settled && !contains_any(source, "print(|.info(|.log(|for ");
    bool may_read =
        has_parser || has_argparse || delegates || contains_any(source, "argv|FLAGS");
    return (struct start){ .kind = may_read ? START_NO_HELP : START_NO_ARGUMENTS };
}

struct start source_start_other(struct str source)
{
    struct str line = { 0 };
    struct start start = { .kind = START_NO_ARGUMENTS };
    while (str_split_next(&source, '\n', &line)) {
        struct str code = str_trim(line);
        if (str_at(code, 0) == '#' || str_starts(code, STR_LIT("//"))) {
            continue;
        }
        if (contains_any(code,
                         "--help|parse_args|OptionParser|ArgParse|arg_parser|docopt|"
                         "argparse|GetOptions|commander|yargs|CmdLine|Comonicon")) {
            return (struct start){ .kind = START_HELP };
        }
        if (contains_any(code, "commandArgs|ARGV|ARGS|argv|arg[|getopt|$1|${1|$@|$*")) {
            start.kind = START_NO_HELP;
        }
    }
    return start;
}
