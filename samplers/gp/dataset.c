/* SPDX-License-Identifier: Apache-2.0 */
/* dataset.c – encodes the points of trials as a matrix. */
#include "samplers/gp/internal.h"

static void
put(struct dataset *data, const struct layout *layout, size_t i, const double *x)
{
    for (size_t d = 0; d < layout->dims; d++) {
        data->x.at[d * data->x.stride + i] =
            layout_from(layout, d, x[layout->axis_of[d]]);
    }
}

void dataset_init(struct dataset *data,
                  const struct layout *layout,
                  const struct history *history,
                  const struct training_set *training,
                  const double *open,
                  size_t open_len)
{
    size_t len = training->len + open_len;
    size_t width = layout->space->len;
    *data = (struct dataset){ .numbers = layout->numbers,
                              .choices = layout->choices,
                              .len = len,
                              .observed = training->len };
    data->x.stride = dense_pad(len);
    data->x.at = mem_alloc_array(data->x.stride * layout->dims, sizeof(double));
    double *AUTO_FREE x = mem_alloc_array(width, sizeof *x);
    for (size_t i = 0; i < training->len; i++) {
        for (size_t p = 0; p < width; p++) {
            x[p] = history->x[p][training->rows[i]];
        }
        put(data, layout, i, x);
    }
    for (size_t i = 0; i < open_len; i++) {
        put(data, layout, training->len + i, open + i * width);
    }
}

void dataset_fini(struct dataset *data)
{
    mem_free(data->x.at);
}
