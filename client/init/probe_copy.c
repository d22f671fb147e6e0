/* SPDX-License-Identifier: Apache-2.0 */
/* probe_copy.c – runs a probe in a working copy, because the user's program may ignore
 * --help and train. */
#include "client/init/internal.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/files/copy_plan.h"
#include "agent/prepare/env_manager.h"
#include "agent/process/streams.h"
#include "base/sys/fsx.h"

struct probe_copy {
    char *here, *project; /* the user's directories */
    char *temporary;      /* holds the copy */
    char *work;           /* stands for `here` */
    char *backup;
    char *installed; /* the environment that the command makes; NULL: none */
    struct ancestors ancestors;
    VEC(char *) variables;
    struct env_texts manager_variables;
};

static void probe_copy_fini(struct probe_copy *copy)
{
    if (copy->temporary != NULL) {
        IGNORE_ERR(fsx_remove_tree(copy->temporary, NULL), "it is temporary");
    }
    ancestors_fini(&copy->ancestors);
    vec_destroy_all(&copy->variables, mem_free);
    env_texts_fini(&copy->manager_variables);
    mem_free(copy->here);
    mem_free(copy->project);
    mem_free(copy->temporary);
    mem_free(copy->work);
    mem_free(copy->backup);
    mem_free(copy->installed);
}

enum err_code try_directory_create(char **dir_out, struct err *err)
{
    /* One thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    const char *tmp = getenv("TMPDIR");
    AUTO_FREE char *dir =
        fsx_path_join(tmp != NULL && tmp[0] == '/' ? tmp : "/tmp", "winnow-try-XXXXXX");
    return mkdtemp(dir) != NULL
               ? fsx_real_path(dir, dir_out, err)
               : err_set_errno(err, errno, "cannot create the directory '%s'", dir);
}

/* As an agent does. If the manager fails, the probe shows why. */
static void prepare_manager(struct probe_copy *copy, const struct program *program)
{
    const struct env_texts words = { unconst(program->words), program->len };
    CLEANUP(managed_project_fini)
    struct managed_project found =
        managed_project_find(copy->project, program->workdir, &words);
    if (found.installs) {
        copy->installed = fsx_path_join(found.dir, found.manager->directory);
    }
    if (found.manager != NULL) {
        AUTO_FREE char *dir = fsx_path_join(copy->project, found.dir);
        AUTO_VEC VEC(const char *) argv = {};
        AUTO_STRBUF struct strbuf output = STRBUF_INIT(YAML_BYTES_MAX);
        const char *const start[] = { "/bin/sh", "-c", "cd \"$0\" && exec \"$@\"", dir,
                                      found.manager->program };
        for (size_t i = 0; i < ARRAY_LEN(start) + found.query.len; i++) {
            vec_push(&argv, i < ARRAY_LEN(start)
                                ? start[i]
                                : found.query.items[i - ARRAY_LEN(start)]);
        }
        vec_push(&argv, NULL);
        const struct command query = { argv.ptr,
                                       .timeout_ms = ENV_TIME_LIMIT_MS_DEFAULT };
        if (command_run(&query, &output, NULL) == ERR_OK) {
            managed_project_add_variables(&found, strbuf_str(&output), dir,
                                          &copy->manager_variables);
        }
    }
    env_managers_protect(copy->here, &copy->manager_variables);
    env_managers_protect(copy->project, &copy->manager_variables);
}

static enum err_code
make_copy(struct probe_copy *copy, const struct program *program, struct err *err)
{
    if (fsx_real_path(".", &copy->here, err) != ERR_OK
        || fsx_real_path(program->top, &copy->project, err) != ERR_OK
        || try_directory_create(&copy->temporary, err) != ERR_OK) {
        return err->code;
    }
    prepare_manager(copy, program);
    const struct sweep_spec spec = { .project = { .workdir =
                                                      unconst(program->workdir) } };
    const struct copy_source source = { .spec = &spec,
                                        .directory = copy->project,
                                        .link_path = copy->installed,
                                        .growing = { copy->temporary } };
    CLEANUP(copy_plan_fini) struct copy_plan plan = { .entries = {} };
    AUTO_FREE char *top = fsx_path_join(copy->temporary, "copy");
    ancestors_init(&copy->ancestors, top,
                   strcmp(copy->project, "/") != 0 ? copy->project : NULL);
    copy->work = project_workdir(&spec.project, copy->ancestors.end);
    if (ancestors_make(&copy->ancestors, err) != ERR_OK
        || work_copy_export(&source, copy->ancestors.end, &plan, err) != ERR_OK) {
        return err->code;
    }
    return backup_create(&copy->backup, err);
}

/* As in a trial, the preloaded library backs up the files outside the copy. */
static void set_variables(struct probe_copy *copy, const char *const *given)
{
    AUTO_FREE char *library = line_flush_open((const char *[]){ copy->temporary }, 1);
    AUTO_FREE char *scratch = fsx_path_join(copy->temporary, "tmp");
    /* One thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    const char *preload = text_or(getenv("LD_PRELOAD"), "");
    for (; *given != NULL; given++) {
        if (text_has_head(*given, "LD_PRELOAD", '=')) {
            preload = *given + strlen("LD_PRELOAD=");
        } else {
            vec_push(&copy->variables, mem_strdup(*given));
        }
    }
    (void)mkdir(scratch, 0700);
    write_log_begin(scratch);
    vec_push(&copy->variables,
             mem_printf("LD_PRELOAD=%s:%s", preload, text_or(library, "")));
    vec_push(&copy->variables, mem_printf("PWD=%s", copy->work));
    vec_push(&copy->variables, mem_printf("WINNOW_TMP=%s", scratch));
    vec_push(&copy->variables, mem_printf("WINNOW_COPY=%s", copy->ancestors.end));
    vec_push(&copy->variables, mem_printf("WINNOW_ORIGINAL=%s", copy->project));
    vec_push(&copy->variables, mem_printf("WINNOW_KEEP=%s", copy->backup));
    for (size_t i = 0; i < copy->manager_variables.len; i++) {
        vec_push(&copy->variables, mem_strdup(copy->manager_variables.items[i]));
    }
    vec_push(&copy->variables, NULL);
}

/* Without `top`, a path in the copy is that of its original. */
static void add_with_original_paths(struct str text, struct str top, struct strbuf *out)
{
    for (size_t at = 0; (at = str_find(text, top)) < text.len;) {
        strbuf_add_str(out, str_sub(text, 0, at));
        text = str_sub(text, at + top.len, text.len);
    }
    strbuf_add_str(out, text);
}

static enum err_code enter(const char *dir, struct err *err)
{
    return chdir(dir) == 0 ? ERR_OK
                           : err_set_errno(err, errno, "cannot enter '%s'", dir);
}

enum err_code probe_in_copy(const struct program *program,
                            struct command command,
                            struct strbuf *output,
                            struct err *err)
{
    CLEANUP(probe_copy_fini) struct probe_copy copy = { .here = NULL };
    AUTO_STRBUF struct strbuf raw = STRBUF_INIT(output->max);
    AUTO_JSON json_t *restored = json_object();
    if (make_copy(&copy, program, err) != ERR_OK || enter(copy.work, err) != ERR_OK) {
        strbuf_adds(output, err->msg); /* callers show it as the reason */
        return err->code;
    }
    set_variables(&copy, command.environment);
    command.environment = (const char *const *)copy.variables.ptr;
    enum err_code code = command_run(&command, &raw, err);
    add_with_original_paths(strbuf_str(&raw), str_from(copy.ancestors.top), output);
    if (enter(copy.here, err) != ERR_OK
        || backup_restore(copy.backup, restored, program->warn, err) != ERR_OK) {
        return err->code;
    }
    return code;
}
