/* SPDX-License-Identifier: Apache-2.0 */
/* init_run.c – hands the file of `winnow init --run` over to `winnow run`. */
#include "cli/init_run.h"

#include <errno.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "cli/init_files.h"
#include "cli/io/io.h"
#include "client/init/init.h"
#include "client/project/project.h"
#include "core/spec/spec_set.h"

extern char **environ;

void init_run_init(struct init_run *run)
{
    for (char **variable = environ; *variable != NULL; variable++) {
        vec_push(&run->environment, *variable);
    }
    vec_push(&run->environment, NULL);
}

void init_run_fini(struct init_run *run)
{
    vec_fini(&run->options);
    vec_fini(&run->environment);
}

size_t init_run_take_option(struct init_run *run, char *const *words)
{
    struct str word = str_from(words[0]);
    struct str name = str_sub(word, 0, str_chr(word, '='));
    for (int id = 0; id < OPT_NR; id++) {
        struct opt_about about;
        if (id == OPT_OUTPUT || id == OPT_HELP || id == OPT_TRIALS
            || !opt_about(&cli_run, (enum opt_id)id, &about)
            || !(str_eq_c(name, about.name)
                 || (word.len == 2 && word.ptr[1] == about.letter))) {
            continue;
        }
        size_t len =
            about.value != NULL && name.len == word.len && words[1] != NULL ? 2 : 1;
        for (size_t i = 0; i < len; i++) {
            vec_push(&run->options, words[i]);
        }
        return len;
    }
    return 0;
}

/* A new budget does not say whether results of other code should stay. */
static bool has_changed_project(const struct init_run *run, const char *name)
{
    struct opts opts = {};
    struct where where;
    for (size_t i = 0; i < run->options.len; i++) {
        const char *word = run->options.ptr[i];
        if (text_has_head(word, "--home", '=')) {
            opts.values[OPT_HOME] = word + strlen("--home=");
        } else if (i > 0 && strcmp(run->options.ptr[i - 1], "--home") == 0) {
            opts.values[OPT_HOME] = word;
        }
    }
    where_resolve_home(&opts, &where);
    AUTO_FREE char *files = project_changed_since_results(where.home, name);
    return files != nullptr;
}

enum err_code init_run_set_trials(struct init_run *run,
                                  const char *file,
                                  uint32_t trials,
                                  struct err *err)
{
    AUTO_STRBUF struct strbuf before = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf after = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_YAML struct yaml_node *root = NULL;
    AUTO_FREE char *value = mem_printf("%u", trials);
    if (fsx_read_text(file, &before, err) != ERR_OK
        || yaml_parse(strbuf_cstr(&before), before.len, file, &root, err) != ERR_OK) {
        return err->code;
    }
    if (node_get(root, "space") == NULL
        || strcmp(node_text(node_get(node_get(root, "budget"), "trials"), ""), value)
               == 0) {
        return ERR_OK;
    }
    /* The newest sweep of this name may be that of another file. */
    const char *name = node_text(node_get(root, "name"), "");
    AUTO_FREE char *namesake = init_file_with_name(file, name);
    if (namesake == NULL && !has_changed_project(run, name)
        && !text_is_one_of("--new", run->options.ptr, run->options.len)) {
        vec_push(&run->options, "--continue");
    }
    if (spec_text_set(strbuf_cstr(&before), file, "budget.trials", value, &after, err)
        != ERR_OK) {
        return err->code;
    }
    return fsx_write_output(file, strbuf_cstr(&after), after.len, err);
}

enum err_code
init_run_exec(const struct init_run *run, const char *file, struct err *err)
{
    AUTO_VEC VEC(char *) argv = {};
    AUTO_FREE char *self = NULL;
    if (fsx_real_path("/proc/self/exe", &self, err) != ERR_OK) {
        return err->code;
    }
    vec_push(&argv, self);
    vec_push(&argv, unconst("run"));
    vec_push(&argv, unconst(file));
    for (size_t i = 0; i < run->options.len; i++) {
        vec_push(&argv, unconst(run->options.ptr[i]));
    }
    vec_push(&argv, NULL);
    execve(self, argv.ptr, run->environment.ptr);
    return err_set_errno(err, errno, "cannot start '%s'", self);
}
