/* SPDX-License-Identifier: Apache-2.0 */
/* prometheus.h – the /metrics page of a served model. */
#ifndef SERVING_SERVER_PROMETHEUS_H
#define SERVING_SERVER_PROMETHEUS_H

#include "base/strbuf.h"

struct dispatcher;
struct recorder;
struct served_version;
struct version_manager;

void prometheus_add(const struct version_manager *manager,
                    const struct dispatcher *dispatcher,
                    struct strbuf *out);
/* The counters of `--watch`. */
void prometheus_add_sampling(const struct recorder *recorder, struct strbuf *out);
/* The drift gauges of the active version. */
void prometheus_add_drift(const struct served_version *served,
                          const struct recorder *recorder,
                          struct strbuf *out);

#endif
