/* SPDX-License-Identifier: Apache-2.0 */
/* probe.c – runs a module of python/winnow/_probe and returns its result. */
#include "client/init/internal.h"

#include "base/sys/command.h"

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
    AUTO_VEC VEC(const char *) argv = { 0 };
    vec_push(&argv,
             python_is_interpreter(program->words[0]) ? program->words[0] : "python3");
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
    code = command_run(&command, &output, err);
    /* Falls back on python3: the command's interpreter may be missing, or a wrapper
     * that cannot run the probe. */
    if ((code == ERR_NOTFOUND && strcmp(argv.ptr[0], "python") == 0)
        || (code != ERR_OK && code != ERR_TIMEOUT
            && str_eq_c(str_from(arguments[0]), "describe"))) {
        argv.ptr[0] = "python3"; /* trials find it under both names too */
        code = command_run(&command, &output, err);
    }
    return code == ERR_OK ? read_result(strbuf_str(&output), out, err) : code;
}
