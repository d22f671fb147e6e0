/* SPDX-License-Identifier: Apache-2.0 */
/* basis.c – builds an orthonormal basis for a parameter by Gram-Schmidt. */
#include "analysis/internal.h"

#include <math.h>

#define HALF_TURN 3.14159265358979323846

/* A line and a parabola, since cosines are flat at the bounds; then cosines, since
 * higher polynomials swing there. */
static double raw_function(size_t k, double place, bool unordered)
{
    return unordered || k > 1 ? cos((double)(k + 1) * HALF_TURN * place)
           : k == 0           ? place
                              : place * place;
}

static double mean_product(const double *a, const double *b, size_t len)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += a[i] * b[i];
    }
    return sum / (double)len;
}

/* Gram-Schmidt for the row after the last function. Returns false if nothing is left of
 * it, as for a parameter with few values. */
static bool orthonormalize(const struct basis *basis)
{
    size_t cells = basis->cells;
    double *row = basis->values + basis->len * cells;
    double mean = 0;
    for (size_t i = 0; i < cells; i++) {
        mean += row[i] / (double)cells;
    }
    for (size_t i = 0; i < cells; i++) {
        row[i] -= mean;
    }
    for (size_t k = 0; k < basis->len; k++) {
        const double *earlier = basis->values + k * cells;
        double overlap = mean_product(row, earlier, cells);
        for (size_t i = 0; i < cells; i++) {
            row[i] -= overlap * earlier[i];
        }
    }
    double norm = sqrt(mean_product(row, row, cells));
    if (norm < 1e-6) {
        return false;
    }
    for (size_t i = 0; i < cells; i++) {
        row[i] /= norm;
    }
    return true;
}

void basis_init(struct basis *basis, const struct param_scale *scale)
{
    bool unordered = scale->choices > 0;
    size_t cells = unordered ? scale->choices : BASIS_NUMBER_CELLS;
    size_t most = !unordered                ? BASIS_NUMBER_TERMS
                  : cells > BLOCK_TERMS_MAX ? BLOCK_TERMS_MAX
                                            : cells - 1;
    double *places = mem_alloc_array(cells, sizeof *places);
    *basis = (struct basis){ .unordered = unordered, .cells = cells, .places = places };
    basis->values = mem_alloc_array(most * cells, sizeof *basis->values);
    for (size_t i = 0; i < cells; i++) {
        places[i] = ((double)i + 0.5) / (double)cells;
        if (!unordered && scale->levels > 0) {
            places[i] = scale_place(scale, scale_value(scale, places[i]));
        }
    }
    for (size_t k = 0; k < most; k++) {
        for (size_t i = 0; i < cells; i++) {
            basis->values[basis->len * cells + i] =
                raw_function(k, places[i], unordered);
        }
        basis->len += orthonormalize(basis) ? 1 : 0;
    }
}

void basis_fini(struct basis *basis)
{
    mem_free(basis->values);
    mem_free(basis->places);
}

size_t basis_cell(const struct basis *basis, double place)
{
    size_t cell = (size_t)(basis->unordered ? place : place * (double)basis->cells);
    return cell < basis->cells ? cell : basis->cells - 1;
}

double basis_at(const struct basis *basis, size_t k, double place)
{
    return isnan(place) ? 0
                        : basis->values[k * basis->cells + basis_cell(basis, place)];
}
