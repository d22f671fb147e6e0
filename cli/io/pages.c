/* SPDX-License-Identifier: Apache-2.0 */
/* pages.c – see pages.h.
 * Owns the size of a page. Knows the arguments of the searches. Does not know what rows
 * hold. */
#include "cli/io/pages.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "cli/io/io.h"
#include "cli/io/listing.h"
#include "cli/io/output.h"

/* Rows asked for at once: a few MB of JSON. */
#define PAGE_ROWS 1000
/* … and first, where people wait for them. */
#define PAGE_ROWS_FIRST 200

enum err_code pages_init(struct pages *pages,
                         const struct opts *opts,
                         const char *also,
                         struct err *err)
{
    uint32_t limit = 0;
    const char *filter = opts->values[OPT_FILTER];
    const char *order = opts->values[OPT_ORDER_BY];
    struct opt_reader r = { .opts = opts, .err = err };
    opt_u32(&r, OPT_LIMIT, 1, &limit);
    if (r.code != ERR_OK) {
        return r.code;
    }
    bool both = filter != NULL && filter[0] != '\0' && also != NULL;
    pages->left = limit != 0 ? limit : UINT64_MAX;
    pages->token = mem_strdup(opts->values[OPT_PAGE]);
    const char *format = opts->values[OPT_OUTPUT];
    pages->for_people =
        pages->token == NULL && (format == NULL || strcmp(format, "table") == 0);
    pages->args = json_object();
    /* Ours behind the user's, so that columns in messages are right. */
    AUTO_FREE char *joined = both ? mem_printf("%s AND %s", filter, also) : NULL;
    const char *text = both ? joined : also != NULL ? also : filter;
    json_put_optional(pages->args, "filter", text);
    json_put_optional(pages->args, "order_by", order);
    return ERR_OK;
}

void pages_fini(struct pages *pages)
{
    json_decref(pages->args);
    mem_free(pages->token);
    *pages = (struct pages){ .look = NULL };
}

static enum err_code read_page(struct pages *pages, json_t **rows_out, struct err *err)
{
    AUTO_JSON json_t *answer = NULL;
    const char *token = NULL;
    if (pages->over || pages->left == 0) {
        *rows_out = json_array();
        return ERR_OK;
    }
    uint64_t page = pages->for_people && !pages->begun ? PAGE_ROWS_FIRST : PAGE_ROWS;
    bool skips = pages->shared != NULL && pages->read < pages->shared->start;
    uint64_t wanted = skips ? pages->shared->start - pages->read : pages->left;
    uint64_t rows = MIN_OF(wanted, page);
    pages->begun = true;
    json_put_i64(pages->args, "max_results", (int64_t)rows);
    json_put_optional(pages->args, "page_token", pages->token);
    enum err_code code =
        pages->verb != NULL
            ? look_query(pages->look, pages->verb, pages->args, &answer, err)
            : look_track(pages->look, pages->endpoint, pages->args, &answer, err);
    if (code == ERR_OK) {
        code = json_opt_str(answer, "next_page_token", "", &token, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    json_t *found = json_object_get(answer, pages->member);
    pages->read += json_array_size(found);
    if (skips) {
        pages->hidden += json_array_size(found);
        json_array_clear(found);
    }
    pages->hidden += pages->hides_internal ? internal_rows_hide(found, NULL) : 0;
    uint64_t len = json_array_size(found);
    mem_free(pages->token);
    pages->token = mem_strdup(token);
    pages->over = token == NULL;
    pages->left -= MIN_OF(len, pages->left);
    *rows_out = found != NULL ? json_incref(found) : json_array();
    return ERR_OK;
}

enum err_code pages_next(struct pages *pages, json_t **rows_out, struct err *err)
{
    for (;;) {
        AUTO_JSON json_t *rows = NULL;
        size_t hidden = pages->hidden;
        enum err_code code = read_page(pages, &rows, err);
        if (code != ERR_OK) {
            return code;
        }
        if (json_array_size(rows) > 0 || pages->hidden == hidden) {
            *rows_out = json_incref(rows);
            return ERR_OK;
        }
    }
}

static void say_more(const struct pages *pages)
{
    if (pages->over || pages->token == NULL) {
        return;
    }
    if (pages->shared != NULL) {
        pages->shared->next = pages->read;
    } else if (pages->for_people) {
        output_say(
            "more rows are available: increase -n, or page through them with -o json");
    } else {
        output_say(PAGE_ADVICE "%s", pages->token);
    }
}

bool pages_more(const struct pages *pages)
{
    if (pages->over || pages->left == 0) {
        say_more(pages);
        return false;
    }
    return true;
}

enum err_code pages_all(struct pages *pages, json_t **rows_out, struct err *err)
{
    AUTO_JSON json_t *all = json_array();
    for (;;) {
        AUTO_JSON json_t *rows = NULL;
        enum err_code code = pages_next(pages, &rows, err);
        if (code != ERR_OK) {
            return code;
        }
        if (json_array_size(rows) == 0) {
            say_more(pages);
            *rows_out = json_incref(all);
            return ERR_OK;
        }
        IGNORE_ERR(json_array_extend(all, rows), "fails only without memory");
    }
}
