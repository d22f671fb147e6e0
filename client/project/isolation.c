/* SPDX-License-Identifier: Apache-2.0 */
/* isolation.c – chooses frozen copies for a file whose trials cannot share a directory.
 */
#include "client/project/spec_load.h"

#include "base/yaml.h"
#include "client/init/init.h"
#include "client/project/matrix_file.h"
#include "core/spec/spec_read.h"
#include "core/spec/spec_set.h"

static bool leaves_place_open(const struct spec_file *file)
{
    static const char *const keys[] = { "project.freeze", "project.copy", "pools" };
    AUTO_YAML struct yaml_node *root = nullptr;
    bool is_open =
        file->project.folder != nullptr && file->project.scratch == nullptr
        && yaml_parse(file->text, file->text_len, "", &root, nullptr) == ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(keys) && is_open; i++) {
        is_open = spec_find(root, keys[i]) == nullptr;
    }
    return is_open;
}

/* NULL: none is known. The caller reports the errors of the file. */
static const char *find_reason(const struct spec_file *file)
{
    struct spec_file view = *file;
    AUTO_MATRIX struct sweep_matrix matrix = {};
    AUTO_SWEEP_SPEC struct sweep_spec *spec = nullptr;
    struct err err = {};
    if (matrix_file_read(file, nullptr, &matrix, &err) == ERR_OK && matrix.len > 0) {
        view.text = matrix.cells[0].text;
        view.text_len = strlen(view.text);
    }
    if (spec_file_parse(&view, nullptr, &spec, &err) != ERR_OK
        || spec->command == nullptr || (spec->once && matrix.len <= 1)
        || spec->of_optuna || !spec->project.package || spec->code_len > 0
        || project_copies(&spec->project, false)) {
        return nullptr;
    }
    if (spec->model.path != nullptr) {
        return "the file has `model`";
    }
    struct resume_faults faults =
        spec_resume_faults(spec->command, file->project.folder);
    mem_free(faults.leftover);
    return faults.resumes ? "the program resumes from a checkpoint if it finds one"
                          : nullptr;
}

void spec_file_isolate(struct spec_file *file, warn_fn *say)
{
    const char *reason = leaves_place_open(file) ? find_reason(file) : nullptr;
    if (reason == nullptr
        || spec_text_replace(&file->text, "project.freeze", "true", nullptr)
               != ERR_OK) {
        return;
    }
    file->text_len = strlen(file->text);
    if (say != nullptr) {
        say("%s, so each trial runs in its own copy of the project; `project: {copy: "
            "false}` runs them in place",
            reason);
    }
}
