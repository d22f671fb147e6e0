/* SPDX-License-Identifier: Apache-2.0 */
/* svg.h – renders a figure for print, as a self-contained SVG 1.1 document.
 *
 * One panel has the width of a column of a paper, and several have that of the page.
 * The document has neither style sheets nor references, and its text stays text. The
 * same figure always gives the same bytes. */
#ifndef FIGURE_SVG_H
#define FIGURE_SVG_H

#include "base/strbuf.h"
#include "figure/figure.h"

void svg_render(const struct figure *figure, struct strbuf *out);

#endif
