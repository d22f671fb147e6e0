/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_report.c – queries a matrix cell by cell, and prints what they share once. */
#include "cli/tables/matrix_report.h"

#include "base/json_reader.h"
#include "cli/io/interrupted.h"
#include "cli/io/option_readers.h"
#include "cli/tables/final_table.h"
#include "client/connection/sweep_list.h"
#include "client/reports/levels.h"
#include "coordinator/engine/engine.h"
#include "core/project_tags.h"
#include "core/work_files.h"

/* Findings fit a model, so they are computed only for this many cells. */
#define FINDINGS_CELLS_MAX 50
#define PROBLEMS_MAX       10

static json_t *read_cells(struct look *look, const char *ref)
{
    json_t *cells = NULL;
    IGNORE_ERR(look_ask(look, "cells", "ref", ref, &cells, NULL),
               "the next query reports it");
    return cells;
}

void matrix_report_list(struct look *look, const char *ref, struct strbuf *out)
{
    static const struct output_column columns[] = {
        { "name", "cell", OUTPUT_TEXT },
        { "state", "state", OUTPUT_TEXT },
        { "best", "best", OUTPUT_TEXT },
        { "metric", "metric", OUTPUT_TEXT },
        { "trials.finished", "finished", OUTPUT_TEXT },
        { "trials.pruned", "pruned", OUTPUT_RARE },
        { "trials.running", "running", OUTPUT_RARE },
        { "trials.failed", "failed", OUTPUT_RARE },
    };
    AUTO_JSON json_t *cells = read_cells(look, ref);
    interrupted_show(cells);
    strbuf_addc(out, '\n');
    output_rows(cells, columns, ARRAY_LEN(columns), OUTPUT_TABLE, output_width(), out);
}

/* ---- lists ---- */

/* Whether a filter leaves no row of this cell. Printing it reports any error. */
static bool is_filtered_out(struct sweep_listing probe, const json_t *sweep)
{
    AUTO_JSON json_t *rows = NULL;
    struct opts opts = *probe.opts;
    struct err err = {};
    if (probe.page == NULL
        || !(opt_given(&opts, OPT_FILTER) || opt_given(&opts, OPT_STATE))) {
        return false;
    }
    struct shared_page page = *probe.page;
    opts.values[OPT_LIMIT] = "1";
    probe.opts = &opts;
    probe.page = &page;
    return probe.read(&probe, json_text(sweep, "id"), &rows, &err) == ERR_OK
           && json_array_size(rows) == 0;
}

static int print_sweeps(const struct sweep_listing *listing, const json_t *sweeps)
{
    int status = 0;
    size_t printed = 0;
    bool goes_on =
        opt_given(listing->opts, OPT_COLUMNS); /* only some cells may have them */
    for (size_t i = 0; i < json_array_size(sweeps) && (status == 0 || goes_on); i++) {
        AUTO_STRBUF struct strbuf heading = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        const json_t *sweep = json_array_get(sweeps, i);
        if (is_filtered_out(*listing, sweep)) {
            continue;
        }
        if (json_str(sweep, "name") != NULL) {
            strbuf_addf(&heading, "%s%s:\n", printed > 0 ? "\n" : "",
                        json_text(sweep, "name"));
        }
        int own = output_flush(&heading);
        own = own == 0 ? listing->print(listing, json_text(sweep, "id")) : own;
        status = own != 0 ? own : status;
        printed++;
    }
    if (printed == 0) {
        output_say("no trials match");
    }
    return status;
}

static int export_sweeps(struct sweep_listing listing,
                         const json_t *sweeps,
                         enum output_format format)
{
    AUTO_JSON json_t *rows = json_array();
    struct err err = {};
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        AUTO_JSON json_t *own = NULL;
        const char *id = json_text(json_array_get(sweeps, i), "id");
        listing.list.of = listing.list.of != NULL ? id : NULL;
        if (listing.read(&listing, id, &own, &err) != ERR_OK) {
            return output_fail(&err);
        }
        sweep_list_add_rows(json_array_get(sweeps, i), own, rows);
    }
    return list_export(&listing.list, listing.opts, rows, format);
}

int sweep_listing_run(const struct sweep_listing *listing,
                      const char *ref,
                      enum output_format format)
{
    AUTO_JSON json_t *sweeps = sweep_list(listing->list.look, ref);
    struct sweep_listing each = *listing;
    struct opts opts = *listing->opts;
    struct shared_page page = { .start = 0 };
    struct err err = {};
    struct opt_reader r = { .opts = listing->opts, .err = &err };
    if (json_array_size(sweeps) > 1) {
        opt_u32(&r, OPT_PAGE, 0, &page.start);
        opts.values[OPT_PAGE] = NULL;
        opts.values[OPT_QUIET] = ""; /* or each would start a pager */
        each.opts = &opts;
        each.page = &page;
    }
    int status = r.code != ERR_OK         ? output_fail(&err)
                 : format == OUTPUT_TABLE ? print_sweeps(&each, sweeps)
                                          : export_sweeps(each, sweeps, format);
    if (page.next != 0) {
        output_say(PAGE_ADVICE "%zu", page.next);
    }
    return status;
}

/* ---- best trials ---- */

static void push_best(const json_t *cell, json_t *best, json_t *rows)
{
    AUTO_JSON json_t *trials =
        json_is_array(best) ? json_incref(best) : json_pack("[O*]", best);
    const json_t *first = json_array_get(trials, 0);
    if (first == NULL) {
        output_say("%s has no best trial", json_text(cell, "name"));
    } else if (trial_missed_fidelity(first) != NULL) {
        output_say("%s: " NO_FULL_TRIAL, json_text(cell, "name"),
                   trial_missed_fidelity(first), json_num(first, "level"));
    } else if (json_object_get(first, "missed") != NULL) {
        output_say("no trial of %s meets all constraints", json_text(cell, "name"));
    }
    sweep_list_add_rows(cell, trials, rows);
}

enum err_code
matrix_report_best(struct look *look, const json_t *args, json_t **out, struct err *err)
{
    AUTO_JSON json_t *cells = read_cells(look, json_text(args, "sweep"));
    if (json_array_size(cells) == 0) {
        return look_query(look, "best", args, out, err);
    }
    AUTO_JSON json_t *of_cell = json_deep_copy(args);
    enum err_code code = ERR_OK;
    *out = json_array();
    for (size_t i = 0; i < json_array_size(cells); i++) {
        AUTO_JSON json_t *best = NULL;
        json_copy_member(json_array_get(cells, i), "id", of_cell, "sweep");
        code = look_query(look, "best", of_cell, &best, err);
        if (code != ERR_OK && code != ERR_NOTFOUND) {
            return code;
        }
        push_best(json_array_get(cells, i), best, *out);
    }
    return json_array_size(*out) > 0 ? ERR_OK : code;
}

/* ---- the final report ---- */

static long long count_of(const json_t *sweep, const char *state)
{
    return json_int(json_object_get(sweep, "trials"), state);
}

void matrix_report_table(const struct final_report *report, struct strbuf *out)
{
    static const char *const others[] = { "pruned", "failed", "cancelled" };
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    long long cells = json_int(report->sweep, "cells");
    long long finished = count_of(report->sweep, "finished");
    strbuf_addf(out, "%lld cell%s: %lld trial%s finished", cells, cells == 1 ? "" : "s",
                finished, finished == 1 ? "" : "s");
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        if (count_of(report->sweep, others[i]) > 0) {
            strbuf_addf(out, ", %lld %s", count_of(report->sweep, others[i]),
                        others[i]);
        }
    }
    strbuf_addc(out, '\n');
    final_report_name(report, &name);
    final_table_add(report->look, report->where, strbuf_cstr(&name), out);
}

/* `notes` has the first text of each kind, and counts the cells. `text` may be NULL. */
static void
add_note(json_t *notes, const json_t *cell, const char *kind, const char *text)
{
    json_t *note = json_object_get(notes, kind);
    if (text != NULL && note == NULL) {
        json_put(notes, kind,
                 json_pack("{ssso}", "cell", json_text(cell, "name"), "text",
                           json_utf8(text)));
    } else if (text != NULL) {
        json_put_i64(note, "more", json_int(note, "more") + 1);
    }
}

static void print_notes(json_t *notes, const json_t *printed, size_t limit)
{
    const char *kind = NULL;
    json_t *note = NULL;
    size_t count = 0;
    json_object_foreach(notes, kind, note)
    {
        long long more = json_int(note, "more");
        AUTO_FREE char *others = mem_printf(" (and %lld more)", more);
        if (!json_flag(printed, kind) && count++ < limit) {
            output_say("%s%s: %s", json_text(note, "cell"), more > 0 ? others : "",
                       json_text(note, "text"));
        }
    }
    if (count > limit) {
        output_say("further cells have other problems; winnow show lists all cells");
    }
}

static void add_warnings(struct look *look, const json_t *cell, json_t *notes)
{
    AUTO_JSON json_t *shown = NULL;
    const char *kind = NULL;
    json_t *text = NULL;
    IGNORE_ERR(look_ask(look, "show", "ref", json_text(cell, "id"), &shown, NULL),
               "then there are none");
    json_object_foreach(json_object_get(shown, "warnings"), kind, text)
    {
        add_note(notes, cell, kind, json_string_value(text));
    }
    add_note(notes, cell, TAG_FILES_DISCARDED,
             json_str(json_object_get(shown, "tags"), TAG_FILES_DISCARDED));
}

static void
add_findings(struct look *look, const json_t *cell, json_t *args, json_t *notes)
{
    AUTO_JSON json_t *findings = NULL;
    json_copy_member(cell, "id", args, "sweep");
    IGNORE_ERR(look_query(look, "findings", args, &findings, NULL),
               "then there are none");
    const json_t *all = json_object_get(findings, "notes");
    for (size_t i = 0; i < json_array_size(all); i++) {
        const char *kind = json_text(json_array_get(all, i), "kind");
        if (str_list_has(STR_LIT("edit code_change infinite repeated"), ' ', kind)) {
            add_note(notes, cell, kind, json_str(json_array_get(all, i), "text"));
        }
    }
}

void matrix_report_caveats(struct look *look, const json_t *args)
{
    AUTO_JSON json_t *cells = read_cells(look, json_text(args, "sweep"));
    AUTO_JSON json_t *of_cell = json_deep_copy(args);
    AUTO_JSON json_t *notes = json_object();
    for (size_t i = 0; i < json_array_size(cells) && i < FINDINGS_CELLS_MAX; i++) {
        add_findings(look, json_array_get(cells, i), of_cell, notes);
        objective_say_best_mean(look, json_text(json_array_get(cells, i), "name"));
    }
    AUTO_JSON json_t *warnings = NULL;
    if (look_ask(look, "warnings", "sweep", json_text(args, "sweep"), &warnings, NULL)
            == ERR_OK
        && json_str(warnings, WARNING_CODE_CHANGE) != NULL) {
        json_object_del(notes, WARNING_CODE_CHANGE); /* that one covers all cells */
        output_say("%s", json_text(warnings, WARNING_CODE_CHANGE));
    }
    print_notes(notes, NULL, SIZE_MAX);
}

/* Returns whether the cell has finished with a result. */
static bool add_problem(struct look *look, const json_t *cell, json_t *notes)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const char *state = json_text(cell, "state");
    bool is_finished = strcmp(state, "finished") == 0;
    bool has_result = count_of(cell, "finished") + count_of(cell, "pruned") > 0;
    if (is_finished) {
        strbuf_adds(&text, has_result ? ""
                           : final_report_ran_out_of_time(cell)
                               ? "no result within budget.time"
                               : "no result");
    } else if (strcmp(state, "running") != 0) {
        strbuf_addf(&text, "%s: %s", state,
                    text_or(json_str(cell, "cause"), "no cause given"));
    }
    if (count_of(cell, "failed") > 0) {
        strbuf_adds(&text, text.len > 0 ? "; " : "");
        final_report_failures(look, cell, &text);
    }
    add_note(notes, cell, strbuf_cstr(&text), text.len > 0 ? strbuf_cstr(&text) : NULL);
    return is_finished && has_result;
}

static void say_next(const struct final_report *report)
{
    if (json_str(report->sweep, "next") != NULL) {
        AUTO_FREE char *next = interrupted_next(report->where, report->sweep);
        output_say("continue with %s", next);
    } else if (count_of(report->sweep, "failed") > 0) {
        AUTO_STRBUF struct strbuf args = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        final_report_name(report, &args);
        where_add_options(report->where, &args);
        output_say("rerun the failed trials with winnow retry %s", strbuf_cstr(&args));
    }
}

bool matrix_report_warn(const struct final_report *report,
                        const json_t *printed,
                        const json_t *only)
{
    AUTO_JSON json_t *cells = read_cells(report->look, json_text(report->sweep, "id"));
    AUTO_JSON json_t *warnings = json_object();
    AUTO_JSON json_t *problems = json_object();
    bool is_complete = json_array_size(cells) > 0;
    bool needs_time = false;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        if (only != NULL && !json_flag(only, json_text(cell, "id"))) {
            continue;
        }
        add_warnings(report->look, cell, warnings);
        if (i < FINDINGS_CELLS_MAX) {
            AUTO_JSON json_t *args = json_object();
            add_findings(report->look, cell, args, warnings);
        }
        is_complete &= add_problem(report->look, cell, problems);
        needs_time |= final_report_ran_out_of_time(cell);
    }
    json_object_del(warnings, WARNING_CODE_CHANGE); /* the table has that note */
    print_notes(warnings, printed, SIZE_MAX);
    print_notes(problems, NULL, PROBLEMS_MAX);
    if (needs_time) {
        final_report_say_more_time(report);
    }
    say_next(report);
    return is_complete;
}
