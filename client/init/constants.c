/* SPDX-License-Identifier: Apache-2.0 */
/* constants.c – turns the constants of a script or notebook into settings. */
#include "client/init/internal.h"

#include "base/json_reader.h"

static const char *file_of(const struct inference *init)
{
    return init->program.words[init->program.len - 1];
}

static enum err_code
list_constants(struct inference *init, json_t **out, struct err *err)
{
    AUTO_VEC VEC(const char *) arguments = {};
    vec_push(&arguments, "constants");
    AUTO_FREE char *path = program_python_file(&init->program);
    vec_push(&arguments, path);
    for (char *const *word = init->program.words + init->program.len; *word != NULL;
         word++) {
        if (script_is_file(*word) && strchr(*word, '=') == NULL) {
            vec_push(&arguments, *word);
        }
    }
    for (size_t i = 0; i < init->ranges.list.len; i++) {
        if (init->ranges.list.ptr[i].is_assignment) {
            vec_push(&arguments,
                     draft_keep(&init->draft, "+%s", init->ranges.list.ptr[i].name));
        }
    }
    vec_push(&arguments, NULL);
    const json_t *report = json_array_get(init->input.reports, 0);
    AUTO_STRBUF struct strbuf imported = STRBUF_INIT(YAML_BYTES_MAX);
    /* A trial that was cut short before any metric may still have been importing. */
    bool is_complete = strcmp(json_text(report, "end"), "ended") == 0
                       || json_array_size(json_object_get(report, "metrics")) > 0;
    for (size_t i = 0; is_complete && facts_item(report, "imported", i) != NULL; i++) {
        strbuf_addf(&imported, "%s\n", facts_item(report, "imported", i));
    }
    enum err_code code =
        probe_run(&init->program, arguments.ptr, strbuf_str(&imported), out, err);
    if (code == ERR_OK && json_str(*out, "unreadable") != NULL) {
        return err_set(err, ERR_INVALID, "cannot read '%s': %s", file_of(init),
                       json_str(*out, "unreadable"));
    }
    return code;
}

enum err_code constants_read_notebook(struct inference *init, struct err *err)
{
    AUTO_JSON json_t *result = NULL;
    enum err_code code = list_constants(init, &result, err);
    if (code == ERR_OK) {
        init->facts = program_source(&init->program, "", &init->source);
        init->ignores_arguments = true;
        init->uses_script_runner = true;
    }
    return code;
}

/* Whether options or a config file already provide something to search. */
static bool has_hyperparameters(const struct inference *init)
{
    for (size_t i = 0; i < init->settings.list.len; i++) {
        const struct setting *setting = &init->settings.list.ptr[i];
        bool is_given_number =
            setting->given
            && finds("^-?\\.?[0-9]", str_from(text_or(setting->default_value, "")))
            && meaning_excluded(setting) == NULL;
        if (setting->excluded == NULL
            && (is_given_number || meaning_find(setting) != NULL)) {
            return true;
        }
    }
    return init->is_hydra || init->config != NULL;
}

static struct setting setting_from(struct settings *owner, const json_t *constant)
{
    struct setting setting =
        setting_named(owner, str_from(json_text(constant, "name")));
    const char *type = json_text(constant, "type");
    const char *excluded = json_str(constant, "excluded");
    setting.form = FORM_PLAIN;
    setting.constant = true;
    setting.untyped = true;
    setting.type = strcmp(type, "int") == 0     ? SETTING_INT
                   : strcmp(type, "float") == 0 ? SETTING_FLOAT
                   : strcmp(type, "bool") == 0  ? SETTING_BOOL
                   : strcmp(type, "str") == 0   ? SETTING_TEXT
                                                : SETTING_ANY;
    setting.description = settings_keep(owner, str_from(json_text(constant, "call")));
    setting.excluded =
        excluded != NULL ? settings_keep(owner, str_from(excluded)) : NULL;
    setting_set_default(owner, &setting, str_from(json_text(constant, "default")));
    return setting;
}

bool constants_are_options(const struct inference *init)
{
    return facts_start(init->facts).kind == START_NO_HELP
           && str_contains(strbuf_str(&init->source), "\nexec(");
}

void constants_read(struct inference *init)
{
    AUTO_JSON json_t *result = NULL;
    struct err err = {};
    const struct program *program = &init->program;
    bool is_local_module = init->facts != NULL && program->len > 2
                           && strcmp(program->words[program->len - 2], "-m") == 0;
    if (!(script_is_file(file_of(init)) || is_local_module)
        || (has_hyperparameters(init) && !constants_are_options(init)
            && !command_ranges_lack_setting(init))) {
        return;
    }
    if (list_constants(init, &result, &err) != ERR_OK) {
        init->warn("%s", err.msg);
        return;
    }
    init->imports_dynamically = json_flag(result, "imports_dynamically");
    const json_t *constants = json_object_get(result, "constants");
    for (size_t i = 0; i < json_array_size(constants); i++) {
        const json_t *constant = json_array_get(constants, i);
        struct setting setting = setting_from(&init->settings, constant);
        AUTO_FREE char *flag = mem_printf("--%s", setting.flag);
        if (settings_find(&init->settings, str_from(flag)) != NULL) {
            continue;
        }
        /* Most keyword arguments and local variables are not settings. */
        if (!json_is_true(json_object_get(constant, "incidental"))
            || meaning_is_known_name(&setting) || command_ranges_name(init, &setting)) {
            settings_add(&init->settings, &setting);
            init->uses_script_runner = true;
        }
    }
}
