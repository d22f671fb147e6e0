/* SPDX-License-Identifier: Apache-2.0 */
/* trial_inputs.c – writes the files from which an attempt reads its parameters.
 *
 * {config} is a file below WINNOW_TMP. Without that placeholder the merged file
 * replaces the original in the attempt's copy of the project. */
#include "agent/internal.h"

#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/files/copy_plan.h"
#include "agent/prepare/environment.h"
#include "base/sys/fsx.h"
#include "base/sys/memory_file.h"
#include "core/config/config.h"
#include "core/spec/spec_continue.h"
#include "core/work_files.h"
#include "package/show.h"

#define UNREAD_TAG "winnow.config.unread"

struct trial_inputs {
    struct config_changes changes;
    struct strbuf merged, wandb, json;
    /* Paths; NULL: not needed. */
    char *config_path, *wandb_path, *json_path, *checkpoint_dir;
    struct read_watch watch; /* of the config file */
};

/* ---- the working directory ---- */

static void warn_if_original_is_missing(const struct trial *trial)
{
    const struct left_out *list = &trial->prepared->left_out;
    if (list->entries.len > 0 && !fsx_is_dir(list->directory)) {
        AUTO_FREE char *text = mem_printf("this agent cannot see '%s', so trials lack "
                                          "the links and ignored files that the "
                                          "package leaves out",
                                          show_path(list->directory).text);
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    }
}

bool trial_would_replace_first_run(const struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    return spec->of_optuna && spec->project.copying == PROJECT_COPYING_AUTO
           && run_of_number(trial->key.trial).run > 1;
}

enum err_code
trial_work_dir_take(struct trial *trial, const char **dir_out, struct err *err)
{
    const struct project *project = &trial->sweep->spec->project;
    struct prepared *prepared = trial->prepared;
    bool packaged = prepared->project.fd >= 0;
    *dir_out = prepared->root;
    if (!project_copies(project, packaged) && !trial_would_replace_first_run(trial)) {
        return ERR_OK;
    }
    /* The archive that `winnow reproduce` runs is a package, which names its directory.
     */
    const char *original = project->git == NULL && project->archive == NULL
                               ? trial->sweep->root
                               : prepared->left_out.directory;
    if (prepared->copies == NULL && project->freeze && original != NULL) {
        prepared->copies = preparations_share_copies(&trial->agent->preparer, original);
    }
    if (prepared->copies == NULL) {
        AUTO_FREE char *parent = fsx_path_join(trial->agent->work_dir, "attempts");
        prepared->copies =
            work_copies_create(trial->agent->loop, original, parent, err);
        if (prepared->copies == NULL) {
            return err->code;
        }
        work_copies_inherit_group(prepared->copies, trial->sweep->root);
        warn_if_original_is_missing(trial);
    }
    trial->project = work_copy_take(
        prepared->copies, sweep_file_key(trial->sweep->sweep, trial->sweep->revision));
    trial->follows_in_place =
        project->freeze
        && map_u64_has(&trial->agent->in_place.sweeps, trial->key.sweep);
    trial_resume_place_copy(trial);
    *dir_out = work_copy_dir(trial->project);
    return ERR_OK;
}

enum err_code trial_work_dir_make(struct trial *trial, struct err *err)
{
    const struct prepared *prepared = trial->prepared;
    const struct copy_source source = {
        .spec = trial->sweep->spec,
        .package = prepared->project.fd >= 0 ? prepared->root : NULL,
        .directory = text_or(prepared->left_out.directory, trial->sweep->root),
        .left_out = &prepared->left_out,
        .link_path = prepared->env != NULL ? prepared->env->link_path : NULL,
        .link_target = prepared->env != NULL ? prepared->env->link_target : NULL,
        .takes_new = trial->follows_in_place,
        .growing = { trial->agent->work_dir, trial->sweep->checkpoint_path },
        .destination = text_or(trial->checkpoint_dir, trial->agent->work_dir),
    };
    return work_copy_make(trial->project, &source, err);
}

/* ---- the files ---- */

/* The part of the base file's path that {config} reproduces: all of it, or only the
 * name of a file outside the project. */
static const char *inner_path(const struct config_spec *config)
{
    return str_is_inner_path(str_from(config->path)) ? config->path
                                                     : text_base_name(config->path);
}

static void choose_paths(struct trial_inputs *inputs, struct trial_words *words)
{
    const struct sweep_spec *spec = words->spec;
    if (spec->config != NULL) {
        inputs->config_path =
            spec->project.needs_copy
                ? fsx_path_join(words->work_dir, spec->config->path)
                : mem_printf("%s/config/%s", words->tmp_dir, inner_path(spec->config));
    }
    if (spec->wandb != NULL) {
        inputs->wandb_path = fsx_path_join(words->tmp_dir, "wandb-config.yaml");
    }
    if (spec_uses(spec, PLACEHOLDER_ARGS_JSON_FILE)) {
        inputs->json_path = fsx_path_join(words->tmp_dir, "args.json");
    }
    if (words->checkpoint_dir == NULL && spec_uses(spec, PLACEHOLDER_CHECKPOINT_DIR)) {
        inputs->checkpoint_dir = fsx_path_join(words->tmp_dir, SCRATCH_CHECKPOINT_NAME);
    }
    words->config_path = inputs->config_path;
    words->wandb_path = inputs->wandb_path;
    words->args_json_path = inputs->json_path;
    words->scratch_checkpoint_dir = inputs->checkpoint_dir;
}

struct trial_inputs *trial_inputs_create(struct trial_words *words)
{
    const struct sweep_spec *spec = words->spec;
    struct trial_inputs inputs = { .merged = STRBUF_INIT(SIZE_MAX / 2),
                                   .wandb = STRBUF_INIT(SIZE_MAX / 2),
                                   .json = STRBUF_INIT(SIZE_MAX / 2) };
    choose_paths(&inputs, words);
    struct command_setting setting = trial_words_setting(words);
    if (spec->config != NULL) {
        trial_config_changes(spec, words->x, &setting, &inputs.changes);
    }
    if (inputs.wandb_path != NULL || inputs.json_path != NULL) {
        trial_config_wandb(spec, words->x, &setting, &inputs.wandb, &inputs.json);
    }
    bool needed =
        spec->config != NULL || inputs.json.len > 0 || inputs.checkpoint_dir != NULL;
    return needed ? mem_dup(&inputs, sizeof inputs) : NULL;
}

static enum err_code write_config(struct trial *trial, struct err *err)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    struct trial_inputs *inputs = trial->inputs;
    const char *path = spec->config->path;
    const char *inner = inner_path(spec->config);
    enum err_code code = trial_config_merge(path, strbuf_str(&trial->prepared->config),
                                            &inputs->changes, &inputs->merged, err);
    if (code != ERR_OK) {
        return code;
    }
    struct str bytes = strbuf_str(&inputs->merged);
    if (spec->project.needs_copy) {
        code = work_copy_replace(trial->project, inputs->config_path, bytes, err);
    } else {
        AUTO_FREE char *outer = mem_strndup(path, (size_t)(inner - path));
        AUTO_FREE char *from = fsx_path_join(trial->launch.work_dir, outer);
        AUTO_FREE char *dir = fsx_path_join(trial->scratch->dir, "config");
        code = overlay_create(dir, from, inner, bytes, err);
    }
    /* Another node's reads may not show here. */
    if (code == ERR_OK && spec->run.resources.nodes == 1) {
        read_watch_begin(&inputs->watch, inputs->config_path);
    }
    return code;
}

enum err_code trial_inputs_write(struct trial *trial, struct err *err)
{
    const struct trial_inputs *inputs = trial->inputs;
    enum err_code code =
        inputs->config_path != NULL ? write_config(trial, err) : ERR_OK;
    if (code == ERR_OK && inputs->wandb_path != NULL) {
        code = overlay_write(inputs->wandb_path, strbuf_str(&inputs->wandb), err);
    }
    if (code == ERR_OK && inputs->json_path != NULL) {
        code = overlay_write(inputs->json_path, strbuf_str(&inputs->json), err);
    }
    if (code == ERR_OK && inputs->checkpoint_dir != NULL) {
        code = fsx_mkdirs(inputs->checkpoint_dir, 0700, err);
    }
    return code;
}

/* From memory, because the program may change its own file. It is not put into
 * WINNOW_ARTIFACTS, since trainers refuse an output directory that has files. */
void trial_inputs_keep(struct trial *trial)
{
    static const struct taking_waiter nobody = { .taken = NULL };
    struct trial_inputs *inputs = trial->inputs;
    if (inputs == NULL || inputs->config_path == NULL) {
        return;
    }
    AUTO_FREE char *name =
        mem_printf(CONFIG_ARTIFACTS_DIR "/%s", text_base_name(inputs->config_path));
    AUTO_FD int fd = memory_file_open("config");
    if (fd < 0
        || fsx_write_all(fd, inputs->merged.ptr, inputs->merged.len, NULL) != ERR_OK
        || lseek(fd, 0, SEEK_SET) != 0) {
        artifacts_warn(trial, STR_LIT("cannot keep the config file as an artifact\n"));
        return;
    }
    strbuf_fini(&inputs->merged);
    artifacts_log(trial, &nobody, fsx_fd_take(&fd), str_from(name));
}

void trial_inputs_check(struct trial *trial)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    bool succeeded = trial->end.outcome == HELPER_OUTCOME_ENDED
                     && trial->end.exit_code == 0 && trial->end.signal == 0
                     && !trial->stopping && !trial->end.signalled;
    if (trial->inputs == NULL || !succeeded || spec_is_second_stage(spec)
        || !read_watch_is_unread(&trial->inputs->watch, trial->inputs->config_path)) {
        return;
    }
    AUTO_FREE char *text = mem_printf(
        "the program never read its copy of '%s', so the parameters in it had no "
        "effect; "
        "%s",
        spec->config->path,
        spec->project.needs_copy
            ? "it must open that file relative to its working directory or its script"
            : "check that the command passes {config} where the program expects it");
    AUTO_FREE char *line = mem_printf("%s\n", text);
    struct agent_event event = { .kind = AGENT_EV_NOTE,
                                 .serial = trial->serial,
                                 .as.note = { NOTE_TAG, UNREAD_TAG,
                                              spec->config->path } };
    agent_feed(trial->agent, &event);
    artifacts_warn(trial, str_from(line));
    if (!trial->prepared->config_unread_told) {
        trial->prepared->config_unread_told = true;
        agent_tell(trial->agent, AGENT_NOTICE_TRIALS, text);
    }
}

void trial_inputs_destroy(struct trial_inputs *inputs)
{
    if (inputs == NULL) {
        return;
    }
    config_changes_fini(&inputs->changes);
    strbuf_fini(&inputs->merged);
    strbuf_fini(&inputs->wandb);
    strbuf_fini(&inputs->json);
    mem_free(inputs->config_path);
    mem_free(inputs->wandb_path);
    mem_free(inputs->json_path);
    mem_free(inputs->checkpoint_dir);
    mem_free(inputs);
}
