/* SPDX-License-Identifier: Apache-2.0 */
/* place.c – finds, compares and describes where the trials of launches run. */
#include "client/launch/launch.h"

#include <sys/utsname.h>

#include "base/ascii.h"
#include "base/json_reader.h"
#include "base/shell_word.h"
#include "client/connection/where.h"
#include "client/reports/live_warnings.h"
#include "coordinator/coordinator.h"
#include "core/spec/pool_spec.h"
#include "store/shared_home.h"

bool launch_read_for(const char *home, const json_t *sweep, struct launch *out)
{
    AUTO_LAUNCH struct launch own;
    if (launch_read_sweep(home, json_text(sweep, "id"), &own)
        && launch_read(home, own.sweep_id, out)) {
        return true;
    }
    AUTO_JSON json_t *ids = launch_ids(home);
    *out = (struct launch){ .json = NULL };
    for (size_t i = 0; i < json_array_size(ids); i++) {
        if (launch_read(home, json_string_value(json_array_get(ids, i)), out)
            && !detached_command_has_ended(home, out)
            && detached_command_owns(home, out, sweep)) {
            return true;
        }
        launch_fini(out);
    }
    return false;
}

bool launch_is_held(const char *home, const char *id)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *holder = NULL;
    enum err_code code = where_ask(&where, "guest", "holder", id, &holder, NULL);
    return code == ERR_OK       ? json_flag(holder, "present")
           : code == ERR_CLOSED ? home_is_shared(home) && home_is_held(home)
                                : code != ERR_NOTFOUND;
}

const char *place_keep(struct launch *launch, const char *key, char *owned)
{
    AUTO_FREE char *text = owned;
    launch->json = launch->json != NULL ? launch->json : json_object();
    json_put_optional(launch->json, key, text);
    return text != NULL ? json_str(launch->json, key) : NULL;
}

char *place_pool_of_file(const struct sweep_spec *spec)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    if (spec == NULL || spec->pools_len == 0) {
        return NULL;
    }
    pool_spec_print(spec->pools[0], &text);
    return strbuf_take(&text);
}

void place_read(const char *home, const char *ref, struct launch *out)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *sweep = NULL;
    *out = (struct launch){ .json = NULL };
    if (ref == NULL || where_ask(&where, "show", "ref", ref, &sweep, NULL) != ERR_OK) {
        return;
    }
    const char *id = text_or(json_str(sweep, "matrix_id"), json_text(sweep, "id"));
    /* Earlier releases stored some places only with the state of their jobs. */
    bool is_known = (launch_read_sweep(home, id, out) || launch_read(home, id, out)
                     || launch_read_for(home, sweep, out))
                    && !out->is_submitted;
    if (is_known && (out->first_pool != NULL || strcmp(out->sweep_id, id) == 0)) {
        return;
    }
    /* A submitted sweep's pools are its file's or the coordinator's, and may change. */
    AUTO_SWEEP_SPEC struct sweep_spec *spec = stored_sweep_spec(sweep);
    char *own = place_pool_of_file(spec);
    char *pool = own != NULL || is_known ? own : coordinator_first_pool(home);
    out->is_submitted = own == NULL && pool != NULL;
    out->first_pool = place_keep(out, "first_pool", pool);
    out->job_pool = NULL;
    if (out->first_pool != NULL) {
        out->listen = place_keep(out, "listen", launch_read_listen(home));
    }
}

char *place_this_machine(void)
{
    struct utsname system = { .nodename = "" };
    IGNORE_ERR(uname(&system), "fails only for a bad pointer");
    return mem_strdup(system.nodename);
}

json_t *place_limits(const struct launch *launch)
{
    return launch->machine != NULL ? json_object_get(launch->limits, launch->machine)
                                   : NULL;
}

static bool is_same_text(const char *a, const char *b)
{
    return strcmp(text_or(a, ""), text_or(b, "")) == 0;
}

bool place_is_same(const struct launch *a, const struct launch *b)
{
    if (a->is_submitted != b->is_submitted || !is_same_text(a->pool, b->pool)
        || !is_same_text(a->first_pool, b->first_pool)) {
        return false;
    }
    /* Earlier releases recorded no machine. */
    return a->first_pool != NULL
           || ((a->machine == NULL || b->machine == NULL
                || strcmp(a->machine, b->machine) == 0)
               && (place_limits(a) == place_limits(b)
                   || json_equal(place_limits(a), place_limits(b))));
}

/* Without the `before` lines, which may be long or secret. */
static void describe_pool(const char *text, struct strbuf *out)
{
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    if (pool_spec_parse(text, "pool", &pool, NULL) != ERR_OK) {
        strbuf_adds(out, "a pool");
        return;
    }
    strbuf_addf(out, "pool %s (max_jobs %u", pool->name, pool->max_jobs);
    for (size_t i = 0; i < pool->options_len; i++) {
        strbuf_adds(out, ", ");
        for (const char *at = pool->options[i].name; *at != '\0'; at++) {
            strbuf_addc(out, ascii_lower(*at));
        }
        strbuf_addf(out, " %s", pool->options[i].value);
    }
    if (pool->time_ms > 0) {
        char time[NUM_TEXT_SIZE];
        num_format_duration_ms(pool->time_ms, time);
        strbuf_addf(out, ", time %s", time);
    }
    for (size_t i = 0; i < pool->args_len; i++) {
        strbuf_adds(out, i == 0 ? ", " : " ");
        shell_word_add(pool->args[i], " ", out);
    }
    strbuf_addc(out, ')');
}

char *place_describe(const struct launch *launch)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(YAML_BYTES_MAX);
    const char *option = NULL;
    json_t *value = NULL;
    if (launch->first_pool != NULL) {
        describe_pool(launch->first_pool, &text);
        strbuf_adds(&text, launch->is_submitted ? " of winnow coordinator" : "");
    } else if (launch->is_submitted) {
        strbuf_adds(&text, "the agents and pools of winnow coordinator");
    } else {
        strbuf_addf(&text, "machine %s", text_or(launch->machine, "of its command"));
        json_object_foreach(place_limits(launch), option, value)
        {
            strbuf_addf(&text, " %s%c%s", option, option[0] == '-' ? ' ' : '=',
                        json_string_value(value));
        }
    }
    return strbuf_take(&text);
}

void place_put(const char *home, json_t *sweep)
{
    AUTO_LAUNCH struct launch launch = { .json = NULL };
    if (json_str(sweep, "id") != NULL
        && launch_read_sweep(home, json_text(sweep, "id"), &launch)) {
        AUTO_FREE char *text = place_describe(&launch);
        json_put_str(sweep, "place", text);
    }
}
