// SPDX-License-Identifier: Apache-2.0
// What the page remembers for its user: settings, colours and the baseline.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { assertAccessible, directory, eventually, HOSTILE, logRun, open, page, saved, settled, setUp,
  track, winnow } from "./harness.mjs";

// The best loss is 10 * x + seed, and is not the last one. Its mean over the seeds is 10 * x + 2.
const SWEEP = `sweep: 1
name: seeds
command: [sh, -c, 'echo loss=99 step=0; echo loss=$(({x}0 + {seed})) step=1; echo loss=98 step=2']
objective: {metric: loss, goal: min, read: best}
space: {x: {int: [1, 3]}}
repeats: {seeds: [1, 3]}
search: {sampler: grid}
run: {parallel: 2, resources: {cpus: 0}}
`;
const REMEMBERED = { remembered: true };

const range = (length, of = (i) => i) => Array.from({ length }, (_, i) => of(i));
const button = (name) => page.getByRole("button", { name, exact: true });
/** Whether the URL has colours depends on the runs' random ids. */
const fields = () => Object.fromEntries([...new URLSearchParams(page.url().split("?")[1])]
  .filter(([name]) => name !== "colors"));
const shown = () => page.locator(".run-list li:has(:checked) > button").allTextContents();
const differences = () => page.locator(".difference").evaluateAll((all) => all.map((one) =>
  `${one.parentElement.textContent} ${one.classList[1] ?? ""}`.trim()));
const colorsOf = (selector) => page.locator(selector).evaluateAll((all) => Object.fromEntries(
  all.map((one) => [(one.querySelector("a") ?? one).textContent,
    one.querySelector(".swatch").style.getPropertyValue("--swatch")])));
const colors = () => colorsOf(".run-list li:has(:checked) > button");
const pixels = () => page.locator("figure.curve canvas").first().evaluate((one) => one.toDataURL());

/** By x. */
const trials = {};

before(async () => {
  writeFileSync(join(directory, "seeds.yaml"), SWEEP);
  winnow("run", "-q", "--http", "none", "seeds.yaml");
  for (const trial of JSON.parse(winnow("trials", "seeds", "-o", "json"))) {
    trials[trial.params.x] = trial;
  }
  await setUp();
});

const addRun = (experiment, name, loss) =>
  logRun({ experiment, name, params: { width: loss }, metrics: { loss: [loss + 5, loss] } });

/** r0 is the best of its seven runs. */
async function createExperiment(name) {
  const { experiment_id: id } = await track("POST", "experiments/create", { name });
  const runs = [];
  for (const i of range(7)) {
    runs.push(await addRun(id, `r${i}`, 10 + i));
  }
  return { id, runs, charts: `experiments/${id}/charts` };
}

test("settings are remembered for each subject, and a link overrides but keeps them", async () => {
  const { id, charts } = await createExperiment("settings");
  await open(`${charts}?find=loss`);
  await button("Pin loss").click();
  await page.getByLabel("Smoothing").fill("0.5");
  await page.getByLabel("Ignore outliers").check();
  const settings = { pin: "loss", smooth: "0.5", outliers: "ignore" };
  for (const [path, expected] of [[charts, settings], [`${charts}?log=loss`, { log: "loss" }],
    [`sweeps/experiment:${id}`, settings], ["sweeps/seeds", {}], [charts, settings]]) {
    await open(path, REMEMBERED);
    await settled();
    assert.deepEqual(fields(), expected, path);
  }
  await open(`${charts}?log=loss`, REMEMBERED);
  await button("Log scale for loss").click();
  await settled();
  assert.deepEqual(fields(), {});
  await page.reload();
  await eventually(fields, settings);

  await open("sweeps/last?plot=charts", REMEMBERED);
  await button("Pin loss").click();
  await open("sweeps/seeds", REMEMBERED);
  await eventually(fields, { pin: "loss" });
});

test("the page works with corrupt or full storage, and bounds what it stores", async () => {
  const { charts } = await createExperiment("storage");
  const store = (text) => page.evaluate((value) => ["views", "colors"].forEach((name) =>
    localStorage.setItem(`winnow-${name} /`, value)), text);
  await open(charts);
  for (const text of ["{", "7", '[null, [1, 2], ["a"]]', JSON.stringify(range(300, (i) => [`${i}`, ""]))]) {
    await store(text);
    await open(charts, REMEMBERED);
    await button("Pin loss").click();
    await open(charts, REMEMBERED);
    await eventually(fields, { pin: "loss" });
  }
  assert.equal(await page.evaluate(() => JSON.parse(localStorage["winnow-views /"]).length), 200);
  await page.evaluate(() => (Storage.prototype.setItem = () => {
    throw new DOMException("full", "QuotaExceededError");
  }));
  await page.getByLabel("Show r6").check();
  await eventually(async () => new Set(Object.values(await colors())).size, 6);
  await page.reload();
});

test("hidden runs stay hidden while new ones appear, and all keep their colours", async () => {
  const { id, runs, charts } = await createExperiment("colours");
  await open(charts);
  await page.getByLabel("Show r1").uncheck();
  await page.getByLabel("Show r6").check();
  await eventually(shown, ["r0", "r2", "r3", "r4", "r6"]);
  const { r4: _, ...former } = await colors();
  await addRun(id, "new", 1);
  await eventually(shown, ["new", "r0", "r2", "r3", "r6"]);
  const all = await colors();
  assert.deepEqual(all, { ...former, new: all.new });
  assert.equal(new Set(Object.values(all)).size, 5);
  await page.evaluate(() => localStorage.removeItem("winnow-colors /")); // as in another browser
  await page.reload();
  await eventually(colors, all);
  await open(charts, REMEMBERED);
  await page.reload();
  await eventually(colors, all);
  await page.getByRole("combobox", { name: /^using/ }).selectOption("lowest minimum");
  await eventually(shown, ["new", "r0", "r2", "r3"]);
  await open(`compare?runs=${runs[6]},${runs[0]}`, REMEMBERED);
  await eventually(colors, { r6: all.r6, r0: all.r0 });
  assert.deepEqual(await colorsOf(".comparison thead th"), { r6: all.r6, r0: all.r0 });
  await open(`${charts}?lines=${runs[5].slice(0, 10)}`, REMEMBERED);
  await eventually(shown, ["r5"]);
});

test("differences to a baseline use its mean at the best step, also if it is filtered out", async () => {
  const { run_id: id, number } = trials[2];
  await open("sweeps/seeds?plot=charts");
  await page.getByRole("link", { name: `${number}`, exact: true }).waitFor();
  const csv = String(await saved(button("CSV")));
  await button(`Baseline: trial ${number}`).click();
  const expected = ["12 (-10) better", "32 (+10) worse"];
  await eventually(differences, expected);
  assert.match(await page.locator("tr.baseline").innerText(), /\b22\b/);
  assert.equal(String(await saved(button("CSV"))), csv);
  await assertAccessible();

  const baselineLine = () => page.locator(".run-list li:has(.swatch.dash) .value").allTextContents();
  for (const more of ["filter=params.x != 2", "grouped=none", "lines=-"]) {
    await open(`sweeps/seeds?plot=charts&baseline=${id}&${more}`);
    await eventually(differences, expected);
    await eventually(baselineLine, ["22 ± 1.4 "]);
  }
  await settled();
  for (const x of [1, 3]) {
    await page.getByLabel(`compare trial ${trials[x].number}`).check();
  }
  await page.getByRole("link", { name: "Compare 2" }).click();
  await eventually(differences, [...expected.map((text) => `loss ${text}`), ...expected]);
  await assertAccessible();
  await page.getByRole("link", { name: /^Remove / }).first().click();
  await eventually(differences, []);
});

test("the experiments' table shows differences to a baseline that is not among its rows", async () => {
  const { id } = await createExperiment("baseline");
  await addRun(id, HOSTILE, 11.5);
  await open(`experiments/${id}?sort=metrics.loss`);
  await button(`Baseline: ${HOSTILE}`).click();
  await page.locator("tr.baseline").waitFor();
  await assertAccessible();
  await open(`experiments/${id}?sort=metrics.loss&filter=metrics.loss > 14`, REMEMBERED);
  await eventually(differences, ["15 (+3.5)", "16 (+4.5)"]);
  await page.getByRole("link", { name: "Charts", exact: true }).click();
  await eventually(shown, [HOSTILE, "r5", "r6"]);
  await page.goBack();
  await button("Unpin the baseline").click();
  await eventually(differences, []);
  assert.equal(await page.evaluate(() => window.broken), undefined);

  const { id: sweep } = JSON.parse(winnow("show", "seeds", "-o", "json"));
  const table = `experiments/0?sort=metrics.loss&baseline=${trials[2].run_id}`;
  await open(`${table}&parent=${sweep}`);
  await eventually(differences, ["12 (-10) better", "32 (+10) worse"]);
  await open(`${table}&flat=1&filter=params.x = 2`);
  await eventually(differences, ["21 (-1) better", "23 (+1) worse"]);
});

test("ignoring outliers fits the axis as if there were no spike or diverged run", async () => {
  const { experiment_id: experiment } = await track("POST", "experiments/create", { name: "spikes" });
  const falling = (start) => range(8, (step) => start - step);
  for (const [name, loss] of Object.entries({ calm: falling(10), spike: falling(9).with(3, 1e6),
    diverged: range(8, (step) => 10 ** step) })) {
    await logRun({ experiment, name, metrics: { loss } });
  }
  const charts = `experiments/${experiment}/charts`;
  await open(charts);
  await settled();
  const whole = await pixels();
  await page.getByLabel("Ignore outliers").check();
  await eventually(async () => await pixels() === whole, false);
  const fitted = await pixels();
  assert.equal(await button("Reset zoom").count(), 0);
  await button("Add a metric to loss, or save it").click();
  await button("Ignore outliers").click();
  await eventually(pixels, whole);
  await open(`${charts}?zoom.step.loss=,,1.2,10.8`);
  await settled();
  assert.ok(await pixels() === fitted, "the axis spans the values from 2 to 10");
});

test("the list of runs names the most important parameter first", async () => {
  const { experiment_id: experiment } = await track("POST", "experiments/create", { name: "order" });
  for (const i of range(24)) {
    await logRun({ experiment, params: { a: i % 4, z: i >> 2 }, metrics: { loss: 100 * (i >> 2) + i % 4 } });
  }
  await open(`sweeps/experiment:${experiment}?plot=charts`);
  await page.locator(".run-list li").first().getByText("z 0, a 0").waitFor();
});

test("a comparison shows all its metrics without scrolling within", async () => {
  const metrics = (value) => Object.fromEntries(range(30, (i) => [`m${i}`, value]));
  await open(`compare?runs=${await logRun({ metrics: metrics(1) })},${await logRun({ metrics: metrics(2) })}`);
  await page.getByRole("rowheader", { name: "m29" }).waitFor();
  assert.equal(await page.getByRole("region", { name: "comparison" })
    .evaluate((one) => one.scrollHeight - one.clientHeight), 0);
});

test("a report remembers its baseline", async () => {
  winnow("report", "seeds", "-o", "seeds.html");
  await page.goto(`file://${directory}/seeds.html`);
  await button(`Baseline: trial ${trials[1].number}`).click();
  await page.goto("about:blank");
  await page.goto(`file://${directory}/seeds.html#/?plot=charts`);
  await eventually(differences, ["22 (+10) worse", "32 (+20) worse"]);
  await page.locator(".run-list .swatch.dash").waitFor();
});
