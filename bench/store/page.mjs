#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0
// Measures the web page's latency, memory and CPU use on sweeps and logged runs; see README.md.
//
// usage: bench/store/page.mjs [BUILD_DIR] [--trials N,...] [--runs N]
//                       [--only size,logged,points,live,tasks] [--home DIR]
import { execFileSync, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

const { values: options, positionals } = parseArgs({ allowPositionals: true, options: {
  trials: { type: "string", default: "1000,10000,100000" },
  runs: { type: "string", default: "100000" },
  only: { type: "string", default: "size,logged,points,live,tasks" },
  home: { type: "string" }, // homes are made there once, and stay
} });
const build = resolve(positionals[0] ?? "build");
const { chromium } = createRequire(join(build, "web/check/package.json"))("playwright-core");

const SWEEP = `sweep: 1
name: page
project: {package: false}
command: COMMAND
objective: {metric: acc, goal: max}
space: {lr: {float: [1.0e-5, 1], scale: log}, depth: {int: [1, 12]}, dropout: {float: [0, 0.5]},
  momentum: {float: [0.5, 1]}, opt: [sgd, adam, lion], batch: [16, 32, 64, 128]}
search: {sampler: random, seed: 1}
run: {resources: {cpus: 0}}
budget: {trials: TRIALS}
`;
/** 1,000 points a second: 20 metrics, 50 steps. */
const LIVE = `import time
begin = time.monotonic()
for step in range(10**6):
    print(f"acc={step % 97 / 97}", *(f"m{i}={step * i % 89}" for i in range(1, 20)), f"step={step}", flush=True)
    time.sleep(max(0, begin + step / 50 - time.monotonic()))
`;

const folder = options.home ?? mkdtempSync(join(tmpdir(), "winnow-bench-"));
const children = [];

const winnow = (...words) => execFileSync(join(build, "winnow"), words, { cwd: folder,
  encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });

async function stop(child) {
  const gone = new Promise((end) => child.on("exit", end));
  child.kill();
  await gone;
  children.splice(children.indexOf(child), 1);
}

function start(program, ...words) {
  const child = spawn(join(build, program), words, { cwd: folder,
    stdio: ["ignore", "pipe", "ignore"] });
  children.push(child);
  return child;
}

/** A coordinator: its process, the address of agents, that of the page. */
async function serve(name) {
  const child = start("winnow", "coordinator", "--home", join(folder, name), "--listen",
    "tcp://127.0.0.1:*", "--http", "127.0.0.1:0");
  let text = "";
  for await (const piece of child.stdout.iterator({ destroyOnReturn: false })) {
    text += piece;
    const found = /ready: (tcp:\S+),.*?(http:\S+?)\/?\s/.exec(text);
    if (found !== null) {
      return { child, endpoint: found[1], url: found[2] };
    }
  }
  throw new Error("the coordinator does not start: " + text);
}

/** One with a sweep whose trials each reported so many points of so many metrics. */
async function serveSweep(trials, points, metrics) {
  const name = `home-${trials}-${points}`;
  const made = existsSync(join(folder, name));
  const server = await serve(name);
  if (!made) {
    writeFileSync(join(folder, "sweep.yaml"),
      SWEEP.replace("COMMAND", '["true"]').replace("TRIALS", trials));
    winnow("submit", "--home", join(folder, name), "sweep.yaml");
    execFileSync(join(build, "bench_generator"), [server.endpoint, 64, points,
      Math.min(points, 500), 16, trials, metrics].map(String), { stdio: "ignore" });
  }
  return server;
}

// ---- what processes cost ----

const TICKS = Number(execFileSync("getconf", ["CLK_TCK"], { encoding: "utf8" }));

function cpuSeconds(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").replace(/.*\) /, "").split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS;
}

function megabytes(pid, file, name) {
  const text = readFileSync(`/proc/${pid}/${file}`, "utf8");
  return Math.round(Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)[1]) / 1024);
}

/** Of all pages; the browser keeps an empty one in reserve. */
async function renderers(browser) {
  const session = await browser.newBrowserCDPSession();
  const { processInfo } = await session.send("SystemInfo.getProcessInfo");
  await session.detach();
  return processInfo.filter(({ type }) => type === "renderer").map(({ id }) => id);
}

async function pageMemory(browser) {
  const all = await renderers(browser);
  return `${Math.max(...all.map((pid) => megabytes(pid, "smaps_rollup", "Pss")))} MB`;
}

// ---- what a reader does ----

/** In the page: when the table, with `plots` also these, showed what was asked for, and the
 * browser had painted it. A question may follow a few frames after what it is about, so it has to
 * stay so for some. */
function settled(plots = false) {
  return new Promise((done) => {
    let since = 0;
    let frames = 0;
    const look = () => {
      const table = document.querySelector(".window, [role=treegrid], .start table");
      const rows = [...table?.querySelectorAll("tbody tr:not(.spacer)") ?? []];
      const quiet = window.asked === 0 && !(plots && window.drawn) && rows.length > 0 &&
        table.getAttribute("aria-busy") !== "true" && rows.every((row) => row.cells.length > 3);
      since = quiet && frames > 0 ? since : performance.now();
      frames = quiet ? frames + 1 : 0;
      window.drawn = false;
      if (frames > 4) {
        done(since);
      } else {
        requestAnimationFrame(look);
      }
    };
    requestAnimationFrame(look);
  });
}

/** In the page: counts questions for rows that the reader sees, and notes when a plot is drawn,
 * which begins with an empty canvas. */
function count() {
  const clear = CanvasRenderingContext2D.prototype.clearRect;
  CanvasRenderingContext2D.prototype.clearRect = function (...words) {
    window.drawn = true;
    clear.apply(this, words);
  };
  const ask = window.fetch;
  window.asked = 0;
  window.requests = 0;
  window.fetch = async (...words) => {
    const seen = /\/rows|\/order.*max_results/.test(words[0]) ? 1 : 0;
    window.asked += seen;
    window.requests++;
    try {
      return await ask(...words);
    } finally {
      setTimeout(() => {
        window.asked -= seen;
        window.requests--;
      }, 0);
    }
  };
}

const p95 = (times) => times.sort((a, b) => a - b)[Math.ceil(times.length * 0.95) - 1];

/** Milliseconds until the table stands again, p95 of so many times. */
async function timed(page, times, act) {
  const took = [];
  for (let i = 0; i < times; i++) {
    took.push(await page.evaluate(act, i));
    await page.waitForTimeout(50);
  }
  return p95(took);
}

async function prepare(page) {
  await page.addInitScript(`window.settled = ${settled.toString()}; (${count.toString()})()`);
}

const sorts = (i) => {
  const buttons = document.querySelectorAll(".window th button");
  const begin = performance.now();
  buttons[i % buttons.length].click();
  return window.settled().then((end) => end - begin);
};

const filters = (i) => {
  const texts = ["params.lr > 0.01", "value > 0.9", "params.opt = 'adam' AND value < 3", "",
    "params.depth >= 11", "metrics.m3 > 3.5"];
  const field = document.querySelector(".completing input");
  const begin = performance.now();
  field.value = texts[i % texts.length];
  field.dispatchEvent(new Event("input", { bubbles: true }));
  field.dispatchEvent(new Event("change", { bubbles: true }));
  return window.settled().then((end) => end - begin);
};

const scrolls = (i) => {
  const table = document.querySelector(".window");
  const begin = performance.now();
  table.scrollTop = ((i * 0.381966) % 1) * table.scrollHeight;
  return window.settled().then((end) => end - begin);
};

const historyPlot = (page) => page.getByRole("img", { name: "acc of each trial" }).locator("canvas");

/** From the release of the button until plots and table follow. */
async function drag(page, times) {
  const took = [];
  for (let i = 0; i < times; i++) {
    const box = await historyPlot(page).boundingBox();
    const from = 0.2 + 0.05 * (i % 5);
    await page.mouse.move(box.x + box.width * from, box.y + 120);
    await page.mouse.down();
    await page.mouse.move(box.x + box.width * (from + 0.3), box.y + 120, { steps: 4 });
    await page.evaluate(() => {
      addEventListener("mouseup", () => {
        const begin = performance.now();
        window.took = window.settled(true).then((end) => end - begin);
      }, { once: true, capture: true });
    });
    await page.mouse.up();
    took.push(await page.evaluate(() => window.took));
    await page.waitForTimeout(200);
  }
  return p95(took);
}

/** In the page: opens a tab, and returns the milliseconds until its plots were last drawn. */
async function drawsPlots([tab, plots]) {
  const begin = tab === "overview" ? 0 : performance.now();
  document.querySelector(`#plot-tab-${tab}`).click();
  let last = 0;
  for (let quiet = 0; quiet < 30; quiet++) {
    await new Promise(requestAnimationFrame);
    const shown = document.querySelectorAll("figure canvas").length >= plots;
    quiet = shown && !window.drawn && window.requests === 0 ? quiet : 0;
    last = window.drawn || !shown ? performance.now() : last;
    window.drawn = false;
  }
  return last - begin;
}

/** The number of plots in each tab. */
const TABS = { overview: 2, charts: 1, parameters: 2, timeline: 1 };

const rows = [];
const median = (three) => three.toSorted((a, b) => a - b)[1];
const ms = (time) => `${Math.round(time)} ms`;

async function size(browser, trials) {
  const server = await serveSweep(trials, 100, 20);
  const paints = { "first paint": [] };
  let page;
  for (let i = 0; i < 3; i++) {
    await page?.context().close();
    page = await (await browser.newContext({ viewport: { width: 1400, height: 1000 } })).newPage();
    await prepare(page);
    await page.goto(`${server.url}/#/sweeps/last?plot=overview`);
    paints["first paint"].push(await page.evaluate(() => window.settled()));
    for (const [name, plots] of Object.entries(TABS)) {
      (paints[name] ??= []).push(await page.evaluate(drawsPlots, [name, plots]));
    }
  }
  await page.getByRole("tab", { name: "Overview" }).click();
  await historyPlot(page).waitFor();
  await page.waitForTimeout(2000);
  const row = { trials, ...Object.fromEntries(Object.entries(paints).map(([name, times]) =>
    [name, ms(median(times))])) };
  row.sort = ms(await timed(page, 20, sorts));
  row.scroll = ms(await timed(page, 20, scrolls));
  row.filter = ms(await timed(page, 18, filters));
  row.drag = ms(await drag(page, 10));
  row.page = await pageMemory(browser);
  row.coordinator = `${megabytes(server.child.pid, "status", "RssAnon")} MB`;
  rows.push(row);
  console.table([row]);
  await page.context().close();
  await stop(server.child);
}

async function points(browser) {
  const server = await serveSweep(1, 1_000_000, 1);
  const page = await browser.newPage();
  await page.goto(`${server.url}/#/sweeps/last/0`);
  const curve = page.locator(".curve canvas").first();
  await curve.waitFor();
  const first = await page.evaluate(() => performance.now());
  await curve.scrollIntoViewIfNeeded();
  const box = await curve.boundingBox();
  await page.mouse.move(box.x + box.width * 0.4, box.y + 90);
  await page.mouse.down();
  await page.mouse.move(box.x + box.width * 0.5, box.y + 90, { steps: 3 });
  const answered = page.waitForResponse(/from_step/);
  const begin = Date.now();
  await page.mouse.up();
  await (await answered).finished();
  console.table([{ "a run with": "1,000,000 points", "first paint": ms(first),
    zoom: ms(Date.now() - begin),
    page: await pageMemory(browser),
    coordinator: `${megabytes(server.child.pid, "status", "RssAnon")} MB` }]);
  await page.close();
  await stop(server.child);
}

/** Percent of a core that the page and the coordinator take while a trial reports. */
async function live(browser) {
  rmSync(join(folder, "live"), { recursive: true, force: true });
  writeFileSync(join(folder, "live.py"), LIVE);
  writeFileSync(join(folder, "live.yaml"), SWEEP.replace("TRIALS", 4)
    .replace("COMMAND", `[python3, ${join(folder, "live.py")}]`));
  const server = await serve("live");
  const agent = start("winnow", "agent", "--connect", server.endpoint, "--slots", "1");
  winnow("submit", "--home", join(folder, "live"), "live.yaml");
  for (const [what, path] of [["another view", "models"], ["the sweep", "sweeps/last"],
    ["the run", "sweeps/last/0"]]) {
    const page = await browser.newPage();
    await page.waitForTimeout(1000);
    await page.goto(`${server.url}/#/${path}`);
    await page.waitForTimeout(5000);
    const groups = [await renderers(browser), [server.child.pid]];
    const used = () => groups.map((pids) => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0));
    const before = used();
    await page.waitForTimeout(15_000);
    const [ofPage, ofServer] = used().map((now, i) => `${((now - before[i]) / 0.15).toFixed(1)} %`);
    console.table([{ "1,000 points a second, open is": what,
      page: ofPage, coordinator: ofServer }]);
    await page.close();
  }
  await stop(agent);
  await stop(server.child);
}

// ---- logged runs ----

const STUDY = 1000;
const WRITERS = 128;

/** Returns a function that posts to MLflow's API. `fetch` would take several times the CPU. */
function trackingClient(url) {
  const agent = new Agent({ keepAlive: true });
  return (path, body) => new Promise((resolve, reject) => {
    request(`${url}/api/2.0/mlflow/${path}`, { method: "POST", agent,
      headers: { "Content-Type": "application/json" } }, (response) => {
      let text = "";
      response.on("data", (chunk) => (text += chunk)).on("end", () =>
        (response.statusCode === 200 ? resolve(JSON.parse(text)) : reject(new Error(text))));
    }).on("error", reject).end(JSON.stringify(body));
  });
}

/** 6 parameters and 20 metrics, of which the loss has `steps` points. */
function loggedValues(i, steps) {
  const uniform = (k) => ((i + 1) * Math.sqrt(k)) % 1;
  const params = { lr: 10 ** (-5 * uniform(2)), depth: 1 + Math.floor(12 * uniform(3)),
    dropout: uniform(5) / 2, momentum: 0.5 + uniform(7) / 2, opt: ["sgd", "adam", "lion"][i % 3],
    batch: 16 << (i % 4) };
  const loss = (Math.log10(params.lr) + 3) ** 2 / 9 + params.dropout / 5 + uniform(11) / 20;
  const point = (key, value, step = 0) => ({ key, value, step, timestamp: 1 });
  return { params: Object.entries(params).map(([key, value]) => ({ key, value: String(value) })),
    metrics: [...Array.from({ length: steps }, (_, step) => point("loss", loss + 1 / (step + 1) - 1 / steps, step)),
      ...Array.from({ length: 19 }, (_, k) => point(`m${k + 1}`, uniform(13.5 + k)))] };
}

/** Logs one experiment: a parent with half of the runs, a tenth without a parent, and the others
 * in studies of 1,000. The last study has curves of 50 steps. */
async function logRuns(url, total) {
  const post = trackingClient(url);
  const { experiment_id } = await post("experiments/create", { name: "large" });
  let count = 0;
  const log = async (run_name, parent, steps) => {
    const i = count++;
    const { run } = await post("runs/create", { experiment_id, run_name, start_time: Date.now(),
      tags: parent === undefined ? [] : [{ key: "mlflow.parentRunId", value: parent }] });
    const { run_id } = run.info;
    if (steps > 0) {
      await post("runs/log-batch", { run_id, ...loggedValues(i, steps) });
    }
    await post("runs/update", { run_id, status: "FINISHED", end_time: Date.now() });
    return run_id;
  };
  const logAll = async (size, parent, steps) => {
    let next = 0;
    await Promise.all(Array.from({ length: WRITERS }, async () => {
      while (next < size) {
        await log(`${parent === undefined ? "run" : "trial"}-${next++}`, parent, steps);
      }
    }));
  };
  await logAll(total / 10, undefined, 1);
  for (let study = 1; study < 0.4 * total / STUDY; study++) {
    await logAll(STUDY, await log(`study-${study}`, undefined, 0), 1);
  }
  await logAll(total / 2, await log("half", undefined, 0), 1);
  await logAll(STUDY, await log("curves", undefined, 0), 50);
}

/** In the page: runs `act`, and returns the milliseconds until the run table is up to date. */
function measure(act) {
  const begin = performance.now();
  act();
  return window.settled().then((end) => end - begin);
}

const sortsRuns = (i) => window.measure(() => {
  const buttons = document.querySelectorAll("[role=treegrid] th button");
  buttons[i % buttons.length].click();
});

const filtersRuns = (i) => window.measure(() => {
  // New bounds each time, because a repeated filter could be served from a cache.
  const texts = [`params.lr > 0.01${i}`, `metrics.loss < 0.1${i}`, `params.depth > 10.${i}`,
    `params.opt = 'adam' AND metrics.loss < 0.5${i}`, `metrics.m3 > 0.99${i}`, `run_name LIKE 'trial-${i}%'`];
  const field = document.querySelector(".completing input");
  field.value = texts[i % texts.length];
  field.dispatchEvent(new Event("input", { bubbles: true }));
  field.dispatchEvent(new Event("change", { bubbles: true }));
});

/** Each time another parent, so that its children are not cached. */
const expandsRuns = async (i) => {
  document.querySelector(".twisty[aria-expanded=true]")?.click();
  await window.settled();
  const buttons = document.querySelectorAll("button.twisty");
  return window.measure(() => buttons[i % buttons.length].click());
};

/** The median time of three visits with an empty cache, and the last visit's page. */
async function visit(browser, address, ready) {
  const times = [];
  let page;
  for (let i = 0; i < 3; i++) {
    await page?.context().close();
    page = await (await browser.newContext({ viewport: { width: 1400, height: 1000 } })).newPage();
    await prepare(page);
    await page.addInitScript(`window.measure = ${measure.toString()}`);
    await page.goto(address);
    times.push(await page.evaluate(ready));
  }
  return { page, time: ms(times.sort((a, b) => a - b)[1]) };
}

/** In the page: the bytes of all responses so far, as they were sent. */
const transferred = () => [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")]
  .reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0);

/** In the page: when the first chart was painted. */
const curvesPainted = () => new Promise((done) => {
  const check = () => {
    const chart = document.querySelector('[role=img][aria-label$="over steps"]');
    chart?.scrollIntoView({ block: "nearest" }); // A chart is drawn only near the window.
    if (chart?.querySelector("canvas") == null) {
      requestAnimationFrame(check);
    } else {
      requestAnimationFrame(() => requestAnimationFrame(() => done(performance.now())));
    }
  };
  check();
});

async function logged(browser, total) {
  const name = `home-logged-${total}`;
  const made = existsSync(join(folder, name));
  const server = await serve(name);
  if (!made) {
    await logRuns(server.url, total);
  }
  const results = {};
  for (const [view, path] of [["start page", ""], ["tree", "experiments/1"], ["flat list", "experiments/1?flat=1"]]) {
    const { page, time } = await visit(browser, `${server.url}/#/${path}`, () => window.settled());
    const row = results[view] = { "first paint": time,
      transferred: `${Math.round(await page.evaluate(transferred) / 1000)} kB` };
    if (view === "tree") {
      row.expand = ms(await timed(page, 20, expandsRuns));
    }
    if (view !== "start page") {
      row.sort = ms(await timed(page, 20, sortsRuns));
      row.filter = ms(await timed(page, 18, filtersRuns));
    }
    await page.context().close();
  }
  const { page, time } = await visit(browser, `${server.url}/#/sweeps/curves`, curvesPainted);
  results["charts of 1,000 runs"] = { "first paint": time,
    transferred: `${Math.round(await page.evaluate(transferred) / 1000)} kB` };
  await page.context().close();
  console.table(results);
  await stop(server.child);
}

// ---- what people come for ----

/** 50 steps of three metrics. Too much of what costs memory, or of the learning rate, fails. */
const TRAIN = `BEGIN {
  for (step = 0; step < 50; step++) {
    if (batch == 128 && depth >= 10 && step == 2) { print "RuntimeError: out of memory"; exit 1 }
    if (lr > 0.3 && step == 8) { print "ValueError: loss is NaN at step 8"; exit 1 }
    acc = 0.95 - 0.05 * (log(lr / 0.002) / 2.3) ^ 2 - 0.002 * (depth - 4) ^ 2 - 0.4 / (step + 2)
    printf "step=%d acc=%.5f loss=%.5f grad_norm=%.5f\\n", step, acc, 1 - acc, 1 / (step + 1)
  }
}
`;

/** What is clicked, one after the other, and where the answer stands then. */
const TASKS = {
  "best trial and parameters": [[], (page) => page.getByLabel("best trial").getByText("dropout")],
  "which parameter matters": [[], (page) => page.getByLabel("parameter importance").getByText("lr")],
  "what the best one printed": [[(page) => page.getByRole("link", { name: "output", exact: true })],
    (page) => page.locator("pre").getByText("step=49")],
  "why a trial failed": [[], (page) => page.getByLabel("why trials failed").getByText("out of memory")],
  "two side by side": [[(page) => page.getByRole("button", { name: "Compare the best" })],
    (page) => page.getByRole("img", { name: "acc over steps" }).locator("canvas")],
  "children of a run": [[(page) => page.getByTitle("children").first()],
    (page) => page.getByRole("link", { name: "fold-0" })],
};

/** A sweep whose best trial has three runs below it. */
async function serveTasks() {
  const home = join(folder, "home-tasks");
  const made = existsSync(home);
  if (!made) {
    writeFileSync(join(folder, "train.awk"), TRAIN);
    const words = ["lr", "depth", "batch"].flatMap((name) => ["-v", `"${name}={${name}}"`]);
    writeFileSync(join(folder, "tasks.yaml"), SWEEP.replace("TRIALS", "1000, failures: {max: 100%}")
      .replace("COMMAND", `[awk, ${words.join(", ")}, -f, ${join(folder, "train.awk")}]`));
    winnow("run", "-q", "--http", "none", "--home", home, "tasks.yaml");
  }
  const server = await serve("home-tasks");
  const ask = async (path, body) => (await fetch(`${server.url}/api/2.0/mlflow/${path}`,
    { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) })).json();
  const { run_id: best } = await (await fetch(`${server.url}/api/winnow/v1/sweeps/last/best`)).json();
  for (let i = 0; i < 3 && !made; i++) {
    const { run } = await ask("runs/create", { experiment_id: "0", run_name: `fold-${i}`,
      tags: [{ key: "mlflow.parentRunId", value: best }] });
    await ask("runs/log-metric", { run_id: run.info.run_id, key: "acc", value: 0.9 + i / 100, timestamp: 1 });
  }
  return server;
}

/** Clicks and seconds from the address that `winnow run` prints, with an empty cache, until the
 * answer stands in the window. The mouse goes to what it clicks as soon as that is there. */
async function tasks(browser) {
  const server = await serveTasks();
  const rows = [];
  for (const [task, [clicks, answer]] of Object.entries(TASKS)) {
    const took = [];
    for (let i = 0; i < 3; i++) {
      const page = await (await browser.newContext({ viewport: { width: 1400, height: 1000 } })).newPage();
      const begin = Date.now();
      await page.goto(`${server.url}/#/sweeps/last`);
      for (const what of clicks) {
        await what(page).click();
      }
      await answer(page).first().evaluate((element) => new Promise((seen) => {
        new IntersectionObserver((all) => all.at(-1).isIntersecting && seen()).observe(element);
      }));
      took.push(Date.now() - begin);
      await page.context().close();
    }
    const seconds = took.sort((a, b) => a - b)[1] / 1000;
    rows.push({ task, clicks: clicks.length, seconds: seconds.toFixed(1) });
  }
  console.table(rows);
  await stop(server.child);
}

const program = process.env.CHROMIUM ??
  execFileSync("sh", ["-c", "command -v chromium || command -v chromium-headless-shell"], { encoding: "utf8" }).trim();
const browser = await chromium.launch({ executablePath: program });
try {
  const only = options.only.split(",");
  for (const trials of only.includes("size") ? options.trials.split(",").map(Number) : []) {
    await size(browser, trials);
  }
  if (only.includes("logged")) {
    await logged(browser, Number(options.runs));
  }
  if (only.includes("points")) {
    await points(browser);
  }
  if (only.includes("live")) {
    await live(browser);
  }
  if (only.includes("tasks")) {
    await tasks(browser);
  }
} finally {
  await browser.close();
  await Promise.all([...children].map(stop));
  if (options.home === undefined) {
    rmSync(folder, { recursive: true, force: true });
  }
}
