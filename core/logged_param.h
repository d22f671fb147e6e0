/* SPDX-License-Identifier: Apache-2.0 */
/* logged_param.h – how agents report a value that a program logs for a searched
 * parameter.
 */
#ifndef CORE_LOGGED_PARAM_H
#define CORE_LOGGED_PARAM_H

/* A run's parameter cannot change, so the value goes into a tag with this prefix and
 * the parameter's name. */
#define LOGGED_PARAM_TAG "winnow.logged."

#endif
