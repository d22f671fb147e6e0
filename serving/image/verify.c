/* SPDX-License-Identifier: Apache-2.0 */
/* verify.c – checks that winnow and the model find what they need in the image, without
 * running anything. A certain failure is an error, and a likely one a warning. */
#include "base/ascii.h"
#include "base/glob.h"
#include "package/show.h"
#include "serving/image/internal.h"
#include "serving/model/booster.h"
#include "serving/model/model.h"
#include "serving/worker/worker.h"

#define LIBRARY_PATH                                                                   \
    "/lib/x86_64-linux-gnu:/usr/lib/x86_64-linux-gnu:/lib/aarch64-linux-gnu:"          \
    "/usr/lib/aarch64-linux-gnu:/lib64:/usr/lib64:/lib:/usr/lib:/usr/local/lib"
#define PYTHON_REMEDY "add it to the base, or to a directory for --python-env"
/* Limits the chain of a script, its interpreter, and so on, as Linux does. */
#define INTERPRETERS_MAX 5

const struct node *image_library(const struct build *b, const char *name)
{
    AUTO_FREE char *path =
        mem_printf("%s:" LIBRARY_PATH, json_text(b->env, "LD_LIBRARY_PATH"));
    return rootfs_search(b->root, path, name);
}

static const struct node *find_program(const struct build *b, const char *name)
{
    const char *path = strchr(name, '/') != NULL ? "." : json_text(b->env, "PATH");
    const struct node *node =
        rootfs_search(rootfs_find(b->root, IMAGE_MODEL), path, name);
    return node != NULL && !S_ISDIR(node->mode) && (node->mode & S_IXOTH) != 0 ? node
                                                                               : NULL;
}

/* ---- programs -------------------------------------------------------------------- */

void verify_elf(struct build *b, const struct node *node, const struct elf *elf)
{
    const struct node *libc = image_library(b, "libc.so.6");
    if (elf->machine != IMAGE_MACHINE) {
        build_fail(b, ERR_UNSUPPORTED, "'%s' is not built for %s: compile it again",
                   node->name, IMAGE_ARCHITECTURE);
    } else if (elf->loader != NULL && rootfs_find(b->root, elf->loader) == NULL) {
        build_fail(b, ERR_UNSUPPORTED,
                   "'%s' needs %s, which the base lacks: choose a base with glibc, "
                   "such as Debian",
                   node->name, show_path(elf->loader).text);
    } else if (elf->glibc > (libc != NULL ? libc->glibc : 0)) {
        build_fail(b, ERR_UNSUPPORTED,
                   "'%s' needs glibc 2.%u, but the base has %s: choose a newer base%s",
                   node->name, (unsigned)elf->glibc,
                   libc != NULL ? "an older one" : "none",
                   rootfs_find(b->root, IMAGE_WINNOW "/lib") != NULL
                       ? ", or use winnow's portable build"
                       : "");
    }
    AUTO_STRBUF struct strbuf near = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_adds(&near, ".:lib:../lib");
    for (struct str one, rest = str_from(elf->rpath);
         str_split_next(&rest, ':', &one);) {
        size_t origin = str_starts(one, STR_LIT("$")) ? str_chr(one, '/') + 1 : 0;
        strbuf_addf(&near, ":%.*s", STR_ARG(str_sub(one, origin, one.len)));
    }
    for (size_t i = 0; i < elf->needed_len && build_ok(b); i++) {
        if (rootfs_search(node->parent, near.ptr, elf->needed[i]) == NULL
            && image_library(b, elf->needed[i]) == NULL) {
            b->config->warn("warning: '%s' needs %s, which is not in the image's "
                            "library directories: add it to the base",
                            node->name, show_path(elf->needed[i]).text);
        }
    }
}

/* The program of a command line, after `exec`, `env`, options and assignments. */
static char *first_program(struct str line)
{
    struct str word = {};
    while (str_split_next(&line, ' ', &word)
           && (word.len == 0 || word.ptr[0] == '-' || str_contains(word, "=")
               || str_eq_c(word, "exec") || str_eq_c(word, "env")
               || str_ends(word, STR_LIT("/env")))) {
    }
    return mem_strndup(word.ptr, word.len);
}

/* Files of the base are assumed to work there. */
static void verify_file(struct build *b, const struct node *node)
{
    for (int i = 0; i < INTERPRETERS_MAX && node != NULL && node->source != NULL; i++) {
        AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(SIZE_MAX / 2);
        struct elf elf = elf_read(node->source, &bytes);
        struct str text = strbuf_str(&bytes);
        if (elf.machine != 0) {
            verify_elf(b, node, &elf);
        }
        if (!str_starts(text, STR_LIT("#!"))) {
            return;
        }
        AUTO_FREE char *name = first_program(str_sub(text, 2, str_chr(text, '\n') - 2));
        if (find_program(b, name) == NULL) {
            build_fail(
                b, ERR_NOTFOUND, "the image lacks '%s', the interpreter of '%s': %s",
                show_path(name).text, node->name,
                strchr(name, '\r') != NULL ? "save the script with LF line endings"
                                           : "add it to the base");
        }
        node = find_program(b, name);
    }
}

static void verify_command(struct build *b, const char *run)
{
    AUTO_FREE char *name = first_program(str_trim(str_from(run)));
    if (find_program(b, "/bin/sh") == NULL) {
        build_fail(b, ERR_NOTFOUND,
                   "a command model needs /bin/sh: add it to the base");
    } else if (strpbrk(run, ";&|\n") != NULL || strpbrk(name, "$`'\"\\(*~\t") != NULL) {
        b->config->warn("warning: the model's command is a shell script, so its "
                        "programs are not checked");
    } else if (find_program(b, name) == NULL) {
        build_fail(b, ERR_NOTFOUND,
                   "the model runs '%s', which is missing or not executable in the "
                   "image: add it to the model or the base",
                   name);
    }
    verify_file(b, find_program(b, name));
}

/* ---- Python ---------------------------------------------------------------------- */

/* The directories in which the image's Python finds packages, separated by colons. */
static char *python_path(const struct build *b, const struct node *python)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    struct str rest = str_from(json_text(b->env, "PATH"));
    strbuf_adds(&out, json_text(b->env, "PYTHONPATH"));
    for (struct str bin; str_split_next(&rest, ':', &bin);) {
        AUTO_FREE char *path = mem_printf("%.*s/python3", STR_ARG(bin));
        AUTO_FREE char *top = mem_printf(":%.*s/..", STR_ARG(bin));
        if (find_program(b, path) == python) {
            strbuf_addf(&out,
                        "%s/lib/python3/dist-packages%s/local/lib/%s/dist-packages%s/"
                        "lib/%s/site-packages%s/lib64/%s/site-packages",
                        top, top, python->name, top, python->name, top, python->name);
        }
    }
    return strbuf_take(&out);
}

/* The installed version, from NAME-VERSION.dist-info; "": unknown; NULL: none. */
static char *installed_version(const struct build *b, struct str path, struct str name)
{
    AUTO_STRBUF struct strbuf pattern = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < name.len; i++) {
        char c = name.ptr[i];
        if (ascii_is_alnum(c)) {
            strbuf_addf(&pattern, "[%c%c]", ascii_lower(c), ascii_upper(c));
        } else {
            strbuf_adds(&pattern, "[-._]");
        }
    }
    strbuf_adds(&pattern, "[-.][0-9e]*-info");
    for (struct str one; str_split_next(&path, ':', &one);) {
        AUTO_FREE char *text = mem_strndup(one.ptr, one.len);
        const struct node *directory = rootfs_find(b->root, text);
        const char *key = NULL;
        for (size_t at = 0; directory != NULL
                            && map_str_next(&directory->children, &at, &key, NULL);) {
            if (glob_part_match(strbuf_str(&pattern), str_from(key))) {
                struct str rest = str_from_n(key, (size_t)(strrchr(key, '.') - key));
                rest = str_sub(rest, name.len + 1, rest.len);
                return mem_strndup(rest.ptr, str_chr(rest, '-'));
            }
        }
    }
    return NULL;
}

static bool read_model_file(const struct build *b, const char *name, struct strbuf *out)
{
    AUTO_FREE char *path = fsx_path_join(b->config->model->path, name);
    return fsx_read_text(path, out, NULL) == ERR_OK;
}

static void verify_requirements(struct build *b, const char *path)
{
    AUTO_MODEL_PACKAGES struct model_packages packages =
        model_packages_read(b->config->model->path);
    if (!packages.is_known
        && (rootfs_search(b->root, IMAGE_MODEL, MODEL_PYTHON_ENV) != NULL
            || rootfs_search(b->root, IMAGE_MODEL, MODEL_CONDA_ENV) != NULL)) {
        b->config->warn("warning: the model has no readable " MODEL_REQUIREMENTS
                        ", so its packages are not checked");
    }
    for (size_t i = 0; i < packages.list.len; i++) {
        const struct model_package *package = &packages.list.ptr[i];
        AUTO_FREE char *version =
            installed_version(b, str_from(path), str_from(package->name));
        if (version == NULL && strcmp(package->name, "mlflow") == 0) {
            /* It loads models too. */
            version = installed_version(b, str_from(path), STR_LIT("mlflow-skinny"));
        }
        if (!model_package_is_met(package, version)) {
            b->config->warn("warning: the model requires %s, but the image has %s",
                            package->line, text_or(version, "no such package"));
        }
    }
}

/* Pickled code and compiled extensions work with only one minor version. */
static void verify_python_version(struct build *b, const struct node *python)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    if (!read_model_file(b, MLMODEL_FILE, &text)) {
        return;
    }
    const char *minor = python->name + strlen("python3.");
    const char *saved = strstr(strbuf_cstr(&text), "python_version: 3.");
    if (saved != NULL
        && strncmp(saved + strlen("python_version: 3."), minor, strlen(minor)) != 0) {
        b->config->warn(
            "warning: the model was saved with Python %.*s, but the image has 3.%s",
            (int)strcspn(strchr(saved, '3'), "\r\n"), strchr(saved, '3'), minor);
    }
    AUTO_FREE char *tag = mem_printf(".cpython-3%s-", minor);
    for (size_t i = 0; i < b->nodes.len; i++) {
        const struct node *node = b->nodes.ptr[i];
        if (node->source != NULL && strstr(node->name, tag) == NULL
            && glob_part_match(STR_LIT("*.cpython-3*.so"), str_from(node->name))) {
            b->config->warn("warning: '%s' does not work with the image's Python 3.%s: "
                            "install the packages with that version",
                            node->source, minor);
            return;
        }
    }
}

/* A package that loading the model needs and the image lacks; NULL: none. */
static char *missing_package(const struct build *b, const char *path)
{
    const struct mlmodel *model = &b->config->model->model;
    enum model_kind kind = mlmodel_library(model);
    const char *modules[] = { kind == MODEL_XGBOOST    ? "xgboost"
                              : kind == MODEL_LIGHTGBM ? "lightgbm"
                              : kind == MODEL_CATBOOST
                                  ? "catboost"
                                  : text_or(model->loader, "mlflow"),
                              "numpy", "pandas" };
    AUTO_FREE char *all =
        mem_printf("%s:" IMAGE_MODEL "/%s", path, text_or(model->code, "code"));
    for (size_t i = 0; i < ARRAY_LEN(modules); i++) {
        AUTO_FREE char *name = mem_strndup(modules[i], strcspn(modules[i], "."));
        AUTO_FREE char *file = mem_printf("%s.py", name);
        if (rootfs_search(b->root, all, name) == NULL
            && rootfs_search(b->root, all, file) == NULL) {
            return mem_take(&name);
        }
    }
    return NULL;
}

/* The C library with which the model may run without Python; NULL: none. */
static const char *c_library(const struct build *b)
{
    const struct mlmodel *model = &b->config->model->model;
    const struct library_ops *ops =
        mlmodel_library(model) == MODEL_XGBOOST ? &xgboost_ops : &lightgbm_ops;
    bool fits = booster_check_loader(model, NULL) == ERR_OK
                && booster_check_inputs(model, NULL) == ERR_OK;
    for (const char *const *name = ops->names; fits && *name != NULL; name++) {
        if (image_library(b, *name) != NULL
            || (find_program(b, IMAGE_ENV "/bin/python3") != NULL
                && rootfs_search(b->root, IMAGE_ENV "/lib", *name) != NULL)) {
            return ops->name;
        }
    }
    return NULL;
}

static void verify_python(struct build *b)
{
    const struct node *python = find_program(b, "python3");
    AUTO_FREE char *path = python != NULL ? python_path(b, python) : mem_strdup("");
    AUTO_FREE char *missing =
        python != NULL ? missing_package(b, path) : mem_strdup("python3");
    if (b->config->model->model.has[MODEL_COMMAND]) {
        verify_requirements(b, path);
    } else if (python != NULL && !text_has_head(python->name, "python3", '.')) {
        b->config->warn("warning: the version of the image's python3 is unknown, so "
                        "the model's packages are not checked");
    } else if (missing != NULL && c_library(b) != NULL) {
        b->config->warn("warning: the image lacks %s, so the model starts only if %s "
                        "is recent enough and fully supports it",
                        missing, c_library(b));
    } else if (missing != NULL) {
        build_fail(b, ERR_NOTFOUND,
                   "the model needs %s%s, which the image lacks or lets only root "
                   "use: " PYTHON_REMEDY,
                   python != NULL ? "the Python package " : "", missing);
    } else {
        verify_file(b, python);
        verify_python_version(b, python);
        verify_requirements(b, path);
    }
}

void verify_model(struct build *b)
{
    const struct mlmodel *model = &b->config->model->model;
    if (build_ok(b) && model->has[MODEL_COMMAND]) {
        verify_command(b, model->run);
    }
    if (build_ok(b)) {
        verify_python(b);
    }
    for (size_t i = 0; i < b->nodes.len && build_ok(b); i++) {
        const struct node *node = b->nodes.ptr[i];
        if (node->source != NULL
            && glob_part_match(STR_LIT("_*editable_*.pth"), str_from(node->name))) {
            b->config->warn(
                "warning: '%s' only points to a package: install it without -e",
                node->source);
        }
    }
}
