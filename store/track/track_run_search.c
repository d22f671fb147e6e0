/* SPDX-License-Identifier: Apache-2.0 */
/* track_run_search.c – runs/search: the search of search.c for clients of MLflow.
 * Knows the names of the request's fields. Does not know how runs are found. */
#include "store/track/track.h"

#include "base/json_reader.h"
#include "base/num.h"
#include "store/track/search.h"

static enum search_view view_of(const json_t *request)
{
    /* MLflow's ViewType: 1 active, 2 deleted, 3 all. */
    json_int_t view = json_int(request, "run_view_type");
    return view == 3 ? SEARCH_ALL : view == 2 ? SEARCH_DELETED : SEARCH_ACTIVE;
}

/* What is no number is no experiment here. */
static void read_experiments(const json_t *request, struct search *search)
{
    const json_t *ids = json_object_get(request, "experiment_ids");
    for (size_t i = 0; i < json_array_size(ids); i++) {
        int64_t id = 0;
        const char *text = json_string_value(json_array_get(ids, i));
        if (num_parse_i64(str_from(text), &id) == ERR_OK) {
            search_add_experiment(search, id);
        }
    }
}

static void search_runs(struct track *t)
{
    AUTO_SEARCH struct search search = { .of = FILTER_RUNS };
    AUTO_SEARCH_PAGE struct search_page page = { .token = NULL };
    struct json_reader args = json_reader(t->request, &t->db->failure);
    search_read_args(&args, &search);
    search.view = view_of(t->request);
    read_experiments(t->request, &search);
    if (search.experiments.len > 0) {
        search_run(t->db, &search, &page);
    }
    if (page.runs.len == 0) {
        return;
    }
    strbuf_adds(t->out, "{\"runs\": [");
    for (size_t i = 0; i < page.runs.len; i++) {
        strbuf_adds(t->out, i > 0 ? ", " : "");
        render_run(t->db, page.runs.ptr[i], false, t->out);
    }
    strbuf_addc(t->out, ']');
    if (page.token != NULL) {
        render_member(t->out, "next_page_token", page.token);
    }
    strbuf_addc(t->out, '}');
}

track_fn track_run_search_fn(enum endpoint_id id)
{
    return id == EP_RUN_SEARCH ? search_runs : NULL;
}
