// SPDX-License-Identifier: Apache-2.0
// Each view of the page in a browser, against a coordinator with a sweep running: what people
// click, drag and type.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, request as ask } from "node:http";
import { join } from "node:path";
import { before, test } from "node:test";
import { assertAccessible, browser, directory, HOSTILE, logRun, open, page, saved, settled, setUp,
  start, startAgent, TIMEOUT_MS, track, url, winnow } from "./harness.mjs";

const TRAIN = `import math, os, sys, time
lr, depth, name = float(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
print("begins with ${HOSTILE}")
for step in range(8):
    print(f"acc={0.9 - 0.1 * (math.log10(lr) + 2) ** 2 - 0.02 * abs(depth - 4) - 1 / (step + 2):.5f} "
          f"step={step}", flush=True)
    time.sleep(0.01)
open(os.environ["WINNOW_ARTIFACTS"] + "/note.txt", "w").write("a file ${HOSTILE}")
if depth == 8:
    sys.exit("ValueError: too deep")
`;
const SWEEP = `sweep: 1
name: digits
command: [python3, train.py, "{lr}", "{depth}", "{opt}"]
objective: {metric: acc, goal: max}
space: {lr: {float: [1.0e-4, 1], scale: log}, depth: {int: [1, 8]}, opt: [sgd, "${HOSTILE}"], b: [64]}
search: {sampler: random, seed: 5}
run: {parallel: 2, resources: {cpus: 0}}
budget: {trials: TRIALS, failures: {first: 0, max: 100%}}
`;

const crumbs = () => page.getByRole("navigation", { name: "breadcrumbs" }).getByRole("listitem");
const tab = (name) => page.getByRole("tab", { name }).click();
const card = (name) =>
  page.locator(".card").filter({ has: page.getByRole("heading", { name, exact: true }) });

before(async () => {
  writeFileSync(join(directory, "train.py"), TRAIN);
  writeFileSync(join(directory, "first.yaml"), SWEEP.replace("TRIALS", "60"));
  winnow("run", "-q", "first.yaml");
  cpSync(join(directory, "home"), join(directory, "other"), { recursive: true });
  await setUp();
  startAgent();
});

test("a sweep answers without a click", async () => {
  await open("sweeps");
  await page.getByRole("link", { name: "digits" }).first().click();
  await page.getByLabel("best trial").waitFor();
  const best = JSON.parse(winnow("best", "digits", "-o", "json"));
  await page.getByRole("link", { name: `trial ${best.number}` }).waitFor();
  assert.equal(await page.locator(".window tbody tr").first().locator("td").nth(1).innerText(),
    String(best.number));
  const [, second] = JSON.parse(winnow("best", "digits", "-k", "2", "-o", "json"));
  const runnerUp = await page.getByText("Runner-up").innerText();
  assert.ok(runnerUp.startsWith(`Runner-up: trial ${second.number} with ${second.value};`), runnerUp);
  assert.ok(runnerUp.includes(JSON.parse(winnow("explain", "digits", "-o", "json")).findings.lead.text));
  await page.getByText("too deep").first().waitFor();
  await page.locator(".plots canvas").first().waitFor();
});

test("the server sorts and filters, and the address keeps it", async () => {
  await open("sweeps/digits");
  await page.getByRole("button", { name: "depth" }).click();
  // For longer than the page takes to look again.
  await page.getByRole("searchbox", { name: "Filter" }).pressSequentially("params.depth >= 7", { delay: 100 });
  await page.getByRole("searchbox", { name: "Filter" }).press("Enter");
  await page.waitForFunction(() => [...document.querySelectorAll(".window tbody tr")].length > 2 &&
    [...document.querySelectorAll(".window tbody tr")].every((row) => /\t[78]\t/.test(row.innerText)));
  assert.match(page.url(), /sort=params.*filter=|filter=.*sort=/);
  await page.reload();
  assert.equal(await page.getByRole("searchbox", { name: "Filter" }).inputValue(), "params.depth >= 7");
  await page.getByRole("searchbox", { name: "Filter" }).fill("params.depth >=");
  await page.getByRole("searchbox", { name: "Filter" }).press("Enter");
  await page.getByRole("alert").waitFor();
});

test("the filter says what may come next", async () => {
  await open("sweeps/digits");
  const field = page.getByRole("searchbox", { name: "Filter" });
  const next = (name) => page.getByRole("option", { name, exact: true });
  await page.locator(".plots canvas").first().waitFor();
  await field.pressSequentially("dep");
  await next("params.depth").waitFor();
  await field.press("Tab");
  await next(">=").click();
  await field.pressSequentially("7 ");
  await next("AND").click();
  await field.pressSequentially("metrics.a");
  await next("metrics.acc").click();
  await field.pressSequentially("> 0 AND state = fi");
  await field.press("ArrowDown");
  await field.press("Enter");
  assert.equal(await field.inputValue(),
    "params.depth >= 7 AND metrics.acc > 0 AND state = 'finished' ");
  await field.press("Escape");
  await field.press("Enter");
  await page.waitForFunction(() => /filter=params/.test(location.hash));
});

test("tables and plots are saved as files", async () => {
  await open("sweeps/digits?filter=params.depth+%3D+3&sort=number&plot=overview");
  await page.waitForFunction(() => document.querySelector(".window")?.ariaBusy === "false" &&
    [...document.querySelectorAll(".window tbody tr")].every((row) => /\t3\t/.test(row.innerText)));
  const button = (name) => page.getByRole("button", { name, exact: true });
  const trials = JSON.parse(await saved(button("JSON")));
  assert.ok(trials.length > 0 && trials.every(({ params }) => params.depth === 3));
  const lines = (await saved(button("CSV"))).toString().trim().split("\n");
  const all = winnow("trials", "digits", "-o", "csv").split("\n");
  const cells = lines[1].split(",");
  assert.equal(lines.length, trials.length + 1);
  assert.ok(all.some((line) => line.startsWith(cells.slice(0, 4).join(","))), lines[1]);
  for (const plot of [0, 1]) {
    assert.match((await saved(button("SVG").nth(plot))).toString(), /^<svg[^]*<path[^]*<\/svg>$/);
    assert.equal((await saved(button("PNG").nth(plot))).subarray(1, 4).toString(), "PNG");
  }
  await open("sweeps/digits/3");
  await page.getByRole("img", { name: "acc over steps" }).locator("canvas").waitFor();
  await button("Add a metric to acc, or save it").click();
  assert.match((await saved(button("SVG").first())).toString(), /<path/);
});

test("the table and its CSV have the chosen columns", async () => {
  const { run_id: run } = JSON.parse(winnow("show", "digits/0", "-o", "json"));
  await track("POST", "runs/log-batch", { run_id: run, tags: [{ key: "gpu type", value: "a100" }],
    metrics: [{ key: "latency", value: 12.5, timestamp: 1 }] });
  await open("sweeps/digits?sort=number");
  await page.getByRole("button", { name: "Columns" }).click();
  const chooser = page.getByRole("dialog", { name: "Columns" });
  await chooser.getByLabel("opt", { exact: true }).uncheck();
  await chooser.getByLabel("latency").check();
  await chooser.getByLabel("gpu type").check();
  await page.locator(".window tbody tr").first().getByText("a100").waitFor();
  assert.match(await page.locator(".window tbody tr").first().innerText(), /\t12\.5\ta100\t/);
  await page.keyboard.press("Escape");
  const [head, first] = (await saved(page.getByRole("button", { name: "CSV" }))).toString().split("\n");
  assert.match(head, /^number,state,params.lr,params.depth,metrics.latency,tags.gpu type,value,/);
  assert.match(first, /^0,\w+,[^,]+,\d,12\.5,a100,/);
  await page.getByRole("button", { name: "gpu type" }).click();
  await settled();
  assert.equal(await page.getByRole("alert").count(), 0);
  await page.getByRole("button", { name: "Columns" }).click();
  await chooser.getByRole("button", { name: "Default columns" }).click();
  await page.getByRole("columnheader", { name: "opt" }).waitFor();
});

test("Back restores the scroll position of the page and the table", async () => {
  await open("sweeps/digits");
  await settled();
  const isScrolled = () => scrollY === 300 && document.querySelector(".window")?.scrollTop === 600;
  await page.locator(".window").evaluate((table) => {
    scrollTo(0, 300);
    table.scrollTo(0, 600);
  });
  await settled();
  assert.ok(await page.evaluate(isScrolled));
  await page.locator(".window tbody a").first().evaluate((link) => link.click());
  await page.getByRole("heading", { name: /^digits\/\d/ }).waitFor();
  await page.goBack();
  await page.waitForFunction(isScrolled);
});

test("a directory of artifacts is saved as one archive", async () => {
  const run = await logRun({ name: "with files" });
  const files = { "out/empty": "", [`out/deep/${"é".repeat(70)}.txt`]: "x".repeat(513), "other": "y" };
  for (const [path, body] of Object.entries(files)) {
    await fetch(`${url}/api/2.0/mlflow-artifacts/artifacts/0/${run}/artifacts/${path}`, { method: "PUT", body });
  }
  await open(`runs/${run}?at=files`);
  const input = await saved(page.locator(".file", { hasText: "out/" }).getByRole("button", { name: "TAR" }));
  const target = join(directory, "unpacked");
  mkdirSync(target);
  assert.equal(execFileSync("tar", ["-xvf", "-", "-C", target], { input, encoding: "utf8" }).trim().split("\n").length, 2);
  for (const path of Object.keys(files).slice(0, 2)) {
    assert.equal(readFileSync(join(target, path), "utf8"), files[path]);
  }
});

test("a drag selects everywhere", async () => {
  await open("sweeps/digits?plot=overview");
  const plot = await page.locator(".plots canvas").nth(1).boundingBox();
  await page.mouse.move(plot.x + plot.width * 0.3, plot.y + 120);
  await page.mouse.down();
  await page.mouse.move(plot.x + plot.width * 0.6, plot.y + 120, { steps: 5 });
  await page.mouse.up();
  await page.waitForFunction(() => /range\.number=/.test(location.hash));
  await page.locator(".selection-bar").getByText(/ selected$/).waitFor();
  await settled();
  // Late results move the button, so a click could miss it.
  await page.getByRole("button", { name: /number .*✕/ }).press("Enter");
  await page.waitForFunction(() => !/range/.test(location.hash));
});

test("the best trials beside each other with one click", async () => {
  await open("sweeps/digits");
  await page.getByRole("button", { name: "Compare the best 3" }).click();
  const best = JSON.parse(winnow("best", "digits", "-k", "3", "-o", "json"));
  await page.waitForFunction((wanted) => wanted.every((name) =>
    [...document.querySelectorAll("thead a")].some((link) => link.textContent === name)),
  best.map(({ number }) => `digits/${number}`));
});

test("what misses a constraint is not the best; a front is marked", async () => {
  // More n is less err and more size; m only harms.
  const sweep = (name, objectives) => `sweep: 1
name: ${name}
command: [sh, -c, 'echo size={n} err=$((9 - {n} + {m}))']
${objectives}
constraints: [size <= 4]
space: {n: {int: [1, 8]}, m: {int: [0, 1]}}
search: {sampler: grid}
run: {resources: {cpus: 0}}
`;
  writeFileSync(join(directory, "one.yaml"), sweep("limited", "objective: {metric: err, goal: min}"));
  writeFileSync(join(directory, "two.yaml"),
    sweep("front", "objectives: [{metric: err, goal: min}, {metric: size, goal: min}]"));
  winnow("submit", "one.yaml");
  winnow("submit", "two.yaml");
  const row = page.locator(".window tbody tr");
  const shows = (name) => page.getByRole("cell", { name, exact: true });
  await open("sweeps/limited");
  await page.getByText("16 finished").waitFor();
  await row.first().getByText("finished", { exact: true }).waitFor();
  await row.nth(8).getByText("misses size <= 4").waitFor();
  assert.match(await row.first().innerText(), /\t5\t4\t0\t/); // err, n and m
  await open("sweeps/front");
  await page.getByText("16 finished").waitFor();
  await row.nth(3).getByText("front").waitFor();
  assert.equal(await shows("finished front").count(), 4);
  await page.getByRole("button", { name: "size" }).click();
  await page.waitForFunction(() => /\t[89]\t1\t/
    .test(document.querySelector(".window tbody tr")?.innerText));
  assert.match(page.url(), /sort=metrics/);
});

test("sweeps are ticked and compared by their results", async () => {
  await open("sweeps");
  await page.getByRole("checkbox", { name: "compare digits" }).check();
  await page.getByRole("checkbox", { name: "compare front" }).check();
  await page.getByRole("link", { name: "Compare 2" }).click();
  const cells = (name) => card("Results").getByRole("row")
    .filter({ has: page.getByRole("rowheader", { name, exact: true }) }).last().locator("td").allInnerTexts();
  const best = JSON.parse(winnow("best", "digits", "-o", "json"));
  await card("Results").getByRole("link", { name: `trial ${best.number}`, exact: true }).first().waitFor();
  assert.deepEqual(await cells("Objective"), ["maximize acc", "minimize err, minimize size"]);
  assert.deepEqual(await cells("Best value"), [String(best.value), "5"]);
  assert.deepEqual(await cells("Trials on the Pareto front"), ["–", "4"]);
  assert.deepEqual(await cells("lr"), ["1e-4 to 1, log scale", "–"]);
  await assertAccessible();
});

test("runs: curves, output, next one; comparison", async () => {
  await open("sweeps/digits/3");
  await page.getByRole("img", { name: "acc over steps" }).locator("canvas").waitFor();
  await tab("Output");
  await page.getByText("begins with <img").waitFor();
  await page.getByRole("link", { name: "4 ›" }).click();
  await page.getByRole("heading", { name: "digits/4" }).waitFor();
  await page.getByRole("tab", { name: "Output", selected: true }).waitFor();
  await open("sweeps/digits");
  // While loading charts move the table, Playwright retries a click and scrolls the table for it.
  // The first row is then another trial.
  await settled();
  const boxes = page.getByRole("checkbox", { name: /compare trial/ });
  await boxes.nth(0).check();
  await boxes.nth(1).check();
  await page.getByRole("link", { name: "Compare 2" }).click();
  await page.getByRole("rowheader", { name: "lr" }).waitFor();
  assert.equal(await page.getByRole("rowheader", { name: "b", exact: true }).count(), 0);
  await page.getByLabel("only differences").uncheck();
  await page.getByRole("rowheader", { name: "b", exact: true }).waitFor();
});

test("links that MLflow's clients print", async () => {
  const run = JSON.parse(winnow("show", "digits/5", "-o", "json")).run_id;
  await open(`experiments/0/runs/${run}`);
  await page.getByRole("heading", { name: "digits/5" }).waitFor();
  await crumbs().getByRole("link", { name: "digits" }).click(); // the sweep's own run
  await page.getByLabel("best trial").waitFor();
});

test("a run beside the best, its children, notes and tags", async () => {
  const run = JSON.parse(winnow("show", "digits/5", "-o", "json")).run_id;
  for (const value of [1, 2, 3]) {
    const made = await track("POST", "runs/create", { experiment_id: "0", run_name: `fold-${value}`,
      tags: [{ key: "mlflow.parentRunId", value: run }] });
    await track("POST", "runs/log-metric",
      { run_id: made.run.info.run_id, key: "fold", value, timestamp: 1 });
  }
  await open("sweeps/digits/5");
  await page.getByRole("columnheader", { name: /best \d+ trials/ }).waitFor();
  await page.getByRole("cell", { name: "2 ± 1" }).waitFor();
  await page.getByRole("button", { name: "Add note" }).click();
  await page.getByLabel("notes").fill("look at this " + HOSTILE);
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await page.getByText("look at this <img").waitFor();
  await page.getByLabel("tag name").fill("team");
  await page.getByLabel("tag value").fill("blue");
  await page.getByRole("button", { name: "Add tag" }).click();
  await page.getByRole("button", { name: "remove tag team" }).waitFor();
  const { tags } = JSON.parse(winnow("show", "digits/5", "-o", "json"));
  assert.deepEqual([tags.team, tags["mlflow.note.content"]], ["blue", "look at this " + HOSTILE]);
  await page.getByRole("button", { name: "remove tag team" }).click();
  await page.getByRole("button", { name: "remove tag team" }).waitFor({ state: "detached" });
  await tab("Files");
  await page.getByRole("button", { name: "note.txt", exact: true }).click();
  await page.getByText("a file <img").waitFor();
  await page.getByRole("button", { name: "Copy command" }).click();
  await page.getByRole("status").getByText("python3 train.py").waitFor();
  await page.getByRole("button", { name: "Reproduce" }).click();
  await page.getByRole("heading", { name: "digits-5-again" }).waitFor();
});

test("a logged run: ancestors, children, datasets, models and images", async () => {
  const { experiment_id: experiment } = await track("POST", "experiments/create", { name: "vision" });
  const study = await logRun({ experiment, name: "study " + HOSTILE });
  const run = await logRun({ experiment, name: "trial-0", parent: study,
    params: { lr: "0.00000659489123", code: "007", seed: "12345678901234567890" },
    metrics: { loss: [3, "NaN", 1], diverged: "Infinity" } });
  const folds = [];
  for (const [fold, score] of [0.12345671, 0.12345672, 9].entries()) {
    folds.push(await logRun({ experiment, name: `fold-${fold}`, parent: run, metrics: { score } }));
  }
  await track("POST", "runs/delete", { run_id: folds[2] });
  await track("POST", "runs/log-inputs", { run_id: run, datasets: [{ dataset: { name: "iris",
    digest: "ab12", source_type: "local", source: '{"uri": "iris.csv"}', profile: '{"num_rows": 150}' } }] });
  const { model } = await track("POST", "logged-models", { experiment_id: experiment, name: "forest" });
  await track("POST", "runs/outputs", { run_id: run, models: [{ model_id: model.info.model_id, step: 0 }] });
  await fetch(`${url}/api/2.0/mlflow-artifacts/artifacts/${experiment}/${run}/artifacts/plots/roc.svg`,
    { method: "PUT", body: '<svg xmlns="http://www.w3.org/2000/svg" width="40" height="30"/>' });

  await open(`runs/${run}`);
  await card("Datasets").getByText("num rows 150").waitFor();
  await card("Models").getByText("forest").waitFor();
  await page.getByRole("figure", { name: /^loss/ }).getByText("Not drawn: 1 value that is NaN").waitFor();
  await assertAccessible();
  assert.deepEqual((await card("Parameters").locator("td").allInnerTexts()).sort(),
    ["007", "12345678901234567890", "6.59489e-6"]);
  assert.equal(await page.getByText("6.59489e-6").getAttribute("title"), "0.00000659489123");
  await card("Metrics").getByText("∞").waitFor();
  assert.deepEqual((await card("Child runs").locator("tbody .value").allInnerTexts()).sort(),
    ["0.12345671", "0.12345672"]);
  await card("Charts").getByRole("heading", { name: "loss", exact: true }).waitFor();
  await card("Charts").getByRole("heading", { name: "score", exact: true }).waitFor();
  assert.deepEqual(await page.getByRole("tab").allInnerTexts(), ["Overview", "Files", "Details"]);
  await tab("Files");
  await page.waitForFunction(() => document.querySelector('img[alt="plots/roc.svg"]')?.naturalWidth === 40);
  assert.equal(await page.getByRole("link", { name: "Analyze child runs" }).getAttribute("href"),
    `#/sweeps/${run}`);

  await open(`runs/${folds[2]}`);
  await crumbs().getByText("trial-0").waitFor();
  assert.deepEqual(await crumbs().allInnerTexts(), ["Experiments", "vision", "study " + HOSTILE, "trial-0"]);
  await page.getByText("This run is deleted").waitFor();
  assert.equal(await page.getByRole("button", { name: "Add tag" }).count(), 0);
  await page.getByRole("button", { name: "Restore" }).click();
  await page.getByRole("button", { name: "Add tag" }).waitFor();
  assert.equal(await page.evaluate(() => window.broken), undefined);
});

test("a run with a missing parent, in a cycle, or with 10,000 metrics", async () => {
  const first = await logRun({ name: "first", parent: "f".repeat(32) });
  await open(`runs/${first}`);
  await crumbs().getByText("ffffffff (missing)").waitFor();
  await page.getByText("This run logged no parameters or metrics").waitFor();
  const second = await logRun({ name: "second", parent: first });
  await track("POST", "runs/set-tag", { run_id: first, key: "mlflow.parentRunId", value: second });
  for (let batch = 0; batch < 10; batch++) {
    await track("POST", "runs/log-batch", { run_id: second, metrics: Array.from({ length: 1000 },
      (_, i) => ({ key: `m${1000 * batch + i}`, value: i, timestamp: 1 })) });
  }
  await open(`runs/${second}`);
  await crumbs().getByText("first").waitFor();
  assert.deepEqual(await crumbs().allInnerTexts(), ["Experiments", "Default", "first"]);
  await page.getByText("50 of 10,000 metrics").waitFor();
  await page.getByLabel("search metrics").fill("m9876");
  await card("Metrics").getByRole("cell", { name: "876", exact: true }).waitFor();
  await open("runs/" + "e".repeat(32));
  await page.getByRole("link", { name: "Browse experiments" }).waitFor();
});

test("a sweep's best trial stands in the tags of its run", async () => {
  const best = JSON.parse(winnow("best", "digits", "-o", "json"));
  const { id } = JSON.parse(winnow("show", "digits", "-o", "json"));
  const { run } = await track("GET", `runs/get?run_id=${id}`);
  const tags = Object.fromEntries(run.data.tags.map(({ key, value }) => [key, value]));
  assert.equal(Number(tags["winnow.best.value"]), best.value);
  assert.equal(tags["winnow.best.trial"], String(best.number));
  assert.equal(tags["winnow.best.run_id"], best.run_id);
  assert.equal(Number(tags["winnow.best.params.lr"]), best.params.lr);
});

test("the file of a sweep is edited; an error shows its place", async () => {
  await open("sweeps/digits");
  await page.getByRole("button", { name: "Edit" }).click();
  const file = page.getByLabel("file of digits");
  await page.waitForFunction(() => /trials: 60/.test(document.querySelector("form textarea")?.value));
  const text = await file.inputValue();
  await file.fill(text.replace("budget:", "bugdet:"));
  await page.getByRole("button", { name: "Check" }).click();
  await page.getByRole("alert").getByText("bugdet").waitFor();
  assert.match(await file.evaluate((field) => field.value.slice(field.selectionStart, field.selectionEnd)),
    /^bugdet/);
  await file.fill(text.replace("trials: 60", "trials: 61"));
  await page.getByRole("button", { name: "Check" }).click();
  await page.getByText("Changes budget.trials").waitFor();
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await file.waitFor({ state: "detached" });
  assert.equal(JSON.parse(winnow("show", "digits", "--revisions", "-o", "json")).length, 2);
});

test("models: stage, alias, a request, and who did it", async () => {
  const run = JSON.parse(winnow("show", "digits/5", "-o", "json")).run_id;
  await track("POST", "registered-models/create", { name: "net" });
  await track("POST", "model-versions/create",
    { name: "net", source: `mlflow-artifacts:/0/${run}/artifacts/note.txt`, run_id: run });
  for (const [key, value] of [["run", run], ["data", HOSTILE], ["result", "passed: acc > 0.5"]]) {
    await track("POST", "model-versions/set-tag", { name: "net", version: "1", key: `winnow.check.${key}`, value });
  }
  await open("models");
  await page.getByRole("link", { name: "passed: acc > 0.5" }).waitFor();
  await page.getByLabel("stage of version 1", { exact: true }).selectOption("Staging");
  await page.waitForFunction(() => document.querySelector("td select").value === "Staging");
  await page.getByLabel("new alias of version 1").fill("champion");
  await page.getByLabel("new alias of version 1").press("Enter");
  await page.getByRole("button", { name: "remove alias champion" }).waitFor();
  await page.getByLabel("request a stage for version 1").selectOption("Production");
  await page.getByRole("button", { name: "Approve" }).click();
  await page.waitForFunction(() => document.querySelector("td select").value === "Production");
  await page.getByText("Audit log").click();
  await page.getByRole("cell", { name: "transition requests: approve" }).waitFor();
  const { model_version: version } = await track("GET", "registered-models/alias?name=net&alias=champion");
  assert.equal(version.current_stage, "Production");
});

test("models: what is served, and why questions are rejected", async () => {
  const model = join(directory, "double");
  mkdirSync(model);
  writeFileSync(join(model, "MLmodel"), `flavors: {command: {run: cat}}
signature: {inputs: '[{"name": "x", "type": "double"}]'}
`);
  const [, address] = await start(/serving \S+ at (http:\S+)/, "serve", model, "--http", "127.0.0.1:0");
  const ask = (body) => fetch(`${address}/invocations`,
    { method: "POST", headers: { "Content-Type": "application/json" }, body });
  assert.deepEqual(await (await ask('{"inputs": [{"x": 2}]}')).json(), { predictions: [{ x: 2 }] });
  assert.equal((await ask('{"inputs": [{"y": 2}]}')).status, 400);
  await open("models");
  const row = page.getByLabel("served models").getByRole("row").filter({ hasText: "double" });
  await row.getByText("latest rejections").click();
  await row.getByText("missing inputs").waitFor();
  assert.match(await row.innerText(), /answering[^]*\t2\t1\t1\t1\t/);
});

/** A reverse proxy that shows what is at `to` below /lab/; `cut`: without telling it so. */
async function proxy(to, cut) {
  const server = createServer((incoming, answer) => {
    const path = cut ? incoming.url.replace(/^\/lab/, "") : incoming.url;
    incoming.pipe(ask(to + path, { method: incoming.method, headers: incoming.headers }, (got) => {
      answer.writeHead(got.statusCode, got.headers);
      got.pipe(answer);
    }));
  });
  await new Promise((listens) => server.listen(0, "127.0.0.1", listens));
  return server;
}

test("behind a proxy, with a token that is asked for once", async () => {
  writeFileSync(join(directory, "token"), "secret-words\n", { mode: 0o600 });
  const [, direct] = await start(/ready: .*?(http:[^\s/]*\/\/[^\s/]+)/, "coordinator", "--home", "other",
    "--listen", "tcp://127.0.0.1:*", "--http", "127.0.0.1:0", "--http-token-file", "token",
    "--http-prefix", "/lab");
  const context = await browser.newContext();
  context.setDefaultTimeout(TIMEOUT_MS);
  for (const cut of [false, true]) {
    const page = await context.newPage();
    const server = await proxy(direct, cut);
    const at = `http://127.0.0.1:${server.address().port}/lab`;
    await page.goto(cut ? at + "/" : at);
    await page.getByLabel("Coordinator token").fill("wrong");
    await page.getByRole("button", { name: "Open" }).click();
    await page.getByRole("alert").getByText("Invalid token").waitFor();
    await page.getByLabel("Coordinator token").fill("secret-words");
    await page.getByRole("button", { name: "Open" }).click();
    await page.getByRole("link", { name: "digits" }).click();
    await page.locator(".plots canvas").first().waitFor();
    const other = await context.newPage(); // it does not ask again
    await other.goto(`${at}/#/sweeps/digits/3?at=files`);
    await other.getByRole("button", { name: "note.txt", exact: true }).click();
    await other.getByText("a file <img").waitFor();
    const saved = other.waitForEvent("download");
    await other.getByRole("link", { name: "save note.txt" }).click();
    assert.equal(readFileSync(await (await saved).path(), "utf8"), "a file " + HOSTILE);
    await other.close();
    await page.close();
    server.closeAllConnections();
    server.close();
  }
  await context.close();
});

test("a table's formulas stay text in spreadsheets", async () => {
  writeFileSync(join(directory, "formulas.yaml"), `sweep: 1
name: formulas
command: [echo, "acc=1"]
objective: {metric: acc, goal: max}  # reads WINNOW_PARAMS
space: {x: ["=1+1", "+x", "@x", "-x", "-1e3"]}
search: {sampler: grid}
`);
  winnow("submit", "formulas.yaml");
  await open("sweeps/formulas");
  await page.getByText("5 finished").waitFor();
  await page.waitForFunction(() => document.querySelectorAll(".window tbody tr").length === 5);
  const cells = (text) => text.trim().split("\n").slice(1).map((line) => line.split(",")[2]).sort();
  const file = await saved(page.getByRole("button", { name: "CSV", exact: true }));
  assert.deepEqual(cells(file.toString()), ["'+x", "'-x", "'=1+1", "'@x", "-1e3"]);
  assert.deepEqual(cells(winnow("trials", "formulas", "-o", "csv")), cells(file.toString()));
});

test("the output of the best trial with one click", async () => {
  await open("sweeps/digits");
  await page.getByRole("link", { name: "output", exact: true }).click();
  await page.locator("pre").getByText("step=7").last().evaluate((element) => new Promise((seen) => {
    new IntersectionObserver((all) => all.at(-1).isIntersecting && seen()).observe(element);
  }));
});

test("the best trial is excluded, and included again", async () => {
  const best = () => JSON.parse(winnow("best", "digits", "-o", "json")).number;
  const before = best();
  await open(`sweeps/digits/${before}`);
  await page.getByRole("button", { name: "Exclude" }).click();
  await page.getByText("This trial is excluded").waitFor();
  assert.notEqual(best(), before);
  await page.getByRole("button", { name: "Include again" }).click();
  await page.getByRole("button", { name: "Exclude" }).waitFor();
  assert.equal(best(), before);
});

test("a running sweep is followed and steered", async () => {
  writeFileSync(join(directory, "second.yaml"),
    SWEEP.replace("TRIALS", "5000").replace("name: digits", "name: live"));
  winnow("submit", "second.yaml");
  await open("sweeps/live");
  const ended = async () => Number(/(\d+) finished/.exec(await page.locator("header").innerText())?.[1]);
  await page.waitForFunction(() => /[1-9]\d* finished/.test(document.querySelector("header")?.innerText));
  const before = await ended();
  await page.waitForFunction((than) => Number(/(\d+) finished/
    .exec(document.querySelector("header").innerText)?.[1]) > than, before);
  await page.getByRole("button", { name: "Pause" }).click();
  await page.getByText("paused").first().waitFor();
  await page.getByRole("button", { name: "Stop" }).click();
  await page.getByText("stopped").first().waitFor();
  await open("agents");
  await page.getByRole("cell", { name: /of 2/ }).first().waitFor();
});

test("each view is accessible, keeps hostile text as text, and contacts no other host", async () => {
  const requested = [];
  page.on("request", (request) => requested.push(request.url()));
  await page.reload();
  for (const path of ["sweeps", "sweeps/digits", "sweeps/digits?plot=overview", "sweeps/digits/0",
    "sweeps/digits/0?at=output", "sweeps/digits/0?at=details", "compare/digits/0,1", "agents", "models"]) {
    await open(path);
    await assertAccessible();
    assert.equal(await page.evaluate(() => window.broken), undefined, path);
  }
  assert.deepEqual(requested.filter((to) => !to.startsWith(url) && !/^(about|data|blob):/.test(to)), []);
});

test("a report opens without a server", async () => {
  winnow("report", "digits", "-o", "report.html");
  await page.goto(`file://${directory}/report.html`);
  await page.getByRole("heading", { name: "digits" }).waitFor();
  await page.getByRole("button", { name: /^Show \d+ failed/ }).click();
  await page.locator(".window td.line").getByText(/too deep/).first().waitFor();
  const [failed] = JSON.parse(winnow("trials", "digits", "--state", "failed", "-o", "json"));
  const { id } = JSON.parse(winnow("show", "digits", "-o", "json"));
  await page.goto(`file://${directory}/report.html#/sweeps/${id}/${failed.number}`);
  await page.locator("pre").getByText("ValueError: too deep").first().waitFor();
  await page.getByRole("link", { name: "winnow" }).click();
  await page.getByLabel("best trial").getByRole("link", { name: /^trial/ }).first().click();
  await page.getByRole("img", { name: "acc over steps" }).locator("canvas").waitFor();
  assert.equal(await page.evaluate(() => window.broken), undefined);
});
