// SPDX-License-Identifier: Apache-2.0
// The sweep page in a browser: its plots, their shared selection, and logged runs as its subject.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { assertAccessible, directory, HOSTILE, logRun, open, page, saved, settled, setUp, track,
  winnow } from "./harness.mjs";

// The final loss is 10 n, plus 1 if opt is b. Trials with n = 8 fail.
const SWEEP = `sweep: 1
name: grid
command: [sh, -c, 'echo step=0 loss=100 size={n}; test {n} = 8 && exit 3;
  echo step=1 loss=$((10 * {n} + $(test {opt} = a; echo $?)))']
objective: {metric: loss, goal: min}
space: {n: {int: [1, 8]}, opt: [a, b]}
search: {sampler: grid}
run: {parallel: 2, resources: {cpus: 0}}
budget: {failures: {first: 0, max: 100%}}
`;
const ODD_NAME = "data/set.1: a AND b";
const RATES = Array.from({ length: 18 }, (_, i) => 10 ** (i / 4 - 5));

let trials;
let experiment;
let study;
/** The study's children. The one at index i has val_loss (i - 4)² + 1 and quux i. */
const runs = [];

before(async () => {
  writeFileSync(join(directory, "grid.yaml"), SWEEP);
  winnow("run", "-q", "--http", "none", "grid.yaml");
  trials = JSON.parse(winnow("trials", "grid", "-o", "json"));
  await setUp();
  experiment = (await track("POST", "experiments/create", { name: "tuning" })).experiment_id;
  study = await logRun({ experiment, name: "study" });
  for (const [i, lr] of RATES.entries()) {
    runs.push(await logRun({ experiment, parent: study, name: `try-${i}`,
      params: { lr, value: i % 3, [ODD_NAME]: i % 2 === 0 ? HOSTILE : "it's" },
      metrics: { val_loss: [30, (i - 4) ** 2 + 1], quux: i } }));
  }
  const fold = await logRun({ experiment, parent: runs[4], name: "fold", metrics: { f1: 0.25 } });
  await logRun({ experiment, parent: fold, name: "seed", metrics: { f1: 0.5 } });
});

const button = (name) => page.getByRole("button", { name, exact: true });
const tab = (name) => page.getByRole("tab", { name }).click();
const figure = (name) => page.locator("figure").filter({ has: page.getByRole("img", { name, exact: true }) });
const fields = () => new URLSearchParams(page.url().split("?")[1]);
const names = () => page.locator(".window td.name").allInnerTexts();
const listed = async () => (await names()).map(Number).sort((a, b) => a - b);
const numbersOf = (fits) => trials.filter(({ params }) => fits(params)).map(({ number }) => number);
const triesOf = (fits) => [...RATES.keys()].filter(fits).map((i) => `try-${i}`).sort();

/** Where a value is on an axis over the given values, which has a margin of 5 % at each end, or
 * of `top` for marks at its upper edge. */
const on = (value, low, high, top = 0.05) => (0.05 + (value - low) / (high - low)) / (1.05 + top);

/** Moves the pointer to fractions of the plot's axes. */
async function point(plot, x, y) {
  await settled();
  const box = await plot.locator(".overlay").boundingBox();
  await page.mouse.move(box.x + x * box.width, box.y + (1 - y) * box.height);
}

async function drag(plot, [x0, y0], [x1, y1]) {
  await point(plot, x0, y0);
  await page.mouse.down();
  await point(plot, x1, y1);
  await page.mouse.up();
  await settled();
}

async function tooltip(plot, x, y) {
  await point(plot, x, y);
  return (await page.getByRole("tooltip").innerText()).replace(/\s+/g, " ");
}

const legend = (plot) => plot.getByLabel("legend").getByRole("listitem").allInnerTexts();
const svg = async (plot) => (await saved(plot.getByRole("button", { name: "SVG" }))).toString();
const textsOf = (picture) => [...picture.matchAll(/<text[^>]*>([^<]*)</g)].map(([, text]) => text);

test("a sweep with curves opens on its charts, which show the selected trials", async () => {
  const requests = [];
  page.on("request", (request) => requests.push(request.url()));
  await open("sweeps/grid");
  await page.getByText("5 of 16 shown").waitFor();
  await settled();
  assert.deepEqual(requests.filter((url) => /kind=/.test(url)), []);
  await tab("Overview");
  await drag(figure("parameters of all trials and loss"), [0.12, on(4.5, 1, 8)], [0.13, 1]);
  await tab("Charts");
  await page.getByText("8 of 8 shown").waitFor();
  await open("sweeps/grid?plot=curves&trials=2-3,15");
  await page.getByText("3 of 16 shown").waitFor();
  for (const number of [2, 3, 15]) {
    assert.ok(await page.getByLabel(`Show grid/${number}`, { exact: true }).isChecked());
  }
});

test("slice and contour open on the most important parameter and follow the filter", async () => {
  await open("sweeps/grid?plot=parameters");
  const slice = figure("loss by n");
  const contour = figure("loss by n and opt");
  const [trial] = numbersOf(({ n, opt }) => n === 5 && opt === "b");
  const jitter = 0.7 * ((trial * 0.618034) % 1 - 0.5);
  assert.match(await tooltip(slice, on(5 + jitter, 1, 8), on(51, 10, 71, 0.12)), /loss 51 n 5 opt b/);
  const texts = textsOf(await svg(contour));
  assert.deepEqual(["n", "opt", "a", "b", "loss", "10", "best"].filter((text) => !texts.includes(text)), []);
  await drag(slice, [on(1.5, 1, 8), 0.5], [on(3.5, 1, 8), 0.5]);
  assert.equal(fields().get("range.n"), "2..3");
  await drag(contour, [0.5, 0.6], [0.5, 0.95]);
  assert.deepEqual(await listed(), numbersOf(({ n, opt }) => (n === 2 || n === 3) && opt === "b"));
  await button("Clear").click();
  await page.getByRole("searchbox", { name: "Filter" }).fill("state = 'failed'");
  await page.getByRole("searchbox", { name: "Filter" }).press("Enter");
  await page.getByText("2 of 16 trials selected").waitFor();
  assert.deepEqual(await legend(slice), ["estimated mean", "failed", "not selected"]);
  await page.getByLabel("parameter", { exact: true }).selectOption("opt");
  await figure("loss by opt and n").waitFor();
  assert.equal(fields().get("x"), "opt");
});

test("parallel coordinates and the timeline select, too", async () => {
  await open("sweeps/grid?plot=overview");
  await drag(figure("parameters of all trials and loss"), [0.12, on(6.5, 1, 8)], [0.13, 1]);
  assert.deepEqual(await listed(), numbersOf(({ n }) => n >= 7));
  await button("Clear").click();
  await tab("Timeline");
  await page.getByText("16 attempts on 1 agent").waitFor();
  const timeline = figure("timeline of the trials");
  assert.deepEqual(await legend(timeline), ["best", "failed", "finished"]);
  const attempts = JSON.parse(winnow("plot", "timeline", "grid", "-o", "json"));
  const starts = [...new Set(attempts.map(({ start_time }) => start_time))].sort((a, b) => a - b);
  const end = Math.max(...attempts.map(({ end_time }) => end_time));
  const gaps = starts.slice(1).map((start, i) => start - starts[i]);
  const last = starts[gaps.indexOf(Math.max(...gaps))];
  // This axis has no margin, and the first trial may be narrower than a pixel.
  const inGap = (last + Math.max(...gaps) / 2 - starts[0]) / (end - starts[0]);
  await drag(timeline, [inGap, 0.5], [-0.02, 0.5]);
  await page.getByText(/\d+ of 16 trials selected/).waitFor();
  await settled();
  assert.deepEqual(await listed(), attempts.filter(({ start_time }) => start_time <= last)
    .map(({ trial }) => trial).sort((a, b) => a - b));
});

test("a sweep can be ranked by another metric", async () => {
  await open("sweeps/grid");
  await page.getByLabel("objective metric").selectOption("size");
  await button("Maximize").click();
  await page.getByLabel("best trial").locator(".headline").getByText("7", { exact: true }).waitFor();
  await button("Back to the sweep's objective").click();
  await page.getByLabel("best trial").locator(".headline").getByText("10", { exact: true }).waitFor();
});

test("a logged parent shows its best child and most important parameter", async () => {
  await open(`sweeps/${study}`);
  const best = page.getByLabel("best run").getByRole("link", { name: "try-4" });
  assert.equal(await best.getAttribute("href"), `#/runs/${runs[4]}`);
  await page.getByText("metric and goal guessed").waitFor();
  assert.equal(await page.getByRole("link", { name: "Parent run" }).getAttribute("href"), `#/runs/${study}`);
  assert.equal(await page.getByRole("link", { name: "tuning" }).getAttribute("href"),
    `#/experiments/${experiment}`);
  assert.equal(await button("Edit").count(), 0);
  await button("children of try-4").click();
  await button("children of fold").click();
  await page.getByRole("row").filter({ hasText: "seed" }).getByText("f1 0.5").waitFor();
  assert.deepEqual((await names()).slice(0, 3), ["try-4", "fold", "seed"]);
  await page.getByLabel("compare try-4").check();
  await page.getByLabel("compare seed").check();
  assert.match(await page.getByRole("link", { name: "Compare 2" }).getAttribute("href"),
    new RegExp(`^#/compare\\?runs=${runs[4]},\\w{32}$`));
  await assertAccessible();
  await page.getByLabel("parameter importance").getByRole("link").first().click();
  assert.match(await tooltip(figure("val_loss by lr"), on(12, 0, 17), on(65, 1, 170)), /^try-12/);
});

test("hostile names stay text in plots, selections and saved pictures", async () => {
  await open(`sweeps/${study}?plot=parameters&x=${encodeURIComponent(ODD_NAME)}&y=value`);
  const slice = figure(`val_loss by ${ODD_NAME}`);
  const picture = await svg(slice);
  assert.ok(picture.includes("&lt;img") && !picture.includes("<img"));
  await drag(slice, [0.55, 0.5], [0.95, 0.5]);
  const [choice] = JSON.parse(fields().get(`range.${ODD_NAME}`));
  const parity = choice === HOSTILE ? 0 : 1;
  assert.deepEqual((await names()).sort(), triesOf((i) => i % 2 === parity));
  await button("Clear").click();
  // This parameter has the name of the objective's own key.
  await drag(figure(`val_loss by ${ODD_NAME} and value`), [0.5, 0.75], [0.5, 0.999]);
  assert.deepEqual((await names()).sort(), triesOf((i) => i % 3 === 2));
  await assertAccessible();
  assert.equal(await page.evaluate(() => window.broken), undefined);
});

test("an unknown goal is requested, and the choice is remembered if tags can be written", async () => {
  const subject = `sweeps/experiment:${experiment}`;
  await page.route("**/set-experiment-tag", (route) => route.fulfill({ status: 403, body: "denied" }));
  await open(subject);
  await page.getByLabel("objective metric").selectOption("quux");
  await page.getByText("Is a lower or a higher quux better?").waitFor();
  assert.equal(await page.getByText("best", { exact: true }).count(), 0);
  await button("Minimize").click();
  await page.getByLabel("best run").getByRole("link", { name: "try-0" }).waitFor();
  await settled();
  assert.equal(await page.getByRole("alert").count(), 0);
  await page.unroute("**/set-experiment-tag");
  await button("Maximize").click();
  await settled();
  await open(subject);
  await page.getByLabel("best run").getByRole("link", { name: "try-17" }).waitFor();
  assert.equal(await page.getByText("guessed").count(), 0);
  assert.equal(JSON.parse(winnow("best", `experiment:${experiment}`, "-o", "json")).name, "try-17");
});

test("metrics are searched if there are many; new runs keep selection and zoom", async () => {
  const parent = await logRun({ name: "wide", status: "RUNNING" });
  const many = Object.fromEntries(Array.from({ length: 300 }, (_, i) => [`m${1000 + i}_loss`, i]));
  const child = (i, more) => logRun({ parent, name: `wide-${i}`, params: { x: i },
    metrics: { val_loss: [9, i], ...more } });
  await child(1, many);
  await child(2, { zeta_error: 3 });
  await open(`sweeps/${parent}?plot=overview&filter=x>1`);
  const history = figure("val_loss of each run");
  await history.getByRole("button", { name: "Zoom" }).click();
  await drag(history, [0.5, 0.01], [0.99, 0.4]);
  const ticks = async () => textsOf(await svg(history)).filter((text) => /^[\d.]+$/.test(text));
  const zoomed = await ticks();
  await child(3);
  await page.getByText("2 of 3 runs selected").waitFor();
  await settled();
  assert.deepEqual(await ticks(), zoomed);
  assert.ok(!zoomed.includes("2"));
  await page.getByRole("combobox", { name: "objective metric" }).fill("1299");
  await page.getByRole("option", { name: "m1299_loss" }).click();
  await page.getByLabel("best run").getByText("No selected run has a result").waitFor();
  await page.getByRole("button", { name: "Clear", exact: true }).click();
  await page.getByLabel("best run").getByText("299", { exact: true }).waitFor();
});

test("ties are shown, parameters keep their spelling, and a late metric updates everything", async () => {
  const parent = await logRun({ name: "late", params: { best_x: 2 } });
  const ids = [];
  for (const [x, loss] of [3, 1, 1].entries()) {
    ids.push(await logRun({ parent, name: `late-${x}`, metrics: { loss },
      params: { x, bn: x === 2 ? "None" : "True", constant: 7 } }));
  }
  await open(`sweeps/${parent}`);
  const card = page.getByLabel("best run");
  await card.getByText("2 runs share this value.").waitFor();
  assert.deepEqual(await names(), ["late-2", "late-1", "late-0"]);
  await card.getByText("None", { exact: true }).waitFor();
  assert.equal(await card.getByText("constant", { exact: true }).count(), 0);
  assert.match((await saved(button("CSV"))).toString(), /,None,/);
  await track("POST", "runs/log-metric", { run_id: ids[0], key: "loss", value: 0.5, step: 1, timestamp: 1 });
  await page.getByRole("row", { name: /late-0.*best.*0\.5/ }).waitFor();
  await card.getByText("share this value").waitFor({ state: "detached" });
  assert.equal((await names())[0], "late-0");
});

test("runs without metrics, and a report of logged runs", async () => {
  const parent = await logRun({ name: "bare" });
  await logRun({ parent, name: HOSTILE, params: { x: 1 } });
  await open(`sweeps/${parent}?plot=timeline`);
  await page.getByText("No metrics").waitFor();
  await page.getByLabel(`compare ${HOSTILE}`).waitFor();
  assert.ok((await tooltip(figure("timeline of the runs"), 0.5, 0.5)).startsWith(HOSTILE));
  assert.equal(await page.evaluate(() => window.broken), undefined);
  winnow("report", study, "-o", "study.html");
  await page.goto(`file://${directory}/study.html`);
  await page.getByRole("img", { name: "val_loss over steps" }).locator("canvas").waitFor();
  await page.getByRole("searchbox", { name: "Filter" }).fill("lr < 0.001 and val_loss < 2.5");
  await page.getByRole("searchbox", { name: "Filter" }).press("Enter");
  await page.getByText("3 of 18 shown").waitFor();
  await button("Clear").click();
  await tab("Parameters");
  await page.getByText("estimated mean", { exact: true }).waitFor();
  await page.getByLabel("best run").getByRole("link", { name: "try-4" }).click();
  await page.getByRole("heading", { name: "try-4" }).waitFor();
});

test("the importance card shows an interaction, and a wide interval beside its share", async () => {
  const parameters = [
    { parameter: "n", importance: 0.35, low: 0.1, high: 0.6, headline: 1, with: { opt: 0.5 } },
    { parameter: "opt", importance: 0.01, low: 0, high: 0.02, with: { n: 0.5 } }];
  await page.route("**/importance*", (route) => route.fulfill({
    json: { metric: "loss", trials: 16, counted: 14, stopped: 0, parameters } }));
  await open("sweeps/grid");
  const card = page.getByLabel("parameter importance");
  await card.getByText("35 % (10 to 60 %)").waitFor();
  assert.match(await card.innerText(), /n with opt \(interaction\)\s+50 %$/);
  await page.unroute("**/importance*");
});
