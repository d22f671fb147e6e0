/* SPDX-License-Identifier: Apache-2.0 */
/* pages.c – the addresses at which a coordinator serves HTTP. */
#include "coordinator/coordinator_internal.h"

static enum err_code
open_page(struct coordinator *c, struct http_thread_config *config, struct err *err)
{
    struct http_thread *page = NULL;
    config->coordinator = c;
    config->home = c->home;
    enum err_code code = c->http_ops->create(config, &page, err);
    if (code == ERR_OK) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&c->pages, page);
    }
    return code;
}

enum err_code coordinator_open_page(struct coordinator *c,
                                    const struct coordinator_config *config,
                                    struct err *err)
{
    struct http_thread_config http = { .listen = config->http,
                                       .token = config->http_token,
                                       .prefix = config->http_prefix,
                                       .tls = config->http_tls,
                                       .quota_bytes = config->artifact_quota_bytes };
    if (config->http_proxy != NULL) {
        http.proxy = *config->http_proxy;
    }
    enum err_code code = open_page(c, &http, err);
    if (code == ERR_EXISTS && config->http_optional) {
        COORDINATOR_LOG(c, LOG_LEVEL_WARN, "no_http", "port_taken=%s", config->http);
        return ERR_OK;
    }
    return code;
}

/* `address` NULL: any. */
static const char *find_page(const struct coordinator *c, const char *address)
{
    bool is_any =
        address == NULL || strcmp(address, c->http_ops->any_port_address) == 0;
    for (size_t i = 0; i < c->pages.len; i++) {
        const char *served = c->http_ops->address(c->pages.ptr[i]);
        if (is_any || strcmp(served, address) == 0) {
            return served;
        }
    }
    return NULL;
}

enum err_code coordinator_add_page(struct coordinator *c,
                                   const char *address,
                                   uint64_t quota_bytes,
                                   const char **address_out,
                                   struct err *err)
{
    *address_out = find_page(c, address);
    /* The user has decided whether their own coordinator has a page. */
    if (*address_out != NULL || (address == NULL && !c->holds.is_on_demand)) {
        return ERR_OK;
    }
    if (c->pages.len == COORDINATOR_PAGES_MAX) {
        return err_set(err, ERR_TOOBIG,
                       "the web page is served at %d addresses already",
                       COORDINATOR_PAGES_MAX);
    }
    struct http_thread_config http = { .listen = text_or(address,
                                                         c->http_ops->default_address),
                                       .quota_bytes = quota_bytes };
    enum err_code code = open_page(c, &http, err);
    if (code == ERR_EXISTS && address == NULL) {
        http.listen = c->http_ops->any_port_address;
        code = open_page(c, &http, err);
    }
    if (code == ERR_OK) {
        struct http_thread *page = c->pages.ptr[c->pages.len - 1];
        c->http_ops->run(page);
        *address_out = c->http_ops->address(page);
    }
    return code;
}

bool coordinator_stop_pages(struct coordinator *c)
{
    bool stopped = true;
    for (size_t i = 0; i < c->pages.len; i++) {
        if (c->http_ops->release_pages(c->pages.ptr[i])) {
            c->http_ops->stop(c->pages.ptr[i]); /* its requests are still written */
        } else {
            stopped = false;
        }
    }
    return stopped;
}

const char *coordinator_http_address(const struct coordinator *c)
{
    return c->pages.len > 0 ? c->http_ops->address(c->pages.ptr[0]) : NULL;
}
