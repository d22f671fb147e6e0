/* SPDX-License-Identifier: Apache-2.0 */
/* gpu_request.c – the GPUs of a sweep whose file does not mention them. */
#include "cli/gpu_request.h"

#include <unistd.h>

#include "agent/machine/resources.h"
#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "client/init/init.h"
#include "client/launch/launch.h"
#include "client/project/matrix_file.h"
#include "client/project/project.h"
#include "client/start/decide.h"
#include "core/spec/spec_read.h"
#include "core/spec/spec_set.h"
#include "core/stored_rules.h"

/* The command of `winnow optuna` does not name its script. Empty if trials run in the
 * script's own process, which sees every GPU. */
#define OPTUNA_SCRIPT_VARIABLE "WINNOW_OPTUNA_SCRIPT"

#define GPUS_KEY "run.resources.gpus"

static size_t count_needed(const struct spec_file *file,
                           const struct sweep_spec *spec,
                           bool is_certain,
                           size_t available)
{
    const char *script = environ_nonempty(OPTUNA_SCRIPT_VARIABLE);
    AUTO_FREE char *here = nullptr;
    AUTO_FREE char *directory = project_workdir(&spec->project, file->project.folder);
    AUTO_VEC VEC(char *) words = {};
    if ((spec->of_optuna && script == nullptr)
        || fsx_real_path(".", &here, nullptr) != ERR_OK || chdir(directory) != 0) {
        return 0;
    }
    for (size_t i = 0; !spec->of_optuna && i < command_words_len(spec->command); i++) {
        vec_push(&words, unconst(command_word(spec->command, i)));
    }
    if (spec->of_optuna) {
        vec_push(&words, unconst("python3"));
        vec_push(&words, unconst(script));
    }
    vec_push(&words, nullptr);
    size_t count = infer_gpus(words.ptr, is_certain, available);
    IGNORE_ERR(chdir(here), "it was just resolved");
    return count;
}

static size_t count_available(const char *list)
{
    struct resources_found found;
    struct err err = {};
    resources_find(&(struct resources_system){}, &found);
    return resources_override(&found, &(struct resources_wanted){ .gpus = list }, &err)
                   == ERR_OK
               ? found.gpus.len
               : 0;
}

static bool
is_unchanged(const struct spec_file *file, const char *home, const json_t *sweep)
{
    static const char *const aside[] = { "inputs", "budget", "project.freeze",
                                         "run.resources" };
    AUTO_SWEEP_SPEC struct sweep_spec *given = edited_file_parse(file, file->text);
    AUTO_SWEEP_SPEC struct sweep_spec *stored =
        edited_file_parse(file, json_text(sweep, "text"));
    if (given == nullptr || stored == nullptr
        || !sweep_spec_differs_only_in(stored, given, aside, ARRAY_LEN(aside))) {
        return false;
    }
    AUTO_FREE char *files = project_changed_since_results(home, json_text(sweep, "id"));
    return files == nullptr;
}

/* Whether the stored sweep keeps its request, whatever this machine has. Otherwise an
 * ended one would start again, a running one could not be joined, and one of an earlier
 * release would lose its default. */
static bool
is_settled(const struct spec_file *file, const struct where *where, const json_t *sweep)
{
    if (start_has_ended(sweep)) {
        return is_unchanged(file, where->home, sweep);
    }
    AUTO_JSON json_t *revisions = nullptr;
    return start_is_held(sweep)
           || (where_ask(where, "revisions", "sweep", json_text(sweep, "id"),
                         &revisions, nullptr)
                   == ERR_OK
               && !rules_infer_gpus(
                   (uint32_t)json_int(json_array_get(revisions, 0), "rules")));
}

static bool set_request(struct spec_file *file, const char *value)
{
    bool is_set = spec_text_replace(&file->text, GPUS_KEY, value, nullptr) == ERR_OK;
    file->text_len = strlen(file->text);
    return is_set;
}

static void keep_request(struct spec_file *file, const char *stored)
{
    AUTO_YAML struct yaml_node *root = nullptr;
    const struct yaml_node *node =
        yaml_parse(stored, strlen(stored), "", &root, nullptr) == ERR_OK
            ? spec_find(root, GPUS_KEY)
            : nullptr;
    if (node != nullptr && node->text != nullptr) {
        set_request(file, node->text);
    }
}

/* The sweep, or the cells of a matrix, that have a command and state no request. */
struct open_specs {
    struct sweep_matrix matrix;
    VEC(struct sweep_spec *) specs; /* without repetitions of a command */
};

static void open_specs_fini(struct open_specs *self)
{
    for (size_t i = 0; i < self->specs.len; i++) {
        sweep_spec_cleanup(&self->specs.ptr[i]);
    }
    vec_fini(&self->specs);
    matrix_fini(&self->matrix);
}

static void open_specs_read(const struct spec_file *file, struct open_specs *out)
{
    struct err err = {};
    IGNORE_ERR(matrix_file_read(file, nullptr, &out->matrix, &err),
               "loading the file reports its errors");
    for (size_t i = 0; i < MAX_OF(out->matrix.len, 1U); i++) {
        AUTO_SWEEP_SPEC struct sweep_spec *spec = edited_file_parse(
            file, out->matrix.len > 0 ? out->matrix.cells[i].text : file->text);
        bool is_open =
            spec != nullptr && spec->command != nullptr && !spec->run.names_gpus;
        for (size_t j = 0; is_open && j < out->specs.len; j++) {
            is_open = !command_eq(out->specs.ptr[j]->command, spec->command);
        }
        if (is_open) {
            vec_push(&out->specs, mem_take(&spec));
        }
    }
}

/* Cells get the largest need among them. */
static void request(struct spec_file *file,
                    const struct open_specs *open,
                    const struct gpu_wish *wish)
{
    bool is_here = !wish->is_remote && wish->edited == nullptr;
    size_t available = is_here ? count_available(wish->list) : GPUS_PER_AGENT_MAX;
    size_t count = 0;
    for (size_t i = 0; available > 0 && i < open->specs.len; i++) {
        size_t needed =
            count_needed(file, open->specs.ptr[i],
                         wish->list != nullptr && !wish->is_remote, available);
        count = MAX_OF(count, needed);
    }
    AUTO_FREE char *value = mem_printf("%zu", count);
    if (count == 0) {
        return;
    }
    if (wish->edited != nullptr) {
        keep_request(file, wish->edited);
    } else if (wish->is_remote) {
        wish->say("warning: the program appears to use a GPU, but its trials request "
                  "none: pass --set " GPUS_KEY "=%s, or 0 to train on CPUs",
                  count < GPUS_PER_AGENT_MAX ? value : "N");
    } else if (set_request(file, value) && !wish->is_quiet) {
        wish->say("each trial gets %zu GPU%s; " GPUS_KEY " changes that", count,
                  count == 1 ? "" : "s");
    }
}

void gpu_request_add(struct spec_file *file, struct gpu_wish wish)
{
    CLEANUP(open_specs_fini) struct open_specs open = {};
    if (file->project.folder != nullptr) {
        open_specs_read(file, &open);
    }
    if (open.specs.len == 0) {
        return;
    }
    const struct where where = { .home = wish.home };
    const char *name = open.matrix.len > 0 ? open.matrix.name : open.specs.ptr[0]->name;
    AUTO_JSON json_t *sweep = nullptr;
    AUTO_LAUNCH struct launch place = {};
    if (wish.home != nullptr
        && where_ask(&where, "show", "ref", name, &sweep, nullptr) == ERR_OK) {
        if (wish.edited == nullptr && is_settled(file, &where, sweep)) {
            keep_request(file, json_text(sweep, "text"));
            return;
        }
        place_read(wish.home, name, &place);
        wish.list = text_or(wish.list, json_str(place_limits(&place), "--gpus"));
        wish.is_remote |=
            place.first_pool != nullptr && !wish.leaves_pool && !start_has_ended(sweep);
    }
    wish.is_remote =
        !wish.is_local && (wish.is_remote || open.specs.ptr[0]->pools_len > 0);
    request(file, &open, &wish);
}
