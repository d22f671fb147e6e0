/* SPDX-License-Identifier: Apache-2.0 */
/* private_name.h – names the private experiment that each caller has in a home with
 * users. Only that caller can create it, and it starts hidden from `everybody`. */
#ifndef CORE_ACCESS_PRIVATE_NAME_H
#define CORE_ACCESS_PRIVATE_NAME_H

/* Followed by the caller's name. */
#define PRIVATE_EXPERIMENT_PREFIX "winnow-private/"

#endif
