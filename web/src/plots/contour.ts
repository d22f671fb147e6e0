// SPDX-License-Identifier: Apache-2.0
// Filled contours of values on a grid.
import type { Mark } from "./figure";

export interface Grid {
  /** Ascending positions. Values are interpolated linearly between them. */
  x: number[];
  y: number[];
  /** NaN leaves the adjacent cells blank. */
  value: (column: number, row: number) => number;
}

interface Corner {
  x: number;
  y: number;
  value: number;
}

/** The part of a cell with values of at least `level`. */
function clipped(corners: Corner[], level: number): Mark {
  const polygon: Mark = { x: [], y: [] };
  corners.forEach((from, i) => {
    const to = corners[(i + 1) % corners.length] ?? from;
    if (from.value >= level) {
      polygon.x.push(from.x);
      polygon.y.push(from.y);
    }
    if (from.value >= level !== to.value >= level) {
      const along = (level - from.value) / (to.value - from.value);
      polygon.x.push(from.x + along * (to.x - from.x));
      polygon.y.push(from.y + along * (to.y - from.y));
    }
  });
  return polygon;
}

/** Polygons that cover the region with values of at least `level`. Painting the regions of
 * ascending levels over each other gives the bands of a contour plot. */
export function regionAbove(grid: Grid, level: number): Mark[] {
  const corner = (column: number, row: number): Corner =>
    ({ x: grid.x[column] ?? 0, y: grid.y[row] ?? 0, value: grid.value(column, row) });
  const polygons: Mark[] = [];
  for (let row = 1; row < grid.y.length; row++) {
    let run: Mark | undefined; // adjacent cells that are covered entirely become one rectangle
    for (let column = 1; column < grid.x.length; column++) {
      const corners = [corner(column - 1, row - 1), corner(column, row - 1), corner(column, row),
        corner(column - 1, row)];
      const covered = corners.some(({ value }) => Number.isNaN(value)) ? 0
        : corners.filter(({ value }) => value >= level).length;
      if (covered === corners.length && run !== undefined) {
        run.x.fill(grid.x[column] ?? 0, 1, 3);
        continue;
      }
      const polygon = clipped(corners, level);
      run = covered === corners.length ? polygon : undefined;
      if (covered > 0) {
        polygons.push(polygon);
      }
    }
  }
  return polygons;
}
