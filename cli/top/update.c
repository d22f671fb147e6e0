/* SPDX-License-Identifier: Apache-2.0 */
/* update.c – releases requests and updates. */
#include "cli/top/internal.h"

void top_request_fini(struct top_request *request)
{
    mem_free(request->action.sweep);
    mem_free(request->sweep);
    mem_free(request->filter);
    mem_free(request->order);
    mem_free(request->token);
    *request = (struct top_request){ .trial = NO_TRIAL };
}

void top_update_fini(struct top_update *update)
{
    json_decref(update->sweeps);
    json_decref(update->agents);
    json_decref(update->page);
    json_decref(update->failures);
    json_decref(update->trial);
    json_decref(update->points);
    json_decref(update->log);
    trend_fini(&update->trend);
    mem_free(update->sweep);
    mem_free(update->message);
    *update = (struct top_update){ .disconnected = false };
}
