/* SPDX-License-Identifier: Apache-2.0 */
/* path_form.h – paths with places, as "sweeps/{ref}/trials". Pure. */
#ifndef CORE_TRACKING_PATH_FORM_H
#define CORE_TRACKING_PATH_FORM_H

#include "base/json.h"
#include "base/str.h"

/* Whether the path is of this form. With `args`, what stands in each place is put there
 * under its name, as text. */
bool path_form_fits(const char *form, struct str path, json_t *args);

/* The next place's name, without its braces; false: no more. */
bool path_form_next(struct str *rest, struct str *name_out);

#endif
