/* SPDX-License-Identifier: Apache-2.0 */
/* layer.c – writes the members of the output, and the layers that winnow adds.
 *
 * A layer depends only on names, contents and executable bits. It is not compressed,
 * so its digest does not depend on a library's version either. */
#define _GNU_SOURCE /* dlinfo */
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdlib.h>

#include "agent/process/helper_path.h"
#include "base/sys/dir.h"
#include "base/sys/lazy.h"
#include "base/sys/read_at.h"
#include "package/data_hash.h"
#include "package/tar.h"
#include "serving/image/internal.h"

/* These must match the loader, so they come from the base. */
#define GLIBC_FILES                                                                    \
    "libc.so.6 libm.so.6 libdl.so.2 librt.so.1 libpthread.so.0 libresolv.so.2 "        \
    "libutil.so.1"

static const char zeros[2 * TAR_BLOCK];

/* ---- members --------------------------------------------------------------------- */

static void write_output(struct build *b, const void *bytes, size_t n)
{
    if (build_ok(b) && fsx_write_all(b->fd, bytes, n, b->err) != ERR_OK) {
        (void)err_wrap(b->err, "'%s'", b->config->output);
    }
}

/* The header names the content's hash, so it is written last. */
void member_begin(struct build *b)
{
    write_output(b, zeros, TAR_BLOCK);
    b->start = lseek(b->fd, 0, SEEK_CUR);
    b->sum = blob_sum_create();
}

void member_add(struct build *b, const void *bytes, size_t n)
{
    blob_sum_add(b->sum, bytes, n);
    write_output(b, bytes, n);
}

json_t *member_end(struct build *b, const char *name, const char *type)
{
    AUTO_STRBUF struct strbuf header = STRBUF_INIT(TAR_BLOCK);
    struct blob_hash hash;
    blob_sum_end(b->sum, &hash);
    blob_sum_destroy(mem_take(&b->sum));
    AUTO_FREE char *path =
        name != NULL ? mem_strdup(name) : mem_printf("blobs/sha256/%s", hash.hex);
    uint64_t size = (uint64_t)(lseek(b->fd, 0, SEEK_END) - b->start);
    tar_add_header(&header, &(struct scan_entry){
                                .path = path, .kind = PACKAGE_FILE, .size = size });
    write_output(b, zeros, tar_padding(size));
    lseek(b->fd, b->start - (off_t)TAR_BLOCK, SEEK_SET);
    write_output(b, header.ptr, header.len);
    lseek(b->fd, 0, SEEK_END);
    return json_pack("{ss,ss+,sI}", "mediaType", type, "digest", "sha256:", hash.hex,
                     "size", (json_int_t)size);
}

/* ---- entries --------------------------------------------------------------------- */

static struct node *
add_header(struct build *b, const char *path, struct scan_entry entry)
{
    AUTO_STRBUF struct strbuf header = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_FREE char *relative = mem_strdup(path + 1);
    entry.path = relative;
    tar_add_header(&header, &entry);
    member_add(b, header.ptr, header.len);
    mode_t mode = entry.kind == PACKAGE_FOLDER ? S_IFDIR | 0755
                  : entry.executable           ? 0755
                                               : 0644;
    struct node *node = rootfs_add(b, path, mode);
    node->link = mem_strdup(entry.target);
    return node;
}

static struct node *
add_bytes(struct build *b, const char *path, struct str bytes, bool executable)
{
    struct node *node = add_header(b, path,
                                   (struct scan_entry){ .kind = PACKAGE_FILE,
                                                        .executable = executable,
                                                        .size = bytes.len });
    member_add(b, bytes.ptr, bytes.len);
    member_add(b, zeros, tar_padding(bytes.len));
    return node;
}

/* `prefix` is the directory of an environment, whose scripts name it in their first
 * line; or NULL. */
static void
add_file(struct build *b, const char *source, const char *path, const char *prefix)
{
    char chunk[IMAGE_CHUNK_BYTES] = "";
    struct stat status;
    AUTO_FD int fd = open(source, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &status) != 0 || read_all_at(fd, chunk, PATH_MAX, 0) < 0) {
        (void)err_set_errno(b->err, errno, "cannot read '%s'", source);
        return;
    }
    /* Bytecode that is validated by time changes with use, and is stale in the image.
     */
    if (strstr(path, "/__pycache__/") != NULL && (chunk[4] & 1) == 0) {
        return;
    }
    bool moves = prefix != NULL && strncmp(chunk, "#!", 2) == 0
                 && text_has_head(chunk + 2, prefix, '/');
    struct str head = moves ? STR_LIT("#!" IMAGE_ENV) : STR_LIT("");
    uint64_t at = moves ? 2 + strlen(prefix) : 0;
    struct scan_entry entry = { .kind = PACKAGE_FILE,
                                .executable = (status.st_mode & S_IXUSR) != 0,
                                .size = head.len + (uint64_t)status.st_size - at };
    add_header(b, path, entry)->source = moves ? NULL : mem_strdup(source);
    member_add(b, head.ptr, head.len);
    for (ssize_t n; build_ok(b) && (n = read_some_at(fd, chunk, sizeof chunk, at)) > 0;
         at += (size_t)n) {
        member_add(b, chunk, (size_t)n);
    }
    if (at != (uint64_t)status.st_size) {
        build_fail(b, ERR_IO, "'%s' is unreadable, or changed while it was read",
                   source);
    }
    member_add(b, zeros, tar_padding(entry.size));
}

static void
add_link(struct build *b, const char *source, const char *path, const char *prefix)
{
    char text[PATH_MAX] = "";
    if (readlink(source, text, sizeof text - 1) < 0) {
        (void)err_set_errno(b->err, errno, "cannot read '%s'", source);
    }
    AUTO_FREE char *target = text_has_head(text, prefix, '/')
                                 ? mem_printf(IMAGE_ENV "%s", text + strlen(prefix))
                                 : mem_strdup(text);
    add_header(b, path, (struct scan_entry){ .kind = PACKAGE_LINK, .target = target });
}

struct names {
    VEC(char *) all;
};

static void list_directory(struct build *b,
                           const char *source,
                           const char *name,
                           struct names *queue)
{
    size_t first = queue->all.len;
    AUTO_DIR struct dir dir = dir_open(source);
    while (dir_next(&dir)) {
        if (str_starts(str_from(dir.name), STR_LIT(".wh."))) {
            build_fail(
                b, ERR_INVALID,
                "in an image, the name '%s' means a deleted file: rename it in '%s'",
                dir.name, source);
        } else if (!str_list_has(STR_LIT(".git/.winnow/" MODEL_VERSION_FILE), '/',
                                 dir.name)) {
            vec_push(&queue->all, mem_printf("%s/%s", name, dir.name));
        }
    }
    if (dir.error != 0) {
        (void)err_set_errno(b->err, dir.error, "cannot list '%s'", source);
    }
    qsort(queue->all.ptr + first, queue->all.len - first, sizeof(char *),
          compare_texts);
}

/* An environment keeps its links. Those of a model are followed, since their targets
 * may be outside it. Hard links become copies, because they vary between machines. */
static void add_tree(struct build *b, const char *top, const char *to, bool is_env)
{
    struct names queue = { .all = {} };
    struct stat output = { .st_ino = 0 };
    IGNORE_ERR(fstat(b->fd, &output), "it is open");
    vec_push(&queue.all, mem_strdup(""));
    for (size_t i = 0; i < queue.all.len && build_ok(b); i++) {
        AUTO_FREE char *source = mem_printf("%s%s", top, queue.all.ptr[i]);
        AUTO_FREE char *path = mem_printf("%s%s", to, queue.all.ptr[i]);
        struct stat status;
        if (fstatat(AT_FDCWD, source, &status, is_env ? AT_SYMLINK_NOFOLLOW : 0) != 0) {
            (void)err_set_errno(b->err, errno, "cannot read '%s'", source);
        } else if (status.st_ino == output.st_ino && status.st_dev == output.st_dev) {
            build_fail(b, ERR_USAGE, "the output is inside '%s': choose another -o",
                       top);
        } else if (S_ISDIR(status.st_mode)) {
            if (strcmp(text_base_name(path), "__pycache__") != 0) {
                add_header(b, path, (struct scan_entry){ .kind = PACKAGE_FOLDER });
            }
            list_directory(b, source, queue.all.ptr[i], &queue);
        } else if (S_ISLNK(status.st_mode)) {
            add_link(b, source, path, top);
        } else if (S_ISREG(status.st_mode)) {
            add_file(b, source, path, is_env ? top : NULL);
        } else {
            build_fail(b, ERR_INVALID, "'%s' is not a file or directory: remove it",
                       source);
        }
    }
    vec_destroy_all(&queue.all, mem_free);
}

/* ---- layers ---------------------------------------------------------------------- */

static void layer_begin(struct build *b, const char *directory)
{
    const struct node *old = rootfs_find(b->root, directory);
    if (old != NULL && map_str_len(&old->children) > 0) {
        build_fail(b, ERR_EXISTS, "the base already has files in %s: choose another",
                   directory);
    }
    member_begin(b);
    for (const char *at = directory; (at = strchr(at + 1, '/')) != NULL;) {
        AUTO_FREE char *parent = mem_strndup(directory, (size_t)(at - directory));
        add_header(b, parent, (struct scan_entry){ .kind = PACKAGE_FOLDER });
    }
}

static void layer_end(struct build *b, size_t position)
{
    member_add(b, zeros, sizeof zeros);
    json_t *layer = member_end(b, NULL, OCI_TYPE "layer.v1.tar");
    json_array_insert(b->diff_ids, position, json_object_get(layer, "digest"));
    json_array_insert_new(b->layers, position, layer);
}

/* A process has only one C++ runtime, and a worker loads the model's C library, which
 * may need the image's. So winnow uses that one too, unless it is older than `ours`. */
static bool
replaces_runtime(const struct node *node, const char *name, const char *ours)
{
    AUTO_STRBUF struct strbuf one = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf other = STRBUF_INIT(SIZE_MAX / 2);
    return node != NULL
           && str_list_has(STR_LIT("libstdc++.so.6 libgcc_s.so.1"), ' ', name)
           && (node->source != NULL ? elf_read(node->source, &one).gcc : node->gcc)
                  >= elf_read(ours, &other).gcc;
}

/* An RPATH, unlike LD_LIBRARY_PATH, is not inherited by the model's programs. */
static void
add_elf(struct build *b, const char *source, const char *path, bool is_program)
{
    AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(SIZE_MAX / 2);
    elf_read(source, &bytes);
    if (!elf_set_rpath(&bytes, is_program)) {
        build_fail(b, ERR_UNSUPPORTED,
                   "cannot set the RPATH of '%s': use winnow's portable build", source);
    }
    add_bytes(b, path, strbuf_str(&bytes), is_program)->source = mem_strdup(source);
}

/* Takes the copy that this process loads, so it fits any kind of installation. It
 * stays loaded, so that the same copies of its dependencies are found. */
static void add_library(struct build *b, const char *name)
{
    AUTO_FREE char *path = mem_printf(IMAGE_WINNOW "/lib/%s", name);
    struct link_map *loaded = NULL;
    if (!build_ok(b) || str_list_has(STR_LIT(GLIBC_FILES), ' ', name)
        || strncmp(name, "ld-", 3) == 0 || rootfs_find(b->root, path) != NULL) {
        return;
    }
    void *library = dlopen(name, RTLD_LAZY);
    if (library == NULL || dlinfo(library, RTLD_DI_LINKMAP, &loaded) != 0) {
        build_fail(b, ERR_NOTFOUND, "cannot find winnow's library '%s'", name);
        return;
    }
    AUTO_FREE char *in_env = mem_printf(IMAGE_ENV "/lib/%s", name);
    struct scan_entry link = { .kind = PACKAGE_LINK, .target = in_env };
    if (replaces_runtime(rootfs_find(b->root, in_env), name, loaded->l_name)) {
        add_header(b, path, link)->source = mem_strdup(loaded->l_name);
    } else if (!replaces_runtime(image_library(b, name), name, loaded->l_name)) {
        add_elf(b, loaded->l_name, path, false);
    }
}

static void add_winnow(struct build *b, bool has_base)
{
    AUTO_FREE char *helper = NULL;
    if (!build_ok(b) || helper_path(&helper, b->err) != ERR_OK) {
        return;
    }
    size_t first = b->nodes.len;
    add_elf(b, "/proc/self/exe", IMAGE_WINNOW "/winnow", true);
    add_file(b, helper, IMAGE_WINNOW "/winnow-trial", NULL);
    for (enum lazy_library lazy = 0; lazy < LAZY_NR; lazy++) {
        if (lazy_is_required(lazy)) {
            add_library(b, lazy_file(lazy));
        }
    }
    /* Each library becomes a node, so the loop reaches its dependencies too. */
    for (size_t i = first; i < b->nodes.len && build_ok(b); i++) {
        AUTO_STRBUF struct strbuf bytes = STRBUF_INIT(SIZE_MAX / 2);
        struct elf elf = elf_read(b->nodes.ptr[i]->source, &bytes);
        for (size_t k = 0; k < elf.needed_len; k++) {
            add_library(b, elf.needed[k]);
        }
        if (has_base) {
            verify_elf(b, b->nodes.ptr[i], &elf);
        }
    }
}

void layer_add_winnow(struct build *b, size_t position)
{
    if (build_ok(b)) {
        layer_begin(b, IMAGE_WINNOW "/lib/");
        add_winnow(b, true);
        layer_end(b, position);
    }
}

enum err_code image_write_winnow(int fd, struct err *err)
{
    const struct image_config config = { .output = "the archive" };
    struct build b = { &config, err, fd, .sum = blob_sum_create() };
    rootfs_add(&b, IMAGE_WINNOW "/lib", S_IFDIR | 0755);
    add_winnow(&b, false);
    member_add(&b, zeros, sizeof zeros);
    blob_sum_destroy(b.sum);
    rootfs_fini(&b);
    return err->code;
}

void layer_add_python(struct build *b)
{
    AUTO_FREE char *top = NULL;
    const char *path = b->config->python_env;
    if (path != NULL && !fsx_is_dir(path)) {
        build_fail(b, ERR_USAGE, "--python-env: '%s' is not a directory", path);
    }
    if (path != NULL && build_ok(b) && fsx_real_path(path, &top, b->err) == ERR_OK) {
        layer_begin(b, IMAGE_ENV);
        add_tree(b, top, IMAGE_ENV, true);
        layer_end(b, json_array_size(b->layers));
    }
}

void layer_add_model(struct build *b)
{
    const struct model_folder *model = b->config->model;
    AUTO_DATA_LIST struct data_list list = { .root = model->path };
    /* Listing refuses loops of links, which add_tree would follow. */
    if (!build_ok(b) || data_list_read(&list, b->err) != ERR_OK) {
        return;
    }
    layer_begin(b, IMAGE_MODEL);
    add_tree(b, model->path, IMAGE_MODEL, false);
    if (model->name != NULL) {
        AUTO_FREE char *text =
            mem_printf("%s/%lld", model->name, (long long)model->version);
        add_bytes(b, IMAGE_MODEL "/" MODEL_VERSION_FILE, str_from(text), false);
    }
    layer_end(b, json_array_size(b->layers));
}
