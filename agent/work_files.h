/* SPDX-License-Identifier: Apache-2.0 */
/* work_files.h – captures the files that an attempt added or changed in its working
 * copy, and that the sweep file does not name (core/work_files.h). Blocking; any
 * thread. */
#ifndef AGENT_WORK_FILES_H
#define AGENT_WORK_FILES_H

#include "agent/process/process.h"
#include <stddef.h>

struct capture;
struct trial;

struct work_files {
    size_t written;  /* files found, whether or not they were captured */
    char *discarded; /* a warning that names the others; owned; NULL: there are none */
};

/* Moves files out of the copy, so it comes after everything else that reads them. */
struct work_files work_files_take(const struct trial *trial, struct capture *capture);

/* After an attempt: whether to scan the directory that trials share. */
bool work_files_need_scan(const struct trial *trial, struct write_scan *scan_out);
/* Warns if the scan shows that trials overwrite each other's file. */
void work_files_report_shared(struct trial *trial, struct write_scan *scan);

#endif
