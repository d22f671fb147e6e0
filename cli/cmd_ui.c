/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_ui.c – `winnow ui`: serves the web page until it is interrupted. */
#include "cli/io/io.h"

#include <signal.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/claim.h"
#include "base/sys/command.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "cli/cli.h"
#include "cli/io/option_readers.h"
#include "cli/io/output.h"
#include "client/launch/launch.h"
#include "client/ui/ui.h"
#include "coordinator/http/http.h"

#define POLL_MS          500
#define BROWSER_START_MS 5000

struct viewer {
    struct ui_config config;
    struct cache_entry imported;
    struct wait_reasons reasons;
    char *view; /* the URL's fragment; NULL: the start page */
    struct ui *ui;
    struct end_signals signals;
    uv_timer_t timer;
    uint64_t ticks;
};

/* A sweep wins over a file or directory of the same name. */
static enum err_code
resolve_argument(struct viewer *viewer, const char *arg, struct err *err)
{
    struct where *where = &viewer->config.where;
    AUTO_JSON json_t *subject = NULL;
    enum err_code code = where_ask(where, "summary", "sweep", arg, &subject, err);
    if (code == ERR_OK) {
        viewer->view = mem_printf("#/sweeps/%s", json_text(subject, "id"));
        return ERR_OK;
    }
    if (!fsx_exists(arg)) {
        return code == ERR_NOTFOUND && strpbrk(arg, "/.") != NULL
                   ? err_set(err, code, "no sweep, file or directory '%s'", arg)
                   : code;
    }
    *where = (struct where){ .home = arg };
    if (where_check_home(where, NULL) != ERR_NOTFOUND) {
        return ERR_OK;
    }
    code = ui_import(arg, output_say, &viewer->imported, err);
    where->home = viewer->imported.dir;
    viewer->config.is_imported = true;
    return code;
}

static void add_ssh_command(const char *address, struct strbuf *out)
{
    char host[UV_MAXHOSTNAMESIZE];
    size_t size = sizeof host;
    AUTO_FREE char *user = where_user();
    strbuf_addf(out, "on your own machine, first run: ssh -N -L %s:%s %s@%s\n",
                strrchr(address, ':') + 1, address, user,
                uv_os_gethostname(host, &size) == 0 ? host : "HOST");
}

/* In the background and in its own session, so that Ctrl-C leaves the browser open. */
static void open_browser(const char *url)
{
    const char *const argv[] = { "sh", "-c", "xdg-open \"$0\" >/dev/null 2>&1 &", url,
                                 NULL };
    const struct command command = { .argv = argv,
                                     .timeout_ms = BROWSER_START_MS,
                                     .alone = true,
                                     .leaves_children = true };
    IGNORE_ERR(command_run(&command, NULL, NULL), "the address was printed");
}

static int announce(const struct viewer *viewer)
{
    const char *address = ui_address(viewer->ui);
    bool is_ssh = environ_nonempty("SSH_CONNECTION") != NULL;
    bool has_display = environ_nonempty("DISPLAY") != NULL
                       || environ_nonempty("WAYLAND_DISPLAY") != NULL;
    AUTO_FREE char *url =
        mem_printf("http://%s/%s", address, viewer->view != NULL ? viewer->view : "");
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (where_check_home(&viewer->config.where, NULL) == ERR_NOTFOUND) {
        output_say("no results in '%s' yet", viewer->config.where.home);
    }
    if (!page_is_built()) {
        output_say("this winnow was built without its web page, and serves only the "
                   "API: rebuild it without WINNOW_WEB=OFF");
    }
    strbuf_addf(&out, "serving %s (Ctrl-C to stop)\n", url);
    if (is_ssh) {
        add_ssh_command(address, &out);
    }
    int status = output_flush(&out);
    if (has_display && !is_ssh && isatty(STDOUT_FILENO)) {
        open_browser(url);
    }
    return status;
}

static void on_tick(uv_timer_t *timer)
{
    struct viewer *viewer = timer->data;
    ui_poll(viewer->ui);
    if (viewer->config.is_imported
        && ++viewer->ticks % (CLAIM_REFRESH_MS / POLL_MS) == 0) {
        cache_refresh_use(&viewer->imported);
    }
}

static void on_end(void *ctx, enum end_level)
{
    const struct viewer *viewer = ctx;
    uv_stop(viewer->timer.loop);
}

static int serve(struct viewer *viewer)
{
    uv_loop_t loop;
    int rc = uv_loop_init(&loop);
    ASSERT(rc == 0);
    end_signals_init(&viewer->signals, &loop, false, on_end, viewer);
    uv_timer_init(&loop, &viewer->timer);
    viewer->timer.data = viewer;
    uv_timer_start(&viewer->timer, on_tick, POLL_MS, POLL_MS);
    int status = announce(viewer);
    if (status == 0) {
        uv_run(&loop, UV_RUN_DEFAULT);
    }
    end_signals_close(&viewer->signals);
    uv_close((uv_handle_t *)&viewer->timer, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    ui_stop(viewer->ui);
    return status;
}

static void add_wait_reasons(void *ctx, json_t *sweeps)
{
    struct viewer *viewer = ctx;
    wait_reasons_add(&viewer->reasons, &viewer->config.where, sweeps);
}

static int cmd_ui(const struct opts *opts)
{
    struct err err = {};
    struct viewer viewer = { .config.listen = opts->values[OPT_HTTP],
                             .config.add_wait_reasons = add_wait_reasons,
                             .config.ctx = &viewer,
                             .imported.fd = -1 };
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    where_resolve(opts, &viewer.config.where);
    AUTO_FREE char *token = NULL;
    AUTO_FREE char *prefix = NULL;
    enum err_code code = http_token_read(opts, &token, &err);
    code = code == ERR_OK ? http_prefix_read(opts, &prefix, &err) : code;
    viewer.config.token = token;
    viewer.config.prefix = prefix;
    if (code == ERR_OK && opts->args_len > 0) {
        code = resolve_argument(&viewer, opts->args[0], &err);
    }
    code = code == ERR_OK ? ui_start(&viewer.config, &viewer.ui, &err) : code;
    int status = code == ERR_OK ? serve(&viewer) : output_fail(&err);
    cache_close(&viewer.imported);
    wait_reasons_fini(&viewer.reasons);
    mem_free(viewer.view);
    return status;
}

/* clang-format off */
const struct verb cli_ui = {
    .name = "ui", .fn = cmd_ui, .args = "[SWEEP | PATH]", .args_max = 1,
    .options = OPTS(TARGET_OPTIONS, OPT_HTTP, OPT_HTTP_TOKEN_FILE, OPT_HTTP_PREFIX),
    .says = { { OPT_HTTP, "address (default " UI_DEFAULT_ADDRESS ", or a free port)" } },
    .summary = "Browse sweeps and runs in a web page",
    .text = "Serves the page to your own account only. It opens a browser on a desktop, and\n"
            "prints the command that forwards the port in an SSH login. Sweeps can start and\n"
            "end meanwhile; this command runs no trials.\n\n"
            "Behind JupyterHub, Open OnDemand or another proxy, it needs --http-token-file.\n"
            "Whoever has that token acts as you.\n\n"
            "PATH is a home, an mlruns or ray_results directory, or an SQLite database of\n"
            "MLflow or Optuna. Other tools' results are shown read-only, as they are when the\n"
            "command starts. Their artifacts are shown if they are on this machine.\n",
    .example = "  winnow ui\n  winnow ui last\n  winnow ui mlruns/\n",
};
/* clang-format on */
