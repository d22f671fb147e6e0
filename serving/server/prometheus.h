/* SPDX-License-Identifier: Apache-2.0 */
/* prometheus.h – the /metrics page of a served model. */
#ifndef SERVING_SERVER_PROMETHEUS_H
#define SERVING_SERVER_PROMETHEUS_H

#include "base/strbuf.h"

struct front;
struct keeper;

void prometheus_add(const struct keeper *keeper,
                    const struct front *front,
                    struct strbuf *out);

#endif
