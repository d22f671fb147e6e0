/* SPDX-License-Identifier: Apache-2.0 */
/* trial_command.c – the shell command that repeats a trial outside its sweep. */
#include "store/query/internal.h"

#include "base/ascii.h"
#include "base/shell_word.h"
#include "base/sys/fsx.h"
#include "core/config/config.h"
#include "core/seed_tags.h"
#include "core/spec/input_spec.h"
#include "core/spec/point.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_reproduce.h"
#include "core/spec/spec_seeds.h"
#include "store/query/budget.h"

struct line {
    const struct sweep_spec *spec;
    const double *x;
    struct command_setting setting;
    const char *dir;     /* replaces the attempt's directories */
    struct strbuf files; /* commands that write into it */
    struct strbuf words;
};

static void add_quoted(struct strbuf *out, const char *before, const char *word)
{
    strbuf_adds(out, before);
    shell_word_add(word, "\n", out);
}

/* Makes the fetched config's path absolute, as a trial's is, in any checkout. */
static void add_word(struct line *line, const char *before, const char *word)
{
    const char *config = line->setting.config;
    bool is_relative =
        config != NULL && config[0] != '/' && !line->spec->project.needs_copy;
    const char *at = is_relative ? strstr(word, config) : NULL;
    strbuf_adds(&line->words, before);
    for (; at != NULL; word = at, at = strstr(at + 1, config)) {
        if (at > word) {
            AUTO_FREE char *head = mem_strndup(word, (size_t)(at - word));
            add_quoted(&line->words, "", head);
        }
        strbuf_adds(&line->words, "\"$PWD\"/");
    }
    add_quoted(&line->words, "", word);
}

static void
add_variable(struct line *line, const char *prefix, const char *name, const char *value)
{
    strbuf_adds(&line->words, prefix);
    for (; *name != '\0'; name++) {
        strbuf_addc(&line->words, ascii_env_char(*name));
    }
    add_word(line, "=", value);
    strbuf_addc(&line->words, ' ');
}

static void
add_file(struct line *line, const char *variable, const char *name, const char *text)
{
    add_quoted(&line->files, "printf %s ", text);
    strbuf_addf(&line->files, " >%s/%s && ", line->dir, name);
    if (variable != NULL) {
        strbuf_addf(&line->words, "%s=%s/%s ", variable, line->dir, name);
    }
}

/* Passes the parameters that arrive neither as arguments nor in the config file. */
static void add_params(struct line *line)
{
    const struct sweep_spec *spec = line->spec;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_STRBUF struct strbuf json = STRBUF_INIT(JSON_BYTES_MAX);
    bool has_json = command_uses(spec->command, PLACEHOLDER_ARGS_JSON_FILE);
    if (has_json || spec->wandb != NULL) {
        trial_config_wandb(spec, line->x, &line->setting, &text, &json);
        if (has_json) {
            add_file(line, NULL, "args.json", strbuf_cstr(&json));
        } else {
            add_file(line, "WANDB_SWEEP_PARAM_PATH", "wandb.yaml", strbuf_cstr(&text));
        }
        return;
    }
    bool all = strstr(spec->text, "WINNOW_PARAM") != NULL;
    for (size_t i = 0; i < space_len_all(spec->space); i++) {
        double v = space_at(spec->space, i, line->x);
        bool arrives = spec->config != NULL || command_uses_param(spec->command, i);
        if ((all || !arrives) && space_value(spec->space, i, v).kind != VALUE_NONE) {
            strbuf_reset(&text);
            point_print_value(spec->space, i, v, &text);
            add_variable(line, "WINNOW_PARAM_", spec->space->params[i].name,
                         strbuf_cstr(&text));
        }
    }
    if (line->words.len > 0) {
        space_print_json(spec->space, line->x, &json);
        add_file(line, "WINNOW_PARAMS", "params.json", strbuf_cstr(&json));
    }
}

/* Sets those variables of a trial that the sweep file suggests are read. */
static void add_variables(struct line *line)
{
    const struct sweep_spec *spec = line->spec;
    AUTO_FREE char *seed = mem_printf("%u", line->setting.seed);
    AUTO_FREE char *trial = mem_printf("%u", run_of_number(line->setting.number).trial);
    add_params(line);
    bool is_seeded =
        line->words.len > 0 || spec->repeats.most > 1 || spec->seeds_len > 0;
    const struct {
        const char *name, *value;
        bool implied;
    } variables[] = {
        { "WINNOW_SEED", seed, is_seeded && !spec_uses(spec, PLACEHOLDER_SEED) },
        { "WINNOW_TRIAL", trial, false },
        { "WINNOW_TMP", line->dir, false },
        { "WINNOW_ARTIFACTS", line->dir, false },
        { "WINNOW_CHECKPOINT_DIR", line->dir, spec->run.checkpoint != CHECKPOINT_NONE },
        { "WINNOW_CONFIG", text_or(line->setting.config, ""), false },
    };
    for (size_t i = 0; i < ARRAY_LEN(variables); i++) {
        if (variables[i].implied || strstr(spec->text, variables[i].name) != NULL) {
            add_variable(line, "", variables[i].name, variables[i].value);
        }
    }
    for (size_t i = 0; i < spec->inputs.len; i++) {
        if (!command_uses_input(spec->command, i)) {
            add_variable(line, "WINNOW_INPUT_", spec->inputs.ptr[i].name,
                         line->setting.inputs[i]);
        }
    }
}

/* The copy lies beside the original, so relative includes work. Owned. */
static char *config_copy_path(const json_t *trial, const char *path)
{
    const char *name = text_base_name(path);
    return mem_printf("%.*s%.8s-%s", (int)(name - path), path,
                      json_text(trial, "run_id"), name);
}

static void put_fetch_config(json_t *owner,
                             const struct line *line,
                             const char *workdir,
                             const char *copy)
{
    AUTO_STRBUF struct strbuf fetch = STRBUF_INIT(JSON_BYTES_MAX);
    if (line->spec->config == NULL) {
        return;
    }
    const char *path = line->spec->config->path;
    strbuf_addf(&fetch, "winnow artifacts %s ", line->setting.run_id);
    add_quoted(&fetch, "config/", text_base_name(path));
    add_quoted(&fetch, " --to - >", path[0] == '/' ? "" : text_or(workdir, "."));
    add_quoted(&fetch, "/", copy);
    json_put_str(owner, "fetch_config", strbuf_cstr(&fetch));
}

/* `workdir` is where the command changes to, or NULL. */
static void
put_text(json_t *owner, struct line *line, const struct argv *argv, const char *workdir)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    line->files = STRBUF_INIT(JSON_BYTES_MAX);
    line->words = STRBUF_INIT(JSON_BYTES_MAX);
    add_variables(line);
    for (size_t i = 0; i < argv->len; i++) {
        add_word(line, i > 0 ? " " : "", argv->words[i]);
    }
    if (workdir != NULL) {
        add_quoted(&text, "cd ", workdir);
        strbuf_adds(&text, " && ");
    }
    if (strstr(strbuf_cstr(&line->words), line->dir) != NULL) {
        strbuf_addf(&text, "mkdir -p %s && ", line->dir);
    }
    strbuf_addf(&text, "%s%s", strbuf_cstr(&line->files), strbuf_cstr(&line->words));
    json_put_str(owner, "command", strbuf_cstr(&text));
    strbuf_fini(&line->files);
    strbuf_fini(&line->words);
}

/* The commands for the project's top, and in `in_workdir` for where the trials start.
 */
static void put_variants(json_t *trial,
                         struct line *line,
                         const struct argv *argv,
                         const char *config)
{
    const struct sweep_spec *spec = line->spec;
    const char *workdir = spec->project.workdir;
    put_fetch_config(trial, line, workdir, config);
    if (spec->config != NULL && spec->project.needs_copy) {
        json_t *in_copy = json_pack("{ss}", "config", spec->config->path);
        put_text(in_copy, line, argv, workdir);
        json_put(trial, "in_copy", in_copy);
        json_put(trial, "no_command",
                 json_sprintf("the program reads '%s' itself; `winnow best --source "
                              "DIR` copies the project with the best values",
                              spec->config->path));
        return;
    }
    put_text(trial, line, argv, workdir);
    if (workdir != NULL) {
        json_t *in_workdir = json_pack("{ss}", "path", workdir);
        put_fetch_config(in_workdir, line, NULL, config);
        put_text(in_workdir, line, argv, NULL);
        json_put(trial, "in_workdir", in_workdir);
    }
}

static uint32_t number_of(const json_t *trial)
{
    const json_t *stand_in = json_object_get(trial, "stand_in");
    uint32_t repeat = (uint32_t)json_int(stand_in != NULL ? stand_in : trial, "repeat");
    return run_number((uint32_t)json_int(trial, "number"), repeat > 0 ? repeat : 1);
}

static enum err_code put_line(json_t *trial,
                              const struct sweep_spec *spec,
                              const double *x,
                              const char *directory,
                              const char *seed_tag,
                              struct err *err)
{
    AUTO_JSON json_t *paths = json_array(); /* owns the strings of `inputs` */
    AUTO_VEC VEC(const char *) inputs = {};
    for (size_t i = 0; i < spec->inputs.len; i++) {
        if (spec->inputs.ptr[i].path == NULL) {
            return err_set(err, ERR_STATE,
                           "an input has no path; use `winnow reproduce`");
        }
        const char *path = spec->inputs.ptr[i].path;
        json_push(paths, path[0] == '/' ? json_string(path)
                                        : json_sprintf("%s/%s", directory, path));
        vec_push(&inputs, json_string_value(json_array_get(paths, i)));
    }
    uint32_t number = number_of(trial);
    AUTO_FREE char *dir = mem_printf("trial-%.8s", json_text(trial, "run_id"));
    AUTO_FREE char *json = fsx_path_join(dir, "args.json");
    AUTO_FREE char *config =
        spec->config != NULL ? config_copy_path(trial, spec->config->path) : NULL;
    bool in_copy = config != NULL && spec->project.needs_copy;
    struct line line = { .spec = spec, .x = x, .dir = dir };
    line.setting =
        (struct command_setting){ .seed = seed_from_tag(seed_tag,
                                                        spec_run_seed(spec, number)),
                                  .number = spec_number_for_program(spec, number),
                                  .attempt = 1,
                                  .port = 29500, /* PyTorch's default */
                                  .run_id = json_text(trial, "run_id"),
                                  .artifacts = dir,
                                  .checkpoint_dir = dir,
                                  .config = in_copy ? spec->config->path : config,
                                  .args_json_file = json,
                                  .inputs = inputs.ptr };
    CLEANUP(argv_fini) struct argv argv = {};
    if (command_expand(spec->command, spec->space, x, &line.setting, &argv, err)
        != ERR_OK) {
        return err->code;
    }
    put_variants(trial, &line, &argv, config);
    return ERR_OK;
}

/* Returns the run whose seed gives a valid result. */
static uint64_t put_stand_in(struct store_reader *reader, json_t *trial, uint64_t run)
{
    struct stmt *row = stmt_of(&reader->db, SQL_TRIAL_STAND_IN, run);
    if (stmt_next(row)) {
        json_t *repeat = json_object();
        json_put(trial, "stand_in", repeat);
        run = col_u64(row, 0);
        put_col_i64(repeat, "repeat", row, 1);
        put_col_uuid(repeat, "run_id", row, 2);
        json_put_bool(repeat, "first_failed", col_i64(row, 3) != 0);
    }
    stmt_end(row);
    return run;
}

/* `row` is of SQL_TRIAL_REVISION. */
static void
put_output_dir(json_t *trial, const struct sweep_spec *spec, struct stmt *row)
{
    struct run_id sweep = {};
    if (spec != NULL && spec->run.keeps_checkpoint_dir && col_uuid(row, 5, sweep.hex)) {
        AUTO_FREE char *root =
            fsx_path_join(text_or(col_text(row, 4), "."), spec->run.checkpoint_path);
        json_put(trial, "output_dir",
                 json_sprintf("%s/%s/%u", root, sweep.hex, number_of(trial)));
    }
}

void put_command(struct store_reader *reader, json_t *trial, uint64_t run)
{
    uint64_t own = run;
    run = put_stand_in(reader, trial, run);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    struct stmt *row = stmt_of(&reader->db, SQL_TRIAL_REVISION, run);
    if (!stmt_next(row)) {
        return;
    }
    spec = stored_spec(col_text(row, 0), col_text(row, 1), col_u32(row, 2));
    uint64_t point = col_u64(row, 3);
    AUTO_FREE char *directory = mem_strdup(text_or(col_text(row, 4), "."));
    put_output_dir(trial, spec, row);
    stmt_end(row);
    if (spec != NULL) {
        put_model(&reader->db, trial, own, spec);
    }
    if (spec == NULL || spec->command == NULL || spec->of_optuna || spec->space->open) {
        json_put_str(
            trial, "no_command",
            "the program asked winnow for its parameters; set them in its code");
        return;
    }
    AUTO_JSON json_t *params = json_object();
    row = stmt_of(&reader->db, SQL_PARAMS_OF, point);
    while (stmt_next(row)) {
        if (col_i64(row, 1) != VALUE_NONE) {
            put_named(params, col_text(row, 0),
                      typed_value(col_i64(row, 1), col_text(row, 2)));
        }
    }
    row = stmt_of(&reader->db, SQL_TAG_ONE, run);
    bind_text(row, TAG_SEED);
    AUTO_FREE char *seed_tag = stmt_next(row) ? mem_strdup(col_text(row, 0)) : NULL;
    stmt_end(row);
    AUTO_FREE double *x = mem_alloc_array(spec->space->len + 1, sizeof *x);
    struct err err = {};
    if (point_from_json(spec->space, params, x, &err) != ERR_OK
        || put_line(trial, spec, x, directory, seed_tag, &err) != ERR_OK) {
        json_put(trial, "no_command", json_utf8(err.msg));
    }
}
