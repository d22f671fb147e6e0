/* SPDX-License-Identifier: Apache-2.0 */
/* spec_experiment.h – the MLflow experiment that a sweep file names. */
#ifndef CORE_SPEC_SPEC_EXPERIMENT_H
#define CORE_SPEC_SPEC_EXPERIMENT_H

#include "base/compiler.h"

/* sweep_spec.experiment of a file, without checking the rest of it. Owned; NULL for the
 * default experiment, and if the text is not YAML. */
char *spec_experiment_of(const char *text) MUST_USE;

#endif
