/* SPDX-License-Identifier: Apache-2.0 */
/* try_draft.c – runs the sweep files that `winnow init --try` drafts. */
#include "cli/io/io.h"

#include <stdio.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/try/try_run.h"
#include "cli/try/try_text.h"

#define EFFECTS_MS (60 * MS_PER_S)
/* That leaves time to repeat the trial, and to change a few settings. */
#define QUICK_MS (EFFECTS_MS / 5)

static enum err_code
open_draft(const char *text, struct try_sweep *sweep, struct err *err)
{
    AUTO_FREE char *here = NULL;
    sweep->http = "127.0.0.1:0";
    where_resolve(&(struct opts){ .args_len = 0 }, &sweep->where);
    if (fsx_real_path(".", &here, err) != ERR_OK
        || spec_file_from_text(text, "sweep.yaml", here, &sweep->file, err) != ERR_OK
        || spec_file_parse(&sweep->file, output_say, &sweep->spec, err) != ERR_OK) {
        return err->code;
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

enum err_code
try_draft(const char *text, const char *limit, json_t **report_out, struct err *err)
{
    CLEANUP(try_sweep_fini) struct try_sweep sweep = { .options = { .limit = limit } };
    AUTO_JSON json_t *report = NULL;
    if (open_draft(text, &sweep, err) != ERR_OK) {
        return err->code;
    }
    (void)try_run_point(&sweep, sweep.x, &report);
    if (report == NULL || strcmp(json_text(report, "end"), "failed") == 0) {
        if (report != NULL) {
            try_draft_show(report);
        }
        return err_set(err, ERR_STATE,
                       "the trial failed in a copy of this directory; if the command "
                       "works here, omit --try");
    }
    if (strcmp(json_text(report, "end"), "ended") == 0) {
        *report_out = mem_take(&report);
    }
    return ERR_OK;
}

/* ---- effects ---- */

struct timed_runs {
    struct try_sweep *sweep;
    struct mono deadline;
    int64_t usual_ms;
};

static json_t *run_in_time(void *ctx, const double *x)
{
    struct timed_runs *runs = ctx;
    int64_t left_ms = mono_until_ms(runs->deadline, clock_mono());
    AUTO_FREE char *limit = mem_printf("%llds", (long long)left_ms / MS_PER_S + 1);
    AUTO_JSON json_t *report = NULL;
    if (left_ms <= runs->usual_ms) {
        return NULL;
    }
    runs->sweep->options.limit = limit;
    int status = try_run_point(runs->sweep, x, &report);
    runs->sweep->options.limit = NULL;
    if (status > 1 || report == NULL
        || strcmp(json_text(report, "end"), "stopped") == 0) {
        runs->deadline = clock_mono(); /* also after Ctrl-C */
        return NULL;
    }
    return mem_take(&report);
}

static void say_effects(const struct sweep_spec *spec, const json_t *effects)
{
    AUTO_STRBUF struct strbuf untested = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    bool any = false;
    for (size_t i = 0; i < spec->space->len; i++) {
        const char *name = spec->space->params[i].name;
        any |= json_flag(effects, name);
        if (json_object_get(effects, name) == NULL) {
            strbuf_addf(&untested, "%s%s", untested.len > 0 ? ", " : "", name);
        }
    }
    if (untested.len > 0) {
        output_say("there was no time to test the effect of %s",
                   strbuf_cstr(&untested));
    } else if (!any) {
        output_say("no setting changed the result; check that '%s' is the objective, "
                   "and that the program uses the settings",
                   spec->objective.metric);
    }
}

json_t *try_draft_effects(const char *text, const json_t *report)
{
    CLEANUP(try_sweep_fini) struct try_sweep sweep = { .quiet = true };
    struct timed_runs runs = { &sweep, mono_add_ms(clock_mono(), EFFECTS_MS),
                               json_int(report, "ran_ms") };
    struct err err = { 0 };
    if (runs.usual_ms > QUICK_MS) {
        output_say(
            "the effects of the settings were not tested, because a trial takes %lld s",
            (long long)runs.usual_ms / MS_PER_S);
        return NULL;
    }
    if (open_draft(text, &sweep, &err) != ERR_OK) {
        output_say("the effects of the settings were not tested: %s", err.msg);
        return NULL;
    }
    if (runs.usual_ms >= MS_PER_S) {
        output_say(
            "changing one setting at a time, for up to a minute; Ctrl-C skips that");
    }
    const struct effect_test test = { sweep.spec, run_in_time, &runs };
    AUTO_JSON json_t *effects = effects_find(&test, sweep.x, report);
    if (effects == NULL) {
        output_say("the effects of the settings were not tested, because the result is "
                   "random; a fixed seed would also make trials comparable");
        return NULL;
    }
    say_effects(sweep.spec, effects);
    return mem_take(&effects);
}
