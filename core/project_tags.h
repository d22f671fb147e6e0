/* SPDX-License-Identifier: Apache-2.0 */
/* project_tags.h – the tags that record changes in the directory where trials run. */
#ifndef CORE_PROJECT_TAGS_H
#define CORE_PROJECT_TAGS_H

/* Set once a sweep has continued with files that differ from its package. In a frozen
 * sweep, it gives the newest package to all pending repeats. */
#define TAG_PROJECT_CHANGED "winnow.project.changed"
/* When its code last changed, in Unix milliseconds. Trials that started earlier ran
 * another program, so the engine disregards their failures. */
#define TAG_PROJECT_CHANGED_AT "winnow.project.changed_at"
/* Set once a package of the sweep has private files, which other users must not get. */
#define TAG_PROJECT_PRIVATE "winnow.project.private"

/* Of a trial: a digest of the code and config files that its last attempt began with.
 */
#define TAG_CODE_VERSION "winnow.code.version"
/* Of a trial that continued with edited code: the digest that it began with. */
#define TAG_CODE_RESUMED_FROM "winnow.code.resumed_from"
/* Of a trial: a digest of the libraries that its last attempt imported. They are stored
 * like the files of a version: this prefix and a name, with a version in place of the
 * hash. An editable library has the absolute paths and hashes of its files instead. */
#define TAG_CODE_LIBRARIES  "winnow.code.libraries"
#define CODE_LIBRARY_PREFIX "library:"
/* Followed by "DIGEST.PART": a JSON object with the hashes of that version's files, by
 * path. Agents send it once per sweep, and the store keeps it apart from the tags. */
#define TAG_CODE_FILES  "winnow.code.files."
#define CODE_DIGEST_LEN 12
/* Replaces the hash of a file that has turned out to be written by trials. */
#define CODE_HASH_OUTPUT "output"
/* The kind of the warning that results come from several versions. */
#define WARNING_CODE_CHANGE "code_change"
/* Of a trial: uv or its like, if that installed the environment from a package. */
#define TAG_ENV_INSTALLED_BY "winnow.env.installed_by"
/* Among the changed keys of a revision: it has another package. */
#define CHANGED_PROJECT_FILES "project (its files)"

#endif
