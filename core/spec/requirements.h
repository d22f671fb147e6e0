/* SPDX-License-Identifier: Apache-2.0 */
/* requirements.h – lines of a pip requirements file, as far as they name files: an
 * environment must be made anew when one of these changes. */
#ifndef CORE_SPEC_REQUIREMENTS_H
#define CORE_SPEC_REQUIREMENTS_H

#include "base/str.h"
#include "base/strbuf.h"

enum requirement_kind {
    REQUIREMENT_OTHER,      /* a package, a URL, or an option for pip */
    REQUIREMENT_FILE,       /* -r FILE */
    REQUIREMENT_CONSTRAINT, /* -c FILE */
    REQUIREMENT_LINKS,      /* --find-links FOLDER or URL */
    REQUIREMENT_LOCAL       /* a wheel, an archive or a source folder */
};

struct requirement {
    enum requirement_kind kind;
    struct str path; /* of all but OTHER */
    struct str rest; /* LOCAL: what follows the path, as "[extra] ; marker" */
    bool is_editable;
};

/* Reads a line without comment and line's end. The views are into it. */
struct requirement requirement_read(struct str line);

/* Takes the next line that says something from *text into `line`: continued lines
 * joined, comments and blanks cut off. False at the end. */
bool requirement_next(struct str *text, struct strbuf *line);

/* "scheme://…" */
bool requirement_is_url(struct str text);

#endif
