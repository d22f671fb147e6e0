/* SPDX-License-Identifier: Apache-2.0 */
/* query_setup.c – the `setup` query: what a trial ran with, apart from its parameters.
 * Each of `arguments`, `config`, `code` and `libraries` has texts by name, so that runs
 * can be compared row by row. A sweep has the setup of its best trial. The query
 * `code_file` gives the text of one of its files. */
#include "base/ascii.h"
#include "base/sys/fsx.h"
#include "core/config/config.h"
#include "package/manifest.h"
#include "package/package.h"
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

struct config_request {
    const char *path;
    const json_t *params; /* they are shown elsewhere */
    bool only_differing;
};

static void put_values(const struct config_file *file,
                       const struct config_request *request,
                       json_t *out)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(CONFIG_BYTES_MAX);
    config_file_names(file, &names);
    const char *all = strbuf_cstr(&names);
    for (const char *name = all; name < all + names.len; name += strlen(name) + 1) {
        AUTO_CONFIG_PATH struct config_path path = { .missing = NULL };
        if (json_object_get(request->params, name) != NULL
            || config_file_find(file, name, &path, NULL) != ERR_OK
            || path.missing != NULL) {
            continue;
        }
        const struct doc_node *node = &file->doc.nodes.ptr[path.nodes.ptr[0]];
        node = node->kind == DOC_ALIAS ? &file->doc.nodes.ptr[node->target] : node;
        if (request->only_differing && node->kind != DOC_SCALAR) {
            continue; /* a list that differs may also have items that do not */
        }
        AUTO_FREE char *text =
            node->kind == DOC_SCALAR
                ? mem_strdup(node->text)
                : mem_strndup(file->doc.text.ptr + node->body, node->end - node->body);
        put_named(out, name, json_utf8(text));
    }
}

/* From the artifact that `sql` finds for the run, unless that is in a bucket. */
static json_t *read_config(struct store_reader *reader,
                           enum sql_id sql,
                           uint64_t run,
                           const struct config_request *request)
{
    json_t *values = json_object();
    const char *path = request->path;
    AUTO_FREE char *name = mem_printf("config/%s", text_base_name(path));
    struct stmt *row = stmt_of(&reader->db, sql, run);
    bind_text(row, name);
    AUTO_FREE char *hash = mem_strdup(stmt_next(row) ? col_text(row, 0) : "");
    stmt_end(row);
    AUTO_FREE char *stored =
        mem_printf("%s/artifacts/%.2s/%s", reader->home, hash, hash);
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(CONFIG_BYTES_MAX);
    AUTO_CONFIG_FILE struct config_file file = { .name = NULL };
    if (hash[0] != '\0' && fsx_read_file(stored, &bytes, NULL) == ERR_OK
        && config_file_open(&file, path, strbuf_str(&bytes), NULL) == ERR_OK
        && !config_file_is_empty(&file)) {
        put_values(&file, request, values);
    }
    return values;
}

/* Values that all trials share may be passwords. The first and the last trial stand for
 * the others. */
static json_t *describe_config(struct store_reader *reader,
                               const struct ref *trial,
                               const struct config_request *request)
{
    static const enum sql_id others[] = { SQL_CONFIG_OF_FIRST_CHILD,
                                          SQL_CONFIG_OF_LAST_CHILD };
    AUTO_JSON json_t *own = read_config(reader, SQL_CONFIG_OF_RUN, trial->run, request);
    if (!request->only_differing) {
        return json_incref(own);
    }
    json_t *differing = json_object();
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        AUTO_JSON json_t *other =
            read_config(reader, others[i], trial->parent, request);
        const char *name = nullptr;
        json_t *value = nullptr;
        json_object_foreach(own, name, value)
        {
            const json_t *theirs = json_object_get(other, name);
            if (theirs != nullptr && !json_equal(value, theirs)) {
                put_named(differing, name, json_incref(value));
            }
        }
    }
    return differing;
}

static void put_setup(struct store_reader *reader,
                      const struct ref *trial,
                      bool only_differing,
                      json_t *setup)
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
        const struct config_request request = {
            .path = spec->config->path,
            .params = json_object_get(shown, "params"),
            .only_differing = only_differing || !reader_may_edit(reader, trial->run)
        };
        json_put(setup, "config", describe_config(reader, trial, &request));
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
    bool only_differing = false;
    json_read_opt_bool(args, "only_differing", &only_differing);
    if (db_ok(&reader->db) && trial.run != 0) {
        put_setup(reader, &trial, only_differing, setup);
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
    struct err err = {};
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

/* As store_package_is_withheld decides for the whole package. */
static bool
may_read_file(struct store_reader *reader, const struct ref *trial, const char *path)
{
    if (file_name_is_private(path) || path[0] == '.' || strstr(path, "/.") != nullptr) {
        return reader_may_control(reader, trial->parent);
    }
    return file_role_of(path, false) != ROLE_CONFIG
           || reader_may_edit(reader, trial->run);
}

/* Only a file that `setup` lists as code, from a package of the sweep. */
json_t *query_code_file(struct store_reader *reader, struct json_reader *args)
{
    AUTO_REF struct ref trial = find_trial(reader, args);
    const char *path = text_or(json_read_str(args, "path"), "");
    AUTO_JSON json_t *setup = json_object();
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CODE_BYTES_MAX);
    if (db_ok(&reader->db) && trial.run != 0 && may_read_file(reader, &trial, path)) {
        put_setup(reader, &trial, true, setup);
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
