/* SPDX-License-Identifier: Apache-2.0 */
/* image.c – puts an image together, names it and describes its Deployment. */
#define _GNU_SOURCE /* S_IFDIR */
#include "serving/image/image.h"

#include <errno.h>
#include <fcntl.h>
#include <regex.h>
#include <stdio.h>
#include <unistd.h>

#include "base/ascii.h"

#include "package/tar.h"
#include "serving/image/internal.h"

#define USER         "65532" /* the usual unprivileged user of containers */
#define PORT         "8080"
#define PATH_DEFAULT "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
/* With a suffix, still below Kubernetes' limit of 63. */
#define NAME_KEPT_MAX 50u

/* Its grace period covers the sleep, during which Services stop routing to the Pod, and
 * the timeout of a request. /ping fails while workers restart, so liveness is patient.
 */
static const char deployment_text[] =
    "apiVersion: apps/v1\n"
    "kind: Deployment\n"
    "metadata:\n"
    "  name: \"%s\"\n"
    "spec:\n"
    "  selector:\n"
    "    matchLabels: {app.kubernetes.io/name: \"%s\"}\n"
    "  strategy:\n"
    "    rollingUpdate: {maxUnavailable: 0}\n"
    "  template:\n"
    "    metadata:\n"
    "      labels: {app.kubernetes.io/name: \"%s\"}\n"
    "    spec:\n"
    "      automountServiceAccountToken: false\n"
    "      enableServiceLinks: false\n"
    "      terminationGracePeriodSeconds: 75\n"
    "      volumes: [{name: tmp, emptyDir: {}}]\n"
    "      containers:\n"
    "        - name: model\n"
    "          image: \"%s\"\n"
    "          ports: [{name: http, containerPort: " PORT "}]\n"
    "          volumeMounts: [{name: tmp, mountPath: /tmp}]\n"
    "          startupProbe:\n"
    "            {httpGet: {path: /ping, port: http}, periodSeconds: 2, "
    "failureThreshold: 300}\n"
    "          readinessProbe:\n"
    "            {httpGet: {path: /ping, port: http}, periodSeconds: 5, "
    "timeoutSeconds: 3}\n"
    "          livenessProbe:\n"
    "            {httpGet: {path: /ping, port: http}, timeoutSeconds: 3, "
    "failureThreshold: 60}\n"
    "          lifecycle:\n"
    "            preStop: {sleep: {seconds: 5}}\n"
    "          securityContext:\n"
    "            runAsNonRoot: true\n"
    "            readOnlyRootFilesystem: true\n"
    "            allowPrivilegeEscalation: false\n"
    "            capabilities: {drop: [ALL]}\n"
    "            seccompProfile: {type: RuntimeDefault}\n";

/* A DNS label. A name that had to change gets a hash, so that two models stay apart. */
static char *kubernetes_name(const struct model_folder *model)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
    const char *name = text_or(model->name, text_base_name(model->origin));
    strbuf_adds(&out, ascii_is_letter(name[0]) ? "" : "model-");
    for (const char *at = name; *at != '\0' && out.len < NAME_KEPT_MAX; at++) {
        if (ascii_is_alnum(*at)) {
            strbuf_addc(&out, ascii_lower(*at));
        } else if (out.ptr[out.len - 1] != '-') {
            strbuf_addc(&out, '-');
        }
    }
    bool has_dash = out.ptr[out.len - 1] == '-';
    if (has_dash || strcmp(out.ptr, name) != 0) {
        strbuf_addf(&out, "%s%08x", has_dash ? "" : "-",
                    (unsigned)str_hash64(str_from(name)));
    }
    return strbuf_take(&out);
}

static void prepend(struct build *b,
                    const char *name,
                    const char *directories,
                    const char *otherwise)
{
    const char *old = text_or(json_str(b->env, name), otherwise);
    AUTO_FREE char *value =
        mem_printf("%s%s%s", directories, old[0] != '\0' ? ":" : "", old);
    json_put_str(b->env, name, value);
}

static void set_variables(struct build *b)
{
    prepend(b, "PATH",
            b->config->python_env != NULL ? IMAGE_ENV "/bin:" IMAGE_WINNOW
                                          : IMAGE_WINNOW,
            PATH_DEFAULT);
    /* conda's packages look for these where the environment was created. */
    static const char *const moved[][2] = {
        { "PYTHONTZPATH", IMAGE_ENV "/share/zoneinfo" },
        { "SSL_CERT_FILE", IMAGE_ENV "/ssl/cacert.pem" }
    };
    for (size_t i = 0; i < ARRAY_LEN(moved); i++) {
        if (json_str(b->env, moved[i][0]) == NULL
            && rootfs_find(b->root, moved[i][1]) != NULL) {
            json_put_str(b->env, moved[i][0], moved[i][1]);
        }
    }
    const struct node *bin = rootfs_find(b->root, IMAGE_ENV "/bin");
    if (bin != NULL && map_str_has(&bin->children, STR_LIT("python3"))) {
        if (rootfs_find(bin, "python3") == NULL) {
            build_fail(b, ERR_NOTFOUND,
                       "bin/python3 of '%s' links to a Python that the base lacks: use "
                       "a conda environment, or a base with that Python",
                       b->config->python_env);
        }
    } else if (b->config->python_env != NULL) {
        prepend(b, "PYTHONPATH", IMAGE_ENV, "");
    }
    json_put_str(b->env, "HOME", "/tmp");
    json_put_str(b->env, "WINNOW_HOME", "/tmp/winnow");
    /* Python's getpass.getuser fails for a user without an account. */
    json_put_str(b->env, "USER", "winnow");
}

/* Takes the value. */
static json_t *
add_json(struct build *b, const char *name, const char *type, json_t *value)
{
    AUTO_FREE char *text = json_dump_line(value);
    json_decref(value);
    member_begin(b);
    member_add(b, text, strlen(text));
    return member_end(b, name, type);
}

static json_t *add_manifest(struct build *b)
{
    json_t *env = json_array();
    for (void *at = json_object_iter(b->env); at != NULL;
         at = json_object_iter_next(b->env, at)) {
        json_push(env, json_sprintf("%s=%s", json_object_iter_key(at),
                                    json_string_value(json_object_iter_value(at))));
    }
    json_t *process =
        json_pack("{ss,so,ss,s{s{}},s[ssssssssss]}", "User", USER ":" USER, "Env", env,
                  "WorkingDir", "/tmp", "ExposedPorts", PORT "/tcp", "Entrypoint",
                  IMAGE_WINNOW "/winnow", "serve", IMAGE_MODEL, "--http",
                  "0.0.0.0:" PORT, "--no-auth", "--web", "none", "--env", "system");
    json_t *config =
        json_pack("{ss,ss,ss,so,s{ss,sO}}", "created", "1970-01-01T00:00:00Z",
                  "architecture", IMAGE_ARCHITECTURE, "os", "linux", "config", process,
                  "rootfs", "type", "layers", "diff_ids", b->diff_ids);
    json_t *manifest = json_pack("{si,ss,so,sO}", "schemaVersion", 2, "mediaType",
                                 OCI_TYPE "manifest.v1+json", "config",
                                 add_json(b, NULL, OCI_TYPE "config.v1+json", config),
                                 "layers", b->layers);
    return add_json(b, NULL, OCI_TYPE "manifest.v1+json", manifest);
}

static void
finish(struct build *b, struct blob_hash *digest_out, struct strbuf *deployment)
{
    const struct image_config *config = b->config;
    json_t *manifest = add_manifest(b);
    const char *digest = json_text(manifest, "digest") + strlen("sha256:");
    memcpy(digest_out->hex, digest, sizeof digest_out->hex);
    AUTO_FREE char *name = kubernetes_name(config->model);
    AUTO_FREE char *repository = config->reference != NULL
                                     ? mem_strdup(config->reference)
                                     : mem_printf("localhost/%s", name);
    /* Nodes cache images by tag, so another content needs another tag. */
    AUTO_FREE char *reference =
        strchr(text_base_name(repository), ':') != NULL
            ? mem_strdup(repository)
            : mem_printf("%s:%lld-%.12s", repository, (long long)config->model->version,
                         digest);
    strbuf_addf(deployment, deployment_text, name, name, name, reference);
    json_put(manifest, "annotations",
             json_pack("{ss,ss}", OCI_TAG, strrchr(reference, ':') + 1,
                       "io.containerd.image.name", reference));
    json_decref(
        add_json(b, "index.json", "",
                 json_pack("{si,s[o]}", "schemaVersion", 2, "manifests", manifest)));
    json_decref(
        add_json(b, "oci-layout", "", json_object_with("imageLayoutVersion", "1.0.0")));
    if (build_ok(b)
        && (ftruncate(b->fd, lseek(b->fd, 0, SEEK_END) + 2 * (off_t)TAR_BLOCK) != 0
            || fsync(b->fd) != 0)) {
        (void)err_set_errno(b->err, errno, "cannot write '%s'", config->output);
    }
}

static void check_config(struct build *b)
{
    const struct image_config *config = b->config;
    struct stat status;
    regex_t pattern;
    int rc = regcomp(&pattern,
                     "^([a-zA-Z0-9.-]+(:[0-9]+)?/)?[a-z0-9]+(([./"
                     "]|__?|-+)[a-z0-9]+)*(:[a-zA-Z0-9_][a-zA-Z0-9_.-]{0,127})?$",
                     REG_EXTENDED | REG_NOSUB);
    ASSERT(rc == 0);
    if (config->reference != NULL
        && regexec(&pattern, config->reference, 0, NULL, 0) != 0) {
        build_fail(b, ERR_USAGE,
                   "--image is '%s': expected a lower-case name such as "
                   "registry.example.com/team/model, with an optional :TAG",
                   config->reference);
    }
    regfree(&pattern);
    if (strcmp(config->output, "-") == 0
        || (lstat(config->output, &status) == 0 && !S_ISREG(status.st_mode))) {
        build_fail(b, ERR_USAGE,
                   "cannot write an image to '%s': -o must name a regular file",
                   config->output);
    }
}

enum err_code image_build(const struct image_config *config,
                          struct blob_hash *digest_out,
                          struct strbuf *deployment,
                          struct err *err)
{
    AUTO_FREE char *partial =
        mem_printf("%s.%d.partial", config->output, (int)getpid());
    AUTO_JSON json_t *layers = json_array();
    AUTO_JSON json_t *diff_ids = json_array();
    AUTO_JSON json_t *env = json_object();
    struct build b = { config, err, .layers = layers, .diff_ids = diff_ids,
                       .env = env };
    check_config(&b);
    AUTO_FD int fd = b.fd =
        build_ok(&b) ? open(partial, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0666) : -1;
    if (fd < 0) {
        return build_ok(&b)
                   ? err_set_errno(err, errno, "cannot write '%s'", config->output)
                   : err->code;
    }
    rootfs_add(&b, "/", S_IFDIR | 0755);
    base_add(&b);
    size_t base_layers = json_array_size(layers);
    layer_add_python(&b);
    layer_add_model(&b);
    set_variables(&b);
    verify_model(&b);
    /* Written last, so that a refusal of the model comes sooner. */
    layer_add_winnow(&b, base_layers);
    finish(&b, digest_out, deployment);
    if (build_ok(&b) && rename(partial, config->output) != 0) {
        (void)err_set_errno(err, errno, "cannot write '%s'", config->output);
    }
    unlink(partial);
    rootfs_fini(&b);
    return err->code;
}
