/* SPDX-License-Identifier: Apache-2.0 */
/* world.h – one trial's files and its program under a virtual clock, for the engine in
 * agent/saves/engine/. See docs/internals/simulation.md. */
#ifndef TESTS_SIM_SAVES_WORLD_H
#define TESTS_SIM_SAVES_WORLD_H

#include "agent/files/trial_manifest.h"
#include "agent/saves/engine/saves.h"
#include "base/rng.h"

#define NAME_SIZE 48
#define EPOCHS    8
#define BEST      "best.pt"

/* ---- disk.c ---- */

struct file {
    char name[NAME_SIZE];
    uint64_t inode, size;
    int64_t modified_ms;
    int epoch;     /* of its content */
    bool is_whole; /* which only the program and the oracle know */
    bool is_open;  /* as the agent sees it */
};

typedef VEC(struct file) tree;

struct stored_snapshot {
    uint64_t number;
    bool is_unfinished, was_reported;
    tree files;
};

struct disk {
    bool has_links, has_marks;
    enum file_place place; /* of all files */
    uint64_t capacity;
    tree live;
    VEC(struct stored_snapshot) snapshots;
    tree model;
    struct kept_model kept;
    struct best_reports reports;
    struct saves_marks marks;
    bool has_marker;
    uint64_t last_inode;
    uint64_t writing; /* the inode of a save that is growing; 0: none */
};

/* NULL: there is none. Valid until the tree changes. */
struct file *tree_find(const tree *files, const char *name);
void tree_put(tree *files, struct file file);
void tree_remove(tree *files, const char *name);
/* Changes the live file with that name, and its hard links. */
void disk_update(struct disk *disk, struct file file);
void disk_continue_writing(struct disk *disk, int64_t now_ms, uint64_t size);
uint64_t disk_free_bytes(const struct disk *disk);
struct stored_snapshot *disk_snapshot(const struct disk *disk, uint64_t number);
/* With the directories. `hidden` is a file that cannot be listed; may be NULL. */
struct trial_manifest
disk_list(const struct disk *disk, uint64_t number, const char *hidden);
/* Replaces the live files by those of the snapshot. */
void disk_restore(struct disk *disk, uint64_t number, bool omits_cut);
enum err_code disk_perform(struct disk *disk, const struct saves_action *action);
/* The agent dies in the middle of it. */
void disk_cut_action(struct disk *disk, const struct saves_action *action);
/* As `winnow retry --clean` does. */
void disk_clear(struct disk *disk);
void disk_fini(struct disk *disk);

/* ---- program.c ---- */

enum style {
    STYLE_IN_PLACE,
    STYLE_RENAME,
    STYLE_NUMBERED,  /* a new file for each epoch */
    STYLE_DIRECTORY, /* a new directory for each epoch */
    STYLE_RECORDS,   /* it only appends to a table */
    STYLE_NR
};

struct habits {
    enum style style;
    size_t parts;       /* files in a save: 1 or 2 */
    bool saves_first;   /* before it evaluates and reports */
    bool saves_best;    /* in place, after each report */
    bool removes_old;   /* the save before the last one */
    const char *buffer; /* a file that stays open; NULL: none */
    uint64_t part_bytes;
    int64_t train_ms, write_ms;
};

enum step_kind {
    STEP_WAIT,
    STEP_OPEN,
    STEP_CLOSE,
    STEP_RENAME,
    STEP_REMOVE,
    STEP_APPEND,
    STEP_TOUCH_BUFFER,
    STEP_REPORT,
    STEP_SAVE_BEGINS,
    STEP_SAVE_ENDS
};

struct step {
    enum step_kind kind;
    char name[NAME_SIZE];
    int epoch;
    int64_t after_ms; /* the time that passes before it */
};

typedef VEC(struct step) script;

enum load {
    LOAD_WORKS,
    LOAD_FAILS,
    LOAD_MIXES
};

/* Sets the epoch that the program finds; 0: it starts from scratch. */
enum load program_load(const struct habits *habits, const tree *files, int *epoch_out);
/* All that it does after loading that epoch. */
script program_script(const struct habits *habits, int epoch) MUST_USE;
/* False: the disk is full. */
bool program_perform(const struct habits *habits,
                     const struct step *step,
                     int64_t now_ms,
                     struct disk *disk);

/* ---- attempt.c and oracle.c ---- */

enum fault {
    FAULT_NONE,
    FAULT_KILL,    /* of the program */
    FAULT_ERROR,   /* the program exits with one */
    FAULT_PAUSE,   /* it is stopped between two saves */
    FAULT_NODE,    /* the program and its agent die */
    FAULT_ACTION,  /* the program is killed, and its agent dies after an action */
    FAULT_LISTING, /* the program is killed, and a file is unreadable for a while */
    FAULT_BROKEN,  /* the program cannot start, whatever its files are */
    FAULT_NR
};

struct oracle {
    int completed; /* the last epoch that the program has saved, or loaded */
    int loaded;
    int evaluated; /* the last epoch that was reported on the way to these files */
    int floor;     /* the next program must continue at least from here */
    int log_epoch; /* the last one in the log, which must follow the trial; 0: unknown
                    */
    int64_t reported_ms;
    bool is_saving;
    bool may_mix, has_failed_listing, has_unfinished_step, has_stale_file;
    bool is_unprotected; /* a notice has said so */
    bool reported[EPOCHS + 1];
    bool may_lack_reports;
};

struct world {
    uint64_t seed;
    struct rng rng;
    bool is_verbose;
    struct habits habits;
    struct disk disk;
    struct oracle oracle;
    int64_t now_ms;
    int last_report;
    VEC(struct timed_report) curve;
    char *violation; /* the first one; NULL: none */
};

void world_trace(const struct world *world, const char *format, ...) PRINTF_LIKE(2, 3);
/* Runs one attempt. Returns why the engine wants another. `is_done`: the program has
 * run to its end. */
enum saves_restart
attempt_run(struct world *world, enum fault fault, bool *is_done_out);

void oracle_started(struct world *world, const struct saves *engine);
void oracle_expect(struct world *world, bool holds, const char *what);
void oracle_loaded(struct world *world, enum load load, int epoch);
void oracle_step(struct world *world, const struct step *step);
void oracle_polled(struct world *world, const struct saves *engine, bool is_incomplete);
/* A file of a dead attempt cannot be listed. */
void oracle_takes_over_partly(struct world *world);
void oracle_save_failed(struct world *world);
/* The program has ended before its last step. */
void oracle_interrupted(struct world *world, enum fault fault);
/* The agent has died while it was changing the trial's files. */
void oracle_rewind_cut(struct world *world);
void oracle_went_back(struct world *world);
/* The trial has failed although nothing else is broken, so its user starts it anew. */
void oracle_cannot_resume(struct world *world);
/* The engine has handled an exit, and the live files would now be stored. */
void oracle_settled(struct world *world, const struct saves *engine);
void oracle_finished(struct world *world, bool is_done);

/* ---- model.c ---- */

/* Adds the epoch to the trial's curve. */
struct timed_report model_report(struct world *world, int epoch);
void model_check_kept(struct world *world);
/* The program has run to its end. */
void model_check_choice(struct world *world, const struct saves *engine);

#endif
