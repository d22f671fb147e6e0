/* SPDX-License-Identifier: Apache-2.0 */
/* detached_command.c – reads and writes the files in HOME/command. */
#include "client/launch/launch.h"

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"

#define DIRECTORY        "command"
#define STATUS_BYTES_MAX 16

static char *lease_dir(const char *home, const struct launch *launch)
{
    AUTO_FREE char *all = fsx_path_join(home, DIRECTORY);
    network_fs_refresh(all);
    return fsx_path_join(all, launch->sweep_id);
}

enum err_code
detached_command_prepare(const char *home, const struct launch *launch, struct err *err)
{
    AUTO_FREE char *dir = mem_printf("%s/" DIRECTORY "/%s", home, launch->sweep_id);
    struct lease_state state;
    return lease_read(dir, &state, NULL) == ERR_OK ? ERR_OK : lease_create(dir, err);
}

enum err_code detached_command_lock(const char *home,
                                    const struct launch *launch,
                                    struct lease **out,
                                    struct err *err)
{
    AUTO_FREE char *dir = lease_dir(home, launch);
    struct lease_state seen;
    uint64_t duration_ms = 0;
    uint64_t token = 0;
    clock_entropy(&token, sizeof token);
    enum err_code code = shared_store_lease_ms(home, &duration_ms, err);
    code = code == ERR_OK ? lease_read(dir, &seen, err) : code;
    if (code == ERR_OK && seen.duration_ms > 0) {
        code = lease_await_expiry(dir, &seen, err);
    }
    return code == ERR_OK ? lease_take(dir, &seen, token, duration_ms, out, err) : code;
}

bool detached_command_is_running(const char *home, const struct launch *launch)
{
    if (launch->command == NULL) {
        return false;
    }
    AUTO_FREE char *dir = lease_dir(home, launch);
    struct lease_state state;
    return lease_read(dir, &state, NULL) == ERR_OK && lease_is_current(&state);
}

char *detached_command_exit_path(const char *home, const struct launch *launch)
{
    return mem_printf("%s/" DIRECTORY "/%s.exit", home, launch->sweep_id);
}

bool detached_command_is_self(const char *home, const struct launch *launch)
{
    AUTO_FREE char *path =
        launch->command != NULL ? detached_command_exit_path(home, launch) : NULL;
    return path != NULL && strcmp(path, environ_or(DETACHED_COMMAND_ENV, "")) == 0;
}

enum err_code detached_command_end(const char *home,
                                   const struct launch *launch,
                                   int status,
                                   struct err *err)
{
    AUTO_FREE char *path = detached_command_exit_path(home, launch);
    AUTO_FREE char *text = mem_printf("%d", status);
    return fsx_write_atomic(path, text, strlen(text), 0600, err);
}

bool detached_command_has_ended(const char *home, const struct launch *launch)
{
    if (launch->command == NULL) {
        return false;
    }
    AUTO_FREE char *dir = fsx_path_join(home, DIRECTORY);
    AUTO_FREE char *path = detached_command_exit_path(home, launch);
    network_fs_refresh(dir);
    return fsx_exists(path);
}

int detached_command_status(const char *home, const struct launch *launch)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(STATUS_BYTES_MAX);
    AUTO_FREE char *path = detached_command_exit_path(home, launch);
    uint64_t status = 0;
    return detached_command_has_ended(home, launch)
                   && fsx_read_file(path, &text, NULL) == ERR_OK
                   && num_parse_u64(strbuf_str(&text), &status) == ERR_OK
               ? (int)status
               : -1;
}

/* A script's sweeps name its launch. Calls of a workflow share their sweeps, which are
 * named WORKFLOW.STEP, unless one was started by itself. */
bool detached_command_owns(const char *home,
                           const struct launch *launch,
                           const json_t *sweep)
{
    if (launch->command == NULL) {
        return false;
    }
    AUTO_LAUNCH struct launch own;
    AUTO_FREE char *prefix = mem_printf("%s.", launch->sweep_name);
    const char *id = json_text(sweep, "id");
    return launch_read_sweep(home, id, &own)
                   && (own.command != NULL || strcmp(own.sweep_id, id) == 0)
               ? strcmp(own.sweep_id, launch->sweep_id) == 0
               : str_starts(str_from(json_text(sweep, "name")), str_from(prefix));
}
