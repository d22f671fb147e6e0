// SPDX-License-Identifier: Apache-2.0
// Browsing and comparing runs that were logged through MLflow's REST API.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { assertAccessible, browser, directory, HOSTILE, logRun, open, page, settled, setUp, start,
  TIMEOUT_MS, track, url } from "./harness.mjs";

const PIXEL = Buffer.from("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==",
  "base64");
const TRIALS = 24;
const BEST = 7;
const MANY = 230;

/** Ids of experiments, and of runs by their path: "study-a/trial-3". */
const experiments = {};
const runs = {};

async function createExperiment(name) {
  return (await track("POST", "experiments/create", { name })).experiment_id;
}

/** The loss depends on lr alone, and is lowest in the trial BEST. */
async function logStudy(experiment, study, offset) {
  const parent = runs[study] = await logRun({ experiment, name: study });
  for (let i = 0; i < TRIALS; i++) {
    const loss = offset + Math.abs(i - BEST) / 8;
    runs[`${study}/trial-${i}`] = await logRun({ experiment, parent, name: `trial-${i}`,
      params: { lr: (i + 1) / 1000, depth: [2, 10, 9][i % 3], data: "cifar" },
      metrics: { loss: [loss + 2, loss + 1, loss] } });
  }
}

async function upload(server, run, path, headers = {}) {
  const encoded = path.split("/").map(encodeURIComponent).join("/");
  const response = await fetch(`${server}/api/2.0/mlflow-artifacts/artifacts/${run.experiment}/${run.id}/artifacts/${encoded}`,
    { method: "PUT", body: PIXEL, headers });
  assert.equal(response.status, 200, await response.text());
}

const grid = () => page.getByRole("treegrid");
const button = (name) => page.getByRole("button", { name, exact: true });
const link = (name) => page.getByRole("link", { name, exact: true });
const heading = (name) => page.getByRole("heading", { name, exact: true });
const box = (name) => page.getByRole("checkbox", { name: `Select ${name}`, exact: true });
const header = (label) => grid().locator(`th[title="${label}"] button`);

/** The texts of the rendered lines in one column, once the table is up to date. */
async function column(label) {
  await settled();
  return grid().evaluate((table, wanted) => {
    const at = [...table.tHead.rows[0].cells].findIndex((cell) => cell.title === wanted);
    return at < 0 ? undefined
      : [...table.querySelectorAll("tbody tr[aria-level]")].map((row) => row.cells[at].textContent);
  }, label);
}

async function filter(text) {
  const input = page.locator(".completing input");
  await input.fill(text);
  await input.press("Enter");
}

/** Follows a link within the page, which is cheaper than loading it again. */
async function go(path) {
  await page.evaluate((hash) => (location.hash = hash), "#/" + path);
}

async function scrollTo(top) {
  await settled();
  await page.locator(".run-scroll").evaluate((element, to) => element.scrollTo(0, to), top);
  await settled();
}

before(setUp);

test("an empty home shows how to log to this server", async () => {
  await open("");
  await page.getByText(`export MLFLOW_TRACKING_URI=${url}\n`).waitFor();
});

test("two clicks from the start page lead to the best child and the main parameter", async () => {
  experiments.vision = await createExperiment("vision");
  experiments.speech = await createExperiment("speech");
  await logStudy(experiments.vision, "study-a", 0.25);
  await logStudy(experiments.speech, "study-b", 0.2500001);
  for (const name of ["fold-0", "fold-1"]) {
    runs[name] = await logRun({ experiment: experiments.vision, name,
      parent: runs[`study-a/trial-${BEST}`], metrics: { score: 0.5 } });
  }
  await logRun({ experiment: experiments.vision, name: "epoch-0", parent: runs["fold-1"] });
  await logRun({ experiment: experiments.vision, name: "baseline", status: "FAILED" });
  await open("");
  assert.match(await page.getByRole("row", { name: /study-a/ }).innerText(), /\b24\b[^]*loss 0\.25\*/);
  await assertAccessible();
  await link("study-a").click();
  await page.getByLabel("parameter importance").getByText("lr", { exact: true }).first().waitFor();
  await page.getByLabel("best run").getByRole("link", { name: `trial-${BEST}` }).click();
  await heading(`trial-${BEST}`).waitFor();
});

test("logged parents are compared by their best children", async () => {
  await go("sweeps");
  await page.getByRole("checkbox", { name: "compare study-a" }).check();
  await page.getByRole("checkbox", { name: "compare study-b" }).check();
  await link("Compare 2").click();
  const results = page.getByLabel("comparison of results");
  assert.match(await results.innerText(), /Best value\t0\.25 best\t0\.2500001\n/);
  assert.equal(await results.getByRole("link", { name: `trial-${BEST}` }).last().getAttribute("href"),
    `#/runs/${runs[`study-b/trial-${BEST}`]}`);
  await page.getByLabel("Only differences").uncheck();
  await results.getByText("0.001 to 0.024").first().waitFor();
});

test("experiments are searched, opened together and restored", async () => {
  const old = await createExperiment("old vision");
  await track("POST", "experiments/delete", { experiment_id: old });
  await go("experiments");
  await box("speech").check();
  await page.getByLabel("Search experiments").fill("VIS");
  await link("speech").waitFor({ state: "detached" });
  assert.equal(await link("old vision").count(), 0);
  await box("vision").check();
  await assertAccessible();
  await button("Open 2 selected").click();
  assert.deepEqual(await column("Run"), ["baseline", "study-b", "study-a"]);
  assert.deepEqual(await column("Experiment"), ["vision", "speech", "vision"]);
  await go("experiments?view=deleted");
  await button("Restore").click();
  await page.getByText("No deleted experiments").waitFor();
});

test("the tree expands three levels, sorts each, and its URL restores it", async () => {
  await go(`experiments/${experiments.vision}`);
  assert.deepEqual(await column("Children"), ["", "24"]);
  assert.deepEqual(await column("Best child"), ["", "loss 0.25*"]);
  assert.equal(await column("data"), undefined, "a constant parameter is no default column");
  await header("loss").click();
  for (const name of ["study-a", `trial-${BEST}`, "fold-1"]) {
    await button(`Expand ${name}`).click();
  }
  const names = await column("Run");
  // A parent is sorted by its best child, and the baseline has no loss.
  assert.deepEqual(names.slice(0, 5), ["study-a", `trial-${BEST}`, "fold-1", "epoch-0", "fold-0"]);
  assert.equal(await page.getByRole("row", { name: /epoch-0/ }).getAttribute("aria-level"), "4");
  await page.reload();
  await link("epoch-0").waitFor();
  assert.deepEqual(await column("Run"), names);
  await assertAccessible();
  await header("depth").click();
  await header("depth").click();
  assert.deepEqual([...new Set(await column("depth"))].filter(Boolean), ["10", "9", "2"]);
});

test("the keyboard moves, expands, selects and opens", async () => {
  await go(`experiments/${experiments.vision}?sort=metrics.loss`);
  await settled();
  await grid().focus();
  await page.keyboard.press("End");
  await page.keyboard.press("ArrowUp"); // from the baseline, which has no loss
  await page.keyboard.press("ArrowRight");
  await link(`trial-${BEST}`).waitFor();
  for (const key of ["ArrowDown", "Space", "ArrowDown", "ArrowDown", "Shift+Space", "ArrowUp", "ArrowUp"]) {
    await page.keyboard.press(key);
  }
  await page.getByText("3 selected").waitFor();
  const active = await grid().getAttribute("aria-activedescendant");
  assert.equal(await page.locator("#" + active).textContent(), `trial-${BEST}`);
  await page.keyboard.press("Enter");
  await heading(`trial-${BEST}`).waitFor();
});

test("a filter finds runs at any depth, and reports errors and empty results", async () => {
  await go(`experiments/${experiments.vision}`);
  await page.locator(".completing input").pressSequentially("dep");
  await page.getByRole("option", { name: "params.depth" }).waitFor();
  await filter("params.depth > 9 and metrics.loss < 0.3");
  await box(`trial-${BEST}`).waitFor();
  await page.getByText("1 matching run").waitFor();
  assert.deepEqual(await column("Run"), ["study-a", `trial-${BEST}`]);
  await page.getByLabel("layout").getByText("Flat").click();
  await box("study-a").waitFor({ state: "detached" });
  assert.deepEqual(await column("Run"), [`trial-${BEST}`]);
  assert.deepEqual(await column("Parent"), ["study-a"]);
  await page.getByLabel("layout").getByText("Tree").click();
  await filter("metrics.loss <");
  await page.getByRole("alert").getByText("expected a number").waitFor();
  assert.deepEqual(await column("Run"), []);
  await filter("metrics.loss < 0");
  await page.getByText("No run matches the filter").waitFor();
  await button("Clear the filter").click();
  assert.deepEqual(await column("Run"), ["baseline", "study-a"]);
});

test("groups show mean and deviation, expand, and are selected as a whole", async () => {
  await button("Group by").click();
  await page.getByRole("dialog").getByRole("button", { name: "depth" }).click();
  assert.deepEqual(await column("Group"), ["depth = 2", "depth = 9", "depth = 10", "without depth"]);
  // Folds have the depth of their trial, and fold-0 and epoch-0 count in place of their parents.
  assert.deepEqual(await column("Runs"), ["8", "8", "9", "2"]);
  // Trials 1, 4, … 22 have the losses 0.25 + (6, 3, 0, 3, 6, 9, 12, 15) / 8.
  assert.equal((await column("loss"))[2], "1.09375 ± 0.63");
  await button("Expand without depth").click();
  assert.ok((await column("Group")).includes("baseline"));
  await box("depth = 9").click();
  await page.getByText("8 selected").waitFor();
});

test("chosen columns are remembered", async () => {
  await open(`experiments/${experiments.speech}`);
  await button("Columns").click();
  await page.getByRole("dialog").getByLabel("lr", { exact: true }).uncheck();
  await page.getByLabel("Search names").fill("dat");
  await page.getByRole("dialog").getByLabel("data", { exact: true }).check();
  await open(`experiments/${experiments.speech}?flat=1`, { remembered: true });
  await link("trial-23").waitFor();
  assert.equal((await column("data"))[0], "cifar");
  assert.equal(await column("lr"), undefined);
  assert.match(page.url(), /columns=/);
});

test("long levels load by pages, and new runs move neither scroll nor selection", async () => {
  const experiment = experiments.many = await createExperiment("many");
  const parent = runs.many = await logRun({ experiment, name: "many" });
  const create = (i) => track("POST", "runs/create", { experiment_id: experiment, run_name: `run-${i}`,
    start_time: i, tags: [{ key: "mlflow.parentRunId", value: parent }] });
  await Promise.all(Array.from({ length: MANY }, (_, i) => create(i)));
  await go(`experiments/${experiment}?open=${parent}&sort=start_time+desc`);
  const place = await box("run-228").boundingBox();
  await box("run-228").click();
  assert.deepEqual(await box("run-228").boundingBox(), place, "selecting moves no row");
  await scrollTo(1e6);
  assert.ok((await column("Run")).length < 50);
  await box("run-1").click({ modifiers: ["Shift"] });
  await page.getByText("228 selected").waitFor();
  await scrollTo(3000);
  const before = await link("run-125").boundingBox();
  await create(MANY);
  await page.locator(`[role=treegrid][aria-rowcount="${MANY + 3}"]`).waitFor();
  await settled();
  assert.deepEqual(await link("run-125").boundingBox(), before);
  await page.getByText("228 selected").waitFor();
});

test("selected runs are tagged, deleted and restored, and failures are reported", async () => {
  const tagOf = async (run) => (await track("GET", `runs/get?run_id=${run}`)).run.data.tags
    .find(({ key }) => key === "team")?.value;
  await go(`experiments/${experiments.speech}`);
  await box("study-b").click();
  await button("Select children").click();
  await page.getByText("24 selected").waitFor();
  await track("POST", "runs/delete", { run_id: runs["study-b/trial-0"] });
  await button("Tag").click();
  await page.getByLabel("Tag name").fill("team");
  await page.getByLabel("Tag value").fill(HOSTILE);
  await button("Set tag").click();
  await page.getByText("Tagged 23 runs. 1 run failed").waitFor();
  await button("Show failures").click();
  await page.getByRole("dialog").getByRole("link", { name: "trial-0" }).waitFor();
  assert.equal(await tagOf(runs["study-b/trial-5"]), HOSTILE);
  await page.getByLabel("Clear the selection").click();
  await filter("params.depth = 9");
  await page.getByText("8 matching runs").waitFor();
  await page.getByLabel("Select all listed runs").click();
  await button("Delete").click();
  await page.getByText("No run matches the filter").waitFor();
  await button("Clear the filter").click();
  await button("Deleted").click();
  assert.deepEqual(await column("State"), Array(9).fill("deleted"));
  await page.getByLabel("Select all listed runs").click();
  await button("Restore").click();
  await page.getByText("Restored 9 runs.").waitFor();
  await page.getByText("No deleted runs").waitFor();
  const experiment = await createExperiment("nested");
  const parent = await logRun({ experiment, name: "outer" });
  const trial = await logRun({ experiment, parent, name: "inner", params: { depth: 7 } });
  for (const loss of [1, 2, "NaN"]) {
    await logRun({ experiment, parent: trial, name: "fold", metrics: { loss: loss === 2 ? 2 : 1, auc: loss } });
  }
  await go(`runs/${trial}`);
  await page.getByRole("row", { name: /^auc NaN .*\(mean of 3\)/ }).waitFor();
  assert.equal(await page.getByText("(mean of 3)").count(), 2, "also in the header");
  await page.getByRole("link", { name: "fold" }).first().click();
  await page.getByText("Child runs of inner").waitFor();
  await page.getByRole("row", { name: "depth 7" }).waitFor();
  assert.equal(await page.getByRole("link", { name: "fold" }).count(), 3);
  await go(`experiments/${experiment}`);
  await box("outer").click();
  const [dialog] = await Promise.all([page.waitForEvent("dialog"), button("Delete").click()]);
  assert.match(dialog.message(), /^Delete 5 runs\?[^]*: outer\n[^]*4 runs below outer/);
  await page.getByText("Deleted 5 runs.").waitFor();
});

test("runs of different parents are compared with their curves and images", async () => {
  const best = [["vision", "study-a"], ["speech", "study-b"]].map(([experiment, study]) =>
    ({ experiment: experiments[experiment], id: runs[`${study}/trial-${BEST}`] }));
  for (const [i, run] of best.entries()) {
    await upload(url, run, "plots/confusion.png");
    for (const step of [2, 10]) { // Older and newer clients name the files differently.
      await upload(url, run, ["images/val" + "#~"[i] + "sample", "step", step, "timestamp", 17, "u.png"].join("%+"[i]));
    }
  }
  await go(`experiments/${experiments.vision},${experiments.speech}?filter=run_name%3D'trial-${BEST}'&sort=metrics.loss`);
  await page.getByText("2 matching runs").waitFor();
  await page.getByLabel("Select all listed runs").click();
  await button("Compare").click();
  await link(`study-b / trial-${BEST}`).waitFor();
  const row = (name) => page.getByRole("row").filter({ has: page.getByRole("rowheader", { name, exact: true }) });
  assert.deepEqual(await row("loss").locator("td").allInnerTexts(), ["0.25", "0.2500001"]);
  assert.deepEqual(await row("team").locator("mark").allInnerTexts(), [HOSTILE]);
  assert.equal(await row("lr").count(), 0);
  await page.getByLabel("Only differences").uncheck();
  assert.equal(await row("lr").locator("mark").count(), 0);
  await page.getByRole("img", { name: "loss over steps" }).locator("canvas").waitFor();
  await settled();
  const images = (name) => page.getByRole("region", { name }).locator("img")
    .evaluateAll((all) => all.filter((image) => image.naturalWidth === 1).map((image) => image.alt));
  assert.deepEqual(await images("plots/confusion.png"), Array(2).fill("plots/confusion.png"));
  assert.match((await images("val/sample")).join(), /step%10%.*step\+10\+/);
  await page.getByLabel("step of val/sample").press("Home");
  await settled();
  assert.match((await images("val/sample")).join(), /step%2%.*step\+2\+/);
  await assertAccessible();
  await button("Add run").click();
  await page.getByLabel("Name or id of a run").fill("basel");
  await page.getByRole("dialog").getByRole("link", { name: /^baseline/ }).click();
  await heading("Compare 3 runs").waitFor();
  await go(`compare?runs=${best[0].id},nothing`);
  await page.getByRole("alert").getByText("nothing is left out").waitFor();
  await heading("Compare 1 run").waitFor();
});

test("parents of folds are compared by their means", async () => {
  const experiment = await createExperiment("folds");
  const parents = [];
  for (const scores of [[0.5, 0.7, 0.9], [0.75, 0.8, 0.85]]) {
    parents.push(await logRun({ experiment, name: `cv-${parents.length}` }));
    for (const [fold, accuracy] of scores.entries()) {
      await logRun({ experiment, parent: parents.at(-1), name: `fold-${fold}`, params: { fold },
        metrics: { accuracy } });
    }
  }
  await open(`compare?runs=${parents.join()}`);
  await page.getByRole("rowheader", { name: "Mean of folds" }).waitFor();
  const text = await page.getByLabel("comparison of results").innerText();
  assert.match(text, /0\.7 ± 0\.2 \(mean of 3\)\t0\.8 ± 0\.05 \(mean of 3\)/);
  assert.doesNotMatch(text, /Best/);
});

test("MLflow's links lead to the matching views", async () => {
  const { vision, speech } = experiments;
  const run = runs[`study-a/trial-${BEST}`];
  const { model } = await track("POST", "logged-models", { experiment_id: vision, name: "net", source_run_id: run });
  await track("POST", "registered-models/create", { name: "my net" });
  for (let i = 1; i <= 7; i++) {
    await track("POST", "model-versions/create", { name: "my net", description: `number ${i}`,
      source: `mlflow-artifacts:/${vision}/${run}/artifacts/plots`, run_id: run });
  }
  const pair = JSON.stringify([run, runs["study-b/trial-1"]]);
  for (const [path, expected] of [
    [`experiments/${vision}/runs/${run}`, heading(`trial-${BEST}`)],
    [`experiments/${vision}/runs`, link("study-a")],
    [`experiments/${vision}/runs/${run}/artifacts/plots/confusion.png`, page.locator(".files img")],
    [`compare-runs?runs=${pair}&experiments=["${vision}"]`, heading("Compare 2 runs")],
    [`compare-experiments/s?experiments=["${vision}","${speech}"]`, heading(/vision, speech|speech, vision/)],
    [`metric?runs=${pair}&metric=%22loss%22`, page.getByRole("img", { name: "loss over steps" })],
    [`experiments/${vision}/s?searchFilter=params.depth%3D"9"&orderByKey=metrics.\`loss\`&orderByAsc=false`,
      grid().locator('tr[aria-rowindex="2"]').getByText("trial-23")],
    [`experiments/${vision}?searchFilter=basel`, page.getByText("1 matching run")],
    [`experiments/${vision}/models/${model.info.model_id}`, page.getByText(`models:/${model.info.model_id}`)],
    [`experiments/${vision}/models`, link("net")],
    ["models/my%20net/versions/1", page.getByText("number 1", { exact: true })],
    [`experiments/${vision}/evaluation-runs?selectedRunUuid=${run}`, heading(`trial-${BEST}`)],
    [`experiments/${vision}/traces?selectedEvaluationId=tr-1`, page.getByText("does not store traces")],
    ["compare/study-a/0,7", link(`trial-${BEST}`)],
    ["experiments/999", heading("Experiment not found")],
    ["no/such%/view%E0%A4", heading("Page not found")],
    [`experiments/${vision}?columns=[%&open=%,,&group=x&sort=%60`, page.getByRole("alert")],
  ]) {
    await go(path);
    await expected.waitFor();
  }
});

test("hostile names and a cycle of parents work everywhere", async () => {
  const experiment = await createExperiment(HOSTILE);
  const name = "a.b/c d-e"; // MLflow rejects keys with other punctuation.
  const value = `${HOSTILE}, 'x' "y" \`z\` 100%`;
  const first = await logRun({ experiment, name: value, params: { [name]: value, constructor: 1 },
    metrics: { [name]: "NaN" } });
  const second = await logRun({ experiment, name: "second", parent: first, params: { [name]: 5 },
    metrics: { [name]: 2 } });
  await track("POST", "runs/set-tag", { run_id: first, key: "mlflow.parentRunId", value: second });
  await go(`experiments/${experiment}?open=${first},${second}`);
  await heading(HOSTILE).waitFor();
  assert.deepEqual((await column("Run")).sort(), [value, "second"]);
  const columns = (...keys) => "columns=" + encodeURIComponent(JSON.stringify(keys));
  await go(`experiments/${experiment}?flat=1&${columns("metrics." + name, "params.constructor")}`);
  await header(name).click();
  assert.deepEqual(await column(name), ["2", "NaN"]);
  assert.deepEqual(await column("constructor"), ["", "1"]);
  await filter(`params.\`${name}\` = '${value.replaceAll("'", "''")}'`);
  await button("Group by").click();
  await page.getByRole("dialog").getByRole("button", { name }).click();
  await button(`Expand ${name} = ${value}`).click();
  await page.reload();
  await link(value).waitFor();
  assert.deepEqual(await column("Group"), [`${name} = ${value}`, value]);
  const odd = "metrics.`,%\"'<b>";
  await go(`experiments/${experiment}?flat=1&${columns(odd)}`);
  await grid().locator("th button", { hasText: odd.slice(8) }).click();
  assert.equal((await column("Run")).length, 2);
  assert.equal(await grid().locator("th[aria-sort=ascending]").count(), 1);
  assert.equal(await page.evaluate(() => window.broken), undefined);
});

test("images are compared on a server that requires a token", async () => {
  writeFileSync(join(directory, "token"), "secret-words\n", { mode: 0o600 });
  const [, server] = await start(/ready: .*?(http:\/\/[^\s/]+)/, "coordinator", "--home", "other",
    "--listen", "tcp://127.0.0.1:*", "--http", "127.0.0.1:0", "--http-token-file", "token");
  const headers = { Authorization: "Bearer secret-words" };
  const response = await fetch(`${server}/api/2.0/mlflow/runs/create`, { method: "POST",
    headers: { ...headers, "Content-Type": "application/json" }, body: '{"experiment_id": "0"}' });
  const id = (await response.json()).run.info.run_id;
  await upload(server, { experiment: "0", id }, "plot.png", headers);
  const other = await browser.newPage();
  other.setDefaultTimeout(TIMEOUT_MS);
  await other.goto(`${server}/#/compare?runs=${id}`);
  await other.getByLabel("Coordinator token").fill("secret-words");
  await other.getByRole("button", { name: "Open" }).click();
  await other.waitForFunction(() => document.querySelector(".images img")?.naturalWidth === 1);
  await other.close();
});
