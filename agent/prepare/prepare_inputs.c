/* SPDX-License-Identifier: Apache-2.0 */
/* prepare_inputs.c – fetches a sweep's inputs into the machine's cache, one after the
 * other, and verifies those that are used in place.
 *
 *   CACHE/inputs/<key>/data/NAME   the file or directory, read-only
 *                      seal        its metadata when its hash was last verified
 *
 * The key covers the content and the base name, which programs may depend on. */
#include "agent/prepare/prepare.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/prepare/prepare_package.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "core/spec/input_spec.h"
#include "core/spec/sweep_spec.h"
#include "package/show.h"
#include "package/unpack.h"

#define DATA           "data"
#define SEAL           "seal"
#define SEAL_BYTES_MAX ((size_t)32)
#define READ_ONLY      0444
#define EXECUTABLE     0555

struct verification {
    uv_work_t job;
    struct preparation *prep;
    struct err err;
};

static void prepare_next(struct preparation *prep);

static struct prepared_input *current_input(const struct preparation *prep)
{
    return &prep->made->inputs.ptr[prep->made->inputs.len - 1];
}

static const struct input_spec *current_spec(const struct preparation *prep)
{
    return &prep->sweep->spec->inputs.ptr[prep->made->inputs.len - 1];
}

/* Takes ownership of `path`. */
static struct input_watch *watch_current(const struct preparation *prep, char *path)
{
    struct prepared_input *input = current_input(prep);
    struct input_watch_config config = { .path = path,
                                         .hash = current_spec(prep)->hash,
                                         .cache_dir = prep->preparer->cache_dir,
                                         .cancel = &prep->made->inputs.cancel };
    config.place = current_spec(prep)->blob != NULL ? INPUT_CACHED : INPUT_IN_PLACE;
    input_watch_destroy(input->watch);
    mem_free(input->path);
    input->path = path;
    input->watch = input_watch_create(&config);
    return input->watch;
}

/* ---- in the cache ---- */

/* The path of the input inside the cache entry `dir`. */
static char *cached_path(const struct input_spec *spec, const char *dir)
{
    AUTO_FREE char *path = mem_strdup(spec->path);
    for (size_t len = strlen(path); len > 1; len--) {
        if (path[len - 1] != '/' && strcmp(path + len - 2, "/.") != 0) {
            break;
        }
        path[len - 1] = '\0';
    }
    const char *name = text_base_name(path);
    return mem_printf("%s/" DATA "/%s", dir,
                      str_is_inner_path(str_from(name)) ? name : "input");
}

static char *seal_text(const struct input_watch *watch)
{
    return mem_printf("%" PRIx64, input_watch_seal(watch));
}

static enum err_code
seal_write(const struct input_watch *watch, const char *dir, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(dir, SEAL);
    AUTO_FREE char *seal = seal_text(watch);
    return fsx_write_atomic(path, seal, strlen(seal), 0600, err);
}

/* The hash of a file does not cover its mode, so the mode follows from the content. */
static bool is_program(const char *path)
{
    char start[4] = "";
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read(fd, start, sizeof start) > 0
           && (memcmp(start, "#!", 2) == 0 || memcmp(start, "\177ELF", 4) == 0);
}

static enum err_code move_file(const char *from, const char *to, struct err *err)
{
    if (chmod(from, is_program(from) ? EXECUTABLE : READ_ONLY) != 0
        || rename(from, to) != 0) {
        return err_set_errno(err, errno, "cannot create '%s'", to);
    }
    return fsx_sync_parent(to, err);
}

static enum err_code install(const struct preparation *prep,
                             const char *dir,
                             const char *blob,
                             uint64_t *bytes_out,
                             struct err *err)
{
    const struct input_spec *spec = current_spec(prep);
    bool is_directory = spec->kind == INPUT_DIRECTORY;
    AUTO_FREE char *data = fsx_path_join(dir, DATA);
    AUTO_FREE char *path = cached_path(spec, dir);
    enum err_code code = fsx_remove_tree(data, err); /* left by a killed agent */
    if (code == ERR_OK) {
        code = fsx_mkdirs(data, 0700, err);
    }
    if (code == ERR_OK) {
        code = is_directory ? package_unpack(blob, path, NULL, err)
                            : move_file(blob, path, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    IGNORE_ERR(chmod(data, EXECUTABLE), "checks detect a file that was replaced");
    const struct input_watch *watch = watch_current(prep, mem_take(&path));
    *bytes_out = input_watch_bytes(watch);
    if (strcmp(spec->blob, spec->hash) != 0) { /* else the transfer has verified it */
        code = input_watch_verify(watch, err);
    }
    return code == ERR_OK ? seal_write(watch, dir, err) : code;
}

static bool has_siblings(const char *entry_dir)
{
    AUTO_FREE char *data = fsx_path_join(entry_dir, DATA);
    AUTO_DIR struct dir dir = dir_open(data);
    size_t count = 0;
    while (dir_next(&dir)) {
        count++;
    }
    return count > 1;
}

static bool is_intact(const struct preparation *prep, const char *dir)
{
    const struct input_watch *watch =
        watch_current(prep, cached_path(current_spec(prep), dir));
    AUTO_FREE char *path = fsx_path_join(dir, SEAL);
    AUTO_FREE char *seal = seal_text(watch);
    AUTO_STRBUF struct strbuf sealed = STRBUF_INIT(SEAL_BYTES_MAX);
    struct err why = {};
    if (fsx_read_file(path, &sealed, &why) == ERR_OK
        && str_eq_c(strbuf_str(&sealed), seal)) {
        return true;
    }
    if (has_siblings(dir) || input_watch_verify(watch, &why) != ERR_OK) {
        return false;
    }
    IGNORE_ERR(seal_write(watch, dir, &why), "then it is hashed again next time");
    return true;
}

static void
on_cached(struct preparation *prep, struct cache_entry *entry, const struct err *err)
{
    const struct preparer *preparer = prep->preparer;
    const char *name = current_spec(prep)->name;
    struct err cause = {};
    if (entry != NULL) {
        current_input(prep)->entry = *entry;
        prepare_next(prep);
        return;
    }
    if (err->code == ERR_FULL) {
        cache_trim(preparer->loop, preparer->cache_dir, preparer->cache_bytes_max);
        (void)err_set(
            &cause, ERR_FULL,
            "cannot fetch input '%s': the disk of the cache '%s' is full; free "
            "space, give the agent another --cache, or use package: false",
            name, preparer->cache_dir);
    } else {
        (void)err_set(&cause, err->code, "cannot fetch input '%s': %s", name, err->msg);
    }
    prepare_done(prep, cause.code, &cause);
}

static void fetch_current(struct preparation *prep)
{
    static const struct package_ops ops = { .kind = "inputs",
                                            .replaces_in_use = true,
                                            .install = install,
                                            .is_intact = is_intact,
                                            .done = on_cached };
    const struct input_spec *spec = current_spec(prep);
    AUTO_FREE char *key = cached_path(spec, spec->hash);
    struct package_request request = { .ops = &ops, .blob_bytes = spec->blob_size };
    bool is_hash = blob_hash_parse(str_from(spec->blob), &request.blob);
    ASSERT(is_hash); /* the parser has checked it */
    blob_of_bytes(key, strlen(key), &request.key);
    IGNORE_ERR(snprintf(request.label, sizeof request.label, "input '%s'", spec->name),
               "only for messages");
    package_begin(prep, &request);
}

/* ---- in place ---- */

static void verify_run(uv_work_t *job)
{
    struct verification *work = container_of(job, struct verification, job);
    const struct input_spec *spec = current_spec(work->prep);
    const struct input_watch *watch = watch_current(work->prep, mem_strdup(spec->path));
    struct err why = {};
    enum err_code code = input_watch_verify(watch, &why);
    if (code == ERR_CORRUPT) {
        (void)err_set(
            &work->err, ERR_STATE,
            "input '%s' has changed since the sweep started (%s); restore '%s' "
            "and resume, or start a new sweep with --new",
            spec->name, why.msg, show_path(spec->path).text);
    } else if (code == ERR_NOTFOUND && !fsx_exists(spec->path)) {
        (void)err_set(
            &work->err, code,
            "input '%s' has package: false, but '%s' does not exist on this agent's "
            "machine; mount it there, or remove package: false",
            spec->name, show_path(spec->path).text);
    } else if (code != ERR_OK) {
        (void)err_set(&work->err, code, "cannot verify input '%s': %s", spec->name,
                      why.msg);
    }
}

static void verify_done(uv_work_t *job, int)
{
    AUTO_FREE struct verification *work = container_of(job, struct verification, job);
    if (work->err.code != ERR_OK) {
        prepare_done(work->prep, work->err.code, &work->err);
    } else {
        prepare_next(work->prep);
    }
}

static void verify_current(struct preparation *prep)
{
    struct verification *work = mem_alloc(sizeof *work);
    work->prep = prep;
    prepare_say(prep, "verifying input '%s'", current_spec(prep)->name);
    int rc = uv_queue_work(prep->preparer->loop, &work->job, verify_run, verify_done);
    ASSERT(rc == 0); /* only a missing callback makes it fail */
}

/* ---- all ---- */

static void prepare_next(struct preparation *prep)
{
    struct prepared_inputs *inputs = &prep->made->inputs;
    struct err err = {};
    if (inputs->len == prep->sweep->spec->inputs.len || !prepare_is_wanted(prep)) {
        prepare_done(prep, ERR_OK, &err);
        return;
    }
    inputs->ptr[inputs->len++].entry.fd = -1;
    const struct input_spec *spec = current_spec(prep);
    if (!input_is_pinned(spec)) {
        (void)err_set(&err, ERR_INVALID, "input '%s' has no recorded version",
                      spec->name);
        prepare_done(prep, err.code, &err);
    } else if (spec->blob != NULL) {
        fetch_current(prep);
    } else {
        verify_current(prep);
    }
}

static void inputs_begin(struct preparation *prep)
{
    struct prepared_inputs *inputs = &prep->made->inputs;
    inputs->ptr = mem_alloc_array(prep->sweep->spec->inputs.len, sizeof *inputs->ptr);
    prepare_next(prep);
}

static void inputs_hurry(struct preparation *prep)
{
    prep->made->inputs.cancel = true;
    if (prep->work != NULL) {
        package_hurry(prep);
    }
}

bool prepared_inputs_have_changed(const struct prepared_inputs *inputs)
{
    for (size_t i = 0; i < inputs->len; i++) {
        if (input_watch_has_changed(inputs->ptr[i].watch)) {
            return true;
        }
    }
    return false;
}

void prepared_inputs_fini(struct prepared_inputs *inputs)
{
    for (size_t i = 0; i < inputs->len; i++) {
        input_watch_destroy(inputs->ptr[i].watch);
        cache_close(&inputs->ptr[i].entry);
        mem_free(inputs->ptr[i].path);
    }
    mem_free(inputs->ptr);
}

const struct prepare_step prepare_inputs = { .name = "inputs",
                                             .begin = inputs_begin,
                                             .hurry = inputs_hurry };
