/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_convert.c – `winnow convert`, which prints another tool's sweep as a sweep file.
 */
#include "cli/io/io.h"

#include "base/base.h"
#include "cli/io/output.h"
#include "cli/offer.h"
#include "client/convert/convert.h"
#include "client/init/init.h"

static enum err_code add_option(struct convert_request *request,
                                struct str name,
                                const char *value,
                                struct err *err)
{
    bool goal = str_eq_c(name, "--goal");
    size_t *len = goal ? &request->goals_len : &request->metrics_len;
    if (!goal && !str_eq_c(name, "--metric")) {
        return err_set(err, ERR_USAGE,
                       "convert: unknown option '%.*s', see winnow convert --help",
                       STR_ARG(name));
    }
    if (value == NULL || value[0] == '\0') {
        return err_set(err, ERR_USAGE, "convert: %.*s needs a value", STR_ARG(name));
    }
    if (goal && strcmp(value, "min") != 0 && strcmp(value, "max") != 0) {
        return err_set(err, ERR_USAGE, "convert: --goal must be min or max, not '%s'",
                       value);
    }
    if (*len == CONVERT_OBJECTIVES_MAX) {
        return err_set(err, ERR_USAGE, "convert: %.*s can be given at most %d times",
                       STR_ARG(name), CONVERT_OBJECTIVES_MAX);
    }
    (goal ? request->goals : request->metrics)[(*len)++] = value;
    return ERR_OK;
}

static bool is_option(const char *word)
{
    return word != NULL && word[0] == '-' && word[1] != '\0';
}

/* Reads the options at *words, up to and including `--`, and moves past them. */
static enum err_code
read_options(struct convert_request *request, char ***words, struct err *err)
{
    while (is_option(**words)) {
        const char *word = *(*words)++;
        const char *equals = strchr(word, '=');
        if (strcmp(word, "--") == 0) {
            break;
        }
        const char *value = equals != NULL ? equals + 1 : **words;
        if (add_option(request, str_from_n(word, strcspn(word, "=")), value, err)
            != ERR_OK) {
            return err->code;
        }
        *words += equals == NULL;
    }
    return ERR_OK;
}

/* The first word is a file rather than a program if it is named like one, or if no
 * arguments of a program follow it. */
static bool starts_with_file(char *const *words)
{
    const char *point = strrchr(words[0], '.');
    const char *next = text_or(words[1], "--");
    return strcmp(words[0], "-") == 0 || strcmp(next, "--") == 0
           || str_starts(str_from(next), STR_LIT("--metric"))
           || str_starts(str_from(next), STR_LIT("--goal"))
           || (point != NULL && str_list_has(STR_LIT(".yaml .yml .json"), ' ', point));
}

static enum err_code
read_request(struct convert_request *request, char **words, struct err *err)
{
    if (read_options(request, &words, err) != ERR_OK) {
        return err->code;
    }
    if (*words == NULL) {
        return err_set(err, ERR_USAGE,
                       "convert: expected FILE or COMMAND, see winnow convert --help");
    }
    if (starts_with_file(words)) {
        request->path = *words++;
        if (read_options(request, &words, err) != ERR_OK) {
            return err->code;
        }
    }
    request->command = *words != NULL ? words : NULL;
    for (; *words != NULL; words++) {
        if (strcmp(*words, "--metric") == 0 || strcmp(*words, "--goal") == 0) {
            output_say(
                "%s is passed to the program; to set the objective, put it before "
                "the command",
                *words);
        }
    }
    return ERR_OK;
}

static int cmd_convert(const struct opts *opts)
{
    struct err err = {};
    struct convert_request request = { .gpus = offer_count_gpus() };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    if (read_request(&request, opts->raw_argv, &err) != ERR_OK
        || convert_sweep(&request, output_say, &text, &err) != ERR_OK) {
        return output_fail(&err);
    }
    /* An invalid result is printed too, so that it can be fixed by hand. */
    enum err_code code = sweep_check(strbuf_str(&text), (struct str){}, &err);
    int status = output_flush(&text);
    return status == 0 && code != ERR_OK ? output_fail(&err) : status;
}

/* clang-format off */
const struct verb cli_convert = {
    .name = "convert", .fn = cmd_convert, .raw = true,
    .args = "[--metric NAME] [--goal GOAL] [FILE] [COMMAND...]",
    .summary = "Convert a W&B, Hydra or NNI sweep to a sweep file",
    .text = "FILE is a W&B sweep.yaml, a Hydra config with sweeper settings, or an NNI\n"
            "search_space.json or config.yml; - is stdin. COMMAND starts the program, if FILE\n"
            "does not name it. Without FILE, COMMAND is a Hydra multirun with its overrides.\n"
            "The sweep file is printed to stdout. Settings that cannot be converted are\n"
            "reported on stderr and in comments.\n\n"
            "  --metric NAME          the objective; repeat it for several objectives\n"
            "  --goal GOAL            min or max; repeat it in the same order\n",
    .example = "  winnow convert wandb.yaml >sweep.yaml\n"
               "  winnow convert conf/hparams_search/optuna.yaml python train.py >sweep.yaml\n"
               "  winnow convert --metric val_loss python train.py -m lr=0.1,0.01 model=a,b\n",
};
/* clang-format on */
