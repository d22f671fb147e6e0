/* SPDX-License-Identifier: Apache-2.0 */
/* inspect.c – finds a program's settings in its help, or in its source if it must not
 * be started or fails. */
#include "client/init/internal.h"

#include "core/error_line.h"

/* Timeout for --help, since the program may start training instead. */
#define HELP_MS 30000

const char *inference_command(struct inference *init)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(YAML_BYTES_MAX);
    for (char *const *word = init->program.words; *word != NULL; word++) {
        strbuf_addf(&text, "%s%s", text.len > 0 ? " " : "", *word);
    }
    return draft_keep(&init->draft, "%s", strbuf_cstr(&text));
}

static int64_t timeout_ms(const struct inference *init)
{
    return program_is_python(&init->program) && init->source.len > 0 ? PROBE_TIMEOUT_MS
                                                                     : HELP_MS;
}

/* For the probes that execute the user's code. */
static struct program isolated_program(const struct inference *init)
{
    struct program program = init->program;
    program.top = init->top;
    program.workdir = init->workdir;
    program.warn = init->warn;
    return program;
}

static enum err_code run(struct inference *init,
                         bool bare,
                         const char *word,
                         struct strbuf *out,
                         struct err *err)
{
    const struct help_request request = {
        .word = word,
        .bare = bare,
        .narrow = str_contains(strbuf_str(&init->source), "tyro."),
        .timeout_ms = timeout_ms(init),
    };
    const struct program program = isolated_program(init);
    strbuf_reset(out);
    return program_help(&program, &request, out, err);
}

enum err_code inspect_with(struct inference *init,
                           const char *word,
                           struct strbuf *out,
                           struct err *err)
{
    return run(init, false, word, out, err);
}

/* ---- messages ---- */

static const char *fallback_of(const struct inference *init)
{
    if (init->settings.list.len > 0) {
        return "; the options were read from its source instead";
    }
    return init->program.words[init->program.len] != NULL && !init->is_hydra
               ? "; using the arguments in your command"
               : "";
}

/* Python's exception is often followed by lines of advice. */
static void find_error(struct str output, struct strbuf *out)
{
    struct pattern *AUTO_COMPILED exception =
        find_compile("^[\\w.]*(?:Error|Exception): *\\S");
    struct str rest = output;
    struct str line = {};
    while (str_split_next(&rest, '\n', &line)) {
        struct pattern_match match = { .end = 0 };
        if (find_next(exception, line, &match)) {
            output = line;
        }
    }
    error_line(output, out);
}

static void warn_no_help(struct inference *init,
                         enum err_code code,
                         struct str error,
                         const char *fallback)
{
    const char *command = inference_command(init);
    if (code == ERR_TIMEOUT) {
        init->warn("'%s --help' printed no help and was killed after %d s%s", command,
                   (int)(timeout_ms(init) / 1000), fallback);
    } else if (code != ERR_OK) {
        init->warn("'%s --help' failed%s%.*s%s", command, error.len > 0 ? ": " : "",
                   STR_ARG(error), fallback);
    } else {
        init->warn("'%s --help' printed no options%s", command, fallback);
    }
}

/* ---- programs that are not started ---- */

static void read_declarations(struct inference *init)
{
    init->usage =
        init->facts != NULL
            ? facts_read_parser(json_object_get(init->facts, "parser"), &init->settings)
            : source_read(strbuf_str(&init->source), &init->settings);
}

static enum err_code
read_source_only(struct inference *init, struct start start, struct err *err)
{
    struct str line = str_head(str_trim(start.line), 60);
    const char *command = inference_command(init);
    if (start.kind != START_FIXED && start.kind != START_NO_ARGUMENTS) {
        read_declarations(init);
    }
    if (init->settings.list.len > 0 || constants_are_options(init)) {
        return ERR_OK; /* no warning is needed */
    }
    switch (start.kind) {
    case START_FIRE:
        break;
    case START_FIXED:
        return err_set(err, ERR_INVALID,
                       "the program ignores its command line because of `%.*s`: call "
                       "parse_args() without a list",
                       STR_ARG(line));
    case START_WORKS_FIRST:
        init->warn("'%s' was not started, because it runs `%.*s` before it parses its "
                   "arguments%s",
                   command, STR_ARG(line), fallback_of(init));
        break;
    case START_NO_HELP:
        if (!init->input.is_tried) {
            init->warn(
                "'%s' was not started, because its source shows no --help option%s",
                command, fallback_of(init));
        }
        break;
    case START_UNREADABLE:
        init->warn("'%s' was not started, because its source cannot be read: %.*s%s",
                   command, STR_ARG(start.line), fallback_of(init));
        break;
    case START_NO_ARGUMENTS:
        init->ignores_arguments = true;
        break;
    case START_HELP:
        UNREACHABLE();
    }
    return ERR_OK;
}

/* ---- programs that print their help ---- */

/* Training output may also have lines that begin with dashes, but not these words. */
static bool is_help(struct str text)
{
    return contains_any(text, "sage:|ptions|--help|lags from|Hydra")
           && !str_contains(text, "Traceback (most recent call last)");
}

/* Hydra's help includes the configuration, unless the program replaces the help. */
static void read_hydra(struct inference *init)
{
    struct strbuf AUTO_STRBUF config = STRBUF_INIT(2 * HELP_BYTES_MAX);
    struct err ignored = {};
    if (!help_read_hydra(strbuf_str(&init->help), &init->settings)
        && inspect_with(init, "--cfg=job", &config, &ignored) == ERR_OK) {
        char *AUTO_FREE text = mem_printf("== Config ==\n%s", strbuf_cstr(&config));
        help_read_hydra(str_from(text), &init->settings);
    }
}

static void read_help(struct inference *init, enum err_code code)
{
    struct str text = strbuf_str(&init->help);
    init->is_hydra = str_contains(text, "owered by Hydra")
                     || str_contains(strbuf_str(&init->source), "hydra.main(");
    if (init->is_hydra && code == ERR_OK) {
        read_hydra(init);
    } else if (!init->is_hydra && code != ERR_TIMEOUT && is_help(text)) {
        help_read(text, &init->settings);
        init->usage = help_usage(text, &init->settings);
    }
}

static bool names_config(const struct inference *init)
{
    char *const *word = init->program.words;
    while (*word != NULL && !config_is_path(*word)) {
        word++;
    }
    return *word != NULL;
}

/* Returns false to fall back on --help, which also shows the program's error. */
static bool read_live_parser(struct inference *init)
{
    AUTO_JSON json_t *parser = NULL;
    struct err ignored = {};
    if (!json_flag(init->facts, "has_live_parser")
        || !python_is_interpreter(init->program.words[0])) {
        return false;
    }
    const struct program program = isolated_program(init);
    if (program_parser(&program, &parser, &ignored) == ERR_TIMEOUT) {
        read_declarations(init);
        warn_no_help(init, ERR_TIMEOUT, STR_LIT(""), fallback_of(init));
        return true;
    }
    init->usage = facts_read_parser(parser, &init->settings);
    return init->settings.list.len > 0;
}

static enum err_code read_by_starting(struct inference *init, struct err *err)
{
    struct strbuf AUTO_STRBUF error = STRBUF_INIT(YAML_BYTES_MAX);
    struct str source = strbuf_str(&init->source);
    enum err_code code = inspect_with(init, "--help", &init->help, err);
    if (code == ERR_NOTFOUND || code == ERR_DENIED) {
        return code;
    }
    read_help(init, code);
    find_error(strbuf_str(&init->help), &error);
    /* Their settings depend on the user's arguments, and are not in the source. */
    bool is_composed = init->is_hydra || str_contains(source, "LightningCLI");
    if (init->settings.list.len == 0 && code != ERR_TIMEOUT && !is_composed
        && init->program.words[init->program.len] != NULL) {
        /* The user's arguments may have kept it from printing its help. */
        read_help(init, run(init, true, "--help", &init->help, err));
    }
    if (init->settings.list.len > 0) {
        facts_describe(init);
        return ERR_OK;
    }
    if (is_composed && code != ERR_OK) {
        init->is_lightning_unstarted = !init->is_hydra && names_config(init);
        if (init->is_lightning_unstarted) {
            init->usage.command = given_first_word(&init->program) != NULL;
            warn_no_help(init, code, strbuf_str(&error),
                         "; the settings were read from its config file instead");
            return ERR_OK;
        }
        warn_no_help(init, code, strbuf_str(&error), "");
        return err_set(err, ERR_INVALID,
                       "cannot read the program's configuration: fix the error above");
    }
    read_declarations(init);
    warn_no_help(init, code, strbuf_str(&error), fallback_of(init));
    return ERR_OK;
}

static struct start judge_start(const struct inference *init)
{
    struct str source = strbuf_str(&init->source);
    if (shell_line_index(init->program.words) > 0) {
        return (struct start){ .kind = START_NO_HELP }; /* it would run its line */
    }
    if (init->facts != NULL) {
        return facts_start(init->facts);
    }
    if (source.len == 0 || !program_is_script(&init->program)) {
        /* Nothing is known of an installed or compiled program. */
        return (struct start){ .kind = program_is_unreadable(&init->program)
                                           ? START_NO_HELP
                                           : START_HELP };
    }
    return source_start_other(source);
}

enum err_code inspect_program(struct inference *init, struct err *err)
{
    struct start start = judge_start(init);
    if (start.kind != START_HELP) {
        return read_source_only(init, start, err);
    }
    return read_live_parser(init) ? ERR_OK : read_by_starting(init, err);
}
