/* SPDX-License-Identifier: Apache-2.0 */
/* query_setup.c – the `setup` query: what a trial ran with, apart from its parameters.
 * Each of `arguments`, `config`, `code` and `libraries` has texts by name, so that runs
 * can be compared row by row. A sweep has the setup of its best trial. The query
 * `code_file` gives the text of one of its files. */
#include "base/ascii.h"
#include "base/sys/fsx.h"
#include "core/config/config.h"
#include "package/manifest.h"
#include "store/query/budget.h"
#include "store/query/code_versions.h"
#include "store/query/query_matrix.h"
#include "store/query/subject.h"

#define CONFIG_BYTES_MAX ((size_t)1024 * 1024)
#define CODE_BYTES_MAX   ((size_t)1024 * 1024)

/* Not a negative number. */
static bool is_option(const char *word)
{
    return word[0] == '-' && word[1] != '\0' && !ascii_is_digit(word[1])
           && word[1] != '.';
}

static void append_value(json_t *arguments, const char *name, const char *value)
{
    const char *before = json_text(arguments, name);
    AUTO_FREE char *text =
        mem_printf("%s%s%s", before, before[0] != '\0' ? " " : "", value);
    put_named(arguments, name, json_utf8(text));
}

/* An option has the words up to the next one, and `command` those before the first. */
static json_t *describe_arguments(const struct command_template *command)
{
    json_t *arguments = json_object();
    const char *name = "command";
    for (size_t i = 0; command != NULL && i < command_words_len(command); i++) {
        const char *word = command_word(command, i);
        size_t len = strcspn(word, "= \t\n");
        if (i > 0 && len > 0 && word[len] == '=') {
            AUTO_FREE char *key = mem_strndup(word, len);
            append_value(arguments, key, word + len + 1);
        } else if (is_option(word)) {
            name = word;
            append_value(arguments, name, "");
        } else if (!str_list_has(STR_LIT("[ ]"), ' ', word)) {
            append_value(arguments, name, word);
        }
    }
    json_t *value = NULL;
    json_object_foreach(arguments, name, value)
    {
        if (json_string_length(value) == 0) {
            json_string_set(value, "given");
        }
    }
    return arguments;
}

static void
put_values(const struct config_file *file, const json_t *params, json_t *out)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(CONFIG_BYTES_MAX);
    config_file_names(file, &names);
    const char *all = strbuf_cstr(&names);
    for (const char *name = all; name < all + names.len; name += strlen(name) + 1) {
        AUTO_CONFIG_PATH struct config_path path = { .missing = NULL };
        if (json_object_get(params, name) != NULL
            || config_file_find(file, name, &path, NULL) != ERR_OK
            || path.missing != NULL) {
            continue;
        }
        const struct doc_node *node = &file->doc.nodes.ptr[path.nodes.ptr[0]];
        node = node->kind == DOC_ALIAS ? &file->doc.nodes.ptr[node->target] : node;
        AUTO_FREE char *text =
            node->kind == DOC_SCALAR
                ? mem_strdup(node->text)
                : mem_strndup(file->doc.text.ptr + node->body, node->end - node->body);
        put_named(out, name, json_utf8(text));
    }
}

/* From the copy among the trial's artifacts, unless that is in a bucket. */
static json_t *describe_config(struct store_reader *reader,
                               uint64_t run,
                               const char *path,
                               const json_t *params)
{
    json_t *values = json_object();
    AUTO_JSON json_t *files = json_array();
    AUTO_FREE char *name = mem_printf("config/%s", text_base_name(path));
    push_artifacts_below(reader, run, name, files);
    const char *hash = json_text(json_array_get(files, 0), "hash");
    AUTO_FREE char *stored =
        mem_printf("%s/artifacts/%.2s/%s", reader->home, hash, hash);
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(CONFIG_BYTES_MAX);
    AUTO_CONFIG_FILE struct config_file file = { .name = NULL };
    if (hash[0] != '\0' && fsx_read_file(stored, &bytes, NULL) == ERR_OK
        && config_file_open(&file, path, strbuf_str(&bytes), NULL) == ERR_OK
        && !config_file_is_empty(&file)) {
        put_values(&file, params, values);
    }
    return values;
}

static void
put_setup(struct store_reader *reader, const struct ref *trial, json_t *setup)
{
    AUTO_JSON json_t *shown = json_object();
    struct stmt *row = stmt_of(&reader->db, SQL_TRIAL_REVISION, trial->run);
    if (!stmt_next(row)) {
        return;
    }
    AUTO_SWEEP_SPEC struct sweep_spec *spec =
        stored_spec(col_text(row, 0), col_text(row, 1), col_u32(row, 2));
    stmt_end(row);
    put_chosen_params(reader, shown, trial->run);
    put_tags(reader, shown, trial->run);
    if (spec != NULL) {
        json_put(setup, "arguments", describe_arguments(spec->command));
    }
    if (spec != NULL && spec->config != NULL) {
        json_put(setup, "config",
                 describe_config(reader, trial->run, spec->config->path,
                                 json_object_get(shown, "params")));
    }
    const json_t *tags = json_object_get(shown, "tags");
    json_put(
        setup, "code",
        code_files_read(&reader->db, trial->parent, json_text(tags, TAG_CODE_VERSION)));
    json_put(setup, "libraries",
             code_files_read(&reader->db, trial->parent,
                             json_text(tags, TAG_CODE_LIBRARIES)));
}

/* Its `run` is 0 for a logged run, and for a sweep without a best trial. */
static struct ref find_trial(struct store_reader *reader, struct json_reader *args)
{
    AUTO_REF struct ref ref = ref_find(reader, json_read_str(args, "run"));
    uint64_t trial = ref.kind != RUN_CLIENT ? ref.run : 0;
    if (db_ok(&reader->db) && ref.kind == RUN_SWEEP) {
        AUTO_STANDINGS struct standings standings = sweep_standings(reader, ref.run, 1);
        const struct standing *best = standings_best(&standings);
        trial = best != NULL ? best->run : 0;
    }
    return trial != 0 ? ref_load(reader, trial) : (struct ref){ .run = 0 };
}

json_t *query_setup(struct store_reader *reader, struct json_reader *args)
{
    AUTO_REF struct ref trial = find_trial(reader, args);
    json_t *setup = json_object();
    if (db_ok(&reader->db) && trial.run != 0) {
        put_setup(reader, &trial, setup);
    }
    return setup;
}

/* Whether the package has the file with a hash that begins with `version`. */
static bool read_packaged(const char *home,
                          const char *package,
                          const char *path,
                          const char *version,
                          struct strbuf *out)
{
    struct blob_hash hash;
    CLEANUP(manifest_fini) struct manifest manifest = { .place = NULL };
    if (!blob_hash_parse(str_from(package), &hash)) {
        return false;
    }
    AUTO_FREE char *blobs = fsx_path_join(home, BLOB_FOLDER);
    AUTO_FREE char *tar = blob_path(blobs, &hash);
    struct err err = { 0 };
    bool is_read = manifest_read_package(tar, &manifest, &err) == ERR_OK;
    for (size_t i = 0; is_read && i < manifest.entries.len; i++) {
        const struct manifest_entry *entry = &manifest.entries.ptr[i];
        if (strcmp(entry->path, path) == 0
            && str_starts(str_from(entry->hash.hex), str_from(version))) {
            return manifest_read_file(&manifest, entry, out, &err) == ERR_OK;
        }
    }
    return false;
}

/* Only a file that `setup` lists as code, from a package of the sweep. */
json_t *query_code_file(struct store_reader *reader, struct json_reader *args)
{
    AUTO_REF struct ref trial = find_trial(reader, args);
    const char *path = text_or(json_read_str(args, "path"), "");
    AUTO_JSON json_t *setup = json_object();
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CODE_BYTES_MAX);
    if (db_ok(&reader->db) && trial.run != 0) {
        put_setup(reader, &trial, setup);
    }
    const char *version = json_str(json_object_get(setup, "code"), path);
    bool found = false;
    struct stmt *row = stmt_of(&reader->db, SQL_SWEEP_PACKAGES, trial.parent);
    while (version != NULL && !found && stmt_next(row)) {
        found = read_packaged(reader->home, col_text(row, 0), path, version, &text);
    }
    stmt_end(row);
    json_t *file = json_object();
    if (found) {
        json_put(file, "text", json_utf8(strbuf_cstr(&text)));
    }
    return file;
}
