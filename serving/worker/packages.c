/* SPDX-License-Identifier: Apache-2.0 */
/* packages.c – reads the Python packages that a model has recorded, and compares them
 * with the installed ones. */
#include "serving/worker/worker.h"

#include <uv.h>

#include "base/sys/fsx.h"
#include "base/sys/subprocess.h"
#include "core/spec/environment.h"
#include "core/spec/requirements.h"

#define NAME_CHARACTERS                                                                \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
#define TEXT_BYTES_MAX ((size_t)1024 * 1024)
/* Of `-r FILE`, which may form a cycle. */
#define FILES_MAX        16
#define PROBE_TIMEOUT_MS 20000
#define LISTED_MAX       12

/* ---- reading ---- */

static bool read_file(const char *folder, struct str name, struct strbuf *out)
{
    AUTO_FREE char *path = mem_printf("%s/%.*s", folder, STR_ARG(name));
    return fsx_read_text(path, out, NULL) == ERR_OK;
}

/* Of "name[extra]==1.5 ; marker", or of "./name-1.5-py3-none-any.whl". Other paths and
 * URLs do not name their package. */
static void add_package(struct model_packages *packages, const char *line)
{
    struct requirement read = requirement_read(str_from(line));
    struct str name = str_from_n(line, strspn(line, NAME_CHARACTERS));
    struct str pin = str_from(line);
    pin = str_sub(pin, 0, str_chr(pin, ';'));
    pin = str_trim(str_sub(pin, str_find(pin, STR_LIT("==")) + 2, pin.len));
    pin.len = pin.len > 0 ? strspn(pin.ptr, NAME_CHARACTERS "+*") : 0;
    if (read.kind == REQUIREMENT_LOCAL && str_ends(read.path, STR_LIT(".whl"))) {
        AUTO_FREE char *path = mem_strndup(read.path.ptr, read.path.len);
        struct str rest =
            str_sub(read.path, (size_t)(text_base_name(path) - path), read.path.len);
        name = str_sub(rest, 0, str_chr(rest, '-'));
        rest = str_sub(rest, name.len + 1, rest.len);
        pin = str_sub(rest, 0, str_chr(rest, '-'));
    } else if (read.kind != REQUIREMENT_OTHER || name.len == 0 || line[0] == '-'
               || strspn(line + name.len, "+:") > 0) {
        return;
    }
    for (size_t i = 0; i < packages->list.len; i++) {
        if (strcmp(packages->list.ptr[i].line, line) == 0) {
            return;
        }
    }
    struct model_package package = { .line = mem_strdup(line),
                                     .name = mem_strndup(name.ptr, name.len),
                                     .pin = mem_printf("%.*s", STR_ARG(pin)),
                                     .is_optional = strchr(line, ';') != NULL };
    vec_push(&packages->list, package);
}

/* `text` grows by the files that it names. */
static void
add_packages(struct model_packages *packages, const char *folder, struct strbuf *text)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(TEXT_BYTES_MAX);
    size_t files = 0;
    struct str rest = strbuf_str(text);
    while (requirement_next(&rest, &line)) {
        struct requirement read = requirement_read(strbuf_str(&line));
        AUTO_STRBUF struct strbuf more = STRBUF_INIT(TEXT_BYTES_MAX);
        if (read.kind != REQUIREMENT_FILE) {
            add_package(packages, strbuf_cstr(&line));
        } else if (files++ < FILES_MAX && read_file(folder, read.path, &more)) {
            size_t at = text->len - rest.len;
            strbuf_addf(text, "\n%s", strbuf_cstr(&more));
            rest = str_sub(strbuf_str(text), at, text->len);
        }
    }
}

struct model_packages model_packages_read(const char *folder)
{
    AUTO_STRBUF struct strbuf yaml = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    struct env_python env = { .version = NULL };
    bool has_env =
        read_file(folder, STR_LIT(MODEL_PYTHON_ENV), &yaml)
        && env_parse_python(strbuf_cstr(&yaml), yaml.len, "", &env, NULL) == ERR_OK;
    bool has_file = read_file(folder, STR_LIT(MODEL_REQUIREMENTS), &text);
    for (size_t i = 0; !has_file && i < env.needed.len; i++) {
        strbuf_addf(&text, "%s\n", env.needed.items[i]);
    }
    if (!str_contains(strbuf_str(&text), "\n")) {
        for (char *end = text.ptr; end != NULL && (end = strchr(end, '\r')) != NULL;) {
            *end = '\n';
        }
    }
    struct model_packages packages = { .is_known = has_file || env.needed.len > 0,
                                       .python =
                                           has_env ? mem_take(&env.version) : NULL };
    add_packages(&packages, folder, &text);
    env_python_fini(&env);
    return packages;
}

void model_packages_fini(struct model_packages *packages)
{
    for (size_t i = 0; i < packages->list.len; i++) {
        mem_free(packages->list.ptr[i].line);
        mem_free(packages->list.ptr[i].name);
        mem_free(packages->list.ptr[i].pin);
    }
    vec_fini(&packages->list);
    mem_free(packages->python);
}

/* ---- comparing ---- */

/* Without trailing zeros, as 1.5 is 1.5.0. */
static struct str release_of(struct str version)
{
    while (str_ends(version, STR_LIT(".0"))) {
        version.len -= 2;
    }
    return version;
}

bool model_package_is_met(const struct model_package *package, const char *version)
{
    struct str pin = str_from(package->pin);
    if (version == NULL || version[0] == '\0' || pin.len == 0) {
        return version != NULL || package->is_optional;
    }
    struct str installed = str_from(version);
    if (str_ends(pin, STR_LIT("*"))) {
        return str_starts(installed, str_sub(pin, 0, pin.len - 1));
    }
    if (str_chr(pin, '+') == pin.len) { /* any build will do, such as 2.5+cpu */
        installed = str_sub(installed, 0, str_chr(installed, '+'));
    }
    return str_eq(release_of(installed), release_of(pin));
}

/* Prints the version of Python, and of each package: empty if it is unknown, as for a
 * module that another distribution provides, and "-" if the package is missing. */
static char probe[] = "import sys, importlib.metadata as m, importlib.util as u\n"
                      "print(*sys.version_info[:2], sep='.')\n"
                      "for name in sys.argv[1:]:\n"
                      "    try: print(m.version(name) or '')\n"
                      "    except m.PackageNotFoundError:\n"
                      "        print('' if u.find_spec(name.split('.')[0]) else '-')\n";

static void on_probe_output(void *ctx, struct str bytes)
{
    strbuf_add_str(ctx, bytes);
}

static void on_probe_end(void *, const struct subprocess_result *result)
{
    UNUSED(result); /* a probe that failed has printed fewer lines */
}

static void run_probe(const struct model_packages *packages, struct strbuf *out)
{
    char program[] = "python3";
    char option[] = "-c";
    AUTO_FREE char **argv = mem_alloc_array(packages->list.len + 4, sizeof *argv);
    memcpy(argv, (char *[]){ program, option, probe }, 3 * sizeof *argv);
    for (size_t i = 0; i < packages->list.len; i++) {
        argv[3 + i] = packages->list.ptr[i].name;
    }
    uv_loop_t loop;
    int rc = uv_loop_init(&loop);
    ASSERT(rc == 0);
    /* In the model's directory, its files would pass for installed modules. */
    const struct subprocess_config config = { .loop = &loop,
                                              .argv = argv,
                                              .cwd = "/",
                                              .timeout_ms = PROBE_TIMEOUT_MS,
                                              .on_stdout = on_probe_output,
                                              .on_end = on_probe_end,
                                              .ctx = out };
    struct subprocess *process = NULL;
    (void)subprocess_start(&config, &process);
    uv_run(&loop, UV_RUN_DEFAULT);
    rc = uv_loop_close(&loop);
    ASSERT(rc == 0);
}

struct differences {
    struct strbuf text;
    size_t len;
};

static void add_difference(struct differences *all,
                           const char *name,
                           const char *wanted,
                           const char *found)
{
    if (all->len++ < LISTED_MAX) {
        strbuf_addf(&all->text, "%s%s%s%s (%s%s)", all->len > 1 ? ", " : "", name,
                    wanted[0] != '\0' ? " " : "", wanted, found != NULL ? "here " : "",
                    text_or(found, "not installed"));
    }
}

char *model_packages_compare(const char *folder)
{
    AUTO_MODEL_PACKAGES struct model_packages packages = model_packages_read(folder);
    AUTO_STRBUF struct strbuf output = STRBUF_INIT(TEXT_BYTES_MAX);
    struct differences all = { .text = STRBUF_INIT(TEXT_BYTES_MAX) };
    if (packages.list.len > 0) {
        run_probe(&packages, &output);
    }
    struct str rest = strbuf_str(&output);
    struct str line;
    for (size_t i = 0; i <= packages.list.len && str_contains(rest, "\n")
                       && str_split_next(&rest, '\n', &line);
         i++) {
        AUTO_FREE char *found =
            str_eq_c(line, "-") ? NULL : mem_strndup(line.ptr, line.len);
        const char *python = text_or(packages.python, "");
        const struct model_package *package = i > 0 ? &packages.list.ptr[i - 1] : NULL;
        if (package != NULL && !model_package_is_met(package, found)) {
            add_difference(&all, package->name, package->pin, found);
        } else if (package == NULL && found != NULL && strchr(python, '.') != NULL
                   && strcmp(python, found) != 0
                   && !text_has_head(python, found, '.')) {
            add_difference(&all, "Python", python, found);
        }
    }
    if (all.len > LISTED_MAX) {
        strbuf_addf(&all.text, " and %zu more", all.len - LISTED_MAX);
    }
    AUTO_FREE char *list = strbuf_take(&all.text);
    return all.len == 0 ? NULL
                        : mem_printf("the model was saved with %s; --env " MODEL_ENV_OWN
                                     " builds its own environment",
                                     list);
}
