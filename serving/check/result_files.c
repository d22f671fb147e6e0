/* SPDX-License-Identifier: Apache-2.0 */
/* result_files.c – writes, downloads and parses the artifacts of an evaluation. */
#include "serving/check/check.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"

#define PREDICTIONS "predictions.jsonl"
#define SUMMARY     "evaluation.json"
/* A line has a label and a prediction, each of which has been parsed before. */
#define RESULT_BYTES_MAX (4 * (size_t)JSON_BYTES_MAX)
#define UPLOAD_POLL_MS   20
/* Long enough for an agent to reconnect. */
#define UPLOAD_STALL_MS 60000

/* ---- writing ---- */

void result_files_format_row(const struct measure_row *row, struct strbuf *out)
{
    strbuf_addf(out, "{\"line\":%zu,\"label\":", row->line);
    json_emit(row->label, out, false);
    if (row->prediction != NULL) {
        strbuf_adds(out, ",\"prediction\":");
        json_emit(row->prediction, out, false);
    } else {
        strbuf_adds(out, ",\"error\":");
        json_emit_str(str_from(row->error), out);
    }
    strbuf_adds(out, "}\n");
}

enum err_code result_files_create(const char *dir, int *fd_out, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(dir, PREDICTIONS);
    *fd_out = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    return *fd_out >= 0 ? ERR_OK : err_set_errno(err, errno, "cannot write '%s'", path);
}

enum err_code
result_files_finish(const char *dir, const json_t *summary, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(dir, SUMMARY);
    AUTO_FREE char *text = json_dump_line(summary);
    return fsx_write_atomic(path, text, strlen(text), 0600, err);
}

/* ---- reading ---- */

/* The artifact as the `artifacts` query lists it; NULL: the run does not have it. */
static json_t *find_file(struct look *look, const char *run, const char *name)
{
    AUTO_JSON json_t *args = json_object_with("run", run);
    AUTO_JSON json_t *files = NULL;
    json_put_str(args, "path", name);
    IGNORE_ERR(look_query(look, "artifacts", args, &files, NULL),
               "it counts as missing");
    return json_incref(json_array_get(files, 0));
}

static bool has_state(const json_t *file, const char *state)
{
    return strcmp(json_text(file, "state"), state) == 0;
}

bool result_files_exist(struct look *look, const char *run)
{
    AUTO_JSON json_t *predictions = find_file(look, run, PREDICTIONS);
    AUTO_JSON json_t *summary = find_file(look, run, SUMMARY);
    return has_state(predictions, "here") && has_state(summary, "here");
}

/* A trial ends before its artifacts are uploaded. Returns the file's last listing. */
static json_t *wait_for_upload(struct look *look, const char *run, const char *name)
{
    struct mono progress_at = clock_mono();
    int64_t have = 0;
    for (;;) {
        json_t *file = find_file(look, run, name);
        if (json_int(file, "have") != have) {
            have = json_int(file, "have");
            progress_at = clock_mono();
        }
        if (!has_state(file, "coming")
            || mono_diff_ms(clock_mono(), progress_at) > UPLOAD_STALL_MS) {
            return file;
        }
        json_decref(file);
        clock_sleep_ms(UPLOAD_POLL_MS);
    }
}

static enum err_code
check_uploaded(const json_t *file, const char *run, const char *name, struct err *err)
{
    if (file == NULL) {
        return err_set(err, ERR_STATE,
                       "its run has no artifact '%s'; see winnow logs %.8s", name, run);
    }
    if (has_state(file, "coming")) {
        return err_set(
            err, ERR_TIMEOUT,
            "the upload of '%s' from the agent has stalled: run the check again", name);
    }
    return has_state(file, "here")
               ? ERR_OK
               : err_set(err, ERR_FULL, "the coordinator cannot store '%s': %s", name,
                         json_text(file, "cause"));
}

/* A downloaded file with a JSON value per line. */
struct download {
    FILE *file;
    char *line; /* getline's */
    size_t capacity;
};

static void download_fini(struct download *download)
{
    if (download->file != NULL) {
        IGNORE_ERR(fclose(download->file), "it was only read");
    }
    free(download->line);
}

static enum err_code download_open(struct look *look,
                                   const char *run,
                                   const char *name,
                                   struct download *out,
                                   struct err *err)
{
    AUTO_JSON json_t *file = wait_for_upload(look, run, name);
    enum err_code code = check_uploaded(file, run, name, err);
    if (code != ERR_OK) {
        return code;
    }
    out->file = tmpfile();
    if (out->file == NULL) {
        return err_set_errno(err, errno, "cannot create a temporary file");
    }
    code = look_receive(look, json_text(file, "hash"), fileno(out->file), err);
    if (code == ERR_OK && fseek(out->file, 0, SEEK_SET) != 0) {
        return err_set_errno(err, errno, "cannot read '%s'", name);
    }
    return code;
}

/* *out stays NULL at the end. */
static enum err_code
download_next(struct download *download, json_t **out, struct err *err)
{
    static const struct json_limits limits = { RESULT_BYTES_MAX, JSON_DEPTH_MAX };
    ssize_t len = getline(&download->line, &download->capacity, download->file);
    if (len < 0) {
        return feof(download->file)
                   ? ERR_OK
                   : err_set_errno(err, errno, "cannot read its results");
    }
    return json_parse_within((struct str){ download->line, (size_t)len }, &limits, out,
                             err);
}

enum err_code result_files_read_json(
    struct look *look, const char *run, const char *name, json_t **out, struct err *err)
{
    CLEANUP(download_fini) struct download download = { .file = NULL };
    enum err_code code = download_open(look, run, name, &download, err);
    return code == ERR_OK ? download_next(&download, out, err) : code;
}

enum err_code result_files_read(struct look *look,
                                const char *run,
                                struct measure *measure,
                                size_t version,
                                json_t **summary_out,
                                struct err *err)
{
    CLEANUP(download_fini) struct download rows = { .file = NULL };
    if (download_open(look, run, PREDICTIONS, &rows, err) != ERR_OK
        || result_files_read_json(look, run, SUMMARY, summary_out, err) != ERR_OK) {
        return err->code;
    }
    for (;;) {
        AUTO_JSON json_t *object = NULL;
        enum err_code code = download_next(&rows, &object, err);
        if (code != ERR_OK || object == NULL) {
            return code;
        }
        const struct measure_row row = { .line = (size_t)json_int(object, "line"),
                                         .label = json_object_get(object, "label"),
                                         .prediction =
                                             json_object_get(object, "prediction"),
                                         .error = json_text(object, "error") };
        IGNORE_ERR(measure_add(measure, version, &row, NULL), "the report counts it");
    }
}
