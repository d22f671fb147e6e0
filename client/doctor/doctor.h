/* SPDX-License-Identifier: Apache-2.0 */
/* doctor.h – checks whether this machine and a home can run sweeps. Repairs nothing. */
#ifndef CLIENT_DOCTOR_DOCTOR_H
#define CLIENT_DOCTOR_DOCTOR_H

#include "base/json.h"

/* Appends a row {check, status, detail} for each check; status is "ok", "warn" or
 * "fail". Returns false if a check failed. */
bool doctor_check(const char *home, json_t *checks);

#endif
