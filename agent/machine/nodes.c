/* SPDX-License-Identifier: Apache-2.0 */
/* nodes.c – parses the node lists of batch systems, and decides which node runs a job's
 * agent. */
#include "agent/machine/machine.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/sys/environ.h"
#include "base/sys/fsx.h"

#define TEXT_BYTES_MAX  ((size_t)1024 * 1024)
#define NAMES_BYTES_MAX ((size_t)NODES_PER_AGENT_MAX * 64)

/* ---- one name after the other ---- */

/* Names are put between commas, each once. */
struct list {
    struct strbuf text;
    uint32_t len;
    bool bad;
};

static bool is_name(struct str name)
{
    static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                "0123456789._:-";
    for (size_t i = 0; i < name.len; i++) {
        if (name.ptr[i] == '\0' || strchr(plain, name.ptr[i]) == NULL) {
            return false;
        }
    }
    return name.len > 0;
}

static void add(struct list *list, struct str name)
{
    AUTO_FREE char *found = mem_printf(",%.*s,", (int)name.len, name.ptr);
    if (strstr(strbuf_cstr(&list->text), found) != NULL) {
        return;
    }
    list->bad = list->bad || !is_name(name) || list->len == NODES_PER_AGENT_MAX
                || list->text.len + name.len > NAMES_BYTES_MAX;
    if (!list->bad) {
        strbuf_adds(&list->text, list->len == 0 ? "," : "");
        strbuf_add_str(&list->text, name);
        strbuf_addc(&list->text, ',');
        list->len++;
    }
}

/* ---- Slurm ---- */

/* Where the first name of the list ends: at a comma outside brackets. */
static size_t item_end(struct str text)
{
    size_t at = 0;
    bool inside = false;
    for (; at < text.len && (inside || text.ptr[at] != ','); at++) {
        inside = text.ptr[at] == '[' || (inside && text.ptr[at] != ']');
    }
    return at;
}

/* The first of the numbers "1-3,07" that were not said; false: there is none. Both
 * ends of a range have the same width. */
struct numbers {
    struct str rest;
    uint64_t next, last;
    int width; /* 0: a range has not begun */
};

static bool next_number(struct numbers *numbers, struct list *list, char out[32])
{
    if (numbers->width == 0) {
        struct str part = str_sub(numbers->rest, 0, str_chr(numbers->rest, ','));
        size_t dash = str_chr(part, '-');
        struct str low = str_sub(part, 0, dash);
        struct str high = dash < part.len ? str_sub(part, dash + 1, part.len) : low;
        if (numbers->rest.len == 0) {
            return false;
        }
        numbers->rest = str_sub(numbers->rest, part.len + 1, numbers->rest.len);
        if (low.len == 0 || low.len > 18 || high.len > 18
            || num_parse_u64(low, &numbers->next) != ERR_OK
            || num_parse_u64(high, &numbers->last) != ERR_OK
            || numbers->last < numbers->next) {
            list->bad = true;
            return false;
        }
        numbers->width = (int)low.len;
    }
    (void)snprintf(out, 32, "%0*" PRIu64, numbers->width, numbers->next);
    numbers->width = numbers->next++ == numbers->last ? 0 : numbers->width;
    return true;
}

/* "rack[1-2]n[01-04]" is eight names: each bracket is opened in what was made of those
 * before it. */
static void add_item(struct list *list, struct str item)
{
    VEC(char *) open = {};
    vec_push(&open, mem_strndup(item.ptr, item.len));
    while (open.len > 0) {
        AUTO_FREE char *text = open.ptr[0];
        vec_remove_at(&open, 0);
        size_t from = strcspn(text, "[");
        size_t to = from + strcspn(text + from, "]");
        if (text[from] == '\0' || text[to] == '\0') {
            add(list, str_from(text)); /* a bracket without the other is in no name */
            continue;
        }
        struct numbers numbers = { .rest = str_from_n(text + from + 1, to - from - 1) };
        char number[32];
        while (!list->bad && open.len <= NODES_PER_AGENT_MAX
               && next_number(&numbers, list, number)) {
            vec_push(&open,
                     mem_printf("%.*s%s%s", (int)from, text, number, text + to + 1));
        }
        list->bad = list->bad || open.len > NODES_PER_AGENT_MAX;
    }
    vec_fini(&open);
}

static void add_slurm(struct list *list, const char *text)
{
    struct str rest = str_trim(str_from(text));
    while (rest.len > 0) {
        size_t end = item_end(rest);
        add_item(list, str_sub(rest, 0, end));
        rest = str_sub(rest, end + 1, rest.len);
    }
}

/* ---- others ---- */

/* Every step-th word. */
static void add_words(struct list *list, const char *text, unsigned step)
{
    static const char blank[] = " \t\r\n";
    unsigned n = 0;
    for (text += strspn(text, blank); *text != '\0'; text += strspn(text, blank)) {
        size_t len = strcspn(text, blank);
        if (n++ % step == 0) {
            add(list, str_from_n(text, len));
        }
        text += len;
    }
}

static void take(struct list *list, struct nodes *out)
{
    *out = (struct nodes){ .len = 1 };
    if (!list->bad && list->len > 1) { /* without the commas at the ends */
        out->len = list->len;
        out->names = mem_strndup(list->text.ptr + 1, list->text.len - 2);
    }
    strbuf_fini(&list->text);
}

static bool is_above_one(const char *number)
{
    return number != NULL && strcmp(number, "1") != 0 && strcmp(number, "0") != 0;
}

void nodes_of_job(const struct job_texts *texts, struct nodes *out)
{
    struct list list = { .text = STRBUF_INIT(NAMES_BYTES_MAX * 2) };
    if (texts->slurm_nodes != NULL && !is_above_one(texts->slurm_tasks)) {
        add_slurm(&list, texts->slurm_nodes);
    } else if (texts->pbs_nodes != NULL && !is_above_one(texts->pbs_task)) {
        add_words(&list, texts->pbs_nodes, 1);
    } else if (texts->lsf_hosts != NULL) {
        add_words(&list, texts->lsf_hosts, 2);
    }
    take(&list, out);
}

enum err_code nodes_find(const char *said, struct nodes *out, struct err *err)
{
    AUTO_STRBUF struct strbuf pbs = STRBUF_INIT(TEXT_BYTES_MAX);
    const char *file = environ_or("PBS_NODEFILE", NULL);
    if (said != NULL) {
        struct list list = { .text = STRBUF_INIT(NAMES_BYTES_MAX * 2) };
        add_slurm(&list, said);
        bool bad = list.bad || list.len == 0;
        take(&list, out);
        return bad ? err_set(err, ERR_USAGE,
                             "--nodes is '%s', expected at most %d host names, such as "
                             "a,b or n[1-4]",
                             said, NODES_PER_AGENT_MAX)
                   : ERR_OK;
    }
    bool has_pbs = file != NULL && environ_or("PBS_JOBID", NULL) != NULL
                   && fsx_read_file(file, &pbs, NULL) == ERR_OK;
    struct job_texts texts = { .slurm_nodes = environ_or("SLURM_JOB_NODELIST", NULL),
                               .slurm_tasks = environ_or("SLURM_STEP_NUM_TASKS", NULL),
                               .pbs_nodes = has_pbs ? strbuf_cstr(&pbs) : NULL,
                               .pbs_task = environ_or("PBS_TASKNUM", NULL),
                               .lsf_hosts = environ_or("LSB_MCPU_HOSTS", NULL) };
    nodes_of_job(&texts, out);
    return ERR_OK;
}

void nodes_fini(struct nodes *nodes)
{
    mem_free(nodes->names);
    *nodes = (struct nodes){ .len = 0 };
}
