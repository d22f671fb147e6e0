/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_chaos.c – `winnow chaos FILE`: break everything, then audit.
 * Owns the folder of the run and the verdict. Knows
 * chaos.h. Does not know how things are broken or audited. */
#include "cli/io/io.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/str.h"
#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "client/chaos/chaos.h"
#include "client/project/inputs.h"
#include "client/project/spec_file.h"

#define AGENTS_DEFAULT     3
#define SLOTS_DEFAULT      2
#define KILLS_DEFAULT      10
#define PARTITIONS_DEFAULT 4
#define LEASE_MS_DEFAULT   ((int64_t)2000)
#define AGENTS_CHAOS_MAX   100
#define EXIT_INTERRUPTED   130

/* ---- the report ---- */

static void chaos_report_init(struct chaos_report *report)
{
    *report = (struct chaos_report){ .violations = json_array() };
}

/* ---- the folder ---- */

/* Where a run happens; owned. */
struct places {
    char *exe;
    char *home;
    char *folder;
    char *agents;
    bool apart; /* the folder is not in the home */
};

static void places_fini(struct places *places)
{
    mem_free(places->exe);
    mem_free(places->home);
    mem_free(places->folder);
    mem_free(places->agents);
}

/* A new one in the temporary folder, absolute. */
static enum err_code make_temporary(char **out, struct err *err)
{
    const char *tmp = environ_or("TMPDIR", NULL);
    AUTO_FREE char *made = fsx_path_join(tmp != NULL && tmp[0] != '\0' ? tmp : "/tmp",
                                         "winnow-chaos-XXXXXX");
    if (mkdtemp(made) == NULL) {
        return err_set_errno(err, errno, "cannot create directory '%s'", made);
    }
    return fsx_real_path(made, out, err);
}

/* An absolute new home: the given one, or a temporary one. */
static enum err_code make_home(const char *given, char **out, struct err *err)
{
    if (given == NULL) {
        return make_temporary(out, err);
    }
    if (fsx_exists(given)) {
        return err_set(err, ERR_EXISTS,
                       "'%s' exists: chaos injects faults, so pass a --home that does "
                       "not exist yet",
                       given);
    }
    enum err_code code = fsx_mkdirs(given, 0700, err);
    return code == ERR_OK ? fsx_real_path(given, out, err) : code;
}

static enum err_code
make_places(const struct opts *opts, struct places *places, struct err *err)
{
    const char *full = opts->values[OPT_FULL_DISK];
    uint64_t bytes_max = 0;
    if (full != NULL
        && (num_parse_size_bytes(str_from(full), &bytes_max) != ERR_OK
            || !opt_given(opts, OPT_HOME))) {
        return err_set(err, ERR_USAGE,
                       "--full-disk is '%s', expected a size with a unit, such as "
                       "64MiB, together with a --home on a dedicated file system",
                       full);
    }
    enum err_code code = fsx_real_path("/proc/self/exe", &places->exe, err);
    if (code == ERR_OK) {
        code = make_home(opts->values[OPT_HOME], &places->home, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    places->agents = mem_printf("%s/chaos/agents", places->home);
    places->apart = full != NULL;
    if (!places->apart) {
        places->folder = fsx_path_join(places->home, "chaos");
    } else {
        code = make_temporary(&places->folder, err);
    }
    if (code == ERR_OK && places->apart) {
        code = chaos_disk_check(places->home, places->folder, bytes_max, err);
    }
    AUTO_FREE char *record = mem_printf("%s/record", places->folder);
    code = code == ERR_OK ? fsx_mkdirs(record, 0700, err) : code;
    return code == ERR_OK ? fsx_mkdirs(places->agents, 0700, err) : code;
}

/* What was made goes. */
static void remove_places(const struct places *places)
{
    struct err err = {};
    if (places->apart && places->folder != NULL
        && fsx_remove_tree(places->folder, &err) != ERR_OK) {
        output_say("%s", err.msg);
    }
    if (places->home != NULL && fsx_remove_tree(places->home, &err) != ERR_OK) {
        output_say("%s", err.msg);
    }
}

/* ---- the verdict ---- */

static json_t *report_json(const struct chaos_config *config,
                           const struct chaos_report *report,
                           bool kept)
{
    json_t *out = json_object();
    bool clean = json_array_size(report->violations) == 0;
    json_put_str(out, "verdict",
                 !clean                    ? "violated"
                 : report->failure != NULL ? "undecided"
                                           : "clean");
    json_put_optional(out, "failure", report->failure);
    json_put_i64(out, "seed", (int64_t)config->seed);
    json_put_i64(out, "kills", report->kills);
    json_put_i64(out, "stops", report->stops);
    json_put_i64(out, "partitions", report->partitions);
    json_put_i64(out, "full_disks", report->fills);
    json_put_i64(out, "trials", (int64_t)report->trials);
    json_put_i64(out, "attempts", (int64_t)report->attempts);
    json_put_i64(out, "points", (int64_t)report->points);
    json_put_i64(out, "elapsed_ms", report->elapsed_ms);
    if (kept) {
        json_put_str(out, "home", config->home);
        json_put_str(out, "record", config->folder);
    }
    json_put(out, "violations", json_incref(report->violations));
    return out;
}

static void verdict_lines(const struct chaos_config *config,
                          const struct chaos_report *report,
                          struct strbuf *out)
{
    size_t len = json_array_size(report->violations);
    for (size_t i = 0; i < len; i++) {
        const char *line = json_string_value(json_array_get(report->violations, i));
        strbuf_addf(out, "violated: %s\n", line);
    }
    if (report->failure != NULL) {
        strbuf_adds(out, "chaos: the sweep paused because its trials fail regardless "
                         "of the injected faults: ");
        output_clean(report->failure, out);
        strbuf_addc(out, '\n');
    }
    if (len == 0 && report->failure != NULL) {
        return;
    }
    if (len == 0) {
        strbuf_adds(out, "chaos: clean");
    } else {
        strbuf_addf(out, "chaos: %zu violations", len);
    }
    strbuf_addf(out, ", seed %" PRIu64 ", %u kills, %u stops, %u partitions",
                config->seed, (unsigned)report->kills, (unsigned)report->stops,
                (unsigned)report->partitions);
    if (config->full_disk) {
        strbuf_addf(out, ", %u full disks", (unsigned)report->fills);
    }
    strbuf_addf(
        out, ", %" PRIu64 " trials, %" PRIu64 " attempts, %" PRIu64 " points, %.1f s\n",
        report->trials, report->attempts, report->points,
        (double)report->elapsed_ms / 1000.0);
}

static int give_verdict(const struct chaos_config *config,
                        const struct chaos_report *report,
                        enum output_format format,
                        bool kept)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *object = report_json(config, report, kept);
    if (format == OUTPUT_TABLE) {
        verdict_lines(config, report, &out);
    } else {
        output_object(object, format, &out);
    }
    if (kept) {
        output_say("kept %s%s%s", config->home, config->full_disk ? " and " : "",
                   config->full_disk ? config->folder : "");
    }
    if (report->kills < config->kills && report->failure == NULL) {
        output_say("the sweep finished after only %u of %u kills: give it more trials",
                   (unsigned)report->kills, (unsigned)config->kills);
    }
    int status = output_flush_as(&out, format);
    bool clean = json_array_size(report->violations) == 0 && report->failure == NULL;
    return clean ? status : 1;
}

/* ---- the run ---- */

/* Runs, audits, gives the verdict; false through *kept: nothing is worth keeping. */
static int
run_chaos(const struct chaos_config *config, enum output_format format, bool *kept)
{
    struct chaos_report report;
    struct err err = {};
    int status = EXIT_INTERRUPTED;
    chaos_report_init(&report);
    enum err_code code = chaos_break(config, &report, &err);
    if (code == ERR_OK && !report.interrupted) {
        chaos_audit(config, &report);
    }
    bool clean = json_array_size(report.violations) == 0;
    *kept = *kept || (!clean && !report.interrupted);
    if (code != ERR_OK) {
        status = output_fail(&err);
    } else if (!report.interrupted) {
        status = give_verdict(config, &report, format, *kept);
    }
    chaos_report_fini(&report);
    return status;
}

static enum err_code
read_options(const struct opts *opts, struct chaos_config *config, struct err *err)
{
    uint32_t seed = 0;
    struct opt_reader r = { .opts = opts, .err = err };
    clock_entropy(&seed, sizeof seed);
    opt_u32(&r, OPT_SEED, 0, &seed);
    config->seed = seed;
    opt_u32(&r, OPT_AGENTS, 1, &config->agents);
    if (r.code == ERR_OK && config->agents > AGENTS_CHAOS_MAX) {
        return err_set(err, ERR_USAGE, "--agents is %u, expected at most %d",
                       (unsigned)config->agents, AGENTS_CHAOS_MAX);
    }
    opt_u32(&r, OPT_SLOTS, 1, &config->slots);
    opt_u32(&r, OPT_KILLS, 0, &config->kills);
    opt_u32(&r, OPT_PARTITIONS, 0, &config->partitions);
    opt_duration_ms(&r, OPT_LEASE, &config->lease_ms);
    return r.code;
}

static enum err_code read_sweep(const char *path,
                                struct spec_file *file,
                                struct sweep_spec **spec,
                                struct err *err)
{
    enum err_code code = spec_file_read(path, file, err);
    code = code == ERR_OK ? spec_file_parse(file, output_say, spec, err) : code;
    return code == ERR_OK ? inputs_pin(file, spec, NULL, err) : code;
}

static int cmd_chaos(const struct opts *opts)
{
    AUTO_SPEC_FILE struct spec_file file = { .text = NULL };
    struct places places = { .exe = NULL };
    struct sweep_spec *spec = NULL;
    struct chaos_config config = { .agents = AGENTS_DEFAULT,
                                   .slots = SLOTS_DEFAULT,
                                   .kills = KILLS_DEFAULT,
                                   .partitions = PARTITIONS_DEFAULT,
                                   .lease_ms = LEASE_MS_DEFAULT,
                                   .full_disk = opt_given(opts, OPT_FULL_DISK),
                                   .quiet = opt_given(opts, OPT_QUIET),
                                   .warn = output_say };
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    bool kept = false;
    enum err_code code = output_format_get(opts, &format, &err);
    code = code == ERR_OK ? read_options(opts, &config, &err) : code;
    code = code == ERR_OK ? read_sweep(opts->args[0], &file, &spec, &err) : code;
    code = code == ERR_OK ? make_places(opts, &places, &err) : code;
    int status = 0;
    if (code == ERR_OK) {
        config.exe = places.exe;
        config.home = places.home;
        config.folder = places.folder;
        config.agents_folder = places.agents;
        config.file = &file;
        config.spec = spec;
        kept = opt_given(opts, OPT_HOME);
        status = run_chaos(&config, format, &kept);
    } else {
        status = output_fail(&err);
    }
    if (!kept) {
        remove_places(&places);
    }
    places_fini(&places);
    sweep_spec_destroy(spec);
    return status;
}

static int cmd_chaos_trial(const struct opts *opts)
{
    struct err err = {};
    int status = 0;
    bool has_command = opts->raw_argc >= 2 && strcmp(opts->raw_argv[0], "--") == 0;
    char **argv = has_command ? opts->raw_argv + 1 : NULL;
    return chaos_trial_run(argv, output_say, &status, &err) == ERR_OK
               ? status
               : output_fail(&err);
}

/* clang-format off */
const struct verb cli_chaos = {
    .name = "chaos", .fn = cmd_chaos, .args = "FILE", .args_min = 1, .args_max = 1,
    .options = OPTS(OPT_SEED, OPT_AGENTS, OPT_SLOTS, OPT_KILLS, OPT_PARTITIONS,
                    OPT_FULL_DISK, OPT_LEASE, OPT_HOME, OPT_QUIET, OPT_OUTPUT),
    .says = { { OPT_HOME, "new directory for the home (default: a temporary one)" },
              { OPT_SLOTS, "concurrent trials per agent (default 2)" },
              { OPT_LEASE, "reassign the trials of an agent that is silent this long (default 2s)" } },
    .summary = "Test fault tolerance by running a sweep under injected failures",
    .text = "Runs the sweep on a coordinator and agents in separate processes. Meanwhile it\n"
            "randomly kills (SIGKILL), suspends (SIGSTOP, for longer than the lease) and\n"
            "restarts them, and cuts or stalls their connections. It then audits the store\n"
            "against a record that the trials wrote independently: every trial ended once,\n"
            "every printed point is stored once, nothing else is stored, and no process is\n"
            "left.\n\n"
            "--full-disk also fills the disk at intervals. The home must then be on its own\n"
            "file system, such as a tmpfs.\n\n"
            "The default home is a temporary directory, which is kept only if the audit\n"
            "fails. A home given with --home must be new, and is always kept. The seed\n"
            "determines the target, duration and position of each fault, but not what a\n"
            "process was doing at that moment.\n\n"
            "Exit status: 0 passed; 1 the audit failed, or trials fail without any fault; 2\n"
            "invalid sweep file; 130 interrupted.\n",
    .example = "  winnow chaos examples/liblinear-digits/sweep.yaml --seed 7\n",
};

const struct verb cli_chaos_trial = {
    .name = "chaos-trial", .fn = cmd_chaos_trial, .raw = true,
    .summary = "Run and record a trial of `winnow chaos`",
};
/* clang-format on */
