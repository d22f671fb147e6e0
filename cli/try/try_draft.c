/* SPDX-License-Identifier: Apache-2.0 */
/* try_draft.c – runs the sweep files that `winnow init --try` drafts. */
#include "cli/io/io.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/gpu/gpu_list.h"
#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/local_run.h"
#include "cli/try/try_run.h"
#include "cli/try/try_text.h"
#include "client/init/init.h"
#include "core/spec/point.h"
#include "core/spec/spec_set.h"

static enum err_code
parse_draft(const char *text, struct try_sweep *sweep, struct err *err)
{
    AUTO_FREE char *here = NULL;
    sweep->http = "127.0.0.1:0";
    where_resolve(&(struct opts){ .args_len = 0 }, &sweep->where);
    if (fsx_real_path(".", &here, err) != ERR_OK
        || spec_file_from_text(text, "sweep.yaml", here, &sweep->file, err) != ERR_OK
        || spec_file_parse(&sweep->file, output_say, &sweep->spec, err) != ERR_OK) {
        return err->code;
    }
    return ERR_OK;
}

static enum err_code
open_draft(const char *text, struct try_sweep *sweep, struct err *err)
{
    if (parse_draft(text, sweep, err) != ERR_OK) {
        return err->code;
    }
    if (sweep->spec->space->open) {
        /* Nothing is ticked yet. A single run is not expected to ask for parameters. */
        AUTO_FREE char *single = mem_strdup(text);
        try_sweep_fini(sweep);
        *sweep = (struct try_sweep){ .options = sweep->options };
        if (spec_text_replace(&single, "budget.trials", "1", err) != ERR_OK
            || spec_text_replace(&single, "space", NULL, err) != ERR_OK
            || parse_draft(single, sweep, err) != ERR_OK) {
            return err->code;
        }
    }
    sweep->x = mem_alloc_array(sweep->spec->space->len, sizeof *sweep->x);
    return try_point(sweep->spec, NULL, sweep->x, err);
}

void try_draft_show(const json_t *report)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    try_print(report, &out);
    (void)fputs(strbuf_cstr(&out), stderr);
}

static size_t count_gpus(const char *text, size_t available)
{
    CLEANUP(try_sweep_fini) struct try_sweep sweep = {};
    AUTO_VEC VEC(const char *) words = {};
    struct err err = {};
    const struct command_template *command =
        parse_draft(text, &sweep, &err) == ERR_OK ? sweep.spec->command : nullptr;
    for (size_t i = 0; command != nullptr && i < command_words_len(command); i++) {
        vec_push(&words, command_word(command, i));
    }
    return command_count_gpus(words.ptr, words.len, available);
}

/* Whatever its source suggests, the program gets the emptiest GPU, if there is one. The
 * use of several, by a launcher's processes, is not observed. */
static enum err_code give_gpu(const struct gpus *gpus,
                              char **text,
                              struct try_options *options,
                              struct err *err)
{
    struct gpu_candidate loads[GPUS_PER_AGENT_MAX];
    if (gpus->len == 0) {
        return ERR_OK;
    }
    size_t count = count_gpus(*text, gpus->len);
    if (count > 1) {
        AUTO_FREE char *value = mem_printf("%zu", count);
        return spec_text_replace(text, "run.resources.gpus", value, err);
    }
    gpu_list_loads(gpus, loads);
    if (loads[0].is_busy) {
        output_say("no GPU is free, as other processes use them; the trial runs on the "
                   "emptiest, and may run out of memory");
    }
    options->gpu = isnan(loads[0].used_mib) ? NULL : gpus->names[loads[0].at];
    options->gpu_mib = loads[0].used_mib;
    return spec_text_replace(text, "run.resources.gpus", "1", err);
}

/* Further trials that may run to check the fetched data. */
#define DATA_CHECKS_MAX 3

/* The n-th value besides `first` that may change the data: any other choice, or either
 * end of the numbers. NaN: there are fewer. */
static double other_value(const struct space *space, size_t i, double first, size_t n)
{
    const struct param *param = &space->params[i];
    double ends[] = { param->low, space_snap(space, i, param->high) };
    if (param->kind == PARAM_CHOICE && !param->ordered) {
        double k = (double)n + ((double)n >= first ? 1 : 0);
        return k <= param->high ? k : (double)NAN;
    }
    double least = HUGE_VAL;
    double most = -HUGE_VAL;
    for (size_t k = 0; k < param->items_len; k++) {
        double number = (double)NAN;
        IGNORE_ERR(value_number(param->items[k], &number),
                   "ordered choices are numbers");
        ends[0] = number < least ? (double)k : ends[0];
        ends[1] = number > most ? (double)k : ends[1];
        least = fmin(least, number);
        most = fmax(most, number);
    }
    size_t at = n + (ends[0] == first ? 1 : 0);
    return at < ARRAY_LEN(ends) && ends[at] != first ? ends[at] : (double)NAN;
}

/* Returns whether the n-th point of the check differs from the first. */
static bool
other_point(const struct space *space, const double *first, size_t n, double *x)
{
    bool differs = false;
    for (size_t i = 0; i < space->len; i++) {
        double value = other_value(space, i, first[i], n);
        differs |= !isnan(value);
        x[i] = isnan(value) ? first[i] : value;
    }
    return differs;
}

/* Leaves the data in the project if the other values of all parameters give the same.
 */
static void share_data(struct try_sweep *sweep, const json_t *data)
{
    const struct space *space = sweep->spec->space;
    AUTO_FREE double *x = mem_alloc_array(space->len + 1, sizeof *x);
    size_t checks = 0;
    for (size_t at = 0; other_point(space, sweep->x, checks, x); checks++) {
        if (checks == DATA_CHECKS_MAX || point_fault(space, x, &at) != POINT_GOOD) {
            return;
        }
    }
    if (checks > 0) {
        output_say(
            "checking whether the data that the trial made depends on a parameter");
    }
    for (size_t n = 0; n < checks; n++) {
        AUTO_JSON json_t *report = nullptr;
        other_point(space, sweep->x, n, x);
        sweep->options.data = n + 1 == checks ? data : nullptr;
        if (try_run_point(sweep, x, &report) == LOCAL_RUN_INTERRUPTED
            || !json_equal(json_object_get(report, "data"), data)) {
            return;
        }
        if (json_str(report, "fetched") != nullptr) {
            output_say("the data that the trial fetched stays in the project (%s)",
                       json_str(report, "fetched"));
        }
    }
}

enum err_code try_draft(const char *text,
                        const char *limit,
                        json_t *writes,
                        json_t **report_out,
                        struct err *err)
{
    CLEANUP(try_sweep_fini) struct try_sweep sweep = { .options = { .limit = limit } };
    AUTO_FREE char *backup = NULL;
    AUTO_FREE char *tried = mem_strdup(text);
    struct resources_found here;
    resources_find(&(struct resources_system){ .root = NULL }, &here);
    if (give_gpu(&here.gpus, &tried, &sweep.options, err) != ERR_OK
        || open_draft(tried, &sweep, err) != ERR_OK
        || backup_create(&backup, err) != ERR_OK) {
        return err->code;
    }
    sweep.writes = writes;
    /* One thread. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    if (setenv("WINNOW_KEEP", backup, 1) == 0
        && try_run_point(&sweep, sweep.x, report_out) == LOCAL_RUN_INTERRUPTED
        && *report_out != NULL) {
        json_put_bool(*report_out, "interrupted", true);
    }
    if (sweep.options.gpu != NULL && here.gpus.len > 1
        && strcmp(json_text(*report_out, "end"), "failed") == 0) {
        output_say("the trial had GPU %s; to try another, set " GPUS_BY_CUDA,
                   sweep.options.gpu);
    }
    if (json_object_get(*report_out, "data") != nullptr
        && !json_flag(*report_out, "interrupted")) {
        share_data(&sweep, json_object_get(*report_out, "data"));
    }
    if (backup_restore(backup, json_object_get(writes, "replaced"), output_say, err)
        != ERR_OK) {
        return err->code;
    }
    return *report_out != NULL
               ? ERR_OK
               : err_set(
                   err, ERR_STATE,
                   "the trial did not start; if the command works here, omit --try");
}
