/* SPDX-License-Identifier: Apache-2.0 */
/* monitoring.h – makes a model's monitoring experiment, if it has one, follow the model
 * in the same transaction. */
#ifndef STORE_TRACK_MONITORING_H
#define STORE_TRACK_MONITORING_H

struct track;

/* Marks it as deleted, and frees its name. */
void monitoring_delete(struct track *t, const char *model);
/* The names must differ. */
void monitoring_rename(struct track *t, const char *model, const char *new_model);

#endif
