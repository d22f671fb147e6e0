/* SPDX-License-Identifier: Apache-2.0 */
/* spec_locate.h – maps positions in a generated sweep file back to the user's file. */
#ifndef CORE_SPEC_SPEC_LOCATE_H
#define CORE_SPEC_SPEC_LOCATE_H

#include "base/yaml.h"

struct spec_origin {
    const char *text, *source;            /* of the user's file */
    const struct yaml_node *own, *shared; /* maps that the keys came from; `own` wins */
    const struct yaml_node *whole;        /* the position of messages about no key */
    const char *prefix;                   /* of the message */
};

/* Takes "SOURCE:LINE:COLUMN: ", or as much of it as there is, from the message. */
const char *
spec_take_position(const char *message, const char *source, struct yaml_node *place);

/* Rewrites a message about `text`, which was parsed under the name `source`. */
void spec_locate(const struct spec_origin *origin,
                 const char *text,
                 const char *source,
                 struct err *fault);

#endif
