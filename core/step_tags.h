/* SPDX-License-Identifier: Apache-2.0 */
/* step_tags.h – the tags that make a sweep a step of a workflow. */
#ifndef CORE_STEP_TAGS_H
#define CORE_STEP_TAGS_H

/* The step's name, and the prefix of the other tags. */
#define TAG_STEP "winnow.step"
/* The hash of everything that determines the step's result. */
#define TAG_STEP_KEY "winnow.step.key"
/* Set if the step has `cache: false`, so that its key does not identify its result. */
#define TAG_STEP_UNCACHED "winnow.step.uncached"
/* JSON: the hashes that make up the key. */
#define TAG_STEP_PARTS "winnow.step.parts"
/* The id of a finished sweep with the same key that must not be reused. */
#define TAG_STEP_REPLACES "winnow.step.replaces"
/* The id of the run under which a new sweep is nested. */
#define TAG_STEP_PARENT "mlflow.parentRunId"

#endif
