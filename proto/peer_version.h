/* SPDX-License-Identifier: Apache-2.0 */
/* peer_version.h – the check by which commands and agents refuse an old coordinator. */
#ifndef PROTO_PEER_VERSION_H
#define PROTO_PEER_VERSION_H

#include "base/json.h"

/* `version` is the response to the request of that name. ERR_VERSION has the steps. */
enum err_code coordinator_check_version(const json_t *version, struct err *err);

#endif
