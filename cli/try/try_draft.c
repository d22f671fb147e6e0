/* SPDX-License-Identifier: Apache-2.0 */
/* try_draft.c – runs the sweep files that `winnow init --try` drafts. */
#include "cli/io/io.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/machine/gpu_list.h"
#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/local_run.h"
#include "cli/try/try_run.h"
#include "cli/try/try_text.h"
#include "client/init/init.h"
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

/* Whatever its source suggests, the program gets the emptiest GPU, if there is one. */
static enum err_code give_gpu(const struct gpus *gpus,
                              char **text,
                              struct try_options *options,
                              struct err *err)
{
    struct gpu_candidate loads[GPUS_PER_AGENT_MAX];
    if (gpus->len == 0) {
        return ERR_OK;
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
