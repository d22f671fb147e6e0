/* SPDX-License-Identifier: Apache-2.0 */
/* result_files.c – recognises the files in which a tried program may report metrics.
 * Only their names are read here; a second trial shows what the agent reads. */
#include "client/plan/plan.h"

#include "base/ascii.h"
#include "base/json_reader.h"
#include "client/init/init.h"

#define FILE_BYTES_MAX ((size_t)1024 * 1024)
#define FILES_MAX      64u
#define NAMES_MAX      256u

static bool has_digit(struct str text)
{
    size_t at = 0;
    while (at < text.len && !ascii_is_digit(text.ptr[at])) {
        at++;
    }
    return at < text.len;
}

/* A name with digits usually has a time or a run's number, so another trial uses
 * another. TensorBoard files are found at any depth below the directories without them.
 */
static char *path_for_all_trials(const char *head, struct str path, bool is_tensorboard)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(PATH_BYTES_MAX);
    const char *extension = strrchr(path.ptr, '.');
    struct str part;
    strbuf_adds(&out, head);
    while (str_split_next(&path, '/', &part)) {
        bool is_file = part.ptr + part.len > extension;
        if (is_tensorboard && (is_file || has_digit(part))) {
            break;
        }
        strbuf_adds(&out, out.len > 0 ? "/" : "");
        if (has_digit(part)) {
            strbuf_addf(&out, "*%s", is_file ? extension : "");
        } else {
            strbuf_add_str(&out, part);
        }
    }
    return mem_strdup(out.len > 0 ? strbuf_cstr(&out) : ".");
}

struct format {
    const char *paths;  /* a pattern */
    const char *source; /* in `metrics` of a sweep file */
    const char *names;  /* a pattern; NULL: the file is binary */
    bool in_first_line;
};

static const struct format formats[] = {
    { "\\.tfevents\\.[^/]*$", "tensorboard", NULL, false },
    { "\\.[ct]sv$", "csv", "(?<name>[A-Za-z][^,;\\t\"\\r]*)", true },
    { "\\.jsonl?$", "file", "\"(?<name>[^\"\\\\]+)\"\\s*:[\\s\\[]*-?\\d", false },
    { "\\.(ya?ml|txt)$", "file", "(?m)^ *(?<name>[A-Za-z][\\w ./-]*) *[:=] *-?\\d",
      false },
};

static json_t *read_names(const char *path, const struct format *format)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(FILE_BYTES_MAX);
    struct pattern *AUTO_COMPILED pattern = find_compile(format->names);
    struct pattern_match match = { .end = 0 };
    json_t *names = json_array();
    struct str text =
        input_file_read("", path, &bytes) ? strbuf_str(&bytes) : STR_LIT("");
    text.len = format->in_first_line ? str_chr(text, '\n') : text.len;
    while (json_array_size(names) < NAMES_MAX && find_next(pattern, text, &match)) {
        AUTO_FREE char *name = mem_printf("%.*s", STR_ARG(str_trim(match.groups[0])));
        json_push(names, json_utf8(name));
    }
    return names;
}

void result_files_add(json_t *files,
                      const char *full,
                      const char *head,
                      const char *path)
{
    if (json_array_size(files) == FILES_MAX) {
        return;
    }
    for (const struct format *format = formats; format < formats + ARRAY_LEN(formats);
         format++) {
        if (finds(format->paths, str_from(path))) {
            AUTO_FREE char *pattern =
                path_for_all_trials(head, str_from(path), format->names == NULL);
            json_t *file = json_object_with("source", format->source);
            json_put_str(file, "path", pattern);
            json_put_bool(file, "has_settings", delivery_wants_file(path));
            if (format->names != NULL) {
                json_put(file, "names", read_names(full, format));
            }
            json_push(files, file);
            return;
        }
    }
}
