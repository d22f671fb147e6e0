/* SPDX-License-Identifier: Apache-2.0 */
/* where_options.c – reads the options and variables that select a home or coordinator.
 */
#include "cli/io/io.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/shell_word.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "client/connection/connection.h"
#include "coordinator/peers/peers.h"

/* The option, else the variable unless it is empty, else NULL. */
static const char *choose(const struct opts *opts, enum opt_id id, const char *variable)
{
    if (opts->values[id] != NULL) {
        return opts->values[id];
    }
    const char *text = environ_or(variable, NULL);
    return text != NULL && text[0] != '\0' ? text : NULL;
}

enum err_code where_refuse_url(const struct opts *opts, struct err *err)
{
    struct str home = str_from(choose(opts, OPT_HOME, "WINNOW_HOME"));
    /* Earlier releases made a directory of such a name, which must still open. */
    if (!str_contains(home, "://") || fsx_exists(home.ptr)) {
        return ERR_OK;
    }
    return err_set(err, ERR_USAGE,
                   "the home must be a directory, not a URL. To copy results to "
                   "PostgreSQL, use winnow export --to URL; to read MLflow's database, "
                   "winnow import --mlflow URL");
}

void where_resolve_home(const struct opts *opts, struct where *out)
{
    const char *home = choose(opts, OPT_HOME, "WINNOW_HOME");
    *out = (struct where){ .home = home != NULL ? home : default_home(),
                           .warn = output_say };
}

/* Without a home here, use the coordinator that is shared in this directory. */
static void resolve_shared(struct where *out)
{
    static struct access shared; /* found once; borrowed like the command line */
    AUTO_FREE char *db = fsx_path_join(out->home, "store.db");
    AUTO_FREE char *old = default_home_old(out->home);
    if (!fsx_exists(db) && old == nullptr
        && (shared.endpoint != NULL || access_find(&shared))) {
        out->connect = shared.endpoint;
        out->key = shared.key_path;
    }
}

/* Another account's home is reached through its coordinator. */
static void resolve_foreign(struct where *out)
{
    static char endpoint[PATH_BYTES_MAX]; /* borrowed like the command line */
    struct stat home;
    AUTO_FREE char *db = fsx_path_join(out->home, "store.db");
    if (access(db, R_OK) == 0 || errno != EACCES || stat(out->home, &home) != 0
        || home.st_uid == geteuid()) {
        return;
    }
    int len = snprintf(endpoint, sizeof endpoint, CONTROL_USERS_SCHEME "%s", out->home);
    if (len > 0 && (size_t)len < sizeof endpoint) {
        out->connect = endpoint;
    }
}

void where_resolve(const struct opts *opts, struct where *out)
{
    where_resolve_home(opts, out);
    out->connect = choose(opts, OPT_CONNECT, "WINNOW_CONNECT");
    out->key = choose(opts, OPT_KEY, "WINNOW_KEY");
    if (out->connect == NULL && choose(opts, OPT_HOME, "WINNOW_HOME") == NULL) {
        resolve_shared(out);
    }
    if (out->connect == NULL) {
        resolve_foreign(out);
    }
}

static void
add_option(enum opt_id id, const char *value, const char *usual, struct strbuf *out)
{
    if (value != NULL && (usual == NULL || strcmp(value, usual) != 0)) {
        strbuf_addf(out, " %s ", opt_name(id));
        shell_word_add(value, " ", out);
    }
}

void where_add_options(const struct where *where, struct strbuf *out)
{
    static const struct opts none = { .args_len = 0 };
    struct where usual;
    where_resolve(&none, &usual);
    if (where->connect != NULL
        && !str_starts(str_from(where->connect), STR_LIT(CONTROL_USERS_SCHEME))) {
        add_option(OPT_CONNECT, where->connect, usual.connect, out);
        add_option(OPT_KEY, where->key, usual.key, out);
    } else {
        add_option(OPT_HOME, where->home, usual.home, out);
    }
}

enum err_code where_ask_running(const struct opts *opts,
                                const char *verb,
                                const json_t *args,
                                const char *without,
                                json_t **out,
                                struct err *err)
{
    struct where where;
    where_resolve(opts, &where);
    enum err_code code = where_call(&where, verb, args, out, err);
    return code == ERR_CLOSED && where.connect == NULL
               ? err_set(err, code, "no coordinator is running in the home '%s', so %s",
                         where.home, without)
               : code;
}

enum err_code where_cache(const struct opts *opts,
                          char **dir_out,
                          uint64_t *bytes_max,
                          struct err *err)
{
    const char *dir = opts->values[OPT_CACHE];
    struct opt_reader r = { .opts = opts, .err = err };
    opt_size_bytes(&r, OPT_CACHE_SIZE, bytes_max);
    *dir_out = NULL;
    if (r.code != ERR_OK || dir == NULL) {
        return r.code;
    }
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    return code == ERR_OK ? fsx_real_path(dir, dir_out, err) : code;
}
