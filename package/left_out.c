/* SPDX-License-Identifier: Apache-2.0 */
/* left_out.c – the list of a package's omitted entries, and its file format. */
#include "package/package.h"

#include <stdlib.h>

#include "base/sys/fsx.h"

void left_out_add(struct left_out *list,
                  enum left_out_kind kind,
                  const char *path,
                  const char *target)
{
    struct left_out_entry entry = { kind, mem_strdup(path), mem_strdup(target) };
    vec_push(&list->entries, entry);
}

static int by_path(const void *a, const void *b)
{
    return strcmp(((const struct left_out_entry *)a)->path,
                  ((const struct left_out_entry *)b)->path);
}

void left_out_sort(struct left_out *list)
{
    if (list->entries.len > 0) {
        qsort(list->entries.ptr, list->entries.len, sizeof *list->entries.ptr, by_path);
    }
}

bool left_out_has(const struct left_out *list, const char *path)
{
    const struct left_out_entry key = { .path = unconst(path) };
    return list != NULL && list->entries.len > 0
           && bsearch(&key, list->entries.ptr, list->entries.len, sizeof key, by_path)
                  != NULL;
}

void left_out_print(const struct left_out *list, struct strbuf *out)
{
    strbuf_add(out, list->directory, strlen(list->directory) + 1);
    if (list->git_head != NULL) {
        strbuf_addc(out, LEFT_OUT_GIT);
        strbuf_add(out, ".git", sizeof ".git");
        strbuf_add(out, list->git_head, strlen(list->git_head) + 1);
    }
    for (size_t i = 0; i < list->entries.len; i++) {
        const struct left_out_entry *entry = &list->entries.ptr[i];
        const char *target = text_or(entry->target, "");
        strbuf_addc(out, (char)entry->kind);
        strbuf_add(out, entry->path, strlen(entry->path) + 1);
        strbuf_add(out, target, strlen(target) + 1);
    }
}

struct left_out left_out_parse(struct str text)
{
    struct left_out list = { .directory = NULL };
    struct str field;
    struct str target;
    if (str_at(text, 0) != '/' || text.ptr[text.len - 1] != '\0'
        || !str_split_next(&text, '\0', &field)) {
        return list;
    }
    list.directory = mem_strdup(field.ptr);
    while (str_split_next(&text, '\0', &field)
           && str_split_next(&text, '\0', &target)) {
        char kind = str_at(field, 0);
        if (kind == LEFT_OUT_GIT && list.git_head == NULL) {
            list.git_head = mem_strdup(target.ptr);
        } else if ((kind == LEFT_OUT_LINKED || kind == LEFT_OUT_LARGE
                    || kind == LEFT_OUT_SMALL)
                   && str_is_inner_path(str_sub(field, 1, field.len))) {
            left_out_add(&list, (enum left_out_kind)kind, field.ptr + 1,
                         target.len > 0 ? target.ptr : NULL);
        }
    }
    left_out_sort(&list);
    return list;
}

struct left_out left_out_read(const char *package_dir)
{
    AUTO_FREE char *path = fsx_path_join(package_dir, LEFT_OUT_FILE);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(LEFT_OUT_BYTES_MAX);
    IGNORE_ERR(fsx_read_file(path, &text, NULL), "most packages have no list");
    return left_out_parse(strbuf_str(&text));
}

void left_out_fini(struct left_out *list)
{
    for (size_t i = 0; i < list->entries.len; i++) {
        mem_free(list->entries.ptr[i].target);
    }
    vec_free_members(&list->entries, path);
    mem_free(mem_take(&list->directory));
    mem_free(mem_take(&list->git_head));
}
