/* SPDX-License-Identifier: Apache-2.0 */
/* node_usage.c – how busy the machine is.
 * Owns nothing. Knows /proc/stat and /proc/meminfo. Does not know trials. */
#include "agent/machine/node_usage.h"

#include <math.h>

#include "agent/machine/limit_text.h"
#include "base/num.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"

/* /proc/stat lists every interrupt. */
#define TEXT_BYTES_MAX ((size_t)4 * 1024 * 1024)

bool node_ticks_parse(const char *text, struct node_ticks *out)
{
    /* user nice system idle iowait irq softirq steal; guests are in user already. */
    enum {
        IDLE = 3,
        IOWAIT = 4,
        FIELDS = 8
    };
    struct str rest = str_from(text);
    struct str line;
    struct str word;
    struct node_ticks ticks = {};
    size_t field = 0;
    if (!str_split_next(&rest, '\n', &line) || !str_starts(line, STR_LIT("cpu "))) {
        return false;
    }
    line = str_trim(str_sub(line, 4, line.len));
    while (field < FIELDS && str_split_next(&line, ' ', &word)) {
        uint64_t value = 0;
        if (num_parse_u64(word, &value) != ERR_OK) {
            return false;
        }
        ticks.all += value;
        ticks.busy += field == IDLE || field == IOWAIT ? 0 : value;
        field++;
    }
    *out = ticks;
    return field > IOWAIT;
}

static void look_at_cpus(struct node_usage *usage)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    struct node_ticks now = {};
    usage->cpu_percent = (double)NAN;
    if (fsx_read_file("/proc/stat", &buf, NULL) != ERR_OK
        || !node_ticks_parse(strbuf_cstr(&buf), &now)) {
        return;
    }
    if (usage->has_read && now.all > usage->ticks.all
        && now.busy >= usage->ticks.busy) {
        usage->cpu_percent = 100.0 * (double)(now.busy - usage->ticks.busy)
                             / (double)(now.all - usage->ticks.all);
    }
    usage->ticks = now;
}

static void look_at_memory(struct node_usage *usage)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(TEXT_BYTES_MAX);
    usage->memory_bytes = (double)NAN;
    usage->memory_percent = (double)NAN;
    if (fsx_read_file("/proc/meminfo", &buf, NULL) != ERR_OK) {
        return;
    }
    uint64_t all = limit_text_meminfo(strbuf_cstr(&buf), "MemTotal:");
    uint64_t left = limit_text_meminfo(strbuf_cstr(&buf), "MemAvailable:");
    if (all > 0 && left <= all) {
        usage->memory_bytes = (double)(all - left);
        usage->memory_percent = 100.0 * usage->memory_bytes / (double)all;
    }
}

void node_usage_look(struct node_usage *usage, int64_t pause_ms)
{
    struct mono now = clock_mono();
    if (usage->has_read && mono_diff_ms(now, usage->read_at) < pause_ms) {
        return;
    }
    look_at_cpus(usage);
    look_at_memory(usage);
    usage->has_read = true;
    usage->read_at = now;
}
