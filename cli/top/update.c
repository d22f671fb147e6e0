/* SPDX-License-Identifier: Apache-2.0 */
/* update.c – see news.h. */
#include "cli/top/update.h"

#include "base/mem.h"

void top_wish_fini(struct top_wish *wish)
{
    mem_free(wish->steer.sweep);
    mem_free(wish->sweep);
    mem_free(wish->filter);
    mem_free(wish->order);
    mem_free(wish->token);
    *wish = (struct top_wish){ .trial = NO_TRIAL };
}

void top_news_fini(struct top_news *news)
{
    json_decref(news->sweeps);
    json_decref(news->agents);
    json_decref(news->page);
    json_decref(news->failures);
    json_decref(news->trial);
    json_decref(news->points);
    json_decref(news->log);
    course_fini(&news->course);
    mem_free(news->sweep);
    mem_free(news->said);
    *news = (struct top_news){ .lost = false };
}
