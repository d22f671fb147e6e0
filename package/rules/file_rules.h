/* SPDX-License-Identifier: Apache-2.0 */
/* file_rules.h – decides which of a project's files are code, and which are frozen,
 * copied or linked for a trial. Callers look at the disk and pass the facts. */
#ifndef PACKAGE_RULES_FILE_RULES_H
#define PACKAGE_RULES_FILE_RULES_H

#include <stddef.h>
#include <stdint.h>

#include "package/rules/entry_names.h"

/* ---- file_role.c: what a name says about a file. Paths are relative to the project.
 */

enum file_role {
    ROLE_CODE,
    ROLE_CONFIG,
    ROLE_DATABASE, /* it has locks and a journal beside it */
    ROLE_LOG,      /* it may be growing */
    ROLE_MODEL,
    ROLE_OTHER
};

enum file_role file_role_of(const char *path, bool is_executable);
/* Also by extensions that data may have, such as .pt. */
bool path_is_model(const char *path);
/* It is written all the time. Records are logs in which a program may keep its
 * progress: tables and databases. */
bool path_is_log(const char *path);
bool path_is_record(const char *path);
bool path_is_temporary(const char *path);
/* For files of one tick of the clock: step-10 follows step-9. */
bool path_is_later(const char *a, const char *b);
/* Code that runs only if something names it. */
bool file_is_script(const char *path);
/* A table, an array or an archive. */
bool file_is_table(const char *path);
/* A prompt, template or query, if a program reads it. */
bool file_is_text_input(const char *path);
/* Code, or a config file. A frozen project's package has these whatever their weight.
 */
bool file_is_source(const char *path, bool is_executable, uint64_t size);

#define CODE_FILE_BYTES_MAX (64 << 20)
/* Whether an edit of it makes another version of the code, if a sweep uses it. */
bool file_is_versioned(const char *path, bool is_executable, uint64_t size);

/* ---- placement.c: how a working copy gets an entry of the user's directory. */

/* Enough for the outputs of earlier runs. */
#define OUTPUT_ENTRIES_MAX 20000
/* Linking so many files takes a slot a few seconds on a local disk. */
#define DATASET_ENTRIES_MAX 250000

enum copy_placement {
    AS_COPY,    /* with everything in it */
    AS_ENTRIES, /* a real directory, whose entries are each copied if they are small */
    AS_MIRROR,  /* real directories, with links to large files */
    AS_DATASET, /* real directories, with hard links to all files */
    AS_HARD_LINK, /* on another file system, it becomes a symbolic link */
    AS_LINK       /* symbolic, so trials share what they write there */
};

enum entry_size {

    SIZE_SMALL, /* it is quickly copied */
    SIZE_LARGE, /* a file, or a directory with few entries */
    SIZE_MANY,  /* up to OUTPUT_ENTRIES_MAX entries, or they have not been counted */
    SIZE_DATASET,
    SIZE_HUGE /* above DATASET_ENTRIES_MAX */
};

struct entry_facts {
    enum copy_placement parent;
    enum entry_size size;
    bool is_directory;
    bool is_unique;      /* a home or its database, a socket, or unreadable */
    bool is_environment; /* of Python */
    bool is_growing;     /* winnow fills it, or a directory in it */
    bool is_database, is_tool_output;
    bool leads_to_code; /* to `project.workdir` or a script of the command */
    bool is_written;    /* it leads to a path in `project.writes` */
    bool is_ignored;    /* a directory in .winnowignore */
    bool is_nested;     /* in a directory that a program may list as a whole */
    bool is_surplus;    /* the package's allowance for small data was used up */
};

struct copy_purpose {
    bool is_frozen;
    bool is_for_config;    /* only: the sweep neither keeps files nor runs a package */
    bool copies_large;     /* unless they are ignored */
    bool is_for_container; /* which cannot follow links */
    bool is_on_network;    /* where each link costs a request */
};

enum copy_placement place_entry(const struct entry_facts *entry,
                                const struct copy_purpose *purpose);

#endif
