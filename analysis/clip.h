/* SPDX-License-Identifier: Apache-2.0 */
/* clip.h – clips outliers, so that they count as poor results without hiding all other
 * effects. */
#ifndef ANALYSIS_CLIP_H
#define ANALYSIS_CLIP_H

#include <stdbool.h>

struct counted;
struct trials;

struct clip {
    double low, high;
    bool maximize;
};

/* The same for final values and forecasts. Needs the points of the counted trials. */
struct clip clip_find(const struct trials *trials, const struct counted *counted);
/* An infinite value of either sign has diverged, and becomes the worse limit. */
double clip_value(const struct clip *clip, double value);

#endif
