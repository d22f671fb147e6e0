/* SPDX-License-Identifier: Apache-2.0 */
/* profile.h – the selected profile of ~/.aws/config and ~/.aws/credentials. Blocking;
 * any thread. */
#ifndef STORE_S3_PROFILE_H
#define STORE_S3_PROFILE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"

/* Sections are objects of strings, or NULL if the file has no such section. */
struct aws_profile {
    const char *name; /* borrowed from the environment */
    json_t *credentials;
    json_t *config;
    json_t *services; /* the section of the config file that the profile refers to */
};

/* Missing files are no error. ERR_DENIED: a file has wrong syntax, or a profile or
 * section that was asked for does not exist. */
enum err_code aws_profile_read(struct aws_profile *out, struct err *err) MUST_USE;
void aws_profile_fini(struct aws_profile *profile);
#define AUTO_AWS_PROFILE CLEANUP(aws_profile_fini)

/* These return NULL for what is missing or empty. */
const char *aws_section_get(const json_t *section, const char *key);
/* The credentials file overrides the config file. */
const char *aws_profile_get(const struct aws_profile *profile, const char *key);
/* The environment variable overrides the profile. */
const char *
aws_setting(const struct aws_profile *profile, const char *variable, const char *key);

#endif
