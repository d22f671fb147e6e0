/* SPDX-License-Identifier: Apache-2.0 */
/* entry_names.h – the files and directories that tools create, by name.
 *
 * It is all inline, and neither allocates nor locks, because the library that is
 * preloaded into trials uses it too. */
#ifndef PACKAGE_RULES_ENTRY_NAMES_H
#define PACKAGE_RULES_ENTRY_NAMES_H

#include <string.h>

/* After a trial's checkpoint directory: its other files (agent/saves/directory.h),
 * and one that is always among them. */
#define TRIAL_FILES_SUFFIX ".files"
#define TRIAL_FILES_MARK   "failures"

/* What holds for one kind also holds for the later ones. */
enum name_kind {
    NAME_ORDINARY,
    NAME_OUTPUT, /* it holds no code */
    NAME_SHARED, /* several programs may write it */
    NAME_HIDDEN, /* it is not backed up before a trial replaces it */
    NAME_CACHE   /* it is no result, so trials do not keep it */
};

/* Patterns with `*`, each followed by a space. Those of directories end in a slash. */
static const char name_patterns[][224] = {
    [NAME_OUTPUT] = "lightning_logs/ winnow-files/ winnow-checkpoint/ ",
    [NAME_SHARED] =
        "mlruns/ mlartifacts/ wandb/ catboost_info/ session_2*-*-*_*/ *.lock "
        "*.log *.db *.sqlite *.sqlite3 *.*-wal *.*-shm *.*-journal *.pyc ",
    [NAME_HIDDEN] = ".* .*/ ",
    [NAME_CACHE] =
        ".git/ .*cache*/ __pycache__/ node_modules/ site-packages/ "
        "torchinductor_*/ torch_extensions/ hsperfdata_*/ pymp-*/ Rtmp*/ "
        "joblib_memmapping_*/ __autograph_generated_* __KMP_* fontlist-*.json ",
};

static inline bool
name_matches(const char *pattern, size_t pattern_len, const char *name, size_t len)
{
    size_t at = 0;
    size_t after_star = 0; /* 0: there was none */
    for (size_t i = 0, star_end = 0; i < len;) {
        if (at < pattern_len && pattern[at] == '*') {
            after_star = ++at;
            star_end = i;
        } else if (at < pattern_len && pattern[at] == name[i]) {
            at++;
            i++;
        } else if (after_star > 0) {
            at = after_star;
            i = ++star_end;
        } else {
            return false;
        }
    }
    return at + strspn(pattern + at, "*") >= pattern_len;
}

/* The name ends at the first slash. */
static inline enum name_kind name_kind_of(const char *name, bool is_directory)
{
    for (enum name_kind kind = NAME_CACHE; kind > NAME_ORDINARY; kind--) {
        for (const char *at = name_patterns[kind]; *at != '\0';
             at = strchr(at, ' ') + 1) {
            size_t len = strcspn(at, "/ ");
            if ((at[len] == '/') == is_directory
                && name_matches(at, len, name, strcspn(name, "/"))) {
                return kind;
            }
        }
    }
    return NAME_ORDINARY;
}

/* The end of an absolute path, from the first name that it does not share with the
 * project's. The project itself may be below a hidden directory. */
static inline const char *path_after_project(const char *path, const char *project)
{
    size_t common = 0;
    for (size_t i = 0; path[i] != '\0' && (i == 0 || path[i - 1] == project[i - 1]);
         i++) {
        common =
            path[i] == '/' && (project[i] == '/' || project[i] == '\0') ? i : common;
    }
    return path + common + 1;
}

/* The last kind that a file or one of the directories in its relative path has. */
static inline enum name_kind path_kind_of(const char *path)
{
    enum name_kind found = name_kind_of(path, strchr(path, '/') != NULL);
    for (const char *at = strchr(path, '/'); at != NULL; at = strchr(at + 1, '/')) {
        enum name_kind kind = name_kind_of(at + 1, strchr(at + 1, '/') != NULL);
        found = kind > found ? kind : found;
    }
    return found;
}

#endif
