/* SPDX-License-Identifier: Apache-2.0 */
/* base.c – selects an image of an OCI layout, verifies its blobs and copies its layers.
 */
#include <fcntl.h>
#include <unistd.h>

#include "base/glob.h"
#include "package/package.h"
#include "serving/image/internal.h"

#define MANIFEST_BYTES_MAX ((size_t)4 * 1024 * 1024) /* as in registries */
#define LIBC_BYTES_MAX     ((size_t)64 * 1024 * 1024)
#define SHA256             "sha256:"

/* Reads the member, or else the file, into `out`, or with NULL into the output. */
static bool
read_content(struct build *b, struct tar_reader *tar, int fd, struct strbuf *out)
{
    char chunk[IMAGE_CHUNK_BYTES];
    ssize_t n = 0;
    while (build_ok(b)
           && (n = tar != NULL ? tar_reader_read(tar, chunk, sizeof chunk)
                               : read(fd, chunk, sizeof chunk))
                  > 0) {
        if (out != NULL) {
            strbuf_add(out, chunk, (size_t)n);
        } else {
            member_add(b, chunk, (size_t)n);
        }
    }
    return n == 0;
}

static bool
read_member(struct build *b, const char *base, const char *name, struct strbuf *out)
{
    AUTO_FREE char *file = fsx_path_join(base, name);
    AUTO_FD int fd =
        open(fsx_is_dir(base) ? file : base, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 || fsx_is_dir(base)) {
        return fd >= 0 && read_content(b, NULL, fd, out);
    }
    AUTO_TAR_READER struct tar_reader tar = tar_reader_open(fd);
    while (tar_reader_next(&tar)) {
        if (strcmp(tar.path + (text_has_head(tar.path, ".", '/') ? 2 : 0), name) == 0) {
            return read_content(b, &tar, fd, out);
        }
    }
    return false;
}

static void read_blob(struct build *b,
                      const char *base,
                      const json_t *descriptor,
                      struct strbuf *out)
{
    struct str digest = str_from(json_text(descriptor, "digest"));
    struct blob_hash expected = { "" };
    struct blob_hash actual;
    if (!str_starts(digest, STR_LIT(SHA256))
        || !blob_hash_parse(str_sub(digest, strlen(SHA256), digest.len), &expected)) {
        build_fail(b, ERR_INVALID,
                   "the base '%s' has an entry without a SHA-256 digest", base);
    }
    AUTO_FREE char *name = mem_printf("blobs/sha256/%s", expected.hex);
    bool is_read = read_member(b, base, name, out);
    struct blob_sum *sum = out != NULL ? blob_sum_create() : blob_sum_copy(b->sum);
    if (out != NULL) {
        blob_sum_add(sum, strbuf_cstr(out), out->len);
    }
    blob_sum_end(sum, &actual);
    blob_sum_destroy(sum);
    if (!is_read || !blob_hash_eq(&expected, &actual)) {
        build_fail(
            b, ERR_CORRUPT,
            "%s of the base '%.80s' does not match its digest: copy the base again",
            name, base);
    }
}

/* Without a descriptor, the layout's index. */
static json_t *read_json(struct build *b, const char *base, const json_t *descriptor)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(MANIFEST_BYTES_MAX);
    json_t *value = NULL;
    if (descriptor != NULL) {
        read_blob(b, base, descriptor, &text);
    } else if (!read_member(b, base, "index.json", &text)) {
        build_fail(b, ERR_INVALID,
                   "the base '%.100s' is not a complete OCI layout: make one with "
                   "`skopeo copy docker://IMAGE oci:DIR`, or from docker-archive:FILE",
                   b->config->base);
    }
    if (build_ok(b)
        && json_parse(strbuf_cstr(&text), text.len, &value, b->err) != ERR_OK) {
        (void)err_wrap(b->err, "the base '%s' has invalid JSON", base);
    }
    return value;
}

static bool fits_platform(const json_t *platform)
{
    return strcmp(json_text(platform, "os"), "linux") == 0
           && strcmp(json_text(platform, "architecture"), IMAGE_ARCHITECTURE) == 0;
}

/* Takes the index, and returns the manifest or index that it lists for this machine. */
static json_t *
select_manifest(struct build *b, const char *base, json_t *index, const char *tag)
{
    AUTO_STRBUF struct strbuf tags = STRBUF_INIT(ERR_MSG_SIZE / 2);
    const json_t *all = json_object_get(index, "manifests");
    const json_t *chosen = NULL;
    bool is_ambiguous = false;
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *one = json_array_get(all, i);
        const json_t *platform = json_object_get(one, "platform");
        const char *name = json_text(json_object_get(one, "annotations"), OCI_TAG);
        strbuf_addf(&tags, "%s%s", tags.len > 0 && name[0] != '\0' ? ", " : "", name);
        if ((tag == NULL || strcmp(name, tag) == 0)
            && (platform == NULL || fits_platform(platform))) {
            chosen = chosen != NULL ? chosen : one;
            is_ambiguous |=
                tag == NULL && (name[0] != '\0' || platform == NULL)
                && strcmp(json_text(one, "digest"), json_text(chosen, "digest")) != 0;
        }
    }
    if (chosen == NULL || is_ambiguous) {
        build_fail(b, ERR_USAGE, "the base '%s' has %s for linux/%s%s%s",
                   b->config->base,
                   is_ambiguous  ? "several images"
                   : tag != NULL ? "no image with that tag"
                                 : "no image",
                   IMAGE_ARCHITECTURE,
                   tags.len > 0 ? ": pass --base PATH:TAG with one of " : "",
                   strbuf_cstr(&tags));
    }
    json_t *manifest = build_ok(b) ? read_json(b, base, chosen) : NULL;
    json_decref(index);
    return manifest;
}

static void index_member(struct build *b, struct tar_reader *tar)
{
    struct node *node = rootfs_add(b, tar->path, tar->mode);
    if (node == NULL || S_ISDIR(node->mode) || node == b->root) {
        return;
    }
    node->link = tar->hard_link != NULL ? mem_printf("/%s", tar->hard_link)
                                        : mem_strdup(tar->link);
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(LIBC_BYTES_MAX);
    if ((glob_part_match(STR_LIT("libc[-.]*so*"), str_from(node->name))
         || strstr(node->name, "libstdc++.so") != NULL
         || strstr(node->name, "libgcc_s") != NULL)
        && read_content(b, tar, -1, &bytes)) {
        struct elf elf = elf_parse(strbuf_str(&bytes));
        node->glibc = elf.glibc;
        node->gcc = elf.gcc;
    }
}

/* The content decides the media type, which also converts Docker's types. */
static void add_layer(struct build *b, const char *base, const json_t *descriptor)
{
    member_begin(b);
    read_blob(b, base, descriptor, NULL);
    lseek(b->fd, b->start, SEEK_SET);
    AUTO_TAR_READER struct tar_reader tar = tar_reader_open(b->fd);
    while (build_ok(b) && tar_reader_next(&tar)) {
        index_member(b, &tar);
    }
    if (tar.error != NULL) {
        build_fail(b, ERR_CORRUPT, "cannot read a layer of the base '%s': %s", base,
                   tar.error);
    }
    AUTO_FREE char *type = mem_printf(OCI_TYPE "layer.v1.tar%s", tar.compression);
    json_push(b->layers, member_end(b, NULL, type));
}

static void read_config(struct build *b, const json_t *config, size_t layers)
{
    const json_t *env = json_object_get(json_object_get(config, "config"), "Env");
    json_array_extend(b->diff_ids,
                      json_object_get(json_object_get(config, "rootfs"), "diff_ids"));
    if (!fits_platform(config)) {
        build_fail(b, ERR_UNSUPPORTED,
                   "the base is for %s/%s, but this winnow is for linux/%s: choose "
                   "another base",
                   json_text(config, "os"), json_text(config, "architecture"),
                   IMAGE_ARCHITECTURE);
    }
    if (json_array_size(b->diff_ids) != layers) {
        build_fail(b, ERR_CORRUPT,
                   "the base's manifest and config list different layers: copy the "
                   "base again");
    }
    for (size_t i = 0; i < json_array_size(env); i++) {
        const char *text = text_or(json_string_value(json_array_get(env, i)), "");
        AUTO_FREE char *name = mem_strndup(text, strcspn(text, "="));
        if (text_has_head(text, name, '=')) {
            json_put_str(b->env, name, text + strlen(name) + 1);
        }
    }
}

void base_add(struct build *b)
{
    const char *given = b->config->base;
    if (text_has_head(given, "oci", ':') || text_has_head(given, "oci-archive", ':')) {
        given = strchr(given, ':') + 1;
    }
    AUTO_FREE char *base = mem_strdup(given);
    const char *tag = NULL;
    /* Both the path and the tag may contain colons. */
    for (char *colon; !fsx_exists(base) && (colon = strrchr(base, ':')) != NULL;) {
        *colon = '\0';
        tag = given + strlen(base) + 1;
    }
    struct stat from;
    struct stat to;
    if (stat(base, &from) == 0 && stat(b->config->output, &to) == 0
        && from.st_dev == to.st_dev && from.st_ino == to.st_ino) {
        build_fail(b, ERR_USAGE, "the output '%s' is the base: choose another -o",
                   b->config->output);
    }
    AUTO_JSON json_t *manifest =
        select_manifest(b, base, read_json(b, base, NULL), tag);
    while (json_object_get(manifest, "manifests") != NULL) {
        manifest = select_manifest(b, base, manifest, NULL);
    }
    const json_t *layers = json_object_get(manifest, "layers");
    AUTO_JSON json_t *config = read_json(b, base, json_object_get(manifest, "config"));
    read_config(b, config, json_array_size(layers));
    for (size_t i = 0; i < json_array_size(layers) && build_ok(b); i++) {
        add_layer(b, base, json_array_get(layers, i));
    }
}
