/* SPDX-License-Identifier: Apache-2.0 */
/* tables.h – tables and summaries of results. */
#ifndef CLI_TABLES_TABLES_H
#define CLI_TABLES_TABLES_H

#include "base/base.h"
#include "base/json.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "cli/io/pages.h"
#include "cli/term/term.h"
#include "client/connection/where.h"

/* A CSV column that is named like its JSON member. */
#define MEMBER(path)                                                                   \
    {                                                                                  \
        path, path, OUTPUT_TEXT                                                        \
    }

/* ---- best_trial.c ---- */

/* Appends one trial of a response to `best` with these arguments: its objective, its
 * parameters, its other results, and then the rest. */
void best_trial_print(struct look *look,
                      const json_t *args,
                      const json_t *best,
                      struct strbuf *out);

/* ---- descendants.c: the options --descendants and --depth of `show` and `export`. */

#define DESCENDANTS_OPTIONS OPT_DESCENDANTS, OPT_DEPTH
/* The help text of --depth for these commands. */
#define DESCENDANTS_DEPTH "include nested runs, down to N levels"

bool descendants_wanted(const struct opts *opts);

/* As pages_init, for the runs below `run`, depth first. The caller sets pages->look. */
enum err_code descendants_pages(struct pages *pages,
                                const struct opts *opts,
                                const char *run,
                                bool with_root,
                                struct err *err);

/* Prints such pages, without the root, as a table with indented names. Returns the exit
 * status. */
int descendants_print(struct pages *pages, const struct opts *opts);

/* ---- final_report.c: the report printed when a sweep ends or pauses: the two best
 * trials, the most important parameters, and suggested commands. */

struct final_report {
    struct look *look;
    const struct where *where;
    const json_t *sweep;      /* as `show` gives it */
    const json_t *findings;   /* the response to `findings`; NULL: there is none */
    const json_t *importance; /* see final_report_importance */
    size_t width;             /* of the screen; 0: there is none */
    bool has_plot;            /* this program draws plots */
    bool names_model;         /* final_report_warn also names a registered version */
};

/* The response to `importance`, owned; NULL if it is expensive or has too few trials.
 */
json_t *final_report_importance(struct look *look, const json_t *sweep) MUST_USE;

/* Appends the sweep's name, or its id when a newer sweep has the name. */
void final_report_name(const struct final_report *report, struct strbuf *out);

/* Appends the best trials and the most important parameters. If no trial has a value,
 * appends nothing and sets *found_out to false. */
enum err_code final_report_best(const struct final_report *report,
                                bool *found_out,
                                struct strbuf *out,
                                struct err *err);
/* Appends the notes of a response to `findings`, wrapped to that width (0: none). */
void final_report_notes(const json_t *findings, size_t width, struct strbuf *out);
/* Appends how to fetch the files that the best trial wrote in its working copy. */
void final_report_files(const struct final_report *report, struct strbuf *out);
/* Appends "3 of 9 trials failed: exit status 1: KeyError: 'momentum'", if any did. */
void final_report_failures(struct look *look, const json_t *sweep, struct strbuf *out);
/* Whether `budget.time` has ended the sweep before any trial had a result. */
bool final_report_ran_out_of_time(const json_t *sweep);
/* Prints on stderr how to continue the trials that the time budget has cancelled. */
void final_report_say_more_time(const struct final_report *report);
/* Warns on stderr if files of the best trial are missing, or if the sweep's `model` was
 * not registered. Returns whether its registration was denied. */
bool final_report_warn(const struct final_report *report);
/* Appends the three commands that fit how the sweep ended. */
void final_report_next(const struct final_report *report, struct strbuf *out);

/* ---- kept_files.c: reports what became of the files that trials wrote in their
 * working copies and checkpoint directories (core/work_files.h). */

/* Appends the model of `best`, or else that it has files. `name` refers to its sweep
 * in the command. */
void kept_files_of_best(struct look *look,
                        const struct where *where,
                        const json_t *best,
                        const char *name,
                        struct strbuf *out);
/* The same for the best trial of `sweep`, a response to `show`, with the size of large
 * checkpoints. */
void kept_files_locate(struct look *look,
                       const struct where *where,
                       const json_t *sweep,
                       const char *name,
                       struct strbuf *out);
/* Appends which further runs of the best trial have their files. */
void kept_files_of_repeats(struct look *look,
                           const struct where *where,
                           const json_t *sweep,
                           struct strbuf *out);
/* The bytes of all artifacts of the sweep's trials. */
uint64_t kept_files_size(const struct where *where, const char *sweep);
/* Warns of files that a trial of the sweep or matrix `name` wrote and that are not
 * stored, and prints how to get them. `trial` may be NULL. */
void kept_files_warn_gone(struct look *look,
                          const struct where *where,
                          const json_t *trial,
                          const char *name);
/* The same for the first trial, or that of each cell, in a response to `best`. */
void kept_files_warn_of_best(struct look *look,
                             const struct where *where,
                             const json_t *best,
                             const char *name);
/* The same for the best trial of `sweep`. */
void kept_files_warn(struct look *look, const struct where *where, const json_t *sweep);
/* Names the backup, if a trial has replaced a file outside its working copy. */
void kept_files_warn_replaced(const json_t *sweep);
/* The same while the sweep runs. A command prints that warning once. */
void kept_files_say_replaced(const char *warning);

/* ---- list.c: prints a paginated list of any length as a table. */

/* The options of commands that print lists. */
#define LIST_OPTIONS OPT_COLUMNS, OPT_QUIET
/* What -q does for them. */
#define LIST_QUIET "do not use a pager"

struct list {
    /* The next rows, a new array, empty at the end; *more_out: others follow. */
    enum err_code (*next)(void *ctx,
                          json_t **rows_out,
                          bool *more_out,
                          struct err *err);
    void *ctx;
    const struct table_column *columns; /* borrowed */
    size_t columns_len;
    const struct output_column *members; /* of CSV without rows; borrowed */
    size_t members_len;
    struct look *look; /* to look up columns that no row has had yet; may be NULL */
    bool trials;       /* rows are trials of `of` */
    const char *of;    /* … in this sweep; NULL: everywhere */
};

/* `next` for a search; ctx: struct pages. */
enum err_code
list_next_page(void *ctx, json_t **rows_out, bool *more_out, struct err *err);

/* Prints a table and any error, and returns the exit status. */
int list_print(const struct list *list, const struct opts *opts);

/* Prints all rows as JSON, CSV or TSV, and returns the exit status. */
int list_export(const struct list *list,
                const struct opts *opts,
                json_t *rows,
                enum output_format format);

/* Reads the output format and opens the home. --columns is not valid for JSON. */
enum err_code list_open(const struct opts *opts,
                        enum output_format *format_out,
                        struct look **look_out,
                        struct err *err);

/* As list_print, for rows that are already in memory. */
int list_print_rows(const struct opts *opts,
                    json_t *rows,
                    const struct table_column *columns,
                    size_t columns_len);

#endif
