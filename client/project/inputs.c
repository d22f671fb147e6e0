/* SPDX-License-Identifier: Apache-2.0 */
/* inputs.c – a sweep's inputs on the client. */
#include "client/project/inputs.h"

#include "base/json_reader.h"
#include "base/sys/cache.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "client/connection/connection.h"
#include "coordinator/files/packages.h"
#include "core/spec/input_spec.h"
#include "core/spec/spec_set.h"
#include "package/data_hash.h"
#include "package/show.h"

#define AUTO_INPUTS CLEANUP(input_list_fini)

char *input_full_path(const char *directory, const char *path)
{
    const char *home = environ_nonempty("HOME");
    ASSERT(path != NULL);
    return home != NULL && path[0] == '~' && (path[1] == '/' || path[1] == '\0')
               ? mem_printf("%s%s", home, path + 1)
               : fsx_path_join(directory, path);
}

char *inputs_cache_dir(void)
{
    AUTO_FREE char *root = cache_root_default(".");
    return root[0] == '/' ? mem_take(&root) : NULL;
}

static warn_fn *warn_of(const struct where *where)
{
    return where != NULL ? where->warn : NULL;
}

static enum err_code hash_input(const struct input_spec *input,
                                const char *path,
                                const struct where *where,
                                struct data_version *out,
                                struct err *err)
{
    AUTO_FREE char *cache_dir = inputs_cache_dir();
    const struct data_options options = { .cache_dir = cache_dir,
                                          .package =
                                              input->package && input->blob == NULL,
                                          .notify = warn_of(where) };
    enum err_code code = data_hash(path, &options, out, err);
    if (code == ERR_TOOBIG && options.package) {
        const struct err why = *err;
        (void)err_set(err, code, "%s; add 'package: false' to use it in place",
                      why.msg);
    }
    return code == ERR_OK ? code : err_wrap(err, "input '%s'", input->name);
}

static void replace_text(char **text, const char *value)
{
    char *copy = mem_strdup(value);
    mem_free(*text);
    *text = copy;
}

static bool has_prefix(const char *hash, const char *prefix)
{
    return str_starts(str_from(hash), str_from(prefix));
}

/* ---- comparing ---- */

static enum err_code check_input(const struct input_spec *input,
                                 const char *directory,
                                 const struct where *where,
                                 struct err *err)
{
    AUTO_FREE char *path = input_full_path(directory, input->path);
    struct data_version now;
    /* This machine need not see the data, and a step's output was never at its path. */
    if (!fsx_exists(path) || (input->run != NULL && input->package)) {
        return ERR_OK;
    }
    enum err_code code = hash_input(input, path, where, &now, err);
    if (code == ERR_OK && strcmp(now.hash.hex, input->hash) == 0) {
        return ERR_OK;
    }
    if (input->package && warn_of(where) != NULL) {
        where->warn("input '%s': '%s' differs from the recorded version %.12s, which "
                    "trials keep using unless the program opens that path itself",
                    input->name, show_path(input->path).text, input->hash);
    }
    if (input->package || code != ERR_OK) {
        return input->package ? ERR_OK : code;
    }
    return err_set(
        err, ERR_STATE,
        "input '%s' has changed (%.12s, now %.12s), and with 'package: false' "
        "winnow has no copy; restore '%s', or start a new sweep with winnow "
        "run FILE --new",
        input->name, input->hash, now.hash.hex, show_path_in(path, 48).text);
}

enum err_code inputs_check(const char *text,
                           const char *directory,
                           const struct where *where,
                           struct err *err)
{
    AUTO_INPUTS struct input_list inputs = { .len = 0 };
    enum err_code code = input_list_of_text(text, &inputs, err);
    for (size_t i = 0; code == ERR_OK && i < inputs.len; i++) {
        if (input_is_pinned(&inputs.ptr[i])) {
            code = check_input(&inputs.ptr[i], directory, where, err);
        }
    }
    return code;
}

/* NULL if there is none; the caller's next request reports why. */
static json_t *show_sweep(const struct where *where, const char *ref)
{
    json_t *shown = NULL;
    struct err ignored = {};
    return where_ask(where, "show", "ref", ref, &shown, &ignored) == ERR_OK ? shown
                                                                            : NULL;
}

enum err_code
inputs_check_resume(const struct where *where, const char *sweep, struct err *err)
{
    AUTO_JSON json_t *named = show_sweep(where, sweep);
    const char *cell = json_str(named, "first_cell");
    AUTO_JSON json_t *shown =
        cell != NULL ? show_sweep(where, cell) : json_incref(named);
    if (json_str(shown, "text") == NULL) {
        return ERR_OK;
    }
    return inputs_check(json_text(shown, "text"), json_text(shown, "directory"), where,
                        err);
}

/* ---- pinning ---- */

/* Moves an input of the sweep that has the wanted hash to *found. A stored one is
 * preferred. */
static enum err_code find_in_sweep(const struct input_spec *wanted,
                                   const json_t *sweep,
                                   struct input_spec *found,
                                   struct err *err)
{
    AUTO_INPUTS struct input_list inputs = { .len = 0 };
    IGNORE_ERR(input_list_of_text(json_text(sweep, "text"), &inputs, err),
               "it has none");
    for (size_t i = 0; i < inputs.len; i++) {
        struct input_spec *input = &inputs.ptr[i];
        if (!input_is_pinned(input) || !has_prefix(input->hash, wanted->hash)) {
            continue;
        }
        if (found->hash != NULL && strcmp(found->hash, input->hash) != 0) {
            return err_set(err, ERR_INVALID,
                           "input '%s': the hash %s is ambiguous; give more digits",
                           wanted->name, wanted->hash);
        }
        if (found->blob == NULL) {
            struct input_spec replaced = *found;
            *found = *input;
            *input = replaced;
        }
    }
    return ERR_OK;
}

static enum err_code pin_to_earlier(struct input_spec *input,
                                    const char *directory,
                                    const struct where *where,
                                    struct err *err)
{
    CLEANUP(input_spec_fini) struct input_spec found = { .name = NULL };
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *sweeps = NULL;
    enum err_code code = where != NULL ? look_open(where, &look, err) : ERR_NOTFOUND;
    code = code == ERR_OK ? look_query(look, "ls", NULL, &sweeps, err) : code;
    for (size_t i = 0; code == ERR_OK && i < json_array_size(sweeps); i++) {
        AUTO_JSON json_t *sweep = NULL;
        code = look_ask(look, "show", "ref", json_text(json_array_get(sweeps, i), "id"),
                        &sweep, err);
        code = code == ERR_OK ? find_in_sweep(input, sweep, &found, err) : code;
    }
    if (code != ERR_OK && code != ERR_NOTFOUND) {
        return code;
    }
    if (found.hash == NULL) {
        return err_set(
            err, ERR_NOTFOUND,
            "input '%s': %sno sweep in this home has an input with the hash %s",
            input->name, input->path != NULL ? "its path has other content, and " : "",
            input->hash);
    }
    replace_text(&found.name, input->name);
    if (input->path != NULL && found.package) {
        replace_text(&found.path, input->path);
    }
    struct input_spec replaced = *input;
    *input = found;
    found = replaced;
    return input->package ? ERR_OK : check_input(input, directory, where, err);
}

/* `path` is the input's full path. */
static void pin_to_version(struct input_spec *input,
                           const char *path,
                           const struct data_version *version)
{
    replace_text(&input->hash, version->hash.hex);
    replace_text(&input->blob, input->package ? version->blob.hex : NULL);
    if (!input->package) {
        replace_text(&input->path, path);
    }
    input->kind = version->is_directory ? INPUT_DIRECTORY : INPUT_FILE;
    input->size = version->bytes;
    input->files = version->files;
    input->blob_size = version->blob_bytes;
}

static bool directory_contains(const char *outer, const char *inner)
{
    AUTO_FREE char *above = NULL;
    AUTO_FREE char *below = NULL;
    return fsx_real_path(outer, &above, NULL) == ERR_OK
           && fsx_real_path(inner, &below, NULL) == ERR_OK
           && (strcmp(above, below) == 0 || text_has_head(below, above, '/'));
}

enum err_code input_pin(struct input_spec *input,
                        const char *directory,
                        const struct where *where,
                        struct err *err)
{
    if (input_is_pinned(input) && (input->blob != NULL || !input->package)) {
        return check_input(input, directory, where, err);
    }
    AUTO_FREE char *path =
        input->path != NULL ? input_full_path(directory, input->path) : NULL;
    struct data_version version;
    if (path == NULL || (input->hash != NULL && !fsx_exists(path))) {
        return pin_to_earlier(input, directory, where, err);
    }
    if (directory_contains(path, directory)
        || (where != NULL && where->connect == NULL
            && directory_contains(path, where->home))) {
        return err_set(
            err, ERR_INVALID,
            "input '%s': '%s' contains the sweep file or winnow's home, which "
            "are not data; name a subdirectory or single files",
            input->name, show_path(input->path).text);
    }
    replace_text(&input->blob, NULL);
    if (hash_input(input, path, where, &version, err) != ERR_OK) {
        return err->code;
    }
    if (input->hash != NULL && !has_prefix(version.hash.hex, input->hash)) {
        return pin_to_earlier(input, directory, where, err);
    }
    pin_to_version(input, path, &version);
    return ERR_OK;
}

static enum err_code
write_inputs(char **text, const struct input_list *inputs, struct err *err)
{
    AUTO_STRBUF struct strbuf value = STRBUF_INIT(SIZE_MAX / 2);
    input_list_print(inputs, &value);
    return inputs->len > 0 ? spec_text_replace(text, "inputs", strbuf_cstr(&value), err)
                           : ERR_OK;
}

enum err_code inputs_pin_text(char **text,
                              const char *directory,
                              const struct where *where,
                              struct err *err)
{
    AUTO_INPUTS struct input_list inputs = { .len = 0 };
    enum err_code code = input_list_of_text(*text, &inputs, err);
    for (size_t i = 0; code == ERR_OK && i < inputs.len; i++) {
        code = input_pin(&inputs.ptr[i], directory, where, err);
    }
    return code == ERR_OK ? write_inputs(text, &inputs, err) : code;
}

/* The coordinator refuses other data for an unfinished sweep, but after a finished one
 * it starts a new sweep of the same name. */
static void report_new_versions(const struct sweep_spec *spec,
                                const struct where *where)
{
    AUTO_JSON json_t *last = show_sweep(where, spec->name);
    AUTO_INPUTS struct input_list was = { .len = 0 };
    struct err ignored = {};
    if (strcmp(json_text(last, "state"), "finished") != 0
        || input_list_of_text(json_text(last, "text"), &was, &ignored) != ERR_OK) {
        return;
    }
    for (size_t i = 0; i < was.len; i++) {
        const struct input_spec *now =
            input_list_find(&spec->inputs, str_from(was.ptr[i].name));
        if (now != NULL && strcmp(now->hash, text_or(was.ptr[i].hash, "")) != 0) {
            where->warn("input '%s' has changed since sweep '%s' ran (%.8s, now %.8s), "
                        "so this is a new sweep",
                        now->name, spec->name, text_or(was.ptr[i].hash, ""), now->hash);
        }
    }
}

enum err_code inputs_pin(struct spec_file *file,
                         struct sweep_spec **spec,
                         const struct where *where,
                         struct err *err)
{
    struct sweep_spec *pinned = NULL;
    if ((*spec)->inputs.len == 0) {
        return ERR_OK;
    }
    enum err_code code = inputs_pin_text(&file->text, file->directory, where, err);
    file->text_len = strlen(file->text);
    code = code == ERR_OK ? spec_file_parse(file, NULL, &pinned, err) : code;
    if (code == ERR_OK) {
        sweep_spec_destroy(*spec);
        *spec = pinned;
    }
    if (code == ERR_OK && warn_of(where) != NULL) {
        report_new_versions(pinned, where);
    }
    return code;
}

enum err_code inputs_renew(char **text,
                           const char *directory,
                           const struct where *where,
                           struct err *err)
{
    AUTO_INPUTS struct input_list inputs = { .len = 0 };
    enum err_code code = input_list_of_text(*text, &inputs, err);
    for (size_t i = 0; code == ERR_OK && i < inputs.len; i++) {
        struct input_spec *input = &inputs.ptr[i];
        if (input->run != NULL || !input_is_pinned(input)) {
            continue;
        }
        AUTO_FREE char *recorded = mem_take(&input->hash);
        code = input_pin(input, directory, where, err);
        if (code == ERR_OK && strcmp(recorded, input->hash) != 0
            && warn_of(where) != NULL) {
            where->warn("input '%s' has changed: using %.12s instead of the recorded "
                        "%.12s",
                        input->name, input->hash, recorded);
        }
    }
    return code == ERR_OK ? write_inputs(text, &inputs, err) : code;
}

/* ---- sending ---- */

/* Also protects the blob from `gc` until the sweep is submitted. */
static bool home_has(const struct where *where,
                     const char *blob_dir,
                     const struct blob_hash *blob,
                     uint64_t size)
{
    AUTO_JSON json_t *args = json_object_with("hash", blob->hex);
    AUTO_JSON json_t *response = NULL;
    struct err ignored = {};
    if (where->connect == NULL) {
        blob_touch(blob_dir, blob);
        return blob_size(blob_dir, blob, NULL, NULL) == ERR_OK;
    }
    json_put_i64(args, "size", (int64_t)size);
    return where_request(where, PACKAGE_PUT_VERB, args, &response, &ignored) == ERR_OK
           && json_flag(response, "whole");
}

static enum err_code store_input(const struct input_spec *input,
                                 const char *path,
                                 const char *blob_dir,
                                 struct err *err)
{
    struct data_version stored;
    enum err_code code = data_store(path, blob_dir, &stored, err);
    if (code == ERR_OK && strcmp(stored.blob.hex, input->blob) != 0) {
        return err_set(err, ERR_AGAIN,
                       "'%s' has changed since it was hashed, and the home has no copy "
                       "of version %.12s",
                       show_path(path).text, input->hash);
    }
    return code;
}

enum err_code input_send(const struct input_spec *input,
                         const char *directory,
                         const struct where *where,
                         struct err *err)
{
    AUTO_FREE char *blobs = fsx_path_join(where->home, BLOB_FOLDER);
    AUTO_FREE char *scratch = NULL;
    struct blob_hash blob;
    if (!blob_hash_parse(str_from(text_or(input->blob, "")), &blob)
        || home_has(where, blobs, &blob, input->blob_size)) {
        return ERR_OK;
    }
    if (input->run != NULL) {
        return err_set(err, ERR_NOTFOUND,
                       "input '%s' is an output of run %s, and is not in this home",
                       input->name, input->run);
    }
    AUTO_FREE char *path = input_full_path(directory, input->path);
    enum err_code code =
        where->connect != NULL ? project_make_scratch(&scratch, err) : ERR_OK;
    code =
        code == ERR_OK ? store_input(input, path, text_or(scratch, blobs), err) : code;
    if (scratch != NULL) {
        code = code == ERR_OK ? upload_blob(where, scratch, &blob, err) : code;
        IGNORE_ERR(fsx_remove_tree(scratch, NULL), "it is only left over");
    }
    return code == ERR_OK ? code : err_wrap(err, "input '%s'", input->name);
}

enum err_code inputs_send(const struct where *where,
                          const struct spec_file *file,
                          const struct sweep_spec *spec,
                          struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < spec->inputs.len; i++) {
        code = input_send(&spec->inputs.ptr[i], file->directory, where, err);
    }
    return code;
}
