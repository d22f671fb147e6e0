/* SPDX-License-Identifier: Apache-2.0 */
/* trial_code.c – keeps the hashes of a project's code and config files up to date.
 *
 * The files are listed once, so those that trials create are no part of a version.
 * Trials that run in place may also rewrite an existing file that looks like a config
 * file. Such a file is a suspect once it has changed. It is an output if it changes
 * again during an attempt that began later, and was edited if it does not.
 *
 * `winnow optuna` observes what its script reads, so no other config file counts. */
#include "agent/trial_code.h"

#include <pthread.h>
#include <sys/stat.h>

#include "agent/agent_internal.h"
#include "agent/prepare/code_use.h"
#include "base/json_reader.h"
#include "base/limits.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "core/project_tags.h"
#include "package/data_hash.h"
#include "package/show.h"

#define SCAN_INTERVAL_MS_MIN 1000
/* In the user's directory, a trial must not start with an edit that was missed. */
#define IN_PLACE_INTERVAL_MS_MIN 10
/* The pause after a scan, as a multiple of the time that its calls of stat took. */
#define SCAN_PAUSE_FACTOR 50
/* Below WINNOW_TMP, with lines "VERSION NAME"; written by import_hook.py. */
#define LIBRARIES_LOG "winnow-libraries.log"

struct code_file {
    struct file_stamp stamp;
    struct blob_hash hash;           /* empty: the file is gone */
    uint64_t changed, suspect_since; /* numbers of scans; 0: it is no suspect */
    bool is_used, is_output;
};

struct code_watch {
    char *root;
    char *input_list; /* its path; empty: there is none */
    bool is_package, is_in_place, uses_stored_inputs;
    /* For the loop's thread: */
    size_t users;
    struct mono last_use;
    json_t *sent;         /* its keys are a sweep's id and a digest */
    pthread_mutex_t lock; /* for the rest */
    code_paths paths;
    struct code_use use;
    json_t *inputs;          /* NULL: they are unknown */
    struct code_file *files; /* one for each path */
    struct trial_code latest;
    struct mono next_scan;
    bool has_succeeded; /* an attempt has, so the usual outputs have been written */
};

/* ---- scanning ---- */

static void set_files(struct trial_code *code, json_t *owned_files)
{
    const char *path = NULL;
    json_t *hash = NULL;
    json_decref(code->files);
    code->files = owned_files;
    code->digest = 0;
    json_object_foreach(code->files, path, hash)
    {
        AUTO_FREE char *line = mem_printf("%s %s", json_string_value(hash), path);
        code->digest += str_hash64(str_from(line));
    }
}

static bool looks_like_config(const char *path)
{
    return file_role_of(path, false) == ROLE_CONFIG || file_is_text_input(path);
}

/* The trial itself puts the stored text into its copy. */
static bool is_restored(const struct code_watch *watch, const char *path)
{
    const json_t *input = json_object_get(watch->inputs, path);
    return watch->uses_stored_inputs
           && json_is_object(json_object_get(input, "loaded"));
}

static bool may_be_output(const struct code_watch *watch, size_t i)
{
    return watch->files[i].is_used && !watch->files[i].is_output
           && looks_like_config(watch->paths.ptr[i])
           && !is_restored(watch, watch->paths.ptr[i]);
}

static void update_latest(struct code_watch *watch)
{
    json_t *files = json_object();
    watch->latest.needs_check = false;
    for (size_t i = 0; i < watch->paths.len; i++) {
        const struct code_file *file = &watch->files[i];
        if (!file->is_used) {
            continue;
        }
        json_put_str(files, show_path(watch->paths.ptr[i]).text,
                     file->is_output ? CODE_HASH_OUTPUT : file->hash.hex);
        watch->latest.needs_check |=
            may_be_output(watch, i)
            && (file->suspect_since > 0 || !watch->has_succeeded);
    }
    set_files(&watch->latest, files);
}

/* False if trials use the file as it is on disk. */
static bool
hash_in_use(const struct code_watch *watch, const char *path, struct blob_hash *out)
{
    const json_t *input = json_object_get(watch->inputs, path);
    const json_t *version = json_object_get(input, "stored");
    bool is_in_memory = watch->is_in_place && !json_flag(input, "is_reread");
    if (version == NULL && (is_in_memory || is_restored(watch, path))) {
        version = json_object_get(input, "loaded");
    }
    return code_hash_of_version(path, version, out);
}

/* Returns the nanoseconds that the call of stat took. */
static int64_t scan_file(struct code_watch *watch, size_t i)
{
    struct code_file *file = &watch->files[i];
    AUTO_FREE char *path = fsx_path_join(watch->root, watch->paths.ptr[i]);
    struct stat status;
    struct mono begun = clock_mono();
    struct file_stamp stamp =
        stat(path, &status) == 0 ? file_stamp_of(&status) : (struct file_stamp){};
    int64_t stat_ns = clock_mono().ns - begun.ns;
    if (!file->is_output && memcmp(&stamp, &file->stamp, sizeof stamp) != 0) {
        bool is_read = code_use_add_file(&watch->use, path, &file->hash);
        bool is_loaded = hash_in_use(watch, watch->paths.ptr[i], &file->hash);
        file->hash.hex[is_read || is_loaded ? CODE_DIGEST_LEN : 0] = '\0';
        file->stamp = stamp;
        file->changed = watch->latest.scan;
        if (watch->is_in_place && !is_loaded && file->suspect_since == 0
            && may_be_output(watch, i)) {
            file->suspect_since = file->changed;
        }
    }
    return stat_ns;
}

static void read_input_list(struct code_watch *watch)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    json_t *inputs = NULL;
    if (fsx_read_file(watch->input_list, &text, NULL) != ERR_OK
        || json_parse(text.ptr, text.len, &inputs, NULL) != ERR_OK) {
        return;
    }
    json_decref(watch->inputs);
    watch->inputs = inputs;
    for (size_t i = 0; i < watch->paths.len; i++) {
        watch->files[i].is_output |=
            json_flag(json_object_get(inputs, watch->paths.ptr[i]), "is_output");
    }
}

static bool may_be_used(const struct code_watch *watch, const char *path)
{
    return json_object_get(watch->inputs, path) != NULL
           || ((watch->inputs == NULL || !looks_like_config(path))
               && code_use_covers(&watch->use, path));
}

/* Each file that is read may name further ones. */
static void add_used_files(struct code_watch *watch)
{
    for (bool found = true; found;) {
        found = false;
        for (size_t i = 0; i < watch->paths.len; i++) {
            if (!watch->files[i].is_used && may_be_used(watch, watch->paths.ptr[i])) {
                scan_file(watch, i);
                watch->files[i].is_used = found = true;
            }
        }
    }
}

static void scan(struct code_watch *watch)
{
    int64_t stat_ns = 0;
    if (++watch->latest.scan == 1) {
        watch->paths = code_files_find(watch->root);
        watch->files = mem_alloc_array(watch->paths.len + 1, sizeof *watch->files);
    }
    read_input_list(watch);
    for (size_t i = 0; i < watch->paths.len; i++) {
        stat_ns += watch->files[i].is_used ? scan_file(watch, i) : 0;
    }
    int64_t min_ms = watch->is_in_place && watch->inputs == NULL
                         ? IN_PLACE_INTERVAL_MS_MIN
                         : SCAN_INTERVAL_MS_MIN;
    watch->next_scan =
        mono_add_ms(clock_mono(), min_ms + stat_ns * SCAN_PAUSE_FACTOR / NS_PER_MS);
}

static bool is_due(const struct code_watch *watch)
{
    return watch->latest.scan == 0
           || (!watch->is_package && clock_mono().ns >= watch->next_scan.ns);
}

static bool is_current(const struct trial_code *code)
{
    return !is_due(code->watch)
           && code_use_has_sweep(&code->watch->use, code->sweep_text);
}

static void take_latest(struct trial_code *code)
{
    const char *sweep_text = code->sweep_text;
    json_decref(code->files);
    *code = code->watch->latest;
    code->sweep_text = sweep_text;
    json_incref(code->files);
}

void trial_code_read(struct trial_code *code)
{
    struct code_watch *watch = code->watch;
    pthread_mutex_lock(&watch->lock);
    if (!is_current(code)) {
        if (is_due(watch)) {
            scan(watch);
        }
        code_use_add_sweep(&watch->use, code->sweep_text, &watch->paths);
        watch->use.has_unknown_start &= watch->inputs == NULL;
        add_used_files(watch);
        update_latest(watch);
    }
    take_latest(code);
    pthread_mutex_unlock(&watch->lock);
}

static bool
was_written(const struct trial_manifest *manifest, const char *dir, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(dir, name);
    const struct trial_file *file = manifest_find(manifest, PLACE_PROJECT, path);
    return file != NULL && file->change == FILE_REPLACED;
}

void trial_code_check(struct trial_code *code,
                      const struct trial_manifest *manifest,
                      const struct work_copy *copy,
                      bool has_succeeded)
{
    struct code_watch *watch = code->watch;
    json_t *files = json_copy(code->files);
    pthread_mutex_lock(&watch->lock);
    scan(watch);
    for (size_t i = 0; i < watch->paths.len; i++) {
        struct code_file *file = &watch->files[i];
        if (file->suspect_since > 0 && file->suspect_since <= code->scan) {
            file->is_output |= file->changed > code->scan;
            file->suspect_since = has_succeeded ? 0 : file->suspect_since;
        }
        file->is_output |=
            copy != NULL && may_be_output(watch, i)
            && was_written(manifest, work_copy_dir(copy), watch->paths.ptr[i]);
        if (file->is_output) {
            json_put_str(files, show_path(watch->paths.ptr[i]).text, CODE_HASH_OUTPUT);
        }
    }
    watch->has_succeeded |= has_succeeded;
    update_latest(watch);
    pthread_mutex_unlock(&watch->lock);
    set_files(code, files);
    code->needs_check = false;
}

/* ---- the loop's thread ---- */

static void watch_destroy(struct code_watch *watch)
{
    pthread_mutex_destroy(&watch->lock);
    code_use_fini(&watch->use);
    vec_destroy_all(&watch->paths, mem_free);
    json_decref(watch->latest.files);
    json_decref(watch->sent);
    mem_free(watch->files);
    json_decref(watch->inputs);
    mem_free(watch->input_list);
    mem_free(watch->root);
    mem_free(watch);
}

void code_watches_fini(code_watches *watches)
{
    vec_destroy_all(watches, watch_destroy);
}

static bool uses_stored_inputs(const struct trial *trial)
{
    AUTO_FREE char *mark = optuna_sweep_path(trial->sweep->spec, OPTUNA_CURRENT_MARK);
    return mark[0] != '\0' && run_of_number(trial->key.trial).run > 1
           && !fsx_exists(mark);
}

/* The cells of a matrix share a watch. An idle one is dropped, so that later sweeps
 * list the files again. */
static struct code_watch *watch_for(const struct trial *trial)
{
    code_watches *watches = &trial->agent->code_watches;
    bool is_in_place = trial->project == NULL;
    AUTO_FREE char *input_list =
        optuna_sweep_path(trial->sweep->spec, OPTUNA_INPUT_LIST);
    bool uses_stored = uses_stored_inputs(trial);
    for (size_t i = watches->len; i-- > 0;) {
        struct code_watch *watch = watches->ptr[i];
        if (watch->users == 0
            && mono_diff_ms(clock_mono(), watch->last_use) > PREPARE_KEEP_MS) {
            watches->ptr[i] = watches->ptr[--watches->len];
            watch_destroy(watch);
        } else if (watch->is_in_place == is_in_place
                   && watch->uses_stored_inputs == uses_stored
                   && strcmp(watch->input_list, input_list) == 0
                   && strcmp(watch->root, trial->prepared->root) == 0) {
            return watch;
        }
    }
    struct code_watch *watch = mem_alloc(sizeof *watch);
    watch->root = mem_strdup(trial->prepared->root);
    watch->input_list = mem_take(&input_list);
    watch->is_package = strcmp(watch->root, trial->sweep->root) != 0;
    watch->is_in_place = is_in_place;
    watch->uses_stored_inputs = uses_stored;
    watch->sent = json_object();
    watch->latest.watch = watch;
    pthread_mutex_init(&watch->lock, NULL);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(watches, watch);
    return watch;
}

bool trial_code_begin(struct trial *trial)
{
    struct code_watch *watch = watch_for(trial);
    trial->code.watch = watch;
    trial->code.sweep_text = trial->sweep->spec->text;
    watch->users++;
    if (pthread_mutex_trylock(&watch->lock) == 0) {
        if (is_current(&trial->code)) {
            take_latest(&trial->code);
        }
        pthread_mutex_unlock(&watch->lock);
    }
    return trial->code.files == NULL;
}

/* In parts, because the length of a tag is limited. */
static void report_files(struct trial *trial, json_t *files, const char *digest)
{
    void *at = json_object_iter(files);
    for (unsigned part = 0; at != NULL; part++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
        AUTO_FREE char *name = mem_printf(TAG_CODE_FILES "%s.%u", digest, part);
        while (at != NULL && text.len < TAG_VALUE_CHARS_MAX / 2) {
            strbuf_addc(&text, text.len == 0 ? '{' : ',');
            json_emit_str(str_from(json_object_iter_key(at)), &text);
            strbuf_addc(&text, ':');
            json_emit_str(str_from(json_string_value(json_object_iter_value(at))),
                          &text);
            at = json_object_iter_next(files, at);
        }
        strbuf_addc(&text, '}');
        trial_set_tag(trial, name, strbuf_cstr(&text));
    }
}

static void
report_version(struct trial *trial, const struct trial_code *code, const char *tag)
{
    if (json_object_size(code->files) == 0) {
        return;
    }
    AUTO_FREE char *digest = mem_printf("%016llx", (unsigned long long)code->digest);
    digest[CODE_DIGEST_LEN] = '\0';
    AUTO_FREE char *key = mem_printf("%s %s", trial->sweep->sweep_id, digest);
    if (!json_flag(trial->code.watch->sent, key)) {
        json_put_bool(trial->code.watch->sent, key, true);
        report_files(trial, code->files, digest);
    }
    trial_set_tag(trial, tag, digest);
}

void trial_code_report(struct trial *trial)
{
    /* After a crash, the check never comes. In a copy, outputs change no version. */
    bool may_be_resumed = trial->checkpoint_dir != NULL && !trial->curve.continues
                          && trial->project != NULL;
    if (!trial->code.needs_check || may_be_resumed) {
        report_version(trial, &trial->code, TAG_CODE_VERSION);
    }
}

void trial_libraries_report(struct trial *trial)
{
    if (trial->scratch == NULL || trial->code.watch == NULL) {
        return;
    }
    AUTO_FREE char *path = fsx_path_join(trial->scratch->dir, LIBRARIES_LOG);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(CODE_FILE_BYTES_MAX);
    IGNORE_ERR(fsx_read_file(path, &text, NULL), "other programs write none");
    json_t *versions = json_object();
    struct str rest = strbuf_str(&text);
    struct str line;
    struct str version;
    while (str_split_next(&rest, '\n', &line) && rest.ptr != NULL) {
        if (str_split_next(&line, ' ', &version) && line.len > 0) {
            AUTO_FREE char *name =
                mem_printf(CODE_LIBRARY_PREFIX "%.*s", STR_ARG(line));
            AUTO_FREE char *value = mem_strndup(version.ptr, version.len);
            json_put_str(versions, show_path(name).text, show_path(value).text);
        }
    }
    struct trial_code libraries = { .files = NULL };
    set_files(&libraries, versions);
    report_version(trial, &libraries, TAG_CODE_LIBRARIES);
    json_decref(versions);
}

void trial_code_fini(struct trial_code *code)
{
    if (code->watch != NULL) {
        code->watch->users--;
        code->watch->last_use = clock_mono();
    }
    json_decref(code->files);
    *code = (struct trial_code){ .watch = NULL };
}
