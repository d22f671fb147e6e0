/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_file.c – checks the cells of a matrix against their project, and reports
 * errors and warnings at their positions in the user's file. */
#include "client/project/matrix_file.h"

#include "agent/prepare/prepare.h"
#include "client/project/sources.h"
#include "client/project/spec_load.h"
#include "core/config/config.h"
#include "core/spec/spec_locate.h"
#include "core/spec/spec_set.h"

struct validation {
    const struct spec_file *file;
    struct sweep_matrix *matrix;
    const struct matrix_cell *cell;
    bool strict;
    warn_fn *warn;
    struct map_str warnings; /* that were reported */
    struct map_u64 variants; /* that were searched for warnings */
};

/* For warn_once, since a warn_fn has no context. */
static thread_local struct validation *running;

static void
locate_message(const struct validation *v, const char *prefix, struct err *fault)
{
    const struct spec_origin origin = { .text = v->file->text,
                                        .source = v->file->source,
                                        .own = v->cell->tree,
                                        .whole = v->matrix->root,
                                        .prefix = prefix };
    spec_locate(&origin, v->cell->text, origin.source, fault);
}

static void PRINTF_LIKE(1, 2) warn_once(const char *fmt, ...)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    struct yaml_node place = { .line = 0 };
    struct err located = {};
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&text, fmt, args);
    va_end(args);
    const char *message = strbuf_cstr(&text);
    spec_take_position(message, running->file->source, &place);
    if (place.line > 0) {
        (void)err_set(&located, ERR_INVALID, "%s", message);
        locate_message(running, "", &located);
        message = located.msg;
    }
    if (map_str_set(&running->warnings, str_from(message), running) == NULL) {
        running->warn("%s", message);
    }
}

/* A named value may have a config file of its own. */
static void record_config_hash(const struct spec_file *file,
                               const struct sweep_matrix *matrix,
                               struct matrix_cell *cell)
{
    if (spec_config_path(cell->tree) != spec_config_path(matrix->root)
        && file->project.folder != NULL) {
        struct spec_file view = *file;
        view.text = cell->text;
        view.text_len = strlen(view.text);
        spec_config_record_hash(&view);
        cell->text = view.text;
    }
}

static enum err_code validate_cell(struct validation *v, struct err *err)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    struct spec_file view = *v->file;
    view.text = v->cell->text;
    view.text_len = strlen(view.text);
    /* Some warnings scan the project, which is too slow for every cell. */
    bool warns =
        v->warn != NULL && map_u64_set(&v->variants, v->cell->variant, v) == NULL;
    if (spec_file_parse(&view, warns ? warn_once : NULL, &spec, err) != ERR_OK
        || (warns && spec_file_warn(&view, spec, v->strict, warn_once, err) != ERR_OK)
        || (warns && v->strict && spec_file_check_params(&view, spec, err) != ERR_OK)) {
        AUTO_FREE char *prefix = mem_printf("cell '%.60s': ", v->cell->name);
        locate_message(v, prefix, err);
        return err->code;
    }
    if (warns) {
        spec_file_warn_of_checkpoint(&view, spec, 0, warn_once);
    }
    for (size_t i = 0; warns && i < json_array_size(v->matrix->keys); i++) {
        const char *key = json_string_value(json_array_get(v->matrix->keys, i));
        if (spec_file_passes_param(&view, spec, key)
            || space_is_operand(spec->space, (size_t)space_find(spec->space, key))
            || spec_uses(spec, PLACEHOLDER_ARGS_JSON_FILE)) {
            json_object_del(v->matrix->must_pass, key);
        }
    }
    return ERR_OK;
}

/* Errors are left to the validation of the cells. */
static void read_config_names(const struct spec_file *file, struct strbuf *names)
{
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_STRBUF struct strbuf bytes = {};
    AUTO_CONFIG_FILE struct config_file config = {};
    struct blob_hash hash;
    struct err ignored = {};
    if (file->project.folder == NULL
        || yaml_parse(file->text, file->text_len, "", &root, NULL) != ERR_OK
        || yaml_get(root, "matrix") == NULL) {
        return;
    }
    const char *path = spec_config_path(root);
    const struct yaml_node *added = spec_find(root, "config.new");
    if (path != NULL
        && config_base_read(file->project.folder, path, &bytes, &hash, NULL) == ERR_OK
        && config_file_open(&config, path, strbuf_str(&bytes), &ignored) == ERR_OK) {
        config_file_names(&config, names);
    }
    for (size_t i = 0; added != NULL && i < added->len; i++) {
        strbuf_add(names, text_or(added->items[i]->text, ""),
                   added->items[i]->text_len + 1);
    }
}

static enum err_code validate_cells(const struct spec_file *file,
                                    bool strict,
                                    warn_fn *warn,
                                    struct sweep_matrix *out,
                                    struct err *err)
{
    struct validation v = {
        .file = file, .matrix = out, .strict = strict, .warn = warn
    };
    enum err_code code = ERR_OK;
    running = &v;
    for (size_t i = 0; i < out->len && code == ERR_OK; i++) {
        v.cell = &out->cells[i];
        code = validate_cell(&v, err);
    }
    running = NULL;
    map_str_fini(&v.warnings);
    map_u64_fini(&v.variants);
    const char *unused = json_object_iter_key(json_object_iter(out->must_pass));
    if (code == ERR_OK && warn != NULL && unused != NULL) {
        warn("%s: 'matrix.%s' is not passed to the program, so its cells may be "
             "identical: add {%s} to the command; if the program reads WINNOW_PARAMS, "
             "mention that in a comment",
             file->source, unused, unused);
    }
    return code;
}

enum err_code matrix_file_check(const struct spec_file *file,
                                bool strict,
                                warn_fn *warn,
                                struct sweep_matrix *out,
                                struct err *err)
{
    AUTO_STRBUF struct strbuf names = STRBUF_INIT(YAML_BYTES_MAX);
    read_config_names(file, &names);
    const struct matrix_input input = { .text = file->text,
                                        .source = file->source,
                                        .mlproject = str_from(file->mlproject),
                                        .config_names = strbuf_str(&names) };
    enum err_code code = matrix_expand(&input, out, err);
    for (size_t i = 0; i < out->len && code == ERR_OK; i++) {
        record_config_hash(file, out, &out->cells[i]);
    }
    return code != ERR_OK || yaml_get(out->root, "continue") != nullptr
               ? code
               : validate_cells(file, strict, warn, out, err);
}

static enum err_code pin_cell(const struct spec_file *file,
                              const struct where *where,
                              bool is_new,
                              struct matrix_cell *cell,
                              struct err *err)
{
    struct spec_file view = *file;
    view.text = cell->text;
    enum err_code code = sources_pin_cell(&view, cell->values, where, is_new, err);
    cell->text = view.text;
    if (code == ERR_OK) {
        code =
            yaml_parse(view.text, strlen(view.text), cell->name, &cell->own_tree, err);
        cell->tree = cell->own_tree;
    }
    return code;
}

enum err_code matrix_file_pin(const struct spec_file *file,
                              const struct where *where,
                              bool is_new,
                              struct sweep_matrix *matrix,
                              struct err *err)
{
    if (yaml_get(matrix->root, "continue") == nullptr) {
        return ERR_OK;
    }
    struct err why = {};
    for (size_t i = matrix->len; i-- > 0;) {
        struct matrix_cell *cell = &matrix->cells[i];
        enum err_code code =
            pin_cell(file, where, is_new && cell->is_selected, cell, &why);
        if (code == ERR_OK) {
            continue;
        }
        matrix->selected -= cell->is_selected;
        if (code != ERR_NOTFOUND || matrix->selected == 0) {
            return err_set(err, code, "%s", why.msg);
        }
        matrix_cell_fini(cell);
        memmove(cell, cell + 1, (--matrix->len - i) * sizeof *cell);
    }
    return validate_cells(file, false, where->warn, matrix, err);
}

enum err_code matrix_file_read(const struct spec_file *file,
                               warn_fn *warn,
                               struct sweep_matrix *out,
                               struct err *err)
{
    return matrix_file_check(file, false, warn, out, err);
}

static struct project_source share_project(const struct project_source *project)
{
    return (struct project_source){
        .root = mem_strdup(project->root),
        .folder = mem_strdup(project->folder),
        .scratch = project->scratch != NULL ? mem_strdup("") : NULL,
        .uri = mem_strdup(project->uri),
        .git = { .commit = mem_strdup(project->git.commit),
                 .branch = mem_strdup(project->git.branch),
                 .remote = mem_strdup(project->git.remote) },
    };
}

enum err_code matrix_file_cell(const struct spec_file *file,
                               const char *text,
                               struct spec_file *out,
                               struct sweep_spec **spec_out,
                               struct err *err)
{
    *out = (struct spec_file){
        .text = mem_strdup(text),
        .text_len = strlen(text),
        .source = mem_strdup(file->source),
        .directory = mem_strdup(file->directory),
        .mlproject = mem_strdup(file->mlproject),
        .mlproject_len = str_from(file->mlproject).len,
        .mlproject_source = mem_strdup(file->mlproject_source),
        .project = share_project(&file->project),
        .is_local = file->is_local,
    };
    return spec_file_parse(out, NULL, spec_out, err);
}

enum err_code
matrix_file_use_first(struct spec_file *file, warn_fn *warn, struct err *err)
{
    AUTO_MATRIX struct sweep_matrix matrix = { .len = 0 };
    enum err_code code = matrix_file_read(file, NULL, &matrix, err);
    if (code != ERR_OK || matrix.len == 0) {
        return code;
    }
    struct matrix_cell *first = matrix.cells;
    while (!first->is_selected) {
        first++;
    }
    if (matrix.selected > 1) {
        warn("using %s, the first of %zu cells; select another with --set "
             "matrix.KEY=VALUE",
             first->name, matrix.selected);
    }
    mem_free(file->text);
    mem_free(file->source);
    file->text = mem_take(&first->text);
    file->text_len = strlen(file->text);
    file->source = mem_take(&first->name);
    return ERR_OK;
}
