/* SPDX-License-Identifier: Apache-2.0 */
/* option_rules.c – the table of options that apply only in some modes of a command. */
#include "cli/option_rules.h"

#include "base/base.h"
#include "base/sys/environ.h"
#include "cli/pool/pool_options.h"

/* A rule applies if all of its conditions hold. */
struct option_rule {
    const char *commands; /* separated by spaces; NULL: all with --home and --connect */
    const uint8_t *options; /* that then have no effect */
    const uint8_t *with;    /* one of these is given; NULL: no condition */
    const uint8_t *without; /* none of these is given */
    bool (*when)(const struct opts *opts); /* NULL: no condition */
    const char *why; /* completes "… has no effect "; NULL: exempt from later rules */
};

static bool has_value(const struct opts *opts, enum opt_id id, const char *value)
{
    return opt_given(opts, id) && strcmp(opts->values[id], value) == 0;
}

static bool connects_by_variable(const struct opts *opts)
{
    return !opt_given(opts, OPT_CONNECT) && environ_nonempty("WINNOW_CONNECT") != NULL;
}

static bool uses_home(const struct opts *opts)
{
    return !opt_given(opts, OPT_CONNECT) && !connects_by_variable(opts);
}

static bool has_no_http(const struct opts *opts)
{
    return has_value(opts, OPT_HTTP, "none");
}

static bool prints_for_programs(const struct opts *opts)
{
    return opt_given(opts, OPT_OUTPUT) && !has_value(opts, OPT_OUTPUT, "table");
}

static bool has_arguments(const struct opts *opts)
{
    return opts->args_len > 0;
}

static bool names_parameter(const struct opts *opts)
{
    return opts->args_len > 1;
}

static bool adds_no_pool(const struct opts *opts)
{
    return opts->args_len == 0 || strcmp(opts->args[0], "add") != 0;
}

static bool lists_pools(const struct opts *opts)
{
    return opts->args_len == 0;
}

/* The first rule that applies to an option is reported. */
/* clang-format off */
static const struct option_rule rules[] = {
    { "plan", OPTS(OPT_HTTP, OPT_TIMEOUT), .without = OPTS(OPT_TRY),
      .why = "without --try" },
    { "plan", OPTS(OPT_RULES, OPT_TRIALS, OPT_PARALLEL, OPT_SEEDS), .with = OPTS(OPT_TRY),
      .without = OPTS(OPT_SIMULATE, OPT_FROM), .why = "with --try, which simulates nothing" },
    { "plan", OPTS(OPT_HOME, OPT_CONNECT, OPT_KEY), .with = OPTS(OPT_TRY),
      .why = "with --try, which runs on this machine and stores nothing" },
    { "plan", OPTS(OPT_HOME, OPT_CONNECT, OPT_KEY), .with = OPTS(OPT_SIMULATE),
      .why = "with --simulate, which reads a file; --from reads a sweep" },
    { "coordinator", OPTS(OPT_HTTP_TOKEN_FILE, OPT_HTTP_PREFIX), .when = has_no_http,
      .why = "with --http none" },
    { "coordinator", OPTS(OPT_HTTP_CERT, OPT_HTTP_KEY), .when = has_no_http,
      .why = "with --http none" },
    { "coordinator", OPTS(OPT_HTTP_USER_HEADER, OPT_HTTP_GROUPS_HEADER, OPT_HTTP_PROXY_SECRET_FILE),
      .when = has_no_http, .why = "with --http none" },
    { "serve", OPTS(OPT_ID, OPT_KEEP), .without = OPTS(OPT_WATCH),
      .why = "without --watch" },
    { "score", OPTS(OPT_KEEP, OPT_ID), .without = OPTS(OPT_WATCH_FILE), .why = "without --watch" },
    { "pool", OPTS(POOL_ADD_OPTIONS), .when = adds_no_pool,
      .why = "except with `pool add`" },
    { "pool", OPTS(OPT_DRY_RUN), .when = lists_pools,
      .why = "except with `pool add`" },
    { "pool", OPTS(OPT_OUTPUT), .when = has_arguments,
      .why = "except on the list of pools" },
    { "import", OPTS(OPT_FROM, OPT_RELATED, OPT_METRIC, OPT_GOAL, OPT_STUDY, OPT_KEY),
      .with = OPTS(OPT_MLFLOW), .why = "with --mlflow, which copies a store into the home" },
    { "import", OPTS(TABLE_FORMAT_OPTIONS), .with = OPTS(OPT_FROM, OPT_MLFLOW),
      .why = "with --from or --mlflow" },
    { "enqueue", OPTS(OPT_STUDY, TABLE_FORMAT_OPTIONS), .without = OPTS(OPT_FILE),
      .why = "without --file" },
    { "best", OPTS(OPT_TOP), .with = OPTS(OPT_PREFER),
      .why = "with --prefer, which selects one trial" },
    { "trials", OPTS(OPT_ALL_METRICS), .with = OPTS(OPT_COLUMNS),
      .why = "with --columns, which can name metrics itself" },
    { "importance", OPTS(OPT_FAST), .when = names_parameter,
      .why = "on the effect of a parameter" },
    { "runs", OPTS(OPT_DEPTH), .with = OPTS(OPT_TREE), .when = prints_for_programs,
      .why = "on JSON, CSV and TSV, which have all levels" },
    { "artifacts project", OPTS(OPT_OUTPUT), .with = OPTS(OPT_TO),
      .why = "with --to, which copies the files instead of listing them" },
    { "import", OPTS(OPT_HOME), .with = OPTS(OPT_MLFLOW), .why = NULL },
    { NULL, OPTS(OPT_HOME), .with = OPTS(OPT_CONNECT),
      .why = "with --connect" },
    { NULL, OPTS(OPT_HOME), .when = connects_by_variable,
      .why = "while WINNOW_CONNECT is set" },
    { NULL, OPTS(OPT_KEY), .when = uses_home,
      .why = "without --connect" },
};
/* clang-format on */

static bool is_any_given(const struct opts *opts, const uint8_t *list)
{
    while (list != NULL && *list != OPT_NR && opts->values[*list] == NULL) {
        list++;
    }
    return list != NULL && *list != OPT_NR;
}

static bool rule_applies(const struct option_rule *rule,
                         const struct verb *verb,
                         const struct opts *opts)
{
    bool is_named = rule->commands != NULL
                        ? str_list_has(str_from(rule->commands), ' ', verb->name)
                        : opts_have(verb->options, OPT_HOME)
                              && opts_have(verb->options, OPT_CONNECT);
    return is_named && (rule->with == NULL || is_any_given(opts, rule->with))
           && !is_any_given(opts, rule->without)
           && (rule->when == NULL || rule->when(opts));
}

void option_rules_warn(const struct verb *verb, const struct opts *opts)
{
    struct opts unreported = *opts;
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) {
        if (!rule_applies(&rules[i], verb, opts)) {
            continue;
        }
        if (rules[i].why != NULL) {
            opt_warn_unused(&unreported, rules[i].options, rules[i].why);
        }
        for (const uint8_t *id = rules[i].options; *id != OPT_NR; id++) {
            unreported.values[*id] = NULL;
        }
    }
}
