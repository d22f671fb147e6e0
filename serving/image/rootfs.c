/* SPDX-License-Identifier: Apache-2.0 */
/* rootfs.c – the names in an image's file system, as a container sees them. */
#define _GNU_SOURCE /* S_IFDIR */
#include "serving/image/internal.h"

#define WHITEOUT  ".wh."
#define LINKS_MAX 40 /* as in Linux */

static struct node *node_create(struct build *b, struct node *parent, struct str name)
{
    struct node *node = mem_alloc(sizeof *node);
    node->parent = parent != NULL ? parent : node;
    node->name = mem_strndup(name.ptr, name.len);
    node->mode = S_IFDIR | 0755;
    map_str_set(&node->parent->children, name, node);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&b->nodes, node);
    return node;
}

/* Removes everything below the directory that earlier layers added. */
static void hide_lower_layers(struct node *directory, size_t layer)
{
    AUTO_VEC VEC(void *) pending = {};
    vec_push(&pending, directory);
    while (pending.len > 0) {
        struct node *node = vec_pop(&pending);
        const char *key = NULL;
        void *child = NULL;
        for (size_t at = 0; map_str_next(&node->children, &at, &key, &child);) {
            if (((struct node *)child)->layer < layer) {
                map_str_del(&node->children, str_from(key));
            } else {
                vec_push(&pending, child);
            }
        }
    }
}

/* A whiteout never hides files of its own layer, wherever it is in the archive. */
static void apply_whiteout(struct node *directory, struct str name, size_t layer)
{
    struct node *named = map_str_get(&directory->children, name);
    if (str_eq_c(name, WHITEOUT ".opq")) {
        hide_lower_layers(directory, layer);
    } else if (named != NULL && named->layer == layer) {
        hide_lower_layers(named, layer);
    } else {
        map_str_del(&directory->children, name);
    }
}

struct node *rootfs_add(struct build *b, const char *path, mode_t mode)
{
    struct node *at = b->root =
        b->root != NULL ? b->root : node_create(b, NULL, STR_LIT("."));
    struct str rest = str_from(path);
    for (struct str name; str_split_next(&rest, '/', &name);) {
        if (str_starts(name, STR_LIT(WHITEOUT))) {
            apply_whiteout(at, str_sub(name, strlen(WHITEOUT), name.len),
                           json_array_size(b->layers));
            return NULL;
        }
        if (name.len > 0 && !str_eq_c(name, ".")) {
            struct node *old = map_str_get(&at->children, name);
            bool merges =
                old != NULL && S_ISDIR(old->mode) && (rest.len > 0 || S_ISDIR(mode));
            at = merges ? old : node_create(b, at, name);
            at->layer = json_array_size(b->layers);
        }
    }
    at->mode = mode;
    return at;
}

const struct node *rootfs_find(const struct node *from, const char *path)
{
    AUTO_FREE char *text = mem_strdup(path);
    struct str rest = str_from(text);
    struct str name;
    for (int links = 0; from != NULL && str_split_next(&rest, '/', &name);) {
        while (name.ptr == text && text[0] == '/' && from->parent != from) {
            from = from->parent;
        }
        if (name.len > 0 && !str_eq_c(name, ".")) {
            from = str_eq_c(name, "..") ? from->parent
                                        : map_str_get(&from->children, name);
        }
        if (from != NULL && from->link != NULL) {
            char *next = mem_printf("%s/%.*s", from->link, STR_ARG(rest));
            mem_free(text);
            text = next;
            rest = str_from(text);
            from = ++links <= LINKS_MAX ? from->parent : NULL;
        } else if (from != NULL && from->parent != from
                   && (from->mode & S_IRWXO) == 0) {
            return NULL;
        }
    }
    return from;
}

const struct node *
rootfs_search(const struct node *from, const char *directories, const char *name)
{
    const struct node *found = NULL;
    struct str rest = str_from(directories);
    for (struct str one; found == NULL && str_split_next(&rest, ':', &one);) {
        AUTO_FREE char *directory = mem_strndup(one.ptr, one.len);
        found = rootfs_find(rootfs_find(from, directory), name);
    }
    return found;
}

static void node_destroy(struct node *node)
{
    map_str_fini(&node->children);
    mem_free(node->name);
    mem_free(node->link);
    mem_free(node->source);
    mem_free(node);
}

void rootfs_fini(struct build *b)
{
    vec_destroy_all(&b->nodes, node_destroy);
}
