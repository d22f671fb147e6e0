/* SPDX-License-Identifier: Apache-2.0 */
/* probe.c – runs a module of python/winnow/_probe and returns its result. */
#include "client/init/internal.h"

#define MARKER "\nwinnow-probe: "

static enum err_code read_result(struct str output, json_t **out, struct err *err)
{
    const struct json_limits limits = { .bytes = output.len, .depth = JSON_DEPTH_MAX };
    size_t at = str_find(output, STR_LIT(MARKER));
    if (at == output.len) {
        return err_set(err, ERR_STATE, "Python exited without a result");
    }
    struct str line = str_sub(output, at + strlen(MARKER), SIZE_MAX);
    return json_parse_within(str_sub(line, 0, str_chr(line, '\n')), &limits, out, err);
}

static enum err_code run_in_environment(const struct program *program,
                                        struct command command,
                                        struct strbuf *output,
                                        struct err *err)
{
    AUTO_VEC VEC(const char *) environment = {};
    for (size_t i = 0; i < program->environment_len; i++) {
        vec_push(&environment, program->environment[i]);
    }
    for (size_t i = 0; command.environment != NULL && command.environment[i] != NULL;
         i++) {
        vec_push(&environment, command.environment[i]);
    }
    vec_push(&environment, NULL);
    command.environment = environment.ptr;
    return program->top != NULL ? probe_in_copy(program, command, output, err)
                                : command_run(&command, output, err);
}

enum err_code probe_command(const struct program *program,
                            const struct command *command,
                            struct strbuf *output,
                            struct err *err)
{
    if (program->outputs == NULL) {
        return run_in_environment(program, *command, output, err);
    }
    AUTO_STRBUF struct strbuf key = STRBUF_INIT(SOURCE_BYTES_MAX);
    for (size_t i = 0; command->argv[i] != NULL; i++) {
        strbuf_addf(&key, "%s\n", command->argv[i]);
    }
    strbuf_add_str(&key, command->input);
    json_t *run = json_object_get(program->outputs, strbuf_cstr(&key));
    strbuf_reset(output);
    if (run == NULL) {
        struct err why = {};
        run = json_object();
        json_put_i64(run, "code", run_in_environment(program, *command, output, &why));
        json_put(run, "error", json_string_nocheck(why.msg));
        json_put(run, "output", json_stringn_nocheck(strbuf_cstr(output), output->len));
        json_object_set_new_nocheck(program->outputs, strbuf_cstr(&key), run);
    } else {
        const json_t *text = json_object_get(run, "output");
        strbuf_add(output, json_string_value(text), json_string_length(text));
    }
    enum err_code code = (enum err_code)json_int(run, "code");
    return code == ERR_OK ? code : err_set(err, code, "%s", json_text(run, "error"));
}

enum err_code probe_run(const struct program *program,
                        const char *const *arguments,
                        struct str input,
                        json_t **out,
                        struct err *err)
{
    struct strbuf AUTO_STRBUF output = STRBUF_INIT(8 * SOURCE_BYTES_MAX);
    char *AUTO_FREE directory = NULL;
    enum err_code code = python_code_unpack(&directory, err);
    if (code != ERR_OK) {
        return code;
    }
    char *AUTO_FREE entry = mem_printf("%s/winnow/_probe/__main__.py", directory);
    AUTO_VEC VEC(const char *) argv = {};
    for (size_t i = 0; i < program->launcher_len; i++) {
        vec_push(&argv, program->words[i]);
    }
    const char *first = text_or(program->words[program->launcher_len], "");
    vec_push(&argv, python_is_interpreter(first) ? first : "python3");
    vec_push(&argv, "-B");
    vec_push(&argv, entry);
    for (size_t i = 0; arguments[i] != NULL; i++) {
        vec_push(&argv, arguments[i]);
    }
    vec_push(&argv, NULL);
    const struct command command = { .argv = argv.ptr,
                                     .input = input,
                                     .timeout_ms = PROBE_TIMEOUT_MS,
                                     .file_bytes_max = HELP_FILE_BYTES_MAX,
                                     .alone = true };
    code = probe_command(program, &command, &output, err);
    /* Falls back on python3: the command's interpreter may be missing, or a wrapper
     * that cannot run the probe. */
    if ((code == ERR_NOTFOUND && strcmp(argv.ptr[0], "python") == 0)
        || (code != ERR_OK && code != ERR_TIMEOUT
            && str_eq_c(str_from(arguments[0]), "describe"))) {
        argv.ptr[0] = "python3"; /* trials find it under both names too */
        code = probe_command(program, &command, &output, err);
    }
    return code == ERR_OK ? read_result(strbuf_str(&output), out, err) : code;
}
