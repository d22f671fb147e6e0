/* SPDX-License-Identifier: Apache-2.0 */
/* further.c – turns a sweep's file into one that continues its trials. */
#include "client/follow_up/further.h"

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "client/connection/sweep_list.h"
#include "client/follow_up/internal.h"
#include "client/init/init.h"
#include "client/project/matrix_file.h"
#include "client/project/sources.h"
#include "client/project/spec_load.h"
#include "core/spec/matrix_join.h"
#include "core/spec/range_text.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_continue.h"
#include "core/spec/spec_keys.h"
#include "core/spec/spec_locate.h"
#include "core/spec/spec_set.h"

#define TITLE_START "# made by: winnow continue "

struct further {
    const struct further_config *config;
    struct look *look;
    json_t *sweep;            /* of the sources, from `show` */
    json_t *trials;           /* their numbers as text; empty: the best */
    json_t *cells;            /* from sweep_list; `show` of each is in its "sweep" */
    struct yaml_node *source; /* the file of one of them */
    char *header;             /* the file's first line */
    struct follow_up_file file;
};

static void further_fini(struct further *self)
{
    look_close(self->look);
    json_decref(self->sweep);
    json_decref(self->trials);
    json_decref(self->cells);
    yaml_free(self->source);
    mem_free(self->header);
    follow_up_file_fini(&self->file);
}

static enum err_code read_ref(struct further *self, const char *ref, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    AUTO_JSON json_t *sweep = NULL;
    if (look_ask(self->look, "show", "ref", ref, &found, err) != ERR_OK) {
        return err->code;
    }
    bool is_trial = json_object_get(found, "attempts_list") != NULL;
    if (!is_trial) {
        sweep = json_incref(found);
    } else if (look_ask(self->look, "show", "ref", json_text(found, "sweep_id"), &sweep,
                        err)
               != ERR_OK) {
        return err->code;
    }
    if (json_object_get(sweep, "matrix") == NULL && json_str(sweep, "text") == NULL) {
        return err_set(err, ERR_USAGE,
                       "continue: '%s' is not a sweep, a matrix or a trial", ref);
    }
    if ((self->sweep != NULL
         && strcmp(json_text(sweep, "id"), json_text(self->sweep, "id")) != 0)
        || (is_trial ? self->config->best > 0 : self->config->refs_len > 1)) {
        return err_set(err, ERR_USAGE,
                       "continue: expected a sweep with -k, or trials of one sweep");
    }
    if (is_trial) {
        json_push(self->trials, json_string(text_base_name(json_text(found, "name"))));
    }
    json_decref(self->sweep);
    self->sweep = mem_take(&sweep);
    return ERR_OK;
}

static enum err_code read_cells(struct further *self, struct err *err)
{
    self->cells = sweep_list(self->look, json_text(self->sweep, "id"));
    for (size_t i = 0; i < json_array_size(self->cells); i++) {
        json_t *cell = json_array_get(self->cells, i);
        json_t *sweep = nullptr;
        if (look_ask(self->look, "show", "ref", json_text(cell, "id"), &sweep, err)
            != ERR_OK) {
            return err->code;
        }
        json_put(cell, "sweep", sweep);
    }
    return ERR_OK;
}

static const json_t *first_sweep(const struct further *self)
{
    return json_object_get(json_array_get(self->cells, 0), "sweep");
}

/* ---- the name ---- */

static bool file_starts_with(const char *path, const char *start)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    return fsx_read_text(path, &text, NULL) == ERR_OK
           && str_starts(strbuf_str(&text), str_from(start));
}

/* Paths in the file start from the directory of the source's file. */
static void set_name(struct further *self, const char *name)
{
    char *copy = mem_strdup(name);
    AUTO_FREE char *here = NULL;
    const char *directory = json_text(first_sweep(self), "directory");
    bool is_here =
        fsx_real_path(".", &here, NULL) == ERR_OK && strcmp(here, directory) == 0;
    mem_free(self->file.name);
    mem_free(self->file.path);
    self->file.name = copy;
    self->file.path =
        mem_printf("%s%s%s.yaml", is_here ? "" : directory, is_here ? "" : "/", copy);
}

/* Returns whether the same line has written the file. After that, `last` means the
 * sweep that it has made. */
static bool choose_name(struct further *self)
{
    const char *source = json_text(self->sweep, "name");
    set_name(self, text_or(self->config->name, source));
    bool is_own = file_starts_with(self->file.path, self->header);
    for (bool is_taken = self->config->name == NULL; is_taken && !is_own;) {
        AUTO_FREE char *next = follow_up_name_after(self->file.name);
        AUTO_JSON json_t *sweep = NULL;
        set_name(self, next);
        is_own = file_starts_with(self->file.path, self->header);
        is_taken =
            fsx_exists(self->file.path)
            || look_ask(self->look, "resolve", "ref", next, &sweep, NULL) == ERR_OK;
    }
    return is_own;
}

static enum err_code check_name(const struct further *self, struct err *err)
{
    AUTO_JSON json_t *sweep = NULL;
    const char *name = self->file.name;
    bool exists = look_ask(self->look, "show", "ref", name, &sweep, NULL) == ERR_OK;
    AUTO_JSON json_t *cells = sweep_list(self->look, name);
    AUTO_JSON json_t *first = nullptr;
    IGNORE_ERR(look_ask(self->look, "show", "ref",
                        json_text(json_array_get(cells, 0), "id"), &first, nullptr),
               "then it continues nothing");
    AUTO_CONTINUE_SPEC struct continue_spec *continues =
        continue_spec_stored(json_text(first, "text"));
    bool is_taken =
        exists
        && (continues == NULL || strcmp(name, json_text(self->sweep, "name")) == 0);
    if (is_taken
        || (fsx_exists(self->file.path)
            && !file_starts_with(self->file.path, TITLE_START))) {
        return err_set(
            err, ERR_EXISTS, "continue: %s '%s' exists; choose another --name",
            is_taken ? "the sweep" : "the file", is_taken ? name : self->file.path);
    }
    return ERR_OK;
}

/* ---- the text ---- */

/* `keys` are separated by spaces. */
static void drop_keys(struct further *self, const char *keys)
{
    struct str rest = str_from(keys);
    for (struct str key; str_split_next(&rest, ' ', &key);) {
        AUTO_FREE char *name = mem_strndup(key.ptr, key.len);
        IGNORE_ERR(spec_text_replace(&self->file.text, name, NULL, NULL),
                   "the file lacks it");
    }
}

static void drop_search(struct further *self)
{
    const struct further_config *config = self->config;
    const struct yaml_node *tags = yaml_get(self->source, "tags");
    drop_keys(self,
              "space params forbid order sum open search stop budget enqueue import "
              "continue table run.epochs");
    drop_keys(self, config->from_scratch ? "" : "repeats");
    drop_keys(self, config->metric != NULL ? "objective objectives constraints" : "");
    drop_keys(self,
              config->command != NULL
                  ? "project.entry metrics outputs model run.resume run.save_signal"
                  : "");
    for (size_t i = 0; tags != NULL && i < tags->len; i++) {
        AUTO_FREE char *key = mem_printf("tags.%s", tags->keys[i]->text);
        drop_keys(self, text_has_head(tags->keys[i]->text, "winnow", '.') ? key : "");
    }
}

static enum err_code
set_json(struct further *self, const char *key, json_t *value, struct err *err)
{
    AUTO_FREE char *text = json_dump_line(value);
    json_decref(value);
    return spec_text_replace(&self->file.text, key, text, err);
}

/* The program would take the last value, and the trial would record the first. */
static enum err_code
check_args(const struct further *self, const char *command, struct err *err)
{
    const struct yaml_node *space = yaml_get(self->source, "space");
    struct str rest = str_from(text_or(self->config->args, ""));
    for (struct str word; str_split_next(&rest, ' ', &word);) {
        struct str option = str_sub(word, 0, str_chr(word, '='));
        for (size_t i = 0; option.len > 0 && space != NULL && space->kind == YAML_MAP
                           && i < space->len;
             i++) {
            const char *name = space->keys[i]->text;
            AUTO_FREE char *spaced = mem_printf(" %.*s {%s}", STR_ARG(option), name);
            AUTO_FREE char *joined = mem_printf(" %.*s={%s}", STR_ARG(option), name);
            if (strstr(command, spaced) != NULL || strstr(command, joined) != NULL) {
                return err_set(err, ERR_USAGE,
                               "continue: %.*s is a parameter of the sweep; "
                               "change it with --set %s=VALUE instead of --args",
                               STR_ARG(option), name);
            }
        }
    }
    return ERR_OK;
}

static enum err_code write_command(struct further *self, struct err *err)
{
    const struct further_config *config = self->config;
    AUTO_STRBUF struct strbuf command = STRBUF_INIT(YAML_BYTES_MAX);
    if (config->command != NULL) {
        strbuf_adds(&command, config->command);
    } else {
        command_text_of(yaml_get(self->source, "command"), &command);
    }
    bool has_program =
        command.len > 0
        || (config->args == NULL && yaml_get(self->source, "project") != NULL);
    if (!has_program || strstr(strbuf_cstr(&command), OPTUNA_RUNNER) != NULL) {
        return err_set(
            err, ERR_USAGE,
            "continue: '%s' has no command to extend; give one with --command",
            json_text(self->sweep, "name"));
    }
    if (config->command == NULL && config->args == NULL) {
        return ERR_OK;
    }
    if (check_args(self, strbuf_cstr(&command), err) != ERR_OK) {
        return err->code;
    }
    if (config->args != nullptr && command_line_forward(&command, err) != ERR_OK) {
        return err_wrap(err, "continue: --args needs a --command");
    }
    strbuf_addf(&command, "%s%s", config->args != NULL ? " " : "",
                text_or(config->args, ""));
    return set_json(self, "command", json_utf8(strbuf_cstr(&command)), err);
}

/* Any entry of a config file can become a parameter. */
static bool is_config_entry(const struct further *self, const char *name)
{
    const struct spec_key_names keys = spec_keys_with(~0u);
    AUTO_FREE char *top = mem_strndup(name, strcspn(name, "."));
    return (yaml_get(self->source, "config") != NULL
            || yaml_get(self->source, "wandb") != NULL)
           && top[0] != '\0' && !text_is_one_of(top, keys.ptr, keys.len);
}

/* A parameter may be named without `space.`, and its list without brackets. */
static enum err_code
write_setting(struct further *self, const char *item, struct err *err)
{
    const char *equals = strchr(item, '=');
    const char *start =
        text_has_head(item, "space", '.') ? item + strlen("space.") : item;
    AUTO_FREE char *name = mem_strndup(start, strcspn(start, "="));
    AUTO_FREE char *placeholder = mem_printf("{%s}", name);
    bool is_param = start != item || is_config_entry(self, name)
                    || strstr(self->file.text, placeholder) != NULL
                    || yaml_get(yaml_get(self->source, "space"), name) != NULL
                    || yaml_get(yaml_get(self->source, "params"), name) != NULL;
    if (!is_param || equals == NULL) {
        return spec_override_apply(&self->file.text, item, err);
    }
    AUTO_RANGE_TEXT struct range_text range = range_text_parse(str_from(equals + 1));
    if (range.kind == RANGE_INTERVAL) {
        return err_set(err, ERR_USAGE,
                       "continue: --set %s takes a value or a list, such as 1,2,3; "
                       "to search a range, use winnow init --from",
                       name);
    }
    AUTO_FREE char *key = mem_printf("space.%s", name);
    AUTO_FREE char *list =
        mem_printf(equals[1] == '[' ? "{choice: %s}" : "{choice: [%s]}", equals + 1);
    return spec_text_replace(&self->file.text, key, list, err);
}

/* The source's `run.checkpoint` says nothing about another program. */
static bool may_resume(const struct further_config *config)
{
    bool found = config->command == nullptr || config->from_scratch;
    for (size_t i = 0; i < config->settings_len; i++) {
        found |= str_starts(str_from(config->settings[i]), STR_LIT("run.checkpoint"));
    }
    return found;
}

static enum err_code
write_sweep(struct further *self, const json_t *cell, struct err *err)
{
    const struct further_config *config = self->config;
    const char *source = json_text(json_object_get(cell, "sweep"), "text");
    yaml_free(mem_take(&self->source));
    mem_free(mem_take(&self->file.text));
    if (yaml_parse(source, strlen(source), config->refs[0], &self->source, err)
        != ERR_OK) {
        return err->code;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_JSON json_t *newest = NULL;
    const char *name = json_text(self->sweep, "name");
    const char *id = json_text(self->sweep, "id");
    bool is_newest = look_ask(self->look, "show", "ref", name, &newest, NULL) == ERR_OK
                     && strcmp(json_text(newest, "id"), id) == 0;
    strbuf_adds(&text, self->header);
    spec_print_sections(self->source, &text);
    self->file.text = strbuf_take(&text);
    drop_search(self);
    json_t *key = json_object_with("sweep", is_newest ? name : id);
    json_put(key, json_array_size(self->trials) > 0 ? "trials" : "best",
             json_array_size(self->trials) > 0
                 ? json_incref(self->trials)
                 : json_integer(config->best > 0 ? config->best : 1));
    if (config->from_scratch) {
        json_put_bool(key, "files", false);
    }
    if (!may_resume(config)) {
        json_put_bool(key, "resume", false);
    }
    enum err_code code = set_json(self, "continue", key, err);
    code =
        code == ERR_OK ? set_json(self, "name", json_utf8(self->file.name), err) : code;
    code = code == ERR_OK ? write_command(self, err) : code;
    if (code == ERR_OK && config->metric != NULL) {
        code = set_json(self, "objective",
                        json_pack("{soss}", "metric", json_utf8(config->metric), "goal",
                                  config->maximizes ? "max" : "min"),
                        err);
    }
    for (size_t i = 0; code == ERR_OK && i < config->settings_len; i++) {
        code = write_setting(self, config->settings[i], err);
    }
    return code;
}

/* A matrix has no stored file, so its new one is joined from those of the cells. */
static enum err_code write_text(struct further *self, struct err *err)
{
    const json_t *keys = json_object_get(self->sweep, "matrix");
    if (keys == nullptr) {
        return write_sweep(self, json_array_get(self->cells, 0), err);
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(self->cells); i++) {
        json_t *cell = json_array_get(self->cells, i);
        if (write_sweep(self, cell, err) != ERR_OK) {
            return err->code;
        }
        drop_keys(self, CONFIG_HASH_KEY);
        json_put_str(cell, "text", self->file.text);
    }
    strbuf_adds(&text, self->header);
    if (matrix_join(keys, self->cells, &text, err) != ERR_OK) {
        return err_wrap(err, "cannot continue '%s' as a whole",
                        json_text(self->sweep, "name"));
    }
    mem_free(self->file.text);
    self->file.text = strbuf_take(&text);
    return ERR_OK;
}

/* So that a mistake leaves no file behind. `run` prints the warnings. */
static enum err_code check_text(const struct further *self, struct err *err)
{
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    struct where quiet = *self->config->where;
    quiet.warn = NULL;
    struct err why = {};
    struct yaml_node place = { .line = 0 };
    AUTO_MATRIX struct sweep_matrix matrix = {};
    if (spec_file_from_text(self->file.text, self->file.path,
                            json_text(first_sweep(self), "directory"), &file, &why)
            == ERR_OK
        && matrix_file_read(&file, nullptr, &matrix, &why) == ERR_OK
        && (matrix.len > 0
                ? matrix_file_pin(&file, &quiet, false, &matrix, &why) == ERR_OK
                : sources_pin(&file, &quiet, false, &why) == ERR_OK
                      && spec_file_parse(&file, NULL, &spec, &why) == ERR_OK)) {
        return ERR_OK;
    }
    return err_set(err, why.code, "%s",
                   spec_take_position(why.msg, self->file.path, &place));
}

enum err_code further_draft(const struct further_config *config,
                            struct follow_up_file *out,
                            struct err *err)
{
    CLEANUP(further_fini) struct further self = { config, .trials = json_array() };
    self.header = mem_printf(TITLE_START "%s\n", config->title);
    enum err_code code = look_open(config->where, &self.look, err);
    for (size_t i = 0; code == ERR_OK && i < config->refs_len; i++) {
        code = read_ref(&self, config->refs[i], err);
    }
    if (code != ERR_OK || read_cells(&self, err) != ERR_OK
        || (!choose_name(&self)
            && (check_name(&self, err) != ERR_OK || write_text(&self, err) != ERR_OK
                || check_text(&self, err) != ERR_OK))) {
        return err->code;
    }
    if (self.file.text != NULL && json_array_size(self.trials) == 0
        && config->args == NULL && config->command == NULL && config->settings_len == 0
        && !config->from_scratch) {
        config->where->warn(
            "warning: a finished trial may have nothing left to do; give it more "
            "with --args, --set or --command, as in --args '--epochs 100'");
    }
    *out = self.file;
    self.file = (struct follow_up_file){ .name = NULL };
    return ERR_OK;
}
