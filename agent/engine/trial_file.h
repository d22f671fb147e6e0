/* SPDX-License-Identifier: Apache-2.0 */
/* trial_file.h – an entry of an attempt's manifest (agent/files/trial_manifest.h). */
#ifndef AGENT_ENGINE_TRIAL_FILE_H
#define AGENT_ENGINE_TRIAL_FILE_H

#include "base/base.h"

enum file_place {
    PLACE_ARTIFACTS, /* $WINNOW_ARTIFACTS, or a directory that the program logs */
    PLACE_PROJECT,   /* a working copy and its parents, or the user's directory */
    PLACE_CHECKPOINT,
    PLACE_OUTSIDE, /* what trials share, as far as the preloaded library saw it */
    PLACE_NR
};

enum file_change {
    FILE_CREATED,
    FILE_REPLACED,
    FILE_UPDATED, /* in place, so possibly by someone else, or only opened for that */
    FILE_REMOVED,
    FILE_UNCHANGED /* it belongs to a model that the attempt has written */
};

struct trial_file {
    enum file_place place;
    enum file_change change;
    char *path; /* absolute */
    /* From the top of its place, with "../" for a copy's parents. For PLACE_OUTSIDE,
     * the absolute path by which the program reached it. */
    char *name;
    const char *root; /* the directory that reading it must not leave */
    char *content; /* below `root`: this file, or the one it links to; NULL: neither */
    char *link;    /* the target of any other link; relative if it is below `root` */
    bool is_link, leaves_root, is_directory;
    bool is_open;      /* see WRITES_OPEN_MODE */
    bool is_temporary; /* the agent will remove it, so it may be moved */
    bool is_in_cache;
    bool existed;      /* for PLACE_OUTSIDE: before the attempt first changed it */
    bool is_exclusive; /* likewise: created with O_EXCL, so it cannot replace another's
                        */
    bool has_other_names;
    uint64_t inode, size;
    int64_t modified_ns;
};

/* A directory comes before its entries. */
typedef VEC(struct trial_file *) trial_files;

#endif
