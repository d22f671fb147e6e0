/* SPDX-License-Identifier: Apache-2.0 */
/* report.h – converts between core/report.h and the Report message. */
#ifndef PROTO_WIRE_REPORT_H
#define PROTO_WIRE_REPORT_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "core/report.h"
#include "proto/codec.h"
#include "proto/wire/memory.h"

/* Its frame, for the caller (mem_free, or transport_send which takes it). ERR_TOOBIG:
 * it does not fit. */
enum err_code wire_pack_report(const struct report *report,
                               uint8_t **data_out,
                               size_t *len_out,
                               struct err *err) MUST_USE;

/* What it points to belongs to `from` (whose names may be exchanged) or memory and
 * lives until the next message is read. An agent has taken its entries already and
 * would only say them again: names and values that cannot be stored are cut, and a note
 * that cannot leaves a tag that says so. ERR_INVALID: anything else that cannot be. */
enum err_code wire_read_report(struct wire_memory *memory,
                               const Winnow__Report *from,
                               struct report *out,
                               struct err *err) MUST_USE;

#endif
