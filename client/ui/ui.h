/* SPDX-License-Identifier: Apache-2.0 */
/* ui.h – serves the web page of a home, a coordinator or another tool's store. */
#ifndef CLIENT_UI_UI_H
#define CLIENT_UI_UI_H

#include "base/base.h"
#include "base/sys/cache.h"
#include "client/connection/where.h"

/* ---- server.c: the coordinator's HTTP server, with a client as its backend. */

/* Not the coordinator's port, which must stay free for MLflow clients. */
#define UI_DEFAULT_ADDRESS "127.0.0.1:5050"

/* Its strings are borrowed until ui_stop. */
struct ui_config {
    struct where where;
    const char *listen; /* NULL: the default address, or a free port if that is taken */
    const char *token, *prefix; /* as in struct http_thread_config */
    bool is_imported; /* the home is from ui_import, so changes would be lost */
    /* Adds `waiting` to the sweeps of `ls`. Calls do not overlap. NULL: there is a
     * coordinator to ask. */
    void (*add_wait_reasons)(void *ctx, json_t *sweeps);
    void *ctx;
};

struct ui;

/* Serves on threads of its own. A home that does not exist yet appears empty. */
enum err_code
ui_start(const struct ui_config *config, struct ui **out, struct err *err);
/* "HOST:PORT"; borrowed. */
const char *ui_address(const struct ui *ui);
/* Checks for new events, if a client listens for them. Call it regularly. */
void ui_poll(struct ui *ui);
void ui_stop(struct ui *ui);

/* ---- import.c */

/* Makes `entry->dir` a home with the runs of the store at `path` and links to
 * their artifacts.
 * Call cache_close afterwards, also after an error. */
enum err_code
ui_import(const char *path, warn_fn *warn, struct cache_entry *entry, struct err *err);

#endif
