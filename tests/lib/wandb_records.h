/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_records.h – writes W&B's records and files for tests, without the reader's
 * code. */
#ifndef TESTS_LIB_WANDB_RECORDS_H
#define TESTS_LIB_WANDB_RECORDS_H

#include "base/strbuf.h"

/* Appends a length-delimited protobuf field. */
void wandb_put_bytes(struct strbuf *out, unsigned field, struct str bytes);
/* Appends an integer field. */
void wandb_put_number(struct strbuf *out, unsigned field, uint64_t number);
/* Appends a record to a run file, which is given its signature if it is empty. Without
 * `blocks`, the file is that of the hook. */
void wandb_put_record(struct strbuf *file, struct str record, bool blocks);

#endif
