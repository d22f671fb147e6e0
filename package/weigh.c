/* SPDX-License-Identifier: Apache-2.0 */
/* weigh.c – the largest entries of a project that is too big.
 * Owns nothing. Knows: that the list is sorted, so that what a folder holds follows it
 * directly. Does not know: how the list was made.
 *
 * The top level is told, unless one folder there has nearly everything; then what it
 * holds says more. */
#include "package/weigh.h"

#include "base/num.h"
#include "base/strbuf.h"
#include "base/text.h"
#include "package/show.h"

#include <inttypes.h>
#include <string.h>

enum {
    NAMED_MAX = 3 /* entries told */
};

/* One entry with all that it holds. */
struct heap {
    size_t first; /* index in the list */
    uint64_t weight;
};

struct weigher {
    const struct scan *scan;
    bool by_count; /* else by bytes */
};

static uint64_t weight_of(const struct weigher *w, size_t at)
{
    return w->by_count ? 1 : w->scan->entries.ptr[at].size;
}

/* Keeps the heaviest, in order. */
static void keep(struct heap top[NAMED_MAX], struct heap heap)
{
    for (size_t i = 0; i < NAMED_MAX; i++) {
        if (heap.weight > top[i].weight) {
            struct heap lighter = top[i];
            top[i] = heap;
            heap = lighter;
        }
    }
}

/* The heaviest of [from, to), whose first entry lies at the level that is compared. */
static void
weigh(const struct weigher *w, size_t from, size_t to, struct heap top[NAMED_MAX])
{
    memset(top, 0, NAMED_MAX * sizeof *top);
    for (size_t i = from; i < to;) {
        const char *path = w->scan->entries.ptr[i].path;
        struct heap heap = { .first = i, .weight = weight_of(w, i) };
        for (i++; i < to && text_has_head(w->scan->entries.ptr[i].path, path, '/');
             i++) {
            heap.weight += weight_of(w, i);
        }
        keep(top, heap);
    }
}

/* The end of what entry `at` holds. */
static size_t end_of(const struct scan *scan, size_t at)
{
    size_t end = at + 1;
    while (end < scan->entries.len
           && text_has_head(scan->entries.ptr[end].path, scan->entries.ptr[at].path,
                            '/')) {
        end++;
    }
    return end;
}

static void
add_heap(const struct weigher *w, const struct heap *heap, struct strbuf *out)
{
    const char *path = w->scan->entries.ptr[heap->first].path;
    strbuf_addf(out, "%s%s ", out->len > 0 ? ", " : "", show_path_in(path, 30).text);
    if (w->by_count) {
        strbuf_addf(out, "%" PRIu64, heap->weight);
        return;
    }
    char size[NUM_TEXT_SIZE];
    num_format_size_about(heap->weight, size);
    strbuf_adds(out, size);
}

static void name_largest(const struct weigher *w, struct strbuf *out)
{
    struct heap top[NAMED_MAX];
    size_t from = 0;
    size_t to = w->scan->entries.len;
    uint64_t all = w->by_count ? to : w->scan->content_bytes;
    uint64_t nearly_all = all - all / 5;
    weigh(w, from, to, top);
    while (top[0].weight > nearly_all) {
        struct heap inside[NAMED_MAX];
        size_t end = end_of(w->scan, top[0].first);
        weigh(w, top[0].first + 1, end, inside);
        if (inside[0].weight <= nearly_all) {
            break;
        }
        memcpy(top, inside, sizeof top);
    }
    for (size_t i = 0; i < NAMED_MAX && top[i].weight > 0; i++) {
        add_heap(w, &top[i], out);
    }
}

enum err_code weigh_check(const struct scan *scan,
                          const struct package_limits *limits,
                          struct err *err)
{
    struct weigher w = { .scan = scan,
                         .by_count = scan->entries.len > limits->files_max };
    if (!w.by_count && scan->content_bytes <= limits->bytes_max) {
        return ERR_OK;
    }
    AUTO_STRBUF struct strbuf largest = STRBUF_INIT(ERR_MSG_SIZE);
    name_largest(&w, &largest);
    const char *advice = "name them in .winnowignore, or `package: false`";
    if (w.by_count) {
        return err_set(err, ERR_TOOBIG, "more than %" PRIu64 " files (%s): %s",
                       limits->files_max, strbuf_cstr(&largest), advice);
    }
    char size[NUM_TEXT_SIZE];
    char max[NUM_TEXT_SIZE];
    num_format_size_about(scan->content_bytes, size);
    num_format_size_about(limits->bytes_max, max);
    return err_set(err, ERR_TOOBIG, "%s, at most %s (%s): %s", size, max,
                   strbuf_cstr(&largest), advice);
}
