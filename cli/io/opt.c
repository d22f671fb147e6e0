/* SPDX-License-Identifier: Apache-2.0 */
/* opt.c – command lines: parsing with getopt_long, errors with a proposal, help.
 * Owns the table of options. Knows what a verb declares. Does not know what any verb
 * does. */
#include "cli/io/io.h"

#include <getopt.h>
#include <string.h>

#include "base/assert.h"
#include "base/num.h"
#include "base/str.h"
#include "cli/term/term.h"
#include "core/spec/table_options.h"

struct opt_row {
    const char *name;  /* with the two dashes */
    const char *value; /* NULL: a flag */
    const char *help;
};

static const char opt_letters[OPT_NR] = {
#define OPT_LETTER(id, name, letter, value, help) letter,
    OPT_TABLE(OPT_LETTER)
#undef OPT_LETTER
};

static_assert(OPT_NR <= UINT8_MAX, "OPTS lists options as bytes");

static const struct opt_row opt_rows[OPT_NR] = {
#define OPT_ROW(id, name, letter, value, help) { "--" name, value, help },
    OPT_TABLE(OPT_ROW)
#undef OPT_ROW
};

/* getopt's value of an option: above every letter. */
#define OPT_CODE_BASE 256
/* The names of all options fit. */
#define NAMES_BYTES_MAX 4096

bool opts_have(const uint8_t *list, enum opt_id id)
{
    while (list != NULL && *list != OPT_NR && *list != id) {
        list++;
    }
    return list != NULL && *list == id;
}

const char *opt_heading(const struct verb *verb, size_t group)
{
    if (group == 0) {
        return "options";
    }
    return group <= OPT_GROUPS_MAX ? verb->groups[group - 1].heading : NULL;
}

/* The index for opt_heading; SIZE_MAX if the command does not list the option. */
static size_t group_of(const struct verb *verb, size_t id)
{
    for (size_t i = 0; i < OPT_GROUPS_MAX; i++) {
        if (opts_have(verb->groups[i].options, (enum opt_id)id)) {
            return i + 1;
        }
    }
    return id == OPT_HELP || opts_have(verb->options, (enum opt_id)id) ? 0 : SIZE_MAX;
}

/* Includes the options of subcommands, which may precede the subcommand's name. */
static bool has_option(const struct verb *verb, size_t id)
{
    bool found = group_of(verb, id) != SIZE_MAX;
    for (size_t i = 0; i < verb->subcommands_len && !found; i++) {
        found = group_of(&verb->subcommands[i], id) != SIZE_MAX;
    }
    return found;
}

/* ":o:h" and the long options; the arrays have room for all. */
static void getopt_tables(const struct verb *verb,
                          char letters[2 * OPT_NR + 2],
                          struct option longs[OPT_NR + 1])
{
    size_t at = 0;
    size_t n = 0;
    letters[at++] = ':';
    for (size_t id = 0; id < OPT_NR; id++) {
        if (!has_option(verb, id)) {
            continue;
        }
        bool takes = opt_rows[id].value != NULL;
        longs[n++] = (struct option){
            .name = opt_rows[id].name + 2,
            .has_arg = !takes                         ? no_argument
                       : opt_rows[id].value[0] == '[' ? optional_argument
                                                      : required_argument,
            .val = OPT_CODE_BASE + (int)id,
        };
        if (opt_letters[id] != 0) {
            letters[at++] = opt_letters[id];
            if (takes) {
                letters[at++] = ':';
            }
        }
    }
    letters[at] = '\0';
    longs[n] = (struct option){ .name = NULL };
}

/* The option that getopt's code stands for; OPT_NR if none. */
static size_t id_of_code(int code)
{
    if (code >= OPT_CODE_BASE) {
        return (size_t)(code - OPT_CODE_BASE);
    }
    for (size_t id = 0; id < OPT_NR; id++) {
        if (opt_letters[id] != 0 && opt_letters[id] == code) {
            return id;
        }
    }
    return OPT_NR;
}

static enum err_code
unknown_option(const struct verb *verb, const char *word, struct err *err)
{
    const char *names[OPT_NR];
    size_t n = 0;
    for (size_t id = 0; id < OPT_NR; id++) {
        if (has_option(verb, id)) {
            names[n++] = opt_rows[id].name;
        }
    }
    struct str given = str_from(word);
    given.len = str_chr(given, '=');
    const char *nearest = str_nearest(given, names, n);
    if (nearest != NULL && !str_eq_c(given, nearest)) {
        return err_set(err, ERR_USAGE, "%s: unknown option '%.*s', did you mean '%s'?",
                       verb->name, STR_ARG(given), nearest);
    }
    return err_set(err, ERR_USAGE, "%s: unknown option '%.*s', see winnow %s --help",
                   verb->name, STR_ARG(given), verb->name);
}

/* What getopt could not take: ':' a value is missing, '?' anything else. */
static enum err_code
parse_failed(const struct verb *verb, int code, const char *word, struct err *err)
{
    size_t id = code == ':' ? id_of_code(optopt) : OPT_NR;
    if (id < OPT_NR) {
        return err_set(err, ERR_USAGE, "%s: option '%s' needs a value: %s %s",
                       verb->name, opt_rows[id].name, opt_rows[id].name,
                       opt_rows[id].value);
    }
    if (optopt >= OPT_CODE_BASE) {
        return err_set(err, ERR_USAGE, "%s: option '%s' takes no value", verb->name,
                       opt_rows[optopt - OPT_CODE_BASE].name);
    }
    if (strncmp(word, "--", 2) != 0 && optopt != 0) {
        return err_set(err, ERR_USAGE, "%s: unknown option '-%c', see winnow %s --help",
                       verb->name, (char)optopt, verb->name);
    }
    return unknown_option(verb, word, err);
}

static enum err_code take_args(
    const struct verb *verb, int argc, char **argv, struct opts *opts, struct err *err)
{
    for (int i = optind; i < argc; i++) {
        if (opts->args_len == verb->args_max) {
            return err_set(err, ERR_USAGE,
                           "%s: unexpected argument '%s', see winnow %s "
                           "--help",
                           verb->name, argv[i], verb->name);
        }
        opts->args[opts->args_len++] = argv[i];
    }
    if (opts->args_len < verb->args_min && opts->values[OPT_HELP] == NULL) {
        return err_set(err, ERR_USAGE, "%s: expected %s, see winnow %s --help",
                       verb->name, verb->args, verb->name);
    }
    return ERR_OK;
}

/* False when there are too many. */
static bool take_repeat(struct opts *opts, size_t id)
{
    if (opts->repeats_len == OPT_REPEATS_MAX) {
        return false;
    }
    opts->repeats[opts->repeats_len].id = (enum opt_id)id;
    opts->repeats[opts->repeats_len++].value = opts->values[id];
    return true;
}

/* Values are not printed, because they may be secret. */
static void warn_of_replaced(const struct opts *opts, const bool replaced[OPT_NR])
{
    for (size_t id = 0; id < OPT_NR; id++) {
        if (replaced[id]) {
            output_say("%s is given more than once; only the last value is used",
                       opt_rows[id].name);
        }
    }
    for (size_t i = 0; i < opts->repeats_len; i++) {
        const char *item = opts->repeats[i].value;
        size_t len = strcspn(item, "=");
        for (size_t k = i + 1; k < opts->repeats_len; k++) {
            const char *later = opts->repeats[k].value;
            if (opts->repeats[i].id == OPT_SET && opts->repeats[k].id == OPT_SET
                && strncmp(item, later, len + 1) == 0 && strcmp(item, later) != 0) {
                output_say("--set %.*s is given more than once; only the last value is "
                           "used",
                           (int)len, item);
                break;
            }
        }
    }
}

/* A value in brackets is optional. It follows "=", except the known words of --average.
 */
static const char *option_value(size_t id, int argc, char **argv)
{
    if (optarg != NULL || opt_rows[id].value == NULL) {
        return text_or(optarg, "");
    }
    bool follows = id == OPT_AVERAGE && optind < argc
                   && table_option_fault("average", argv[optind]) == NULL;
    return follows ? argv[optind++] : "true";
}

enum err_code opt_parse(
    const struct verb *verb, int argc, char **argv, struct opts *out, struct err *err)
{
    ASSERT(verb->args_max <= OPT_ARGS_MAX);
    char letters[2 * OPT_NR + 2];
    struct option longs[OPT_NR + 1];
    struct opts opts = { .raw_argc = argc - 1, .raw_argv = argv + 1 };
    bool replaced[OPT_NR] = { false };
    getopt_tables(verb, letters, longs);
    optind = 0; /* unlike 1, this also resets the state of an earlier parse */
    opterr = 0;
    for (;;) {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): no thread exists yet */
        int code = getopt_long(argc, argv, letters, longs, nullptr);
        if (code == -1) {
            break;
        }
        if (code == '?' || code == ':') {
            return parse_failed(verb, code, argv[optind - 1], err);
        }
        size_t id = id_of_code(code);
        ASSERT(id < OPT_NR);
        const char *value = option_value(id, argc, argv);
        bool repeats = id == OPT_GROUP || id == OPT_SET || id == OPT_UNSET
                       || id == OPT_EXPERIMENT || id == OPT_REQUIRE
                       || id == OPT_COLUMN_TYPE || id == OPT_NA || id == OPT_BY
                       || id == OPT_AGAIN || id == OPT_REUSE || id == OPT_NOTIFY_URL
                       || id == OPT_NOTIFY_COMMAND || id == OPT_ON_DRIFT;
        if (!repeats && opts.values[id] != NULL
            && strcmp(opts.values[id], value) != 0) {
            replaced[id] = true;
        }
        opts.values[id] = value;
        if (repeats && !take_repeat(&opts, id)) {
            return err_set(err, ERR_USAGE, "%s: %s can be given at most %d times",
                           verb->name, opt_name((enum opt_id)id), OPT_REPEATS_MAX);
        }
    }
    enum err_code code = take_args(verb, argc, argv, &opts, err);
    if (code == ERR_OK) {
        warn_of_replaced(&opts, replaced);
        *out = opts;
    }
    return code;
}

bool opt_given(const struct opts *opts, enum opt_id id)
{
    return opts->values[id] != NULL;
}

static bool requests_something(const struct opts *opts, size_t id)
{
    const char *nothing = id == OPT_HTTP || id == OPT_WEB ? "none"
                          : id == OPT_OUTPUT              ? "table"
                                                          : NULL;
    return opts->values[id] != NULL
           && (nothing == NULL || strcmp(opts->values[id], nothing) != 0);
}

void opt_warn_unused(const struct opts *opts, const uint8_t *list, const char *why)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(NAMES_BYTES_MAX);
    const char *last = NULL;
    for (; *list != OPT_NR; list++) {
        if (!requests_something(opts, *list)) {
            continue;
        }
        if (last != NULL) {
            strbuf_addf(&names, "%s%s", names.len > 0 ? ", " : "", last);
        }
        last = opt_rows[*list].name;
    }
    if (names.len > 0) {
        output_say("%s and %s have no effect %s", strbuf_cstr(&names), last, why);
    } else if (last != NULL) {
        output_say("%s has no effect %s", last, why);
    }
}

const char *opt_name(enum opt_id id)
{
    return opt_rows[id].name;
}

/* NULL: not given, or not to be read any more. */
static const char *next_value(const struct opt_reader *r, enum opt_id id)
{
    return r->code == ERR_OK ? r->opts->values[id] : NULL;
}

void opt_u32(struct opt_reader *r, enum opt_id id, uint32_t low, uint32_t *out)
{
    const char *text = next_value(r, id);
    uint64_t wide = 0;
    uint32_t value = 0;
    if (text == NULL) {
        return;
    }
    if (num_parse_u64(str_from(text), &wide) != ERR_OK
        || u32_from_u64(wide, &value) != ERR_OK || value < low) {
        r->code =
            err_set(r->err, ERR_USAGE, "%s is '%s', expected an integer of at least %u",
                    opt_name(id), text, (unsigned)low);
        return;
    }
    *out = value;
}

void opt_size_bytes(struct opt_reader *r, enum opt_id id, uint64_t *out)
{
    const char *text = next_value(r, id);
    uint64_t value = 0;
    if (text == NULL) {
        return;
    }
    if (num_parse_size_bytes(str_from(text), &value) != ERR_OK || value == 0) {
        r->code = err_set(r->err, ERR_USAGE,
                          "%s is '%s', expected a positive size such as 20GiB",
                          opt_name(id), text);
        return;
    }
    *out = value;
}

void opt_duration_ms(struct opt_reader *r, enum opt_id id, int64_t *out)
{
    const char *text = next_value(r, id);
    int64_t value = 0;
    if (text == NULL) {
        return;
    }
    if (num_parse_duration_ms(str_from(text), &value) != ERR_OK || value <= 0) {
        r->code = err_set(
            r->err, ERR_USAGE,
            "%s is '%s', expected a duration above 0 with a unit, such as 500ms or 30s",
            opt_name(id), text);
        return;
    }
    *out = value;
}

bool opt_about(const struct verb *verb, enum opt_id id, struct opt_about *out)
{
    size_t group = group_of(verb, id);
    if (group == SIZE_MAX) {
        return false;
    }
    *out = (struct opt_about){ .name = opt_rows[id].name,
                               .letter = opt_letters[id],
                               .value = opt_rows[id].value,
                               .help = opt_rows[id].help,
                               .group = group };
    for (size_t i = 0; i < ARRAY_LEN(verb->says); i++) {
        if (verb->says[i].help != NULL && verb->says[i].id == id) {
            out->help = verb->says[i].help;
            out->value = verb->says[i].value != NULL ? verb->says[i].value : out->value;
        }
    }
    return true;
}

static void help_option(const struct opt_about *about, struct strbuf *out)
{
    struct strbuf left = STRBUF_INIT(128);
    if (about->letter != 0) {
        strbuf_addf(&left, "-%c, ", about->letter);
    }
    strbuf_adds(&left, about->name);
    if (about->value != NULL) {
        strbuf_addf(&left, " %s", about->value);
    }
    strbuf_addf(out, "  %-22s %s\n", strbuf_cstr(&left), about->help);
    strbuf_fini(&left);
}

static void help_subcommands(const struct verb *verb, struct strbuf *out)
{
    strbuf_addf(out, "\nsubcommands (see `winnow %s SUBCOMMAND --help`):\n",
                verb->name);
    for (size_t i = 0; i < verb->subcommands_len; i++) {
        const struct verb *sub = &verb->subcommands[i];
        strbuf_addf(out, "  %-12s %s\n", subcommand_name(sub), sub->summary);
    }
}

void opt_help(const struct verb *verb, struct strbuf *out)
{
    strbuf_addf(out, "usage: winnow %s%s%s%s\n\n%s.\n", verb->name,
                verb->options != NULL ? " [OPTIONS]" : "",
                verb->args != NULL ? " " : "", verb->args != NULL ? verb->args : "",
                verb->summary);
    if (verb->text != NULL) {
        strbuf_addf(out, "\n%s", verb->text);
    }
    if (verb->subcommands_len > 0) {
        help_subcommands(verb, out);
    }
    for (size_t group = 0; opt_heading(verb, group) != NULL; group++) {
        strbuf_addf(out, "\n%s:\n", opt_heading(verb, group));
        for (size_t id = 0; id < OPT_NR; id++) {
            struct opt_about about;
            if (opt_about(verb, (enum opt_id)id, &about) && about.group == group) {
                help_option(&about, out);
            }
        }
    }
    if (verb->example != NULL) {
        strbuf_addf(out, "\nexample:\n%s", verb->example);
    }
}
