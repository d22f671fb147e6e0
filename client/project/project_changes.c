/* SPDX-License-Identifier: Apache-2.0 */
/* project_changes.c – compares a sweep's directory with its packages.
 *
 * Trials write into that directory too, and the package may hold their first outputs.
 * So used code always counts, configuration files count if they are included or changed
 * after the last trial ended, and other files do not. */
#include "client/project/project.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/prepare/code_use.h"
#include "agent/prepare/prepare.h"
#include "base/json_reader.h"
#include "base/shell_word.h"
#include "base/sys/fsx.h"
#include "base/yaml.h"
#include "client/connection/sweep_list.h"
#include "client/project/changed_data.h"
#include "client/project/spec_load.h"
#include "core/spec/next_command.h"
#include "core/spec/project_path.h"
#include "core/spec/spec_config.h"
#include "package/manifest.h"
#include "package/show.h"

struct stored {
    const char *home, *ref;
    json_t *sweep, *revisions;
    struct code_use use; /* found when it is first needed */
    json_t *changed;     /* its keys are paths */
    int64_t change_ms;   /* of the one that changed last */
    int64_t last_end_ms; /* of any trial */
    bool has_results;
    bool is_matrix;     /* its oldest cell stands for it */
    bool only_command;  /* compare only the scripts that the command names */
    bool only_restored; /* only the texts that reruns of an Optuna script get back */
    char *optuna_dir;   /* has its OPTUNA_INPUT_LIST; NULL: none does */
    bool lacks_files;   /* a compared revision's package omits files, or it has none */
};

/* A revision whose trials run in a directory. */
struct version {
    struct yaml_node *file;
    char *root, *directory; /* the project's top, and where trials start */
    const char *workdir;
    char *package; /* path; NULL: none */
    int64_t since_ms;
    bool is_frozen;
};

static void stored_fini(struct stored *stored)
{
    json_decref(stored->sweep);
    json_decref(stored->revisions);
    json_decref(stored->changed);
    code_use_fini(&stored->use);
    mem_free(stored->optuna_dir);
}

static bool stored_read(const char *home, const char *sweep, struct stored *stored)
{
    const struct where where = { .home = home };
    AUTO_LOOK struct look *look = NULL;
    struct err err = {};
    stored->home = home;
    stored->ref = sweep;
    stored->changed = json_object();
    if (look_open(&where, &look, &err) != ERR_OK
        || look_ask(look, "show", "ref", sweep, &stored->sweep, &err) != ERR_OK) {
        return false;
    }
    const json_t *counts = json_object_get(stored->sweep, "trials");
    stored->has_results = json_int(counts, "finished") + json_int(counts, "pruned") > 0;
    stored->last_end_ms = json_int(stored->sweep, "last_end_time");
    AUTO_FREE char *cell = mem_strdup(json_str(stored->sweep, "first_cell"));
    stored->is_matrix = cell != NULL;
    if (stored->is_matrix) {
        json_decref(mem_take(&stored->sweep));
    }
    return (cell == NULL
            || look_ask(look, "show", "ref", cell, &stored->sweep, &err) == ERR_OK)
           && look_ask(look, "revisions", "sweep", text_or(cell, sweep),
                       &stored->revisions, &err)
                  == ERR_OK;
}

/* The time of the revision that was current at `ms`. */
static int64_t revision_time_at(const struct stored *stored, int64_t ms)
{
    int64_t found = 0;
    for (size_t i = 0; i < json_array_size(stored->revisions); i++) {
        int64_t time = json_int(json_array_get(stored->revisions, i), "time");
        found = time <= ms && time > found ? time : found;
    }
    return found;
}

static void version_fini(struct version *version)
{
    yaml_free(version->file);
    mem_free(version->root);
    mem_free(version->directory);
    mem_free(version->package);
}

static bool version_read(const char *home,
                         const struct stored *stored,
                         const json_t *revision,
                         struct version *version)
{
    static const struct yaml_node none = { .kind = YAML_MAP };
    const char *text = json_text(revision, "text");
    struct blob_hash hash;
    if (yaml_parse(text, strlen(text), "", &version->file, NULL) != ERR_OK) {
        return false;
    }
    const struct yaml_node *project = yaml_get(version->file, "project");
    project = project != NULL ? project : &none;
    version->is_frozen = project_is_frozen(text);
    const struct yaml_node *path = yaml_get(project, "path");
    version->root = fsx_path_join(json_text(stored->sweep, "directory"),
                                  path != NULL ? text_or(path->text, ".") : ".");
    const struct yaml_node *workdir = yaml_get(project, "workdir");
    version->workdir = workdir != NULL ? workdir->text : NULL;
    version->directory = fsx_path_join(version->root, text_or(version->workdir, "."));
    if (blob_hash_parse(str_from(json_text(revision, "project")), &hash)) {
        AUTO_FREE char *blobs = fsx_path_join(home, BLOB_FOLDER);
        version->package = blob_path(blobs, &hash);
    }
    return yaml_get(project, "git") == NULL && yaml_get(project, "archive") == NULL
           && fsx_is_dir(version->directory);
}

/* ---- files ---- */

/* Sweep files are left out: their changes are compared key by key elsewhere. */
static bool is_configuration(const char *path)
{
    return file_role_of(path, false) == ROLE_CONFIG && !file_is_sweep_file(path);
}

/* A YAML file that the base file of `config` names is an input, whenever it changed. */
static bool
is_included(const struct version *version, const char *base, const char *path)
{
    AUTO_STRBUF struct strbuf text = {};
    struct blob_hash hash;
    struct err err = {};
    return base != NULL
           && (str_ends(str_from(path), STR_LIT(".yaml"))
               || str_ends(str_from(path), STR_LIT(".yml")))
           && config_base_read(version->directory, base, &text, &hash, &err) == ERR_OK
           && strstr(strbuf_cstr(&text), text_base_name(path)) != NULL;
}

/* Unlike the modification time, this one is not carried along by mv or cp -p. */
static int64_t change_ms(const struct stat *status)
{
    return (int64_t)status->st_ctim.tv_sec * 1000 + status->st_ctim.tv_nsec / 1000000;
}

static bool has_changed(const struct stored *stored,
                        const struct version *version,
                        const struct manifest_entry *entry)
{
    AUTO_FREE char *path = fsx_path_join(version->root, entry->path);
    const char *base = spec_config_path(version->file);
    bool code = file_role_of(entry->path, entry->executable) == ROLE_CODE;
    struct stat status;
    struct blob_hash hash;
    uint64_t size = 0;
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode)) {
        return code;
    }
    AUTO_FREE char *base_from_top =
        project_path_from_top(version->workdir, text_or(base, ""));
    if (change_ms(&status) <= version->since_ms
        || strcmp(entry->path, base_from_top) == 0) {
        return false;
    }
    bool is_late = stored->last_end_ms > 0 && change_ms(&status) > stored->last_end_ms;
    bool is_edit = (is_late || version->is_frozen)
                   && file_is_versioned(entry->path, false, entry->size);
    return (code || (is_edit && is_configuration(path))
            || is_included(version, base, path))
           && blob_of_file(path, &hash, &size, NULL) == ERR_OK
           && !blob_hash_eq(&hash, &entry->hash);
}

static void find_use(struct stored *stored, const char *root)
{
    const struct where where = { .home = stored->home };
    AUTO_LOOK struct look *look = NULL;
    code_paths paths = code_files_find(root);
    AUTO_JSON json_t *cells =
        stored->is_matrix && look_open(&where, &look, NULL) == ERR_OK
            ? sweep_list(look, stored->ref)
            : NULL;
    code_use_add_sweep(&stored->use, json_text(stored->sweep, "text"), &paths);
    for (size_t i = 0; i < json_array_size(cells); i++) {
        AUTO_JSON json_t *cell = NULL;
        IGNORE_ERR(look_ask(look, "show", "ref",
                            json_text(json_array_get(cells, i), "id"), &cell, NULL),
                   "then all scripts count");
        code_use_add_sweep(&stored->use, json_text(cell, "text"), &paths);
    }
    code_use_follow(&stored->use, root, &paths);
    vec_destroy_all(&paths, mem_free);
}

/* Whether a changed file makes another version of the code. */
static bool is_new_version(struct stored *stored,
                           const char *root,
                           struct manifest *manifest,
                           const struct manifest_entry *entry)
{
    if (!code_use_has_sweep(&stored->use, json_text(stored->sweep, "text"))) {
        find_use(stored, root);
    }
    AUTO_FREE char *path = fsx_path_join(root, entry->path);
    AUTO_STRBUF struct strbuf packaged = STRBUF_INIT(CODE_FILE_BYTES_MAX);
    struct blob_hash then;
    struct blob_hash now;
    struct err ignored = {};
    if (file_role_of(path, false) != ROLE_CONFIG
        || !code_use_covers(&stored->use, entry->path)
        || manifest_read_file(manifest, entry, &packaged, &ignored) != ERR_OK) {
        return code_use_covers(&stored->use, entry->path);
    }
    code_hash(path, &packaged, &then);
    return !code_use_add_file(&stored->use, path, &now) || !blob_hash_eq(&then, &now);
}

static void
add_change(struct stored *stored, const struct version *version, const char *name)
{
    AUTO_FREE char *path = fsx_path_join(version->root, name);
    struct stat status;
    json_put_bool(stored->changed, show_path(name).text, true);
    if (stat(path, &status) == 0 && change_ms(&status) > stored->change_ms) {
        stored->change_ms = change_ms(&status);
    }
}

/* Without a package, only the times of the scripts in the command can tell. */
static void
compare_words(struct stored *stored, const struct version *version, const char *words)
{
    struct str rest = str_from(words);
    struct str word;
    while (str_split_next(&rest, ' ', &word)) {
        word = str_trim(word);
        AUTO_FREE char *given = mem_strndup(word.ptr, word.len);
        AUTO_FREE char *name = project_path_from_top(version->workdir, given);
        AUTO_FREE char *path = fsx_path_join(version->root, name);
        struct stat status;
        if (file_role_of(name, false) == ROLE_CODE && stat(path, &status) == 0
            && change_ms(&status) > version->since_ms) {
            add_change(stored, version, name);
        }
    }
}

static bool differs_from(const char *path, const json_t *loaded)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    struct blob_hash then;
    struct blob_hash now;
    if (!code_hash_of_version(path, loaded, &then)
        || fsx_read_file(path, &text, NULL) != ERR_OK) {
        return false;
    }
    if (json_is_string(loaded)) {
        blob_of_bytes(strbuf_cstr(&text), text.len, &now);
    } else {
        code_hash(path, &text, &now);
    }
    return !blob_hash_eq(&then, &now);
}

/* For the files that an Optuna script has loaded. Trials run a stored copy of the
 * script itself. */
static void
compare_inputs(struct stored *stored, const struct version *version, const char *dir)
{
    AUTO_FREE char *list = fsx_path_join(dir, OPTUNA_INPUT_LIST);
    /* Release 0.5.0 and earlier list only the hashes of modules. */
    AUTO_FREE char *modules = fsx_path_join(dir, "modules.json");
    AUTO_FREE char *mark = fsx_path_join(dir, OPTUNA_CURRENT_MARK);
    bool has_texts = fsx_exists(list);
    bool uses_texts = stored->only_restored || !fsx_exists(mark);
    AUTO_JSON json_t *inputs = json_load_file(has_texts ? list : modules, 0, NULL);
    const char *name = NULL;
    const json_t *input = NULL;
    if (has_texts && stored->optuna_dir == NULL) {
        stored->optuna_dir = mem_strdup(dir);
    }
    json_object_foreach(inputs, name, input)
    {
        AUTO_FREE char *path = fsx_path_join(version->root, name);
        const json_t *loaded =
            json_is_string(input) ? input : json_object_get(input, "loaded");
        bool is_module = json_is_string(loaded)
                         && file_role_of(name, false) == ROLE_CODE
                         && json_str(input, "digest") == NULL;
        bool is_restored = uses_texts && json_is_object(loaded);
        bool counts =
            stored->only_command ? is_module : is_restored == stored->only_restored;
        if (counts && !json_flag(input, "is_output") && differs_from(path, loaded)) {
            add_change(stored, version, name);
        }
    }
}

static void compare(struct stored *stored, const struct version *version)
{
    CLEANUP(manifest_fini) struct manifest manifest = { .place = NULL };
    const struct yaml_node *command = yaml_get(version->file, "command");
    struct err err = {};
    AUTO_FREE char *ignore_file = fsx_path_join(version->root, IGNORE_FILE);
    bool has_manifest =
        !stored->only_command && !stored->only_restored && version->package != NULL
        && manifest_read_package(version->package, &manifest, &err) == ERR_OK;
    stored->lacks_files |=
        !has_manifest
        || (fsx_exists(ignore_file) && manifest.left_out.entries.len == 0);
    if (has_manifest) {
        for (size_t i = 0; i < manifest.entries.len; i++) {
            const struct manifest_entry *entry = &manifest.entries.ptr[i];
            if (entry->kind == PACKAGE_FILE && has_changed(stored, version, entry)
                && is_new_version(stored, version->root, &manifest, entry)) {
                add_change(stored, version, entry->path);
            }
        }
    } else if (command != NULL) {
        compare_words(stored, version, text_or(command->text, ""));
        for (size_t i = 0; command->kind == YAML_SEQ && i < command->len; i++) {
            const char *word = text_or(command->items[i]->text, "");
            compare_words(stored, version, word);
            if (strcmp(word, OPTUNA_RUNNER) == 0 && version->package == NULL) {
                const char *dir = text_or(command->items[command->len - 1]->text, "");
                compare_inputs(stored, version, dir);
            }
        }
    }
}

static char *list_changes(const char *home,
                          const char *sweep,
                          int64_t since_ms,
                          struct stored *stored)
{
    if (!stored_read(home, sweep, stored)) {
        return NULL;
    }
    int64_t oldest = revision_time_at(stored, since_ms);
    /* An edit of single keys keeps the package, so it does not accept a change. */
    int64_t since = since_ms != PROJECT_LAST_REVISION            ? since_ms
                    : json_str(stored->sweep, "project") == NULL ? oldest
                                                                 : 0;
    const char *compared = NULL;
    for (size_t i = 0; i < json_array_size(stored->revisions); i++) {
        const json_t *revision = json_array_get(stored->revisions, i);
        const char *package = json_text(revision, "project");
        CLEANUP(version_fini) struct version version = { .since_ms = since };
        if (json_int(revision, "time") >= oldest
            && (compared == NULL || strcmp(compared, package) != 0)
            && version_read(home, stored, revision, &version)) {
            compare(stored, &version);
            compared = package;
        }
    }
    return project_paths_list(stored->changed);
}

char *project_changed_files(const char *home, const char *sweep, int64_t since_ms)
{
    CLEANUP(stored_fini) struct stored stored = { .sweep = NULL };
    return list_changes(home, sweep, since_ms, &stored);
}

int64_t project_change_time(const char *home, const char *sweep)
{
    CLEANUP(stored_fini) struct stored stored = { .sweep = NULL };
    mem_free(list_changes(home, sweep, PROJECT_LAST_REVISION, &stored));
    return stored.change_ms;
}

char *project_changed_scripts(const char *home, const char *sweep, int64_t since_ms)
{
    CLEANUP(stored_fini) struct stored stored = { .only_command = true };
    return list_changes(home, sweep, since_ms, &stored);
}

enum err_code project_select_texts(const struct where *where,
                                   const char *sweep,
                                   bool current,
                                   bool *has_texts_out,
                                   struct err *err)
{
    CLEANUP(stored_fini) struct stored stored = { .only_restored = true };
    AUTO_FREE char *files =
        where->connect == NULL
            ? list_changes(where->home, sweep, PROJECT_LAST_REVISION, &stored)
            : NULL;
    *has_texts_out = stored.optuna_dir != NULL;
    if (stored.optuna_dir == NULL) {
        return ERR_OK;
    }
    AUTO_FREE char *mark = fsx_path_join(stored.optuna_dir, OPTUNA_CURRENT_MARK);
    if (current) {
        return fsx_write_atomic(mark, "", 0, 0600, err);
    }
    if (files != NULL && where->warn != NULL) {
        where->warn(
            "the project has changed since the script loaded it (%s), so these runs "
            "get the stored files; --current uses the changed ones",
            files);
    }
    return unlink(mark) == 0 || errno == ENOENT
               ? ERR_OK
               : err_set_errno(err, errno, "cannot remove '%s'", mark);
}

bool project_package_is_complete(const char *home, const char *sweep, int64_t since_ms)
{
    CLEANUP(stored_fini) struct stored later = { .sweep = NULL };
    CLEANUP(stored_fini) struct stored ever = { .sweep = NULL };
    mem_free(list_changes(home, sweep, since_ms, &later));
    mem_free(list_changes(home, sweep, PROJECT_LAST_REVISION, &ever));
    const json_t *tags = json_object_get(later.sweep, "tags");
    bool changed_earlier =
        json_object_size(ever.changed) > json_object_size(later.changed)
        || json_str(tags, TAG_PROJECT_CHANGED) != NULL;
    return later.sweep != NULL && !later.lacks_files && !changed_earlier;
}

bool project_runs_snapshot(const char *home, const char *sweep, bool in_pool)
{
    CLEANUP(stored_fini) struct stored stored = { .sweep = NULL };
    AUTO_YAML struct yaml_node *file = NULL;
    if (!stored_read(home, sweep, &stored)
        || json_str(stored.sweep, "project") == NULL) {
        return false;
    }
    const char *text = json_text(stored.sweep, "text");
    return in_pool || project_is_frozen(text)
           || (yaml_parse(text, strlen(text), "", &file, NULL) == ERR_OK
               && yaml_get(file, "code") != NULL);
}

bool project_sweep_is_frozen(const char *home, const char *sweep)
{
    CLEANUP(stored_fini) struct stored stored = { .sweep = NULL };
    return stored_read(home, sweep, &stored)
           && project_is_frozen(json_text(stored.sweep, "text"));
}

static const char *consequence(enum project_use use)
{
    if (use == PROJECT_UNUSED) {
        return "but the sweep has ended, so nothing ran";
    }
    if (use == PROJECT_IN_PLACE) {
        return "and later runs use the changed files";
    }
    return "and the sweep keeps using its snapshot";
}

/* The sweep went on after its files last changed. If that mixed results, its summary
 * says so. */
static bool has_run_with_changes(const struct stored *stored)
{
    AUTO_FREE char *time = mem_printf("%lld", (long long)stored->change_ms);
    const json_t *tags = json_object_get(stored->sweep, "tags");
    return json_str(tags, TAG_PROJECT_CHANGED) != NULL
           && strcmp(json_text(tags, TAG_PROJECT_CHANGED_AT), time) == 0;
}

static void add_changed_data(struct stored *stored)
{
    CLEANUP(manifest_fini) struct manifest manifest = {};
    CLEANUP(version_fini) struct version version = {};
    const json_t *last =
        json_array_get(stored->revisions, json_array_size(stored->revisions) - 1);
    if (!version_read(stored->home, stored, last, &version)) {
        return;
    }
    struct err ignored = {};
    IGNORE_ERR(version.package != nullptr
                   && manifest_read_package(version.package, &manifest, &ignored),
               "then only times are compared");
    if (!code_use_has_sweep(&stored->use, json_text(stored->sweep, "text"))) {
        find_use(stored, version.root);
    }
    const struct data_search search = {
        .root = version.root,
        .workdir = version.workdir,
        .use = &stored->use,
        .manifest = &manifest,
        .since_ms = stored->last_end_ms,
        .writes_elsewhere =
            version.is_frozen
            || (!stored->is_matrix
                && strcmp(json_text(stored->sweep, "state"), "finished") == 0)
    };
    changed_data_find(&search, stored->changed);
}

char *project_changed_since_results(const char *home, const char *sweep)
{
    CLEANUP(stored_fini) struct stored stored = {};
    mem_free(list_changes(home, sweep, PROJECT_LAST_REVISION, &stored));
    if (!stored.has_results) {
        return nullptr;
    }
    const json_t *tags = json_object_get(stored.sweep, "tags");
    if (json_str(tags, TAG_PROJECT_CHANGED) != nullptr
        && strtoll(json_text(tags, TAG_PROJECT_CHANGED_AT), nullptr, 10)
               >= stored.change_ms) {
        json_object_clear(stored.changed);
    }
    add_changed_data(&stored);
    return project_paths_list(stored.changed);
}

static char *matrix_warning(const char *files, const char *source, enum project_use use)
{
    AUTO_STRBUF struct strbuf word = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_FREE char *path = mem_strdup(text_or(source, "FILE"));
    if (str_ends(str_from(path), STR_LIT(SOURCE_AFTER_SET))) {
        path[strlen(path) - strlen(SOURCE_AFTER_SET)] = '\0';
    }
    shell_word_add(path, " ", &word);
    return mem_printf(
        "the project has changed since the matrix started (%s); finished results stay, "
        "and %s the changed files; to run one row again, use winnow run %s --new --set "
        "matrix.KEY=VALUE, or leave out --set to run everything again",
        files,
        use == PROJECT_SNAPSHOT ? "only new and retried cells use" : "later runs use",
        strbuf_cstr(&word));
}

char *project_change_warning(const char *home,
                             const char *sweep,
                             const char *source,
                             enum project_use use,
                             bool *affects_trials_out)
{
    CLEANUP(stored_fini) struct stored stored = { .sweep = NULL };
    AUTO_FREE char *files = list_changes(home, sweep, PROJECT_LAST_REVISION, &stored);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    if (files == NULL || (use == PROJECT_UNUSED && has_run_with_changes(&stored))) {
        return NULL;
    }
    /* The next command takes the edits. */
    if (project_is_frozen(json_text(stored.sweep, "text")) && use != PROJECT_UNUSED) {
        return NULL;
    }
    if (use == PROJECT_SNAPSHOT && json_str(stored.sweep, "project") == NULL) {
        use = PROJECT_IN_PLACE; /* package: false */
    }
    if (affects_trials_out != NULL) {
        *affects_trials_out = use == PROJECT_IN_PLACE;
    }
    if (stored.is_matrix) {
        return matrix_warning(files, source, use);
    }
    strbuf_addf(&text, "the project has changed since the sweep started (%s), %s; ",
                files, consequence(use));
    if (use == PROJECT_SNAPSHOT) {
        strbuf_adds(&text, "adopt the change with winnow edit ");
        shell_word_add(json_text(stored.sweep, "name"), " ", &text);
        strbuf_adds(&text, " FILE, or ");
    } else {
        strbuf_adds(&text, use == PROJECT_UNUSED ? "to run the changed files, "
                                                 : "to keep their results apart, ");
    }
    strbuf_adds(&text, "start a new sweep by running its file or script with --new");
    return strbuf_take(&text);
}

void project_warn_of_checkpoint(const char *home, const char *sweep, warn_fn *warn)
{
    CLEANUP(stored_fini) struct stored stored = { .sweep = NULL };
    if (!stored_read(home, sweep, &stored)) {
        return;
    }
    const struct spec_file file = { .text = unconst(json_text(stored.sweep, "text")),
                                    .source = unconst(sweep),
                                    .directory =
                                        unconst(json_text(stored.sweep, "directory")) };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = edited_file_parse(&file, file.text);
    if (spec != NULL) {
        spec_file_warn_of_checkpoint(&file, spec,
                                     json_int(stored.sweep, "first_start_time"), warn);
    }
}

/* ---- the base file of `config` ---- */

static bool package_has(const char *package, const char *hash)
{
    CLEANUP(manifest_fini) struct manifest manifest = { .place = NULL };
    struct err err = {};
    bool found = false;
    if (package != NULL && manifest_read_package(package, &manifest, &err) == ERR_OK) {
        for (size_t i = 0; i < manifest.entries.len && !found; i++) {
            found = strcmp(manifest.entries.ptr[i].hash.hex, hash) == 0;
        }
    }
    return found;
}

static enum err_code
check_base(const struct version *version, const char *name, struct err *err)
{
    const char *path = spec_config_path(version->file);
    AUTO_FREE char *recorded = spec_config_hash(version->file);
    if (recorded == NULL || config_base_is(version->directory, path, recorded)
        || package_has(version->package, recorded)) {
        return ERR_OK;
    }
    return err_set(
        err, ERR_STATE,
        "the config file '%s' has changed since the sweep started, and no "
        "package has the original; restore it, accept it for new trials with "
        "winnow edit %s FILE, or start a new sweep with --new",
        path, name);
}

enum err_code project_check_config(const char *home,
                                   const char *sweep,
                                   int64_t since_ms,
                                   struct err *err)
{
    CLEANUP(stored_fini) struct stored stored = { .sweep = NULL };
    enum err_code code = ERR_OK;
    if (!stored_read(home, sweep, &stored)) {
        return ERR_OK; /* the caller's next step reports that */
    }
    int64_t oldest = revision_time_at(&stored, since_ms);
    for (size_t i = 0; i < json_array_size(stored.revisions) && code == ERR_OK; i++) {
        const json_t *revision = json_array_get(stored.revisions, i);
        CLEANUP(version_fini) struct version version = { .file = NULL };
        if (json_int(revision, "time") >= oldest
            && version_read(home, &stored, revision, &version)) {
            code = check_base(&version, json_text(stored.sweep, "name"), err);
        }
    }
    return code;
}
