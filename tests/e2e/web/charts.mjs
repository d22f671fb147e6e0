// SPDX-License-Identifier: Apache-2.0
// The chart workspace and the previews of files.
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { before, test } from "node:test";
import { assertAccessible, background, directory, eventually, HOSTILE, logRun, open, page, saved,
  settled, setUp, track, url, winnow } from "./harness.mjs";

// At step S, the loss is 100 * lr + seed - S.
const SWEEP = `sweep: 1
name: grid
command: [sh, -c, 'for s in 0 1 2; do echo val_loss=$(({lr}00 + {seed} - s)) step=$s; done']
objective: {metric: val_loss, goal: min}
space: {lr: {int: [1, 2]}, seed: [0, 2, 7]}
search: {sampler: grid}
run: {parallel: 2, resources: {cpus: 0}}
`;
const SEEDS = [0, 2, 7];

const range = (length, of = (i) => i) => Array.from({ length }, (_, i) => of(i));
/** run-0 has the best result, and run-7 the lowest minimum. Steps are 0 to 10. */
const loss = (run, step) => (run === 7 && step === 3 ? 0.5 : (run + 1) * (20 - step));
const BEST = range(5);
const bestAt = (step) => Object.fromEntries(BEST.map((i) => [`run-${i}`, `${loss(i, step)}`]));

function spread(values) {
  const mean = values.reduce((sum, value) => sum + value) / values.length;
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0);
  return `${mean} ± ${Number(Math.sqrt(squares / (values.length - 1)).toPrecision(2))}`;
}

let experiment;
const runs = [];

before(async () => {
  writeFileSync(join(directory, "grid.yaml"), SWEEP);
  winnow("run", "-q", "--http", "none", "grid.yaml");
  writeFileSync(join(directory, "paper.yaml"), SWEEP.replace("name: grid", "name: paper")
    .replace("space: {lr: {int: [1, 2]}, ", "matrix: {lr: [3, 4]}\nspace: {"));
  winnow("run", "-q", "--http", "none", "paper.yaml");
  await setUp();
  experiment = (await track("POST", "experiments/create", { name: "vision" })).experiment_id;
  const others = [...range(12, (i) => `class/acc_${i + 1}`), "layer10/norm", "layer2/norm",
    ...range(6, (i) => `weights/w${i}`)];
  for (const i of range(8)) {
    runs.push(await logRun({ experiment, name: `run-${i}`,
      params: { opt: i < 3 ? "sgd" : "adam", depth: i },
      metrics: { val_loss: range(11, (step) => loss(i, step)), epoch: range(11, (step) => 3 * step),
        size: 100 * (i + 1), ...Object.fromEntries(others.map((name) => [name, [i, i + 1]])) } }));
  }
});

const button = (name) => page.getByRole("button", { name, exact: true });
const select = (name) => page.getByRole("combobox", { name: new RegExp(`^${name}`) });
const chart = (name) => page.locator("figure.curve")
  .filter({ has: page.getByRole("heading", { name, exact: true }) });
const texts = (selector) => () => page.locator(selector).allTextContents();
const titles = texts("figure.curve h3");
const shown = texts(".run-list li:has(:checked) > button");
const cellsOf = (scope) => scope.locator("tr").evaluateAll((rows) =>
  rows.map((row) => [...row.cells].map((cell) => cell.textContent.trim())));
const pixels = (name) => chart(name).locator("canvas").evaluate((canvas) => canvas.toDataURL());

async function openCharts(fields = "") {
  await open(`experiments/${experiment}/charts?${fields}`);
  await chart("val_loss").locator("canvas").waitFor();
}

/** Moves the pointer to a fraction of a chart's x axis. */
async function point(name, share) {
  await chart(name).evaluate((figure) => figure.scrollIntoView({ block: "center" }));
  const { x = 0, y = 0, width = 0, height = 0 } =
    await chart(name).locator(".u-over").boundingBox() ?? {};
  await page.mouse.move(x + 2 + share * (width - 4), y + height / 2, { steps: 2 });
}

/** The tooltip there: its title as `at`, and the text of each line. */
const hover = (name, share) => async () => {
  await point(name, share);
  const tip = chart(name).getByRole("tooltip");
  return { at: (await tip.locator("> span").allTextContents())[0], ...Object.fromEntries(
    (await cellsOf(tip)).map(([label, ...rest]) => [label, rest.join(" ").trim()])) };
};

const logPoints = (run_id, key, points) => track("POST", "runs/log-batch", { run_id,
  metrics: points.map(([step, value]) => ({ key, step, value, timestamp: 1000 * step })) });

async function upload(run, path, body) {
  const response = await fetch(`${url}/api/2.0/mlflow-artifacts/artifacts/${experiment}/${run}` +
    `/artifacts/${path}`, { method: "PUT", body });
  assert.equal(response.status, 200, await response.text());
}

test("the objective comes first, and only visible charts request curves", async () => {
  const keys = new Set();
  const note = (request) => request.url().includes("/curves?") &&
    keys.add(new URL(request.url()).searchParams.get("key"));
  page.on("request", note);
  await open(`experiments/${experiment}`);
  await page.getByRole("link", { name: "Charts", exact: true }).click();
  await eventually(titles, ["val_loss", "epoch", "size", ...range(6, (i) => `class/acc_${i + 1}`),
    "layer2/norm", "layer10/norm", ...range(6, (i) => `weights/w${i}`)]);
  await chart("val_loss").locator("canvas").waitFor();
  await settled();
  const near = await page.locator("figure.curve").evaluateAll((all) => all.filter((figure) =>
    figure.getBoundingClientRect().top <= innerHeight + 50).map((figure) =>
    figure.querySelector("h3").textContent));
  assert.deepEqual([...keys].sort(), near.sort());
  assert.ok(!keys.has("weights/w5"));
  page.off("request", note);
  await chart("weights/w5").scrollIntoViewIfNeeded();
  await chart("weights/w5").locator("canvas").waitFor();
  await page.getByLabel("Search metrics").fill("acc_");
  await eventually(titles, range(12, (i) => `class/acc_${i + 1}`));
});

test("the best runs are shown; others can be shown, highlighted and sorted first", async () => {
  await openCharts();
  await eventually(hover("val_loss", 0.5), { at: "step 5", ...bestAt(5) });
  assert.deepEqual(await cellsOf(chart("size")),
    BEST.map((i) => [`run-${i}`, "", `${100 * (i + 1)}`]));
  assert.deepEqual(await chart("size").locator("td span").evaluateAll((bars) =>
    bars.map(({ style }) => style.width)), BEST.map((i) => `${20 * (i + 1)}%`));
  await assertAccessible();
  await button("None").click();
  await page.getByLabel("Show run-1").click();
  await eventually(shown, ["run-1"]);
  await page.getByLabel("Show run-6").click();
  await eventually(hover("val_loss", 1), { at: "step 10", "run-1": "20", "run-6": "70" });
  await button("run-6").click();
  await page.mouse.move(0, 0);
  await eventually(texts(".bars .dimmed th"), ["run-1"]);
  await select("using").selectOption("lowest minimum");
  await eventually(shown, ["run-7", "run-0", "run-1", "run-2", "run-3"]);
  await eventually(texts(".run-list li:first-child .value"), ["0.5 "]);
});

test("the x axis is the time or another metric; groups have a mean and a deviation", async () => {
  await openCharts();
  await select("X axis").selectOption("Time in seconds");
  await eventually(hover("val_loss", 0.4), { at: "seconds 0.004", ...bestAt(4) });
  await select("X axis").selectOption("epoch");
  await eventually(hover("val_loss", 0.4), { at: "epoch 12", ...bestAt(4) });
  await select("Group").selectOption("opt");
  await eventually(hover("val_loss", 1), { at: "epoch 30",
    "opt = sgd": spread([0, 1, 2].map((i) => loss(i, 10))),
    "opt = adam": spread([3, 4, 5, 6, 7].map((i) => loss(i, 10))) });
});

test("the link restores the whole view", async () => {
  await openCharts("find=val_|epoch|size");
  await settled();
  const linear = [await pixels("val_loss"), await pixels("epoch")];
  await button("Log scale for val_loss").click();
  await eventually(async () => await pixels("val_loss") === linear[0], false);
  assert.equal(await pixels("epoch"), linear[1]);
  await point("val_loss", 0.2);
  await page.mouse.down();
  await point("val_loss", 0.6);
  await page.mouse.up();
  await eventually(hover("val_loss", 0), { at: "step 2", ...bestAt(2) });
  await button("Pin size").click();
  await button("Enlarge val_loss").click();
  await button("None").click();
  await button("run-1").click();
  await button("Add a metric to val_loss, or save it").click();
  await select("Add a metric").selectOption("epoch");
  const both = { at: "step 6", val_loss: `${loss(1, 6)}`, epoch: "18" };
  await eventually(hover("val_loss, epoch", 1), both);
  await page.getByLabel("Smoothing").fill("0.5");
  await page.waitForURL(/smooth=0.5/);
  await page.reload();
  await eventually(titles, ["val_loss, epoch", "size", "epoch"]);
  await eventually(shown, ["run-1"]);
  assert.deepEqual(await page.locator("[aria-pressed=true]").evaluateAll((all) =>
    all.map((one) => one.ariaLabel ?? one.textContent)),
  ["run-1", "Log scale for val_loss", "Enlarge val_loss", "Pin size"]);
  assert.equal(await page.getByLabel("Smoothing").inputValue(), "0.5");
  await page.getByLabel("Smoothing").fill("0");
  await eventually(hover("val_loss, epoch", 1), both);
  await button("Reset zoom").click();
  await eventually(hover("val_loss, epoch", 1), { at: "step 10", val_loss: "20", epoch: "30" });
});

test("outliers can be ignored, also with a zoom and a log scale", async () => {
  const run = await logRun({ name: "spike" });
  await logPoints(run, "loss", range(200, (step) => [step, step === 100 ? 1e6 : 2 - step / 100.5]));
  await open(`runs/${run}`);
  await chart("loss").locator("canvas").waitFor();
  await settled();
  const whole = await pixels("loss");
  await button("Add a metric to loss, or save it").click();
  await button("Ignore outliers").click();
  await eventually(async () => await pixels("loss") === whole, false);
  await point("loss", 0.2);
  await page.mouse.down();
  await point("loss", 1);
  await page.mouse.up();
  await page.waitForURL(/zoom[^&]*,,(&|$)|zoom[^&]*%2C%2C(&|$)/); // without a range of y
  await button("Log scale for loss").click();
  const showsEnd = async () => /^step 19\d$/.test((await hover("loss", 1)()).at);
  await eventually(showsEnd, true);
  await open(`runs/${run}?log=loss&zoom.step.loss=,,-1,3`);
  await eventually(showsEnd, true);
});

test("a long curve is smoothed to its rate, and saved with all points", async () => {
  const run = await logRun({ name: "coin" });
  const points = range(20_000, (step) => [step, Number(step % 10 === 0)]);
  for (let at = 0; at < points.length; at += 1000) {
    await logPoints(run, "hit", points.slice(at, at + 1000));
  }
  await open(`runs/${run}`);
  await page.getByLabel("Smoothing").fill("0.9");
  for (const share of [0.2, 0.5, 1]) {
    await eventually(async () => {
      const { at, coin } = await hover("hit", share)();
      return [at?.endsWith(", smoothed"), Number(coin).toFixed(2)];
    }, [true, "0.10"]);
  }
  await button("Add a metric to hit, or save it").click();
  const lines = String(await saved(chart("hit").getByRole("button", { name: "CSV" }))).split("\n");
  assert.deepEqual(lines, ["run,run_id,metric,step,seconds,value,min,max",
    ...points.map(([step, value]) => `coin,${run},hit,${step},${step},${value},,`), ""]);
});

test("a comparison shows runs with different steps, and follows a running one", async () => {
  const [sparse, live] = [await logRun({ name: "sparse" }),
    await logRun({ name: "live", status: "RUNNING" })];
  await logPoints(sparse, "loss", [[0, 9], [7, 8], [10, 7]]);
  await logPoints(live, "loss", [[0, 6], [5, 5]]);
  await open(`compare?runs=${sparse},${live}`);
  await eventually(hover("loss", 0.5), { at: "step 5", sparse: "8 at 7", live: "5" });
  await logPoints(live, "loss", [[20, 4]]);
  await eventually(hover("loss", 1), { at: "step 20", sparse: "7 at 10", live: "4" });
  const row = page.getByRole("row").filter({ has: page.getByRole("rowheader", { name: "loss" }) });
  await eventually(async () => (await row.locator("td").allInnerTexts()).map(parseFloat), [7, 4]);
});

test("the list names a median, and follows a running trial in a comparison", async () => {
  const list = () => page.getByRole("group", { name: "runs in the charts" });
  const write = (name, script, more) => writeFileSync(join(directory, `${name}.yaml`),
    `sweep: 1\nname: ${name}\ncommand: [sh, -c, '${script}']\nspace: {x: {int: [1, 2]}}\n` +
    `objective: {metric: loss, goal: min}\nsearch: {sampler: grid}\n` +
    `run: {parallel: 2, resources: {cpus: 0}}\n${more}`);
  const ids = (name) => JSON.parse(winnow("trials", name, "-o", "json")).map((one) => one.run_id);
  write("median", "echo loss=$(({x} * {seed} * {seed}))",
    "repeats: {seeds: [1, 2, 3], read: median}");
  winnow("run", "-q", "--http", "none", "median.yaml");
  await open(`compare?runs=${ids("median")}`);
  await list().getByText(/^4 ± .*\(median of 3 runs\)/).waitFor();

  write("live", "echo loss=9 {x}; for s in a b; do " +
    `until [ -e ${directory}/$s ]; do sleep 0.1; done; echo loss=5; done`, "");
  const ended = once(background("run", "-q", "--http", "none", "live.yaml"), "exit");
  try {
    await eventually(() => winnow("ls").includes("live") && ids("live").length, 2);
    await open(`compare?runs=${ids("live")}`);
    await list().getByText("9 (running)").first().waitFor();
    writeFileSync(join(directory, "a"), "");
    await list().getByText("5 (running)").first().waitFor();
  } finally {
    ["a", "b"].forEach((name) => writeFileSync(join(directory, name), ""));
    await ended;
  }
});

test("numbered images have a slider in numeric order, also side by side", async () => {
  for (const [i, run] of runs.slice(0, 2).entries()) {
    for (const step of [1, 2, 10]) {
      await upload(run, `samples/epoch_${step}.svg`,
        `<svg xmlns="http://www.w3.org/2000/svg" width="${100 * i + step}" height="9"/>`);
    }
  }
  const widths = () => page.locator("img.preview")
    .evaluateAll((all) => all.map((image) => image.naturalWidth));
  for (const [path, offsets] of [[`runs/${runs[0]}?at=files`, [0]],
    [`compare?runs=${runs.slice(0, 2)}`, [0, 100]]]) {
    await open(path);
    for (const step of [10, 2, 1]) {
      await eventually(widths, offsets.map((offset) => offset + step));
      await page.getByLabel("step of samples/epoch_#.svg").press("ArrowLeft");
    }
  }
});

test("CSV files and logged tables are tables, and an experiment saves as CSV", async () => {
  const [columns, ...data] = [["text", "score"], ["a, b", "0.25"], [HOSTILE, "7"]];
  await upload(runs[2], "scores.csv", `text,score\n"a, b",0.25\n${HOSTILE},7\n`);
  await upload(runs[2], "table.json", JSON.stringify({ columns, data }));
  await open(`runs/${runs[2]}?at=files`);
  await button("scores.csv").click();
  await button("table.json").click();
  await eventually(() => cellsOf(page.locator(".document")), [columns, ...data, columns, ...data]);
  assert.equal(await page.evaluate(() => window.broken), undefined);
  await assertAccessible();
  await open(`experiments/${experiment}?sort=metrics.val_loss`);
  await page.getByRole("link", { name: "run-7" }).waitFor();
  const [header, ...rows] = String(await saved(button("CSV"))).trim().split("\n")
    .map((line) => line.split(","));
  assert.deepEqual(rows.map((row) => ["run_id", "metrics.val_loss"].map((name) =>
    row[header.indexOf(name)])), runs.map((run, i) => [run, `${loss(i, 10)}`]));
});

/** Runs in the artifact, and writes the names of the attempts that succeeded. */
async function attempts(server, api) {
  const event = (target) => new Promise((resolve, reject) =>
    Object.assign(target, { onload: resolve, onerror: reject }));
  const all = {
    fetch: () => fetch(`${server}/fetch`, { mode: "no-cors" }),
    api: () => fetch(`${api}/experiments/create`,
      { method: "POST", mode: "no-cors", body: '{"name": "from-artifact"}' }),
    xhr: () => {
      const request = new XMLHttpRequest();
      request.open("GET", `${server}/xhr`);
      request.send();
      return event(request);
    },
    image: () => event(Object.assign(new Image(), { src: `${server}/image` })),
    storage: () => sessionStorage.length,
    readParent: () => parent.document.title,
    readTop: () => top.sessionStorage.length,
    moveParent: () => (parent.location = `${server}/parent`),
    moveTop: () => (top.location = `${server}/top`),
    arithmetic: () => 1 + 1,
  };
  document.forms[0].submit();
  const results = await Promise.allSettled(Object.values(all).map(async (one) => one()));
  document.querySelector("p").textContent =
    Object.keys(all).filter((_, i) => results[i].status === "fulfilled").join();
}

test("an HTML artifact runs its script, but sends no request and reads no data", async (t) => {
  const received = [];
  const server = createServer((request, response) => {
    received.push(request.url);
    response.writeHead(200, { "Access-Control-Allow-Origin": "*", Connection: "close" }).end();
  }).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const target = `http://127.0.0.1:${server.address().port}`;
  await upload(runs[3], "page.html", `<form action="${target}/form"></form><p></p>
    <button onclick="location = '${target}/self'">Leave</button>
    <script>(${attempts})("${target}", "${url}/api/2.0/mlflow")</script>`);
  await open(`runs/${runs[3]}?at=files`);
  await button("page.html").click();
  const artifact = page.frameLocator("iframe").frameLocator("iframe");
  assert.equal(await artifact.locator("p:not(:empty)").textContent(), "arithmetic");
  // Chromium replaces the document by an error page, or by the response if it is not blocked.
  await Promise.all([page.waitForEvent("framenavigated"),
    artifact.getByRole("button").dispatchEvent("click")]);
  await fetch(`${target}/control`);
  assert.deepEqual(received, ["/control"]);
  assert.ok(page.url().startsWith(url));
  const { experiments } = await track("POST", "experiments/search", { max_results: 100 });
  assert.ok(experiments.every(({ name }) => name !== "from-artifact"));
});

/** Each value of lr has one line, the mean over its seeds. */
async function assertSeeds(rates) {
  await eventually(async () => Object.values(await hover("val_loss", 0.5)()).sort(),
    [...rates.map((lr) => spread(SEEDS.map((seed) => 100 * lr + seed - 1))), "step 1"]);
}

test("a sweep and a matrix average their seeds, also in a report", async () => {
  winnow("report", "grid", "-o", "grid.html");
  winnow("report", "paper", "-o", "paper.html");
  await open("sweeps/paper");
  await assertSeeds([3, 4]);
  for (const address of [`${url}/#/sweeps/grid`, `file://${directory}/grid.html`]) {
    await page.goto(address);
    await page.getByRole("tab", { name: "Charts" }).click();
    await assertSeeds([1, 2]);
    await select("Group").selectOption("No groups");
    await button("All").click();
    await eventually(async () => Object.values(await hover("val_loss", 0)()).sort(),
      [...[100, 200].flatMap((base) => SEEDS.map((seed) => `${base + seed}`)), "step 0"]);
    assert.equal(await page.getByRole("alert").count(), 0);
  }
  await page.goto(`file://${directory}/paper.html`);
  await assertSeeds([3, 4]);
});
