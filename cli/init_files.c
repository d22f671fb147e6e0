/* SPDX-License-Identifier: Apache-2.0 */
/* init_files.c – finds the sweep file that belongs to a line of `winnow init --run`.
 *
 * The same line is known by the file's first comment. A record of each line lets a line
 * with other ranges rewrite its file without training again. */
#include "cli/init_files.h"

#include "base/json_reader.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "client/connection/connection.h"
#include "core/reduce.h"
#include "core/spec/spec_set.h"
#include "core/spec/sweep_spec.h"

/* ---- the files of a directory ---- */

char *init_file_name(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    return yaml_parse_aliases(text, strlen(text), "", &root, NULL) == ERR_OK
                   && node_get(root, "sweep") != NULL
               ? mem_strdup(node_text(node_get(root, "name"), NULL))
               : NULL;
}

static bool has_name(struct str text, const char *name)
{
    AUTO_FREE char *found = init_file_name(text.ptr);
    return found != NULL && strcmp(found, name) == 0;
}

typedef bool text_test(struct str text, const char *wanted);

static bool file_passes(const char *path, text_test *test, const char *wanted)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    return fsx_read_text(path, &text, NULL) == ERR_OK
           && test(str_from(strbuf_cstr(&text)), wanted);
}

static char *find_other(const char *beside, text_test *test, const char *wanted)
{
    const char *own = text_base_name(beside);
    AUTO_FREE char *directory = mem_strndup(beside, (size_t)(own - beside));
    AUTO_DIR struct dir dir = dir_open(directory[0] != '\0' ? directory : ".");
    while (dir_next(&dir)) {
        AUTO_FREE char *path = mem_printf("%s%s", directory, dir.name);
        if (finds("\\.ya?ml$", str_from(dir.name)) && strcmp(dir.name, own) != 0
            && file_passes(path, test, wanted)) {
            return mem_take(&path);
        }
    }
    return NULL;
}

char *init_file_with_title(const char *beside, const char *title)
{
    return file_passes(beside, draft_has_title, title)
               ? mem_strdup(beside)
               : find_other(beside, draft_has_title, title);
}

char *init_file_with_name(const char *beside, const char *name)
{
    return find_other(beside, has_name, name);
}

/* ---- records ---- */

static void add_without_range(struct str word, struct strbuf *out)
{
    struct str range = command_range_in(word);
    size_t at = (size_t)(range.ptr - word.ptr);
    strbuf_addf(out, "%.*s%.*s\n", (int)at, word.ptr,
                STR_ARG(str_sub(word, at + range.len, SIZE_MAX)));
}

char *init_record_path(const struct infer_input *typed)
{
    AUTO_STRBUF struct strbuf fixed = STRBUF_INIT(YAML_BYTES_MAX);
    strbuf_addf(&fixed, "%s\n%s\n%d\n", text_or(typed->name, ""),
                text_or(typed->metric, ""), typed->max);
    for (char *const *word = typed->command; *word != NULL; word++) {
        struct str rest = str_from(*word);
        struct str part;
        /* A shell's line has several words, unlike '1..10 log'. */
        char separator = finds("^[A-Za-z./][^ (,]* ", rest) ? ' ' : '\0';
        while (str_split_next(&rest, separator, &part)) {
            add_without_range(part, &fixed);
        }
    }
    return mem_printf(DEFAULT_HOME "/init-%016llx.json",
                      (unsigned long long)str_hash64(strbuf_str(&fixed)));
}

json_t *init_record_load(const char *path, const char *title)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *record = NULL;
    if (fsx_read_text(path, &text, NULL) != ERR_OK
        || json_parse(text.ptr, text.len, &record, NULL) != ERR_OK
        || !file_passes(json_text(record, "file"), draft_has_title,
                        json_text(record, "title"))) {
        return NULL;
    }
    /* These only looked like lists. */
    const json_t *fixed = json_object_get(record, "whole_lists");
    for (size_t i = 0; i < json_array_size(fixed); i++) {
        if (strstr(title, json_string_value(json_array_get(fixed, i))) == NULL) {
            return NULL;
        }
    }
    return mem_take(&record);
}

void init_record_save(const char *path,
                      const struct infer_input *input,
                      const struct infer_result *draft,
                      bool is_answered)
{
    AUTO_JSON json_t *record = json_object();
    json_put(record, "file", json_utf8(input->file));
    json_put(record, "title", json_utf8(input->title));
    json_put(record, "text", json_utf8(draft->text));
    json_put(record, "reports", json_deep_copy(input->reports));
    json_put(record, "writes", json_incref(input->writes));
    json_put(record, "refused_lists", json_incref(input->refused_lists));
    json_put(record, "whole_lists", json_incref(draft->whole_lists));
    if (is_answered && draft->spec != NULL) {
        json_put_optional(record, "metric", infer_result_metric(draft));
        json_put_bool(record, "max", draft->max);
        json_put_str(record, "read",
                     objective_read_name(draft->spec->objective.read).text);
    }
    AUTO_FREE char *text = json_dump_line(record);
    own_directory_keep();
    IGNORE_ERR(fsx_write_atomic(path, text, strlen(text), 0600, NULL),
               "other ranges then make another sweep");
}

/* Repeating a line with --trials changes that number in its file. */
static bool is_unedited(const char *written, struct str now, uint32_t *trials)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_FREE char *expected = mem_strdup(written);
    uint64_t number = 0;
    if (str_eq_c(now, written)) {
        return true;
    }
    IGNORE_ERR(yaml_parse(now.ptr, now.len, "", &root, NULL), "then it has no budget");
    const char *budget = node_text(node_get(node_get(root, "budget"), "trials"), "");
    struct err ignored = {};
    if (num_parse_u64(str_from(budget), &number) != ERR_OK || number > UINT32_MAX
        || spec_text_replace(&expected, "budget.trials", budget, &ignored) != ERR_OK) {
        return false;
    }
    *trials = *trials > 0 ? *trials : (uint32_t)number;
    return str_eq_c(now, expected);
}

enum err_code
init_record_apply(const json_t *record, struct infer_input *input, struct err *err)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    if (fsx_read_text(input->file, &text, err) != ERR_OK) {
        return err->code;
    }
    if (!is_unedited(json_text(record, "text"), strbuf_str(&text), &input->trials)) {
        return err_set(
            err, ERR_EXISTS,
            "'%s' was edited by hand, so this line does not rewrite it: change "
            "the ranges there and use `winnow run %s`, or add --name NAME for "
            "another sweep",
            input->file, input->file);
    }
    input->reports = json_object_get(record, "reports");
    json_object_update(input->writes, json_object_get(record, "writes"));
    json_object_update(input->refused_lists, json_object_get(record, "refused_lists"));
    if (json_str(record, "metric") != NULL) {
        input->metric = json_str(record, "metric");
        input->has_goal = input->is_confirmed = true;
        input->max = json_flag(record, "max");
        input->read = json_str(record, "read");
    }
    return ERR_OK;
}
