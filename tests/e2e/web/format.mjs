// SPDX-License-Identifier: Apache-2.0
// The page's number format. Needs no browser.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { transformSync } from "esbuild";

const { code } = transformSync(readFileSync("src/format.ts", "utf8"), { loader: "ts" });
const { apart, cell, digits, shortened, spread, tick } =
  await import("data:text/javascript," + encodeURIComponent(code));

test("small numbers have an exponent in cells, text and axes", () => {
  for (const format of [cell, digits, tick, (number) => shortened(String(number))]) {
    assert.deepEqual([0.00000659489123, 1e-5, 0.0005, 0.001, 0.1 + 0.2, 0].map((number) => format(number)),
      ["6.59489e-6", "1e-5", "5e-4", "0.001", "0.3", "0"]);
  }
  assert.equal(shortened("lr > 0.0123456789 in v1.20.3, run 12e45678, at 0.00001."),
    "lr > 0.0123457 in v1.20.3, run 12e45678, at 1e-5.");
});

test("integers are never rounded", () => {
  assert.deepEqual([123456789, -20240229, 1234567.8, 1.5e300].map(digits),
    ["123456789", "-20240229", "1234568", "1.5e300"]);
  assert.deepEqual([2500000, 1234567, 20000].map(tick), ["2.5e6", "1234567", "20000"]);
});

test("only strings that are numbers are formatted", () => {
  assert.deepEqual(["1e-05", "0.30000000000000004", "1.0"].map(cell), ["1e-5", "0.3", "1"]);
  const kept = ["007", "3.10", "12345678901234567890", "123e4", "1e999", "1e-999", "0x10", " 1.50", "", "1.2.3"];
  assert.deepEqual(kept.map(cell), kept);
});

test("NaN and infinities are visible, and missing values are empty", () => {
  assert.deepEqual([NaN, "NaN", Infinity, "-Infinity", undefined, null].map(digits),
    ["NaN", "NaN", "∞", "-∞", "", ""]);
});

test("numbers that differ do not look equal", () => {
  assert.deepEqual(apart([0.95000001, "0.95000002", 0.95000001, undefined, "sgd", NaN]),
    ["0.95000001", "0.95000002", "0.95000001", "", "sgd", "NaN"]);
  assert.deepEqual(apart([0.3, 0.1 + 0.2]), ["0.3", "0.30000000000000004"]);
  assert.deepEqual(apart([1234567.1, 1234567.2]), ["1234567.1", "1234567.2"]);
  assert.deepEqual(apart([1 / 3, 2 / 3]), ["0.333333", "0.666667"]);
  assert.equal(spread(0.9431, 0.000051234), "0.9431 ± 5.1e-5");
});
