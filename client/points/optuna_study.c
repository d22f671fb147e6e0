/* SPDX-License-Identifier: Apache-2.0 */
/* optuna_study.c – finds a Python with Optuna, has it convert a study, and checks the
 * result. */
#include "client/points/points.h"

#include <fcntl.h>
#include <math.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/loose_json.h"
#include "base/sys/command.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"

#define STUDY_BYTES_MAX ((size_t)512 * 1024 * 1024)
/* Only a database server that has stopped responding takes this long. */
#define READ_TIMEOUT_MS ((int64_t)60 * 60 * 1000)
/* A longer list of studies is printed before the error, which has a limited size. */
#define NAMES_BYTES_MAX (ERR_MSG_SIZE / 3)

#define SQLITE_MAGIC "SQLite format 3"
#define STUDY_KEY    "optuna_study"

/* The working directory is left out of the path: it may have an optuna.py. */
static const char bootstrap[] =
    "import sys; sys.path[:] = filter(None, sys.path); "
    "from winnow._optuna_import import main; main(*sys.argv[1:])";

struct storage {
    const char *kind; /* for the Python code */
    const char *noun;
    struct str source; /* the path, the URL or the text of a journal */
};

static const struct json_limits study_limits = { STUDY_BYTES_MAX, JSON_DEPTH_MAX };

/* ---- paths and URLs ---- */

/* Whether the text begins with "dialect://" or "dialect+driver://". */
static bool has_dialect(const char *path, const char *dialect)
{
    size_t len = strspn(path, "abcdefghijklmnopqrstuvwxyz0123456789+_");
    return strncmp(path + len, "://", 3) == 0
           && str_eq_c(str_from_n(path, strcspn(path, "+:")), dialect);
}

static bool is_url(const char *path)
{
    static const char *const dialects[] = { "sqlite", "postgresql", "postgres",
                                            "mysql",  "mariadb",    "mssql",
                                            "oracle" };
    for (size_t i = 0; i < ARRAY_LEN(dialects); i++) {
        if (has_dialect(path, dialects[i])) {
            return true;
        }
    }
    return false;
}

/* The file that a path or an SQLite URL names; NULL for a server. Owned. */
static char *file_of(const char *path)
{
    if (!has_dialect(path, "sqlite")) {
        return is_url(path) ? NULL : mem_strdup(path);
    }
    const char *file = strstr(path, "://") + strlen("://");
    file += file[0] == '/' ? 1 : 0;
    file += strncmp(file, "file:", strlen("file:")) == 0 ? strlen("file:") : 0;
    return mem_strndup(file, strcspn(file, "?"));
}

char *optuna_display_path(const char *path)
{
    if (!is_url(path) || has_dialect(path, "sqlite")) {
        return mem_strdup(path);
    }
    const char *host = strstr(path, "://") + strlen("://");
    int scheme_len = (int)(host - path);
    const char *at = strrchr(host, '@');
    host = at != NULL ? at + 1 : host;
    return mem_printf("%.*s%.*s", scheme_len, path, (int)strcspn(host, "?"), host);
}

bool optuna_path_has_password(const char *path)
{
    if (!is_url(path) || has_dialect(path, "sqlite")) {
        return false;
    }
    const char *user = strstr(path, "://") + strlen("://");
    const char *at = strrchr(user, '@');
    return (at != NULL && memchr(user, ':', (size_t)(at - user)) != NULL)
           || strstr(user, "password=") != NULL;
}

char *optuna_resolve_path(const char *directory, const char *path)
{
    AUTO_FREE char *file = file_of(path);
    return file == NULL        ? mem_strdup(path)
           : directory != NULL ? fsx_path_join(directory, file)
                               : mem_take(&file);
}

/* Reading from a pipe would consume its data. */
static bool is_sqlite_file(const char *path)
{
    char head[sizeof SQLITE_MAGIC];
    struct stat status;
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode)) {
        return false;
    }
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && pread(fd, head, sizeof head, 0) == (ssize_t)sizeof head
           && memcmp(head, SQLITE_MAGIC, sizeof head) == 0;
}

/* ---- checking a study ---- */

static bool is_objective(const json_t *objective)
{
    const char *goal = json_text(objective, "goal");
    return json_str(objective, "metric") != NULL
           && (strcmp(goal, "min") == 0 || strcmp(goal, "max") == 0);
}

static bool is_trial(const json_t *trial)
{
    static const char *const states[] = { "finished", "pruned", "failed", "running",
                                          "waiting" };
    return text_is_one_of(json_text(trial, "state"), states, ARRAY_LEN(states))
           && json_is_integer(json_object_get(trial, "number"))
           && json_int(trial, "number") >= 0
           && json_is_object(json_object_get(trial, "params"));
}

static bool is_name(const json_t *name)
{
    return json_is_string(name);
}

static bool has_only(const json_t *study, const char *key, bool (*is)(const json_t *))
{
    const json_t *list = json_object_get(study, key);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!is(json_array_get(list, i))) {
            return false;
        }
    }
    return true;
}

static enum err_code check_study(const json_t *study, struct err *err)
{
    const char *name = json_str(study, STUDY_KEY);
    if (name == NULL || json_array_size(json_object_get(study, "objectives")) == 0
        || !has_only(study, "objectives", is_objective)
        || !has_only(study, "constraints", is_name)
        || !has_only(study, "notes", is_name) || !has_only(study, "trials", is_trial)) {
        return err_set(err, ERR_INVALID,
                       "the JSON of the Optuna study is malformed: import its storage");
    }
    return json_array_size(json_object_get(study, "trials")) > 0
               ? ERR_OK
               : err_set(err, ERR_INVALID, "study '%s' has no trials", name);
}

static enum err_code
explain_choice(const json_t *names, struct study_choice choice, struct err *err)
{
    AUTO_STRBUF struct strbuf list = STRBUF_INIT(STUDY_BYTES_MAX);
    size_t len = json_array_size(names);
    if (len == 0) {
        return err_set(err, ERR_INVALID, "the Optuna storage has no studies");
    }
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(&list, "%s'%s'", i > 0 ? ", " : "",
                    json_string_value(json_array_get(names, i)));
    }
    bool apart = list.len > NAMES_BYTES_MAX && choice.warn != NULL;
    for (size_t i = 0; i < len && apart; i++) {
        choice.warn("found study '%s'", json_string_value(json_array_get(names, i)));
    }
    const char *listed = apart ? "the studies above" : strbuf_cstr(&list);
    return choice.name != NULL
               ? err_set(err, ERR_INVALID, "no study '%s': choose one of %s",
                         choice.name, listed)
               : err_set(err, ERR_INVALID,
                         "the storage has %zu studies: use --study, or 'study' in a "
                         "sweep file, to choose one of %s",
                         len, listed);
}

/* ---- running Optuna ---- */

/* The response is the last line, because Python's startup files may print too. */
static enum err_code run_python(const char *python,
                                const struct storage *storage,
                                struct study_choice choice,
                                json_t **out,
                                struct err *err)
{
    AUTO_FREE char *winnow = NULL;
    AUTO_STRBUF struct strbuf output = STRBUF_INIT(STUDY_BYTES_MAX);
    enum err_code code = fsx_real_path("/proc/self/exe", &winnow, err);
    const char *extent = choice.may_sample ? "sample" : "all";
    const char *const argv[] = { winnow, "with-python", python,
                                 "-c",   bootstrap,     storage->kind,
                                 extent, choice.name,   NULL };
    const struct command command = { .argv = argv,
                                     .input = storage->source,
                                     .timeout_ms = READ_TIMEOUT_MS };
    code = code == ERR_OK ? command_run(&command, &output, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    if (output.toobig) {
        return err_set(err, ERR_TOOBIG, "the study is larger than %zu MiB as JSON",
                       STUDY_BYTES_MAX >> 20);
    }
    struct str text = str_trim(strbuf_str(&output));
    size_t start = text.len;
    while (start > 0 && text.ptr[start - 1] != '\n') {
        start--;
    }
    return json_parse_within(str_sub(text, start, text.len), &study_limits, out, err);
}

/* Tries each Python until one has Optuna. The error is about the first. */
static enum err_code ask_optuna(const struct storage *storage,
                                struct study_choice choice,
                                json_t **out,
                                struct err *err)
{
    const char *chosen = environ_nonempty("WINNOW_PYTHON");
    const char *const pythons[] = { chosen != NULL ? chosen : "python3", "python" };
    for (size_t i = 0; i < (chosen != NULL ? 1 : ARRAY_LEN(pythons)); i++) {
        AUTO_JSON json_t *response = NULL;
        struct err cause = {};
        enum err_code code = run_python(pythons[i], storage, choice, &response, &cause);
        const char *missing = json_str(response, "missing");
        if (code == ERR_OK && missing == NULL) {
            *out = mem_take(&response);
            return ERR_OK;
        }
        if (code == ERR_TIMEOUT || code == ERR_TOOBIG) {
            return err_set(err, code, "cannot read the %s: %s", storage->noun,
                           cause.msg);
        }
        if (i == 0) {
            (void)err_set(
                err, ERR_UNSUPPORTED,
                "reading the %s needs Optuna: run `pip install optuna`, or set "
                "WINNOW_PYTHON to a Python that has it (%s%s)",
                storage->noun, missing != NULL ? "tried " : "",
                missing != NULL ? missing : cause.msg);
        }
    }
    return ERR_UNSUPPORTED;
}

static enum err_code read_storage(const struct storage *storage,
                                  struct study_choice choice,
                                  json_t **out,
                                  struct err *err)
{
    AUTO_JSON json_t *response = NULL;
    enum err_code code = ask_optuna(storage, choice, &response, err);
    if (code != ERR_OK) {
        return code;
    }
    if (json_str(response, "error") != NULL) {
        return err_set(err, ERR_INVALID, "%s", json_str(response, "error"));
    }
    const json_t *names = json_object_get(response, "studies");
    code =
        names != NULL ? explain_choice(names, choice, err) : check_study(response, err);
    if (code == ERR_OK) {
        *out = mem_take(&response);
    }
    return code;
}

enum err_code optuna_read_database(const char *path,
                                   struct study_choice choice,
                                   json_t **out,
                                   struct err *err)
{
    AUTO_FREE char *file = file_of(path);
    const struct storage sqlite = { "sqlite", "SQLite database", str_from(file) };
    const struct storage server = { "url", "database", str_from(path) };
    return file == NULL           ? read_storage(&server, choice, out, err)
           : is_sqlite_file(file) ? read_storage(&sqlite, choice, out, err)
                                  : ERR_OK;
}

static bool contains(struct str text, const char *part)
{
    return str_find(text, str_from(part)) < text.len;
}

enum err_code optuna_read_text(struct str text,
                               struct study_choice choice,
                               json_t **out,
                               struct err *err)
{
    struct str trimmed = str_trim(text);
    struct str line = str_sub(trimmed, 0, str_chr(trimmed, '\n'));
    const struct storage journal = { "journal", "journal", text };
    AUTO_JSON json_t *study = NULL;
    if (str_starts(text, STR_LIT(SQLITE_MAGIC))) {
        return err_set(
            err, ERR_INVALID,
            "an SQLite database cannot be read from a pipe: specify its path");
    }
    if (!str_starts(line, STR_LIT("{"))) {
        return ERR_OK;
    }
    if (contains(line, "\"op_code\"") && contains(line, "\"worker_id\"")) {
        return read_storage(&journal, choice, out, err);
    }
    if (!contains(trimmed, "\"" STUDY_KEY "\"")) {
        return ERR_OK;
    }
    /* Parse leniently, or the table reader would take it and ignore the directions. */
    AUTO_STRBUF struct strbuf strict = STRBUF_INIT(STUDY_BYTES_MAX);
    loose_json_add(trimmed, &strict);
    if (json_parse_within(strbuf_str(&strict), &study_limits, &study, NULL) != ERR_OK
        || json_object_get(study, STUDY_KEY) == NULL
        || json_object_get(study, "trials") == NULL) {
        return ERR_OK;
    }
    const char *name = json_text(study, STUDY_KEY);
    enum err_code code = check_study(study, err);
    if (code == ERR_OK && choice.name != NULL && strcmp(choice.name, name) != 0) {
        code = err_set(err, ERR_INVALID, "no study '%s': the file has '%s'",
                       choice.name, name);
    }
    if (code == ERR_OK) {
        *out = mem_take(&study);
    }
    return code;
}

/* ---- trials ---- */

static const json_t *last_point(const json_t *trial)
{
    const json_t *curve = json_object_get(trial, "curve");
    return json_array_size(curve) > 0
               ? json_array_get(curve, json_array_size(curve) - 1)
               : NULL;
}

double optuna_trial_value(const json_t *study, const json_t *trial, size_t objective)
{
    const json_t *cell = json_array_get(json_object_get(trial, "values"), objective);
    double value = (double)NAN;
    if (cell == NULL && strcmp(json_text(trial, "state"), "pruned") == 0
        && json_array_size(json_object_get(study, "objectives")) == 1) {
        cell = json_array_get(last_point(trial), 1);
    }
    return json_f64_value(cell, &value) == ERR_OK ? value : (double)NAN;
}

bool optuna_trial_last_step(const json_t *trial, int64_t *step_out)
{
    const json_t *step = json_array_get(last_point(trial), 0);
    if (step != NULL) {
        *step_out = json_integer_value(step);
    }
    return step != NULL;
}

bool optuna_trial_is_infeasible(const json_t *trial)
{
    const json_t *constraints = json_object_get(trial, "constraints");
    for (size_t i = 0; i < json_array_size(constraints); i++) {
        double value = 0;
        if (json_f64_value(json_array_get(constraints, i), &value) != ERR_OK
            || !(value <= 0)) {
            return true;
        }
    }
    return false;
}
