/* SPDX-License-Identifier: Apache-2.0 */
/* project_tags.h – the tags that record changes in the directory where trials run. */
#ifndef CORE_PROJECT_TAGS_H
#define CORE_PROJECT_TAGS_H

/* Set once a sweep has continued with files that differ from its package. */
#define TAG_PROJECT_CHANGED "winnow.project.changed"
/* When its code last changed, in Unix milliseconds. Trials that started earlier ran
 * another program, so the engine disregards their failures. */
#define TAG_PROJECT_CHANGED_AT "winnow.project.changed_at"

#endif
