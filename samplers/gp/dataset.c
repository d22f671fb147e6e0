/* SPDX-License-Identifier: Apache-2.0 */
/* dataset.c – from trials to places.
 * Owns the places. Knows where trials are kept. Does not know what they are worth. */
#include "samplers/gp/dataset.h"

#include "base/mem.h"

static void
put(struct sightings *seen, const struct layout *layout, size_t i, const double *x)
{
    for (size_t d = 0; d < layout->dims; d++) {
        seen->x.at[d * seen->x.stride + i] =
            layout_from(layout, d, x[layout->axis_of[d]]);
    }
}

void seen_init(struct sightings *seen,
               const struct layout *layout,
               const struct history *history,
               const struct lessons *lessons,
               const double *open,
               size_t open_len)
{
    size_t len = lessons->len + open_len;
    size_t width = layout->space->len;
    *seen = (struct sightings){ .numbers = layout->numbers,
                                .choices = layout->choices,
                                .len = len,
                                .told = lessons->len };
    seen->x.stride = dense_pad(len);
    seen->x.at = mem_alloc_array(seen->x.stride * layout->dims, sizeof(double));
    double *AUTO_FREE x = mem_alloc_array(width, sizeof *x);
    for (size_t i = 0; i < lessons->len; i++) {
        for (size_t p = 0; p < width; p++) {
            x[p] = history->x[p][lessons->rows[i]];
        }
        put(seen, layout, i, x);
    }
    for (size_t i = 0; i < open_len; i++) {
        put(seen, layout, lessons->len + i, open + i * width);
    }
}

void seen_fini(struct sightings *seen)
{
    mem_free(seen->x.at);
}
