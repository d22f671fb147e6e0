/* SPDX-License-Identifier: Apache-2.0 */
/* writes.h – the log in which writes.c lists the files that a trial changes.
 *
 * A record is: action, state, real path, NUL, path as given, NUL. */
#ifndef AGENT_HELPER_WRITES_H
#define AGENT_HELPER_WRITES_H

/* Added to $WINNOW_TMP. Beside that directory, the trial does not see or clear it. */
#define WRITES_SUFFIX    ".writes"
#define WRITES_BYTES_MAX (1024L * 1024)
/* A larger log takes no WRITES_READ, so that a new dataset cannot fill it. */
#define READS_BYTES_MAX (64L * 1024)

enum writes_action {
    WRITES_TRUNCATE = 't',  /* or create */
    WRITES_TEMPORARY = 'm', /* created with O_EXCL; recorded after mkstemp */
    WRITES_UPDATE = 'u',
    WRITES_RENAME_TO = 'r',
    WRITES_RENAME_FROM = 'f',
    WRITES_UNLINK = 'x',
    /* Of a file that is newer than the sweep. Its size replaces the path as given. */
    WRITES_READ = 'n',
    WRITES_READ_BACK = 'b', /* the log has the file already */
};

/* Whether the file was there before the sweep. */
#define WRITES_EXISTED '\1'
#define WRITES_MISSING '\2'

/* The real path of the project, for a trial that runs there. Such a trial creates its
 * log when it first needs it. */
#define IN_PLACE_VARIABLE "WINNOW_IN_PLACE"

/* A trial saves a file that is older than its sweep, in Unix milliseconds,
 * before it replaces it. The file's path follows that of the project, REPLACED_DIR and
 * the sweep's id. REPLACED_NOTE, after $WINNOW_TMP, links to the first such file. */
#define SWEEP_TIME_VARIABLE "WINNOW_SWEEP_TIME"
#define REPLACED_DIR        "/.winnow/replaced/"
#define REPLACED_NOTE       "/.replaced"
/* The same for a linked file that it opened for update without getting a copy. */
#define UPDATED_NOTE "/.updated"
/* A link that says that a file which follows the trial found no space. */
#define NO_SPACE_NOTE "/.no-space"

/* In the target of a link for `project.shared`, which trials write through. */
#define SHARED_LINK_MARK "/./"

/* The sticky bit, which means nothing on a file. A file that follows its trial has it
 * from before it is created or truncated until it is closed, so it shows a half-written
 * one, also after a crash and on another machine. */
#define WRITES_OPEN_MODE 01000U

#endif
