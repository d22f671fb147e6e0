// SPDX-License-Identifier: Apache-2.0
// Compares the numbers on the screen and in saved files with a truth that this file computes.
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, test } from "node:test";
import { directory, eventually, logRun, open, page, saved, setUp, startAgent, track, winnow }
  from "./harness.mjs";

const XS = [1, 2, 3];
const SEEDS = [1, 2, 6];

/** The best `val` is at step 2. Means over SEEDS are whole numbers, and no two results are equal. */
const curveOf = (x, seed) => [
  { val: 1, test: 7 },
  { val: 100 * x + seed, test: 900 - 100 * x + 2 * seed },
  { val: 10 * x + seed, test: 40 + 10 * x + seed }];

const mean = (values) => values.reduce((sum, one) => sum + one) / values.length;
const deviation = (values) =>
  Math.sqrt(values.reduce((sum, one) => sum + (one - mean(values)) ** 2, 0) / (values.length - 1));

/** `step` is the index that `read` selects. */
const SWEEPS = [{ name: "best", read: "best", step: 1, seeds: [1] },
  { name: "seeds", read: "last", step: 2, seeds: SEEDS },
  { name: "both", read: "best", step: 1, seeds: SEEDS }];

const runsOf = ({ step, seeds }, x, key) => seeds.map((seed) => curveOf(x, seed)[step][key]);
const resultOf = (sweep, x, key) => mean(runsOf(sweep, x, key));

function writeSweep({ name, read, seeds }, end = "") {
  writeFileSync(join(directory, "project", `${name}.yaml`), `sweep: 1
name: ${name}
experiment: ${name}
command: [sh, -c, 'cat {x}-${seeds.length > 1 ? "{seed}" : 1}${end}']
objective: {metric: val, goal: max, read: ${read}}
space: {x: {int: [1, 3]}}
search: {sampler: grid}
run: {parallel: 2, resources: {cpus: 0}}
${seeds.length > 1 ? `repeats: {seeds: [${seeds}]}` : ""}
`);
  return `project/${name}.yaml`;
}

before(async () => {
  mkdirSync(join(directory, "project"));
  for (const x of XS) {
    for (const seed of SEEDS) {
      writeFileSync(join(directory, "project", `${x}-${seed}`), curveOf(x, seed)
        .map(({ val, test: other }, i) => `step=${i + 1} val=${val} test=${other}\n`).join(""));
    }
  }
  for (const sweep of SWEEPS) {
    winnow("run", "-q", "--http", "none", writeSweep(sweep));
  }
  await setUp();
});

// ---- reading the page ----

const firstNumber = (text = "") => parseFloat(/-?[\d,.]+/.exec(text)?.[0].replaceAll(",", ""));

/** The texts of a table's rows. A column is named by the first word of its heading. */
const rowsOf = (table) => table.evaluate((element) => {
  const names = [...element.tHead.rows[0].cells].map((cell) =>
    (cell.querySelector("[title]") ?? cell).innerText.split(/\s+/).filter((word) =>
      !["metric", "parameter"].includes(word))[0]);
  return [...element.querySelectorAll("tbody tr:not(.spacer)")].map((row) =>
    Object.fromEntries([...row.cells].map((cell, i) => [names[i], cell.innerText.trim()])));
});

const numbersOf = (table, ...names) => async () =>
  (await rowsOf(table)).map((row) => names.map((name) => firstNumber(row[name])));

const trials = () => page.locator(".window table");
const runs = () => page.locator(".run-scroll table");
const legend = () => page.locator(".run-list li").evaluateAll((items) => items.map((item) =>
  [item.querySelector("button").innerText.trim(), parseFloat(item.querySelector("strong")?.title)]));
const card = async () => firstNumber(await page.locator(".best-card .headline strong").innerText());
const columns = (...keys) => "columns=" + encodeURIComponent(JSON.stringify(keys));
const ascending = (rows) => rows.toSorted((a, b) => a[0] - b[0]);

async function savedCsv(button, ...names) {
  const [header, ...lines] = (await saved(button)).toString().trim().split(/\r?\n/)
    .map((line) => line.split(","));
  return lines.map((cells) => names.map((name) => Number(cells[header.indexOf(name)])));
}

const csvButton = () => page.getByRole("button", { name: "CSV", exact: true });

async function experimentNamed(name) {
  return (await track("GET", `experiments/get-by-name?experiment_name=${name}`))
    .experiment.experiment_id;
}

// ---- sweeps ----

for (const sweep of SWEEPS) {
  const { name, seeds } = sweep;
  const result = (x, key) => resultOf(sweep, x, key);
  const byTest = XS.toSorted((a, b) => result(b, "test") - result(a, "test"));

  describe(`the sweep ${name}`, () => {
    test("its card, legend, table and saved files", async () => {
      await open(`sweeps/${name}?plot=charts&${columns("params.x", "metrics.test")}`);
      const expected = XS.toReversed().map((x) => [x, result(x, "val"), result(x, "test")]);
      await eventually(numbersOf(trials(), "x", "val", "test"), expected);
      await eventually(card, result(3, "val"));
      await eventually(legend, XS.toReversed().map((x) => [`${name}/${x - 1}`, result(x, "val")]));
      assert.deepEqual(await savedCsv(csvButton(), "params.x", "value", "metrics.test"), expected);
      const json = JSON.parse(await saved(page.getByRole("button", { name: "JSON" })));
      assert.deepEqual(json.map(({ value }) => value), expected.map(([, value]) => value));
    });

    test("ranked by another metric", async () => {
      await open(`sweeps/${name}?plot=charts&metric=test&goal=max&` +
        columns("params.x", "metrics.val"));
      await eventually(numbersOf(trials(), "x", "test", "val"),
        byTest.map((x) => [x, result(x, "test"), result(x, "val")]));
      await eventually(card, result(byTest[0], "test"));
      await eventually(legend, byTest.map((x) => [`${name}/${x - 1}`, result(x, "test")]));
      assert.deepEqual(await savedCsv(csvButton(), "metrics.test", "metrics.val"),
        byTest.map((x) => [result(x, "test"), result(x, "val")]));
      if (seeds.length > 1) {
        await page.locator(".best-card").getByText(
          `±${deviation(runsOf(sweep, 1, "test")).toPrecision(2)} per run`).waitFor();
      }
    });

    test("filtered by a metric", async () => {
      await open(`sweeps/${name}?plot=charts&${columns("params.x", "metrics.test")}`);
      await page.getByLabel("Filter").fill(`test <= ${result(2, "test")}`);
      await page.keyboard.press("Enter");
      const matching = XS.toReversed().filter((x) => result(x, "test") <= result(2, "test"));
      await eventually(numbersOf(trials(), "x", "test"), matching.map((x) => [x, result(x, "test")]));
      await eventually(legend, matching.map((x) => [`${name}/${x - 1}`, result(x, "val")]));
    });

    test("its table of results", async () => {
      await open(`sweeps/${name}?plot=table&by=x&show=val,test`);
      const table = page.getByLabel("table of results").locator("table");
      await eventually(numbersOf(table, "x", "val", "test"),
        XS.map((x) => [x, result(x, "val"), result(x, "test")]));
      if (seeds.length > 1) {
        const shown = (await rowsOf(table))[0].test.split("±")[1].trim();
        assert.equal(shown, deviation(runsOf(sweep, 1, "test")).toFixed(shown.split(".")[1]?.length));
      }
    });

    test("a trial, its saved curve, and a comparison", async () => {
      await open(`sweeps/${name}/1`);
      const metrics = page.getByLabel("metrics", { exact: true }).locator("table");
      await eventually(async () => (await rowsOf(metrics)).filter(({ Metric }) =>
        !Metric.startsWith("system/")).map((row) => firstNumber(row.Result)),
      [result(2, "val"), result(2, "test")]);
      const chart = page.locator("figure.curve").first();
      await chart.getByRole("button", { name: /save it$/ }).click();
      assert.deepEqual((await savedCsv(csvButton(), "step", "value")).sort(), seeds.flatMap((seed) =>
        curveOf(2, seed).map(({ val }, i) => [i + 1, val])).sort());

      await open(`compare/${name}/0,2`);
      for (const key of ["val", "test"]) {
        const cells = page.locator(".comparison tr", { has: page.getByRole("rowheader",
          { name: key, exact: true }) }).locator("td");
        await eventually(async () => (await cells.allInnerTexts()).map((text) => firstNumber(text)),
          [result(1, key), result(3, key)]);
      }
    });

    test("its experiment, grouped and saved", async () => {
      const place = `experiments/${await experimentNamed(name)}?` +
        columns("params.x", "metrics.test");
      await open(`${place}&group=params.x`);
      await eventually(async () => (await numbersOf(runs(), "test")()).slice(0, 3),
        XS.map((x) => [result(x, "test")]));
      await open(`${place}&filter=metrics.test > 0`);
      assert.deepEqual(ascending(await savedCsv(csvButton(), "metrics.test")),
        ascending(XS.flatMap((x) => runsOf(sweep, x, "test")).map((one) => [one])));
    });
  });
}

test("a cell of the table is compared seed by seed, and the table is copied", async () => {
  await open("sweeps/seeds?plot=table");
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.getByRole("button", { name: "Copy as LaTeX" }).click();
  await page.getByText("Copied").waitFor();
  assert.equal((await page.evaluate(() => navigator.clipboard.readText())).trim(),
    winnow("table", "seeds", "-o", "latex").trim());
  await page.getByLabel("table of results").locator("tbody a").first().click();
  const row = (name) => () => page.locator(".comparison tr")
    .filter({ has: page.getByRole("rowheader", { name, exact: true }) }).locator("td").allInnerTexts();
  await eventually(row("test"), runsOf(SWEEPS[1], 1, "test").map(String));
  await eventually(row("x"), ["1", "1", "1"]);
});

test("a filter limits the runner-up, and a syntax error selects nothing", async () => {
  await open("sweeps/best");
  await page.locator(".runner-up").waitFor();
  await open("sweeps/best?filter=params.x != 2");
  await page.getByText("2 of 3 trials selected").waitFor();
  await eventually(() => page.locator(".runner-up").count(), 0);
  await open("sweeps/best?filter=params.x >");
  await page.getByRole("alert").first().waitFor();
  await eventually(card, resultOf(SWEEPS[0], 3, "val"));
});

test("running trials come first, with their latest values marked", async () => {
  const sweep = { name: "live", read: "best", step: 1, seeds: [1] };
  startAgent();
  winnow("submit", writeSweep(sweep, "; [ {x} != 2 ] || sleep 600"));
  await open(`sweeps/live?${columns("params.x", "metrics.test")}`);
  const { val, test: other } = curveOf(2, 1).at(-1);
  await eventually(numbersOf(trials(), "x", "val", "test"), [[2, val, other],
    ...[3, 1].map((x) => [x, resultOf(sweep, x, "val"), resultOf(sweep, x, "test")])]);
  assert.equal((await rowsOf(trials()))[0].val, `${val} at step 3`);
  await eventually(card, resultOf(sweep, 3, "val"));
  winnow("stop", "live");
});

test("the output of a repeated trial follows its running seed", async () => {
  winnow("submit", writeSweep({ name: "later", read: "last", seeds: [1, 2] },
    "; [ {x}{seed} != 12 ] || sleep 600"));
  await open("sweeps/later/0?at=output");
  await page.getByText(`val=${curveOf(1, 2)[1].val} `).waitFor();
  await page.getByRole("combobox", { name: "Run" }).selectOption({ index: 0 });
  await page.getByText(`val=${curveOf(1, 1)[1].val} `).waitFor();
  const listed = await page.evaluate(async () =>
    (await (await fetch("api/winnow/v1/chart-runs?of=later")).json()).runs);
  const waiting = listed.find(({ configuration }) => configuration.name === "later/0");
  assert.equal(waiting.configuration.value, undefined, "the first seed alone is no result");
  winnow("stop", "later");
});

// ---- logged runs ----

const createExperiment = async (name) =>
  (await track("POST", "experiments/create", { name })).experiment_id;

test("folds are averaged in the analysis, and found by their parent's parameter", async () => {
  const experiment = await createExperiment("folds");
  const folds = (x) => SEEDS.map((seed) => curveOf(x, seed).at(-1).val);
  for (const x of XS) {
    const parent = await logRun({ experiment, name: `x${x}`, params: { x } });
    for (const [fold, seed] of SEEDS.entries()) {
      await logRun({ experiment, parent, name: `fold-${fold}`, params: { fold },
        metrics: { val_acc: curveOf(x, seed).map(({ val }) => val) } });
    }
  }
  await open(`sweeps/experiment:${experiment}?plot=charts`);
  await eventually(numbersOf(trials(), "x", "val_acc"),
    XS.toReversed().map((x) => [x, mean(folds(x))]));
  await eventually(card, mean(folds(3)));
  await eventually(legend, XS.toReversed().map((x) => [`x${x}`, mean(folds(x))]));

  const place = `experiments/${experiment}?${columns("metrics.val_acc")}`;
  await open(`${place}&group=params.x`);
  await eventually(numbersOf(runs(), "val_acc"), XS.map((x) => [mean(folds(x))]));
  assert.deepEqual(await savedCsv(csvButton(), "params.x", "runs", "metrics.val_acc.mean"),
    XS.map((x) => [x, SEEDS.length, mean(folds(x))]));
  await open(`${place}&filter=params.x = 2 and metrics.val_acc > ${folds(2)[0]}`);
  assert.deepEqual(ascending(await savedCsv(csvButton(), "metrics.val_acc")),
    ascending([mean(folds(2)), ...folds(2).slice(1)].map((one) => [one])));
});

test("logged seeds are averaged, and runs with other names or commits are not", async () => {
  const experiment = await createExperiment("logged");
  const log = (name, params, value, commit = "c0ffee00") => logRun({ experiment, name, params,
    metrics: { val_acc: [1, value] }, tags: { "mlflow.source.git.commit": commit } });
  await log("baseline", { lr: 1, seed: 0 }, 10);
  await log("baseline", { lr: 1, seed: 1 }, 12);
  await log("swiglu", { lr: 1, seed: 0 }, 40);
  await log("fast", { lr: 2, seed: 0 }, 20);
  await log("fast", { lr: 2, seed: 0 }, 30, "f1xed000");
  await open(`experiments/${experiment}/charts`);
  await eventually(legend, [["swiglu", 40], ["fast", 30], ["fast", 20], ["baseline", 11]].toSorted(
    (a, b) => (b[0] === "baseline") - (a[0] === "baseline")));
  await open(`sweeps/experiment:${experiment}`);
  await eventually(card, 40);
});
