/* SPDX-License-Identifier: Apache-2.0 */
/* option_reads.c – loads observe.py into a tried program, and reads its events. */
#include "client/plan/plan.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "client/init/init.h"
#include "client/project/project.h"
#include "package/python_code.h"

enum err_code option_reads_watch(const char *home, struct err *err)
{
    AUTO_FREE char *code = NULL;
    if (python_code_unpack_below(home, &code, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FREE char *module = fsx_path_join(code, "winnow/_probe/observe.py");
    AUTO_FREE char *hook = fsx_path_join(home, "sitecustomize.py");
    /* One thread. NOLINTBEGIN(concurrency-mt-unsafe) */
    const char *rest = getenv("PYTHONPATH");
    AUTO_FREE char *path = rest != NULL && rest[0] != '\0'
                               ? mem_printf("%s:%s", home, rest)
                               : mem_strdup(home);
    if (symlink(module, hook) != 0 || setenv("PYTHONPATH", path, 1) != 0) {
        return err_set_errno(err, errno, "cannot create '%s'", hook);
    }
    /* NOLINTEND(concurrency-mt-unsafe) */
    return ERR_OK;
}

static bool has_event(const struct strbuf *events, const char *kind, const char *name)
{
    AUTO_FREE char *line = mem_printf("\n%s %s\n", kind, name);
    return str_contains(strbuf_str(events), line);
}

/* Another optimizer or model may read the options that this one ignores. */
static bool searches_alternatives(const json_t *delivery)
{
    for (size_t i = 0; i < json_array_size(delivery); i++) {
        if (!json_is_number(json_object_get(json_array_get(delivery, i), "given"))) {
            return true;
        }
    }
    return false;
}

json_t *option_reads_saves(const char *home)
{
    AUTO_STRBUF struct strbuf events = STRBUF_INIT(YAML_BYTES_MAX);
    json_t *saves = json_object();
    struct str rest =
        input_file_read(home, "events", &events) ? strbuf_str(&events) : STR_LIT("");
    struct str line;
    struct str word;
    while (str_split_next(&rest, '\n', &line)) {
        if (str_split_next(&line, ' ', &word) && str_eq_c(word, "saved")
            && str_split_next(&line, ' ', &word)) {
            AUTO_FREE char *file = mem_strndup(word.ptr, word.len);
            AUTO_FREE char *text = mem_strndup(line.ptr, line.len);
            if (json_object_get(saves, file) == NULL) {
                json_put(saves, file, json_array());
            }
            json_push(json_object_get(saves, file), json_utf8(text));
        }
    }
    return saves;
}

json_t *option_reads_paths(const char *home, const char *kind)
{
    AUTO_STRBUF struct strbuf events = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_FREE char *line = mem_printf("\n%s (?<path>.+)", kind);
    AUTO_COMPILED struct pattern *event = find_compile(line);
    struct pattern_match match = { .end = 0 };
    json_t *paths = json_array();
    bool is_read = input_file_read(home, "events", &events);
    while (is_read && find_next(event, strbuf_str(&events), &match)) {
        AUTO_FREE char *path = mem_printf("%.*s", STR_ARG(match.groups[0]));
        json_push(paths, json_utf8(path));
    }
    return paths;
}

void option_reads_mark(const char *home, json_t *delivery)
{
    AUTO_STRBUF struct strbuf events = STRBUF_INIT(YAML_BYTES_MAX);
    if (searches_alternatives(delivery) || !input_file_read(home, "events", &events)
        || str_contains(strbuf_str(&events), "\nescaped\n")) {
        return;
    }
    for (size_t i = 0; i < json_array_size(delivery); i++) {
        json_t *row = json_array_get(delivery, i);
        const char *name = json_text(row, "parameter");
        if (has_event(&events, "option", name) && !has_event(&events, "read", name)) {
            json_put_bool(row, "unread", true);
        }
    }
}
