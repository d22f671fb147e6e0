/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – the state of an image build. The first error is kept in `err`, and later
 * steps do nothing. */
#ifndef SERVING_IMAGE_INTERNAL_H
#define SERVING_IMAGE_INTERNAL_H

#include <elf.h>
#include <sys/stat.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "serving/image/image.h"

#define IMAGE_WINNOW      "/opt/winnow"
#define IMAGE_ENV         IMAGE_WINNOW "/env"
#define IMAGE_MODEL       "/opt/ml/model"
#define OCI_TYPE          "application/vnd.oci.image."
#define OCI_TAG           "org.opencontainers.image.ref.name"
#define IMAGE_CHUNK_BYTES ((size_t)64 * 1024)

#if defined(__aarch64__)
#define IMAGE_ARCHITECTURE "arm64"
#define IMAGE_MACHINE      EM_AARCH64
#else /* elsewhere, the check of winnow itself fails */
#define IMAGE_ARCHITECTURE "amd64"
#define IMAGE_MACHINE      EM_X86_64
#endif

/* A file of the image, with all layers so far applied. */
struct node {
    struct map_str children;
    struct node *parent; /* of the root: itself */
    char *name;
    char *link;          /* its target; NULL: not a link */
    char *source;        /* on this machine; NULL: from the base */
    mode_t mode;         /* with the type */
    size_t layer;        /* the last one that has it */
    uint64_t glibc, gcc; /* of the base's C and C++ libraries, as in struct elf */
};

struct build {
    const struct image_config *config;
    struct err *err;
    int fd;               /* the output */
    off_t start;          /* of the content of its current member */
    struct blob_sum *sum; /* of that content */
    json_t *layers, *diff_ids;
    json_t *env; /* values by name */
    struct node *root;
    VEC(struct node *) nodes; /* owns them */
};

static inline bool build_ok(const struct build *b)
{
    return b->err->code == ERR_OK;
}
#define build_fail(b, ...) ((void)(build_ok(b) && err_set((b)->err, __VA_ARGS__)))

/* layer.c: members of the output. member_end pads one and returns its descriptor;
 * without a name it is a blob. */
void member_begin(struct build *b);
void member_add(struct build *b, const void *bytes, size_t n);
json_t *member_end(struct build *b, const char *name, const char *type);
void layer_add_winnow(struct build *b, size_t position);
void layer_add_python(struct build *b);
void layer_add_model(struct build *b);

/* base.c: copies the base's layers and reads its variables. */
void base_add(struct build *b);

/* rootfs.c. Adding applies whiteouts, for which it returns NULL. */
struct node *rootfs_add(struct build *b, const char *path, mode_t mode);
/* Follows links. NULL: missing, or closed to an unprivileged user. Accepts NULL. */
const struct node *rootfs_find(const struct node *from, const char *path);
/* Looks in each directory of a list such as PATH. */
const struct node *
rootfs_search(const struct node *from, const char *directories, const char *name);
void rootfs_fini(struct build *b);

/* elf.c. The strings point into the file. */
struct elf {
    unsigned machine;   /* 0: not an ELF file */
    const char *loader; /* NULL: none */
    const char *rpath;  /* or RUNPATH; NULL: none */
    const char *needed[64];
    size_t needed_len;
    uint64_t glibc;              /* the highest N of its symbol versions GLIBC_2.N */
    uint64_t gcc;                /* the same for GLIBCXX_3.4.N and GCC_N */
    struct str dynamic, strings; /* sections */
};
/* The file is followed by a NUL. */
struct elf elf_parse(struct str file);
/* Reads all of an ELF file into `bytes`, and only the start of any other. */
struct elf elf_read(const char *path, struct strbuf *bytes);
/* Gives a program the RPATH $ORIGIN/lib, and removes that of a library. */
bool elf_set_rpath(struct strbuf *file, bool is_program);

/* verify.c: refuses or warns about an image that cannot start. */
const struct node *image_library(const struct build *b, const char *name);
void verify_elf(struct build *b, const struct node *node, const struct elf *elf);
void verify_model(struct build *b);

#endif
