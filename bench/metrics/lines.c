/* SPDX-License-Identifier: Apache-2.0 */
/* lines.c – measures the metric parser in lines per second. bench/metrics/lines.py
 * compiles it against the libraries of each build.
 *
 * usage: lines SECONDS, with the lines on stdin */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "metrics/metric_line.h"

#define TEXT_BYTES_MAX ((size_t)1 << 20)

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* One attempt that prints the text; how many lines that are. */
static size_t read_text(const struct metric_rules *rules, struct str text)
{
    struct metric_names *names = metric_names_create();
    struct metric_points points = {};
    struct str line;
    size_t lines = 0;
    while (str_split_next(&text, '\n', &line)) {
        lines++;
        metric_line(rules, names, line, (int64_t)lines, &points);
        points.items.len = 0;
    }
    vec_fini(&points.items);
    metric_names_destroy(names);
    return lines;
}

int main(int argc, char **argv)
{
    double seconds = argc > 1 ? strtod(argv[1], NULL) : 1;
    char *text = malloc(TEXT_BYTES_MAX);
    size_t len = text != NULL ? fread(text, 1, TEXT_BYTES_MAX, stdin) : 0;
    struct metric_rules *rules = NULL;
    struct err err = {};
    if (len == 0 || metric_rules_create(NULL, 0, &rules, &err) != ERR_OK) {
        return 1;
    }
    double begin = now_s();
    size_t lines = 0;
    do {
        lines += read_text(rules, str_from_n(text, len));
    } while (now_s() - begin < seconds);
    printf("%.0f\n", (double)lines / (now_s() - begin));
    metric_rules_destroy(rules);
    free(text);
    return 0;
}
