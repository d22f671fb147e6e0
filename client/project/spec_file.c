/* SPDX-License-Identifier: Apache-2.0 */
/* spec_file.c – reads a sweep file and the MLproject file beside its program.
 * Owns the search for MLproject. Knows files. Does not know what stands in them. */
#include "client/project/spec_file.h"

#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/strbuf.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "client/convert/convert.h"
#include "client/points/points.h"
#include "client/project/project_check.h"
#include "client/project/spec_load.h"
#include "core/spec/spec_read.h"
#include "core/spec/spec_set.h"
#include "core/workflow/workflow.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

static enum err_code
read_text(const char *path, char **out, size_t *len_out, struct err *err)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(YAML_BYTES_MAX);
    enum err_code code = fsx_read_text(path, &buf, err);
    if (code != ERR_OK) {
        return code;
    }
    *len_out = buf.len;
    *out = strbuf_take(&buf);
    return ERR_OK;
}

/* Path of the folder's MLproject file in whatever case, owned; NULL: none. */
static char *find_mlproject(const char *folder)
{
    AUTO_DIR struct dir dir = dir_open(folder);
    char *found = NULL;
    while (found == NULL && dir_next(&dir)) {
        if (strcasecmp(dir.name, "MLproject") == 0) {
            found = fsx_path_join(folder, dir.name);
        }
    }
    return found;
}

/* Opens the project and reads its MLproject if it has one. elsewhere: its folder may be
 * on another machine. */
static enum err_code
open_project(struct spec_file *file, bool elsewhere, struct err *err)
{
    struct project project = { .path = NULL };
    const char *format = config_format_name(str_from_n(file->text, file->text_len));
    if (format != NULL) {
        return err_set(err, ERR_INVALID,
                       "%s is %s: convert it to a sweep file with `winnow convert %s`",
                       file->source, format, file->source);
    }
    if (workflow_text_is(str_from_n(file->text, file->text_len))) {
        return err_set(err, ERR_INVALID,
                       "%s is a workflow (it has 'steps'), but this command needs a "
                       "single sweep; workflows work with winnow run, submit and plan",
                       file->source);
    }
    enum err_code code = sweep_spec_parse_project(file->text, file->text_len,
                                                  file->source, &project, err);
    if (code != ERR_OK) {
        return code;
    }
    bool is_folder = project.git == NULL && project.archive == NULL;
    code = project_source_open(&project, file->directory, file->source, &file->project,
                               err);
    project_fini(&project);
    if (code != ERR_OK) {
        /* The sweep may live on another machine altogether. */
        bool missing = code == ERR_NOTFOUND && is_folder && elsewhere;
        return missing && !fsx_is_dir(file->directory) ? ERR_OK : code;
    }
    spec_config_record_hash(file);
    file->mlproject_source = find_mlproject(file->project.folder);
    if (file->mlproject_source == NULL) {
        return ERR_OK;
    }
    if (file->project.scratch != NULL
        && !project_source_holds(&file->project, file->mlproject_source)) {
        return err_set(
            err, ERR_INVALID,
            "%s: MLproject is a symbolic link that points outside the project",
            file->source);
    }
    return read_text(file->mlproject_source, &file->mlproject, &file->mlproject_len,
                     err);
}

enum err_code spec_file_read(const char *path, struct spec_file *out, struct err *err)
{
    AUTO_SPEC_FILE struct spec_file file = { .source = mem_strdup(path) };
    AUTO_FREE char *real = NULL;
    if (fsx_real_path(path, &real, err) != ERR_OK) {
        return err->code;
    }
    if (fsx_is_dir(real)) {
        return err_set(err, ERR_INVALID,
                       "'%s' is a directory, expected the path of a sweep file", path);
    }
    if (read_text(real, &file.text, &file.text_len, err) != ERR_OK) {
        return err->code;
    }
    const char *slash = strrchr(real, '/');
    size_t len = slash == NULL || slash == real ? 1 : (size_t)(slash - real);
    file.directory = mem_strndup(real, len);
    if (open_project(&file, false, err) != ERR_OK) {
        return err->code;
    }
    *out = file;
    file = (struct spec_file){ .text = NULL };
    return ERR_OK;
}

/* Fills in the rest of a file for a sweep that lives in `directory`, and gives it away.
 */
static enum err_code finish_for(struct spec_file *file,
                                const char *directory,
                                struct spec_file *out,
                                struct err *err)
{
    file->directory = mem_strdup(directory);
    enum err_code code = open_project(file, true, err);
    if (code == ERR_OK) {
        *out = *file;
        *file = (struct spec_file){ .text = NULL };
    }
    return code;
}

enum err_code spec_file_read_for(const char *path,
                                 const char *directory,
                                 struct spec_file *out,
                                 struct err *err)
{
    AUTO_SPEC_FILE struct spec_file file = { .source = mem_strdup(path) };
    bool standard_input = strcmp(path, "-") == 0;
    enum err_code code = read_text(standard_input ? "/dev/stdin" : path, &file.text,
                                   &file.text_len, err);
    return code == ERR_OK ? finish_for(&file, directory, out, err) : code;
}

enum err_code spec_file_from_text(const char *text,
                                  const char *source,
                                  const char *directory,
                                  struct spec_file *out,
                                  struct err *err)
{
    AUTO_SPEC_FILE struct spec_file file = { .text = mem_strdup(text),
                                             .text_len = strlen(text),
                                             .source = mem_strdup(source) };
    return finish_for(&file, directory, out, err);
}

static bool names_program(const char *text)
{
    AUTO_YAML struct yaml_node *root = NULL;
    return yaml_parse(text, strlen(text), "", &root, NULL) != ERR_OK
           || root->kind != YAML_MAP || yaml_get(root, "command") != NULL
           || yaml_get(root, "project") != NULL;
}

void spec_file_use_mlproject(struct spec_file *file, const char *stored)
{
    if (file->mlproject != NULL && !names_program(file->text)
        && (stored == NULL || names_program(stored))) {
        IGNORE_ERR(spec_text_replace(&file->text, "project.path", ".", NULL),
                   "the text has been parsed");
        file->text_len = strlen(file->text);
    }
}

/* Passes all faults but the last to `warn`, and returns the last. */
static enum err_code
report_faults(const struct spec_faults *faults, warn_fn *warn, struct err *err)
{
    size_t kept = MIN_OF(faults->len, SPEC_FAULTS_MAX);
    for (size_t i = 0; i + 1 < kept && warn != NULL; i++) {
        warn("%s", faults->list[i].msg);
    }
    *err = faults->list[kept - 1];
    return err->code;
}

enum err_code spec_file_parse(const struct spec_file *file,
                              warn_fn *warn,
                              struct sweep_spec **out,
                              struct err *err)
{
    struct spec_faults faults = { .len = 0 };
    struct sweep_spec_input input = {
        .text = file->text,
        .text_len = file->text_len,
        .source = file->source,
        .mlproject = file->mlproject,
        .mlproject_len = file->mlproject_len,
        .mlproject_source = file->mlproject_source,
        .samplers = &sampler_registry_all,
        .pruners = &pruner_registry_all,
        .faults = &faults,
    };
    struct sweep_spec *spec = NULL;
    enum err_code code = sweep_spec_parse(&input, &spec, err);
    if (code != ERR_OK && file->project.lone != NULL && warn != NULL) {
        /* The MLproject file may be in that directory. */
        project_source_warn_lone(&file->project, file->source, warn);
    }
    if (code != ERR_OK) {
        return faults.len > 1 && err != NULL ? report_faults(&faults, warn, err) : code;
    }
    if (file->project.folder != NULL) {
        code = project_check(spec, file->project.folder, file->source, err);
    }
    if (code == ERR_OK) {
        code = spec_config_check(file, spec, warn, err);
    }
    if (code != ERR_OK) {
        sweep_spec_destroy(spec);
        return code;
    }
    *out = spec;
    return ERR_OK;
}

static bool sweep_exists(const struct where *where, const char *name)
{
    AUTO_JSON json_t *shown = NULL;
    struct err ignored = {};
    return where_ask(where, "show", "ref", name, &shown, &ignored) == ERR_OK;
}

enum err_code spec_file_read_imports(struct spec_file *file,
                                     const struct sweep_spec *spec,
                                     const struct where *where,
                                     bool force_new,
                                     struct err *err)
{
    if (spec->imports_len == 0) {
        return ERR_OK;
    }
    const struct import_target target = { .where = where,
                                          .spec = spec,
                                          .directory = file->directory };
    AUTO_JSON json_t *items = json_array();
    file->import_lines = json_array();
    enum err_code code = import_read_all(&target, items, file->import_lines, err);
    AUTO_FREE char *text = code == ERR_OK ? json_dump_line(items) : NULL;
    if (code == ERR_OK && strlen(text) > IMPORT_BYTES_MAX) {
        code = err_set(
            err, ERR_TOOBIG,
            "'import' names %zu results, more than fit into one request: import "
            "a part here and the rest with winnow import",
            json_array_size(items));
    }
    if (code == ERR_OK) {
        file->imports = mem_take(&text);
        return ERR_OK;
    }
    (void)err_wrap(err, "%s", file->source);
    if (force_new || !sweep_exists(where, spec->name)) {
        return code;
    }
    file->imports_error = mem_strdup(err->msg);
    return ERR_OK;
}

void spec_file_report_imports(const struct spec_file *file,
                              const char *status,
                              warn_fn *warn)
{
    if (file == NULL || status == NULL || strcmp(status, "created") != 0) {
        return;
    }
    for (size_t i = 0; i < json_array_size(file->import_lines); i++) {
        warn("%s", json_string_value(json_array_get(file->import_lines, i)));
    }
}

struct ev_submit spec_file_submit(const struct spec_file *file, bool force_new)
{
    return (struct ev_submit){
        .text = file->text,
        .text_len = file->text_len,
        .source = file->source,
        .mlproject = file->mlproject,
        .directory = file->directory,
        .force_new = force_new,
        .imports = file->imports,
        .imports_error = file->imports_error,
    };
}

void spec_file_fini(struct spec_file *file)
{
    mem_free(file->text);
    mem_free(file->source);
    mem_free(file->directory);
    mem_free(file->mlproject);
    mem_free(file->mlproject_source);
    mem_free(file->imports);
    mem_free(file->imports_error);
    json_decref(file->import_lines);
    project_source_close(&file->project);
}
