/* SPDX-License-Identifier: Apache-2.0 */
/* kept_files.c – compares the number of files that a trial wrote with its artifacts. */
#include "cli/tables/tables.h"

#include "base/json_reader.h"
#include "base/shell_word.h"
#include "base/sys/clock.h"
#include "client/local_cluster/local_cluster.h"
#include "core/work_files.h"
#include "package/show.h"

#define NAMES_SHOWN_MAX 3
/* Checkpoints that are larger together are worth a line in the summary. */
#define COSTLY_BYTES ((uint64_t)1 << 30)
/* A file is expected for this long after its trial has ended or a chunk has arrived. */
#define ARRIVAL_MS 10000

static bool has_state(const json_t *file, const char *state)
{
    return strcmp(json_text(file, "state"), state) == 0;
}

/* The totals of a trial's files, or of a sweep's; owned; may be nullptr. */
static json_t *summarize(struct look *look, const char *run)
{
    AUTO_JSON json_t *args = json_object_with("run", run);
    json_t *summary = nullptr;
    json_put_bool(args, "summary", true);
    IGNORE_ERR(look_query(look, "artifacts", args, &summary, nullptr),
               "then there are none");
    return summary;
}

static int64_t total_of(struct look *look, const char *run, const char *name)
{
    AUTO_JSON json_t *summary = summarize(look, run);
    return json_int(summary, name);
}

static struct shown as_written(const char *path)
{
    return show_path(artifact_is_work_file(path) && strchr(path, '/') != nullptr
                         ? strchr(path, '/') + 1
                         : path);
}

static void add_names(const json_t *files, struct strbuf *out)
{
    size_t len = json_array_size(files);
    for (size_t i = 0; i < len && i < NAMES_SHOWN_MAX; i++) {
        strbuf_addf(out, "%s'%s'", i > 0 ? ", " : "",
                    as_written(json_text(json_array_get(files, i), "path")).text);
    }
    if (len > NAMES_SHOWN_MAX) {
        strbuf_addf(out, " and %zu more", len - NAMES_SHOWN_MAX);
    }
}

static uint64_t count_written(const json_t *tags)
{
    uint64_t count = 0;
    IGNORE_ERR(num_parse_u64(str_from(json_text(tags, TAG_FILES_WRITTEN)), &count),
               "then it wrote none");
    return count;
}

static void add_cost(struct look *look, const json_t *sweep, struct strbuf *out)
{
    uint64_t bytes =
        (uint64_t)total_of(look, json_text(sweep, "id"), "checkpoint_bytes");
    if (bytes > COSTLY_BYTES) {
        strbuf_addf(
            out,
            "their checkpoints take %.1f GiB; `keep_files: false` keeps only the "
            "best one, and `keep_files: {size: 0B}` none\n",
            (double)bytes / (1 << 30));
    }
}

/* Of several objectives, the first of the Pareto front; owned; NULL: none. */
static json_t *find_best(struct look *look, const json_t *sweep)
{
    AUTO_JSON json_t *best = NULL;
    IGNORE_ERR(look_ask(look, "best", "sweep", json_text(sweep, "id"), &best, NULL),
               "then there is none");
    return json_incref(json_is_array(best) ? json_array_get(best, 0) : best);
}

static void describe_model(const json_t *trial, struct strbuf *out)
{
    const json_t *model = json_object_get(trial, "model");
    strbuf_addf(out, "'%s%s'", as_written(json_text(model, "path")).text,
                json_flag(model, "is_directory") ? "/" : "");
    if (json_is_false(json_object_get(model, "is_result"))) {
        strbuf_addf(out, ", saved at step %lld, where the value was %.6g",
                    (long long)json_int(model, "step"), json_num(model, "value"));
    } else if (json_object_get(model, "step") == nullptr
               && json_str(trial, "read") != nullptr
               && strstr(json_text(model, "path"), "best") == nullptr) {
        strbuf_adds(out, ", of an unknown step");
    }
}

void kept_files_of_best(struct look *look,
                        const struct where *where,
                        const json_t *best,
                        const char *name,
                        struct strbuf *out)
{
    const json_t *model = json_object_get(best, "model");
    long long number = json_int(best, "number");
    if (json_str(best, "output_dir") != NULL) {
        strbuf_addf(out, "the output directory of trial %lld is ", number);
        shell_word_add(json_str(best, "output_dir"), " ", out);
        strbuf_addc(out, '\n');
    }
    int64_t files = best != nullptr && model == nullptr
                        ? total_of(look, json_text(best, "run_id"), "work_files")
                        : 0;
    if (model != nullptr) {
        strbuf_addf(out, "the model of trial %lld is ", number);
        describe_model(best, out);
    } else if (files > 0) {
        strbuf_addf(out, "trial %lld wrote %lld file%s, which the best trials keep",
                    number, (long long)files, files > 1 ? "s" : "");
    } else {
        return;
    }
    if (json_text(model, "path")[0] != '/') {
        AUTO_FREE char *trial = mem_printf("%s/%lld", name, number);
        strbuf_adds(out, ":\n  winnow artifacts ");
        shell_word_add(trial, " ", out);
        strbuf_adds(out, model != nullptr ? " --model --to best" : " --to best");
        where_add_options(where, out);
    }
    strbuf_addc(out, '\n');
}

void kept_files_locate(struct look *look,
                       const struct where *where,
                       const json_t *sweep,
                       const char *name,
                       struct strbuf *out)
{
    AUTO_JSON json_t *best = find_best(look, sweep);
    size_t before = out->len;
    kept_files_of_best(look, where, best, name, out);
    if (out->len > before) {
        add_cost(look, sweep, out);
    }
}

void kept_files_of_repeats(struct look *look,
                           const struct where *where,
                           const json_t *sweep,
                           struct strbuf *out)
{
    AUTO_JSON json_t *best = find_best(look, sweep);
    AUTO_JSON json_t *trial = NULL;
    IGNORE_ERR(
        best != NULL
            && look_ask(look, "show", "ref", json_text(best, "run_id"), &trial, NULL),
        "then it has no runs");
    const json_t *runs = json_object_get(trial, "runs_list");
    size_t kept = 0;
    size_t deleted = 0;
    AUTO_FREE char *last = NULL;
    for (size_t i = 1; i < json_array_size(runs); i++) {
        AUTO_JSON json_t *run = NULL;
        const char *id = json_text(json_array_get(runs, i), "run_id");
        IGNORE_ERR(look_ask(look, "show", "ref", id, &run, NULL), "then it wrote none");
        const json_t *tags = json_object_get(run, "tags");
        if (total_of(look, id, "work_files") > 0
            && json_str(tags, TAG_FILES_TRIMMED) == NULL
            && json_str(tags, TAG_FILES_DROPPED) == nullptr) {
            kept++;
            mem_free(last);
            last = mem_strdup(json_text(run, "name"));
        } else {
            deleted += count_written(tags) > 0;
        }
    }
    if (kept > 0) {
        strbuf_addf(out,
                    "%zu of its other seeds keep their files too, such as:\n  winnow "
                    "artifacts ",
                    kept);
        shell_word_add(last, " ", out);
        strbuf_adds(out, " --to seed");
        where_add_options(where, out);
        strbuf_addc(out, '\n');
    }
    if (deleted > 0) {
        strbuf_addf(out,
                    "the files of %zu of its other seeds are not kept; see "
                    "keep_files.size\n",
                    deleted);
    }
}

uint64_t kept_files_size(const struct where *where, const char *sweep)
{
    AUTO_LOOK struct look *look = nullptr;
    AUTO_JSON json_t *sizes = nullptr;
    return look_open(where, &look, nullptr) == ERR_OK
                   && look_ask(look, "sizes", "runs", sweep, &sizes, nullptr) == ERR_OK
               ? (uint64_t)json_int(json_object_get(sizes, sweep), "size")
               : 0;
}

/* ---- warnings ---- */

/* A trial, and how commands refer to it. */
struct subject {
    const json_t *shown;
    const char *label, *resume, *reproduce;
    bool has_local_agent; /* whose work directory in the home has undelivered files */
};

static bool is_expected(const json_t *file, const json_t *trial)
{
    int64_t since_ms = clock_wall().ms - ARRIVAL_MS;
    int64_t end_ms = json_int(trial, "end_time");
    return has_state(file, "coming")
           && (json_str(file, "staged") != NULL
               || json_int(file, "state_time") > since_ms || end_ms == 0
               || end_ms > since_ms);
}

static void warn_unstored(const struct subject *trial, const json_t *files)
{
    const json_t *file = json_array_get(files, 0);
    for (size_t i = 1; i < json_array_size(files); i++) {
        const json_t *other = json_array_get(files, i);
        file = json_int(other, "size") > json_int(file, "size") ? other : file;
    }
    const char *place =
        json_str(json_object_get(trial->shown, "tags"), TAG_FILES_STAGED);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&text, "some files of %s are not stored yet (", trial->label);
    add_names(files, &text);
    strbuf_adds(&text, ")");
    const char *when = has_state(file, "refused") ? " once there is space" : "";
    if (has_state(file, "refused")) {
        strbuf_addf(&text, ": %s", json_text(file, "cause"));
    }
    if (json_str(file, "staged") != NULL) {
        strbuf_addf(&text, "; `%s` stores them%s. Until then, see '%s'", trial->resume,
                    when, json_str(file, "staged"));
    } else if (trial->has_local_agent) {
        strbuf_addf(&text,
                    "; `%s` stores them%s. If they are gone, `%s` trains it again",
                    trial->resume, when, trial->reproduce);
    } else {
        strbuf_addf(&text,
                    ". They were left in %s, and that agent delivers them%s when it is "
                    "connected to a coordinator, as after `%s` for an SSH pool. If "
                    "they are gone, `%s` trains it again",
                    text_or(place, "its agent's work directory"), when, trial->resume,
                    trial->reproduce);
    }
    output_say("%s", strbuf_cstr(&text));
}

static void
warn_of_trial(struct look *look, const struct subject *trial, const char *run)
{
    const json_t *tags = json_object_get(trial->shown, "tags");
    AUTO_JSON json_t *summary = summarize(look, run);
    AUTO_JSON json_t *unstored = json_array();
    const json_t *awaited = json_object_get(summary, "unstored");
    bool is_held = look_is_held(look);
    uint64_t kept = (uint64_t)json_int(summary, "work_files");
    for (size_t i = 0; i < json_array_size(awaited); i++) {
        json_t *file = json_array_get(awaited, i);
        if (!(is_held && is_expected(file, trial->shown))) {
            json_push(unstored, json_incref(file));
        }
    }
    if (json_array_size(unstored) > 0) {
        warn_unstored(trial, unstored);
    }
    if (json_str(tags, TAG_FILES_DISCARDED) != NULL) {
        output_say("%s", json_str(tags, TAG_FILES_DISCARDED));
    }
    if (kept < count_written(tags)) {
        output_say("%s files that %s wrote were not kept; `%s` writes them again",
                   kept > 0 ? "some" : "the", trial->label, trial->reproduce);
    }
}

static char *command_for(const char *verb, const char *ref, const struct where *where)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&line, "winnow %s ", verb);
    shell_word_add(ref, " ", &line);
    where_add_options(where, &line);
    return strbuf_take(&line);
}

void kept_files_warn_gone(struct look *look,
                          const struct where *where,
                          const json_t *trial,
                          const char *name)
{
    const char *run = json_text(trial, "run_id");
    AUTO_JSON json_t *shown = NULL;
    if (trial == NULL || look_ask(look, "show", "ref", run, &shown, NULL) != ERR_OK) {
        return;
    }
    long long number = json_int(trial, "number");
    const char *cell = json_str(trial, "cell");
    AUTO_FREE char *ref =
        cell != NULL ? mem_strdup(run) : mem_printf("%s/%lld", name, number);
    AUTO_FREE char *label = mem_printf("trial %lld%s%s", number,
                                       cell != NULL ? " of " : "", text_or(cell, ""));
    AUTO_FREE char *resume = command_for("resume", name, where);
    AUTO_FREE char *reproduce = command_for("reproduce", ref, where);
    AUTO_JSON json_t *owner = NULL;
    bool is_local = where->connect == NULL
                    && look_ask(look, "resolve", "ref", name, &owner, NULL) == ERR_OK
                    && agent_dir_is_kept_for(where->home, json_text(owner, "run_id"));
    warn_of_trial(look, &(struct subject){ shown, label, resume, reproduce, is_local },
                  run);
}

static bool has_dropped_files(struct look *look, const json_t *trial)
{
    const char *run = json_text(trial, "run_id");
    AUTO_JSON json_t *shown = NULL;
    IGNORE_ERR(look_ask(look, "show", "ref", run, &shown, NULL), "then it wrote none");
    const json_t *tags = json_object_get(shown, "tags");
    return json_str(tags, TAG_FILES_DROPPED) != nullptr
           || (count_written(tags) > 0 && total_of(look, run, "work_files") == 0);
}

/* Any trial of a Pareto front may be the one that the user chooses. */
static void warn_of_front(struct look *look, const json_t *sweep)
{
    AUTO_JSON json_t *front = NULL;
    IGNORE_ERR(look_ask(look, "best", "sweep", json_text(sweep, "id"), &front, NULL),
               "then there is none");
    for (size_t i = 1; i < json_array_size(front) && i <= ARTIFACT_KEEP_MAX; i++) {
        const json_t *trial = json_array_get(front, i);
        if (has_dropped_files(look, trial)) {
            output_say(
                "some of the %zu trials on the Pareto front, such as trial %lld, "
                "did not keep their files; reproduce the one that you choose, and "
                "raise keep_files.best for later sweeps",
                json_array_size(front), (long long)json_int(trial, "number"));
            return;
        }
    }
}

void kept_files_warn(struct look *look, const struct where *where, const json_t *sweep)
{
    AUTO_JSON json_t *best = find_best(look, sweep);
    AUTO_FREE char *id = mem_printf("%.8s", json_text(sweep, "id"));
    kept_files_warn_gone(look, where, best, id);
    warn_of_front(look, sweep);
}

void kept_files_say_replaced(const char *warning)
{
    static uint64_t printed_hash;
    if (warning != NULL && str_hash64(str_from(warning)) != printed_hash) {
        printed_hash = str_hash64(str_from(warning));
        output_say("%s", warning);
    }
}

void kept_files_warn_replaced(const json_t *sweep)
{
    kept_files_say_replaced(
        json_str(json_object_get(sweep, "tags"), TAG_FILES_REPLACED));
}

void kept_files_warn_of_best(struct look *look,
                             const struct where *where,
                             const json_t *best,
                             const char *name)
{
    const char *previous = NULL;
    for (size_t i = 0; i < (json_is_array(best) ? json_array_size(best) : 1); i++) {
        const json_t *trial = json_is_array(best) ? json_array_get(best, i) : best;
        if (previous == NULL || strcmp(previous, json_text(trial, "cell")) != 0) {
            kept_files_warn_gone(look, where, trial, name);
        }
        previous = json_text(trial, "cell");
    }
}
