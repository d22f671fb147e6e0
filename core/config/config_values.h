/* SPDX-License-Identifier: Apache-2.0 */
/* config_values.h – compares the config files that the trials of sweeps receive. */
#ifndef CORE_CONFIG_CONFIG_VALUES_H
#define CORE_CONFIG_CONFIG_VALUES_H

#include "base/strbuf.h"
#include "core/spec/sweep_spec.h"

/* Appends the values of `base` with the sweep's fixed values applied, in a form that
 * does not depend on comments, layout or the values of searched keys. False if the
 * sweep does not fit the file. */
bool config_values_print(const struct sweep_spec *spec,
                         struct str base,
                         struct strbuf *out) MUST_USE;

#endif
