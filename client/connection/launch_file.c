/* SPDX-License-Identifier: Apache-2.0 */
/* launch_file.c – reads and writes the launch files of a home. */
#include "client/connection/launch_file.h"

#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"
#include "client/connection/connection.h"
#include "store/home_place.h"
#include "store/shared_home.h"

#define OLD_FILE    "launch.json"
#define STATES_DIR  "launch.d"
#define LISTEN_FILE "listen"
#define SWEEPS_DIR  "launches"

static bool read_file(const char *home, const char *name, struct launch *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(home, name);
    AUTO_FREE char *around = home_project_root(home);
    *out = (struct launch){ .json = NULL };
    if (home_is_shared(home)) {
        AUTO_FREE char *dir = mem_strndup(path, (size_t)(text_base_name(path) - path));
        network_fs_refresh(home);
        network_fs_refresh(dir);
        network_fs_refresh(path); /* a cached size would cut the new text short */
    }
    if (fsx_read_file(path, &text, NULL) != ERR_OK
        || json_parse(strbuf_cstr(&text), text.len, &out->json, NULL) != ERR_OK) {
        return false;
    }
    if (around != NULL && json_is_object(out->json)
        && json_object_get(out->json, "directory") == NULL) {
        json_put_str(out->json, "directory", around);
    }
    struct err err = {};
    struct json_reader r = json_reader(out->json, &err);
    out->sweep_id = json_read_str(&r, "sweep_id");
    out->sweep_name = json_read_str(&r, "sweep_name");
    json_read_opt_array(&r, "command", &out->command);
    out->directory = json_read_str(&r, "directory");
    json_read_opt_str(&r, "first_pool", &out->first_pool);
    json_read_opt_str(&r, "pool", &out->pool);
    json_read_opt_bool(&r, "submitted", &out->is_submitted);
    json_read_opt_str(&r, "machine", &out->machine);
    out->limits = json_object_get(out->json, "limits");
    json_read_opt_str(&r, "job_args", &out->job_args);
    json_read_opt_str(&r, "listen", &out->listen);
    json_read_opt_str(&r, "http", &out->http);
    out->artifact_quota_bytes = json_read_i64(&r, "artifact_quota_bytes");
    out->log_limit_bytes = json_read_i64(&r, "log_limit_bytes");
    out->log_age_ms = json_read_i64(&r, "log_age_ms");
    out->detached = json_read_bool(&r, "detached");
    json_read_opt_str(&r, "job_pool", &out->job_pool);
    json_read_opt_u32(&r, "job_number", &out->job_number);
    json_read_opt_u32(&r, "job_starts", &out->job_starts);
    json_read_opt_u32(&r, "job_yields", &out->job_yields);
    json_read_opt_str(&r, "halted", &out->halted);
    if (r.code != ERR_OK) {
        launch_fini(out);
    }
    return r.code == ERR_OK;
}

static bool read_old_file(const char *home, const char *id, struct launch *out)
{
    if (read_file(home, OLD_FILE, out) && strcmp(out->sweep_id, id) != 0) {
        launch_fini(out);
    }
    return out->sweep_id != nullptr;
}

bool launch_read(const char *home, const char *id, struct launch *out)
{
    *out = (struct launch){ .json = NULL };
    if (id == nullptr || home_is_unadopted_copy(home)) {
        return false;
    }
    AUTO_FREE char *name = fsx_path_join(STATES_DIR, id);
    return read_file(home, name, out) || read_old_file(home, id, out);
}

static void add_id(void *ids, const char *, const char *name)
{
    json_push(ids, json_utf8(name));
}

json_t *launch_ids(const char *home)
{
    AUTO_LAUNCH struct launch old;
    AUTO_FREE char *dir = fsx_path_join(home, STATES_DIR);
    json_t *ids = json_array();
    IGNORE_ERR(directory_each(dir, add_id, ids, NULL), "then it has none");
    if (read_file(home, OLD_FILE, &old)) {
        json_push(ids, json_string(old.sweep_id));
    }
    return ids;
}

bool launch_read_sweep(const char *home, const char *sweep_id, struct launch *out)
{
    AUTO_FREE char *name = fsx_path_join(SWEEPS_DIR, sweep_id);
    return read_file(home, name, out);
}

/* The directory around the home is not stored, so that both can be moved together. */
static enum err_code write_file(const char *home,
                                const char *name,
                                const struct launch *launch,
                                struct err *err)
{
    AUTO_FREE char *around = home_project_root(home);
    AUTO_JSON json_t *object = json_object_with("sweep_id", launch->sweep_id);
    json_put_str(object, "sweep_name", launch->sweep_name);
    if (launch->command != NULL) {
        json_put(object, "command", json_deep_copy(launch->command));
    }
    if (around == NULL || strcmp(around, launch->directory) != 0) {
        json_put_str(object, "directory", launch->directory);
    }
    json_put_optional(object, "first_pool", launch->first_pool);
    json_put_optional(object, "pool", launch->pool);
    json_put_bool(object, "submitted", launch->is_submitted);
    json_put_optional(object, "machine", launch->machine);
    if (launch->limits != NULL) {
        json_put(object, "limits", json_deep_copy(launch->limits));
    }
    json_put_optional(object, "job_args", launch->job_args);
    json_put_optional(object, "listen", launch->listen);
    json_put_optional(object, "http", launch->http);
    json_put_i64(object, "artifact_quota_bytes", launch->artifact_quota_bytes);
    json_put_i64(object, "log_limit_bytes", launch->log_limit_bytes);
    json_put_i64(object, "log_age_ms", launch->log_age_ms);
    json_put_bool(object, "detached", launch->detached);
    json_put_optional(object, "job_pool", launch->job_pool);
    json_put_i64(object, "job_number", launch->job_number);
    json_put_i64(object, "job_starts", launch->job_starts);
    json_put_i64(object, "job_yields", launch->job_yields);
    json_put_optional(object, "halted", launch->halted);
    AUTO_FREE char *text = json_dump_line(object);
    AUTO_FREE char *path = fsx_path_join(home, name);
    return fsx_write_atomic(path, text, strlen(text), 0600, err);
}

enum err_code
launch_write(const char *home, const struct launch *launch, struct err *err)
{
    AUTO_FREE char *dir = fsx_path_join(home, STATES_DIR);
    AUTO_FREE char *name = fsx_path_join(STATES_DIR, launch->sweep_id);
    AUTO_FREE char *old_path = fsx_path_join(home, OLD_FILE);
    AUTO_LAUNCH struct launch old = {};
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    code = code == ERR_OK ? write_file(home, name, launch, err) : code;
    if (code == ERR_OK && read_old_file(home, launch->sweep_id, &old)) {
        unlink(old_path);
    }
    return code;
}

enum err_code launch_record(const char *home,
                            const char *sweep_id,
                            const struct launch *launch,
                            struct err *err)
{
    AUTO_FREE char *dir = fsx_path_join(home, SWEEPS_DIR);
    AUTO_FREE char *name = fsx_path_join(SWEEPS_DIR, sweep_id);
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    code = code == ERR_OK ? write_file(home, name, launch, err) : code;
    /* A sweep in the foreground has no state, unless that of earlier jobs remains. */
    AUTO_LAUNCH struct launch state = { .json = NULL };
    return code == ERR_OK && strcmp(sweep_id, launch->sweep_id) == 0
                   && (launch->first_pool != NULL || launch->detached
                       || launch_read(home, sweep_id, &state))
               ? launch_write(home, launch, err)
               : code;
}

enum err_code launch_store(const char *home,
                           const struct launch *place,
                           const json_t *sweep,
                           struct err *err)
{
    const char *id = json_text(sweep, "id");
    const char *state = json_text(sweep, "state");
    if (place == NULL
        || (strcmp(state, "running") != 0 && strcmp(state, "paused") != 0)) {
        return ERR_OK;
    }
    struct launch launch = *place;
    if (launch.sweep_id == NULL) {
        AUTO_LAUNCH struct launch last;
        launch.sweep_id = id;
        launch.sweep_name = json_text(sweep, "name");
        launch.job_number = launch_read(home, id, &last) ? last.job_number : 0;
    }
    return launch_record(home, id, &launch, err);
}

enum err_code
launch_record_listen(const char *home, const char *endpoint, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(home, LISTEN_FILE);
    return str_starts(str_from(endpoint), STR_LIT("tcp://"))
               ? fsx_write_atomic(path, endpoint, strlen(endpoint), 0600, err)
               : ERR_OK;
}

char *launch_read_listen(const char *home)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(PATH_BYTES_MAX);
    AUTO_FREE char *path = fsx_path_join(home, LISTEN_FILE);
    return fsx_read_file(path, &text, NULL) == ERR_OK ? strbuf_take(&text) : NULL;
}

struct copy {
    const char *home, *to;
    enum err_code code;
    struct err *err;
};

static void copy_launch(void *ctx, const char *, const char *sweep_id)
{
    struct copy *copy = ctx;
    AUTO_LAUNCH struct launch launch;
    if (launch_read_sweep(copy->home, sweep_id, &launch) && copy->code == ERR_OK) {
        AUTO_FREE char *name = fsx_path_join(SWEEPS_DIR, sweep_id);
        copy->code = write_file(copy->to, name, &launch, copy->err);
    }
}

enum err_code launch_copy_all(const char *home, const char *to, struct err *err)
{
    AUTO_FREE char *from = fsx_path_join(home, SWEEPS_DIR);
    if (!fsx_exists(from)) {
        return ERR_OK;
    }
    AUTO_FREE char *dir = fsx_path_join(to, SWEEPS_DIR);
    struct copy copy = { home, to, fsx_mkdirs(dir, 0700, err), err };
    enum err_code code = directory_each(from, copy_launch, &copy, err);
    return code == ERR_OK ? copy.code : code;
}

char *launch_resume_command(const struct launch *launch, const char *sweep_name)
{
    return launch->command != NULL
               ? mem_printf("the same winnow %s --detach command",
                            json_string_value(json_array_get(launch->command, 0)))
               : mem_printf("winnow resume %s --detach", sweep_name);
}

void launch_fini(struct launch *launch)
{
    json_cleanup(&launch->json);
    *launch = (struct launch){ .json = NULL };
}
