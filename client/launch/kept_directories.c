/* SPDX-License-Identifier: Apache-2.0 */
/* kept_directories.c – removes the work directories that pools have left on their
 * machines, once no sweep can need them. */
#include "client/launch/launch.h"

#include "base/json_reader.h"
#include "base/sys/command.h"
#include "client/connection/where.h"
#include "coordinator/pool/pool.h"
#include "coordinator/pool_program.h"

#define CALL_MS 120000

static bool awaits_files(struct look *look, const char *id)
{
    AUTO_JSON json_t *files = NULL;
    bool found = look_ask(look, "artifacts", "run", id, &files, NULL) != ERR_OK;
    for (size_t i = 0; i < json_array_size(files) && !found; i++) {
        found = strcmp(json_text(json_array_get(files, i), "state"), "here") != 0;
    }
    return found;
}

/* Any sweep that has not finished can be resumed. */
static bool is_needed(struct look *look, const struct kept_directory *kept)
{
    struct str rest = str_from(kept->sweeps);
    for (struct str word; str_split_next(&rest, ' ', &word);) {
        AUTO_FREE char *id = mem_strndup(word.ptr, word.len);
        AUTO_JSON json_t *sweep = NULL;
        if (run_id_is_valid(id)
            && look_ask(look, "show", "ref", id, &sweep, NULL) != ERR_NOTFOUND
            && (strcmp(json_text(sweep, "state"), "finished") != 0
                || awaits_files(look, id))) {
            return true;
        }
    }
    return false;
}

static bool call_program(const struct pool_spec *pool,
                         const char *verb,
                         const char *job,
                         warn_fn *warn)
{
    AUTO_FREE char *program = pool_program_path(pool, NULL);
    AUTO_STRBUF struct strbuf output = STRBUF_INIT(CAUSE_BYTES_MAX);
    const char *const argv[] = { program, verb, job, NULL };
    const struct command command = { argv, .timeout_ms = CALL_MS };
    struct err err = {};
    if (command_run(&command, &output, &err) != ERR_OK) {
        warn("the directory of job %s stays: %s", job, err.msg);
    }
    return err.code == ERR_OK;
}

static bool
is_unneeded(struct look *look, const char *home_id, const struct kept_directory *kept)
{
    return pool_job_number(kept->job, home_id) != 0 && !is_needed(look, kept);
}

/* A copy of the program `ssh` keeps the same notes, so that one serves for all. */
void kept_directories_collect(const struct where *where, bool dry_run, warn_fn *warn)
{
    const struct pool_spec pool = { .kind = unconst("ssh") };
    AUTO_POOL_DESCRIPTION struct pool_description program = pool_describe(&pool, NULL);
    AUTO_LOOK struct look *look = NULL;
    AUTO_FREE char *home_id = NULL;
    if (program.kept.len == 0 || look_open(where, &look, NULL) != ERR_OK
        || look_home_id(look, &home_id, NULL) != ERR_OK) {
        return;
    }
    /* A job that outlived its command may have served sweeps since its last poll. */
    for (size_t i = 0; i < program.kept.len; i++) {
        const struct kept_directory *kept = &program.kept.ptr[i];
        if (kept->is_running && is_unneeded(look, home_id, kept)) {
            call_program(&pool, "look", kept->job, warn);
        }
    }
    AUTO_POOL_DESCRIPTION struct pool_description polled = pool_describe(&pool, NULL);
    for (size_t i = 0; i < polled.kept.len; i++) {
        const struct kept_directory *kept = &polled.kept.ptr[i];
        bool awaits_first_sweep = kept->is_running && kept->sweeps[0] == '\0';
        if (!awaits_first_sweep && is_unneeded(look, home_id, kept)
            && (dry_run || call_program(&pool, "remove", kept->job, warn))) {
            warn("%s %s", dry_run ? "would remove" : "removed", kept->place);
        }
    }
}
