#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0
// Measures the time until the first screen of charts is drawn, on our page and on MLflow's, with
// the same runs; see README.md.
//
// usage: bench/store/charts.mjs [BUILD_DIR] [--mlflow PROGRAM] [--rounds N] [--home DIR]
//                               [--screenshots DIR]
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { loadavg, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";

const { values: options, positionals } = parseArgs({ allowPositionals: true, options: {
  mlflow: { type: "string", default: "mlflow" },
  rounds: { type: "string", default: "3" },
  home: { type: "string" }, // the databases are filled there once, and stay
  screenshots: { type: "string" },
} });
const build = resolve(positionals[0] ?? "build");
const { chromium } = createRequire(join(build, "web/check/package.json"))("playwright-core");
const directory = resolve(options.home ?? mkdtempSync(join(tmpdir(), "winnow-bench-")));
const children = [];

const RUNS = 50;
/** The best runs are also the newest, so both pages start with them. */
const LONG_RUNS = 5;
const LONG_POINTS = 100_000;
/** The first section on both pages. */
const LONG = ["eval/accuracy", "eval/error", "eval/f1", "eval/loss"];
const METRICS = [...LONG, ...Array.from({ length: 196 }, (_, i) =>
  `layer_${String(Math.floor(i / 14)).padStart(2, "0")}/norm_${String(i % 14).padStart(2, "0")}`)];
const MLFLOW_SHOWN = 10;
const EPOCH = 1_700_000_000_000;
const BATCH = 1000;

/** MLflow's server would take an hour. Each line of input is a run, a metric and its values. */
const INSERT = `import json, sqlite3, sys
with sqlite3.connect(sys.argv[1], timeout=60) as database:
    database.execute("PRAGMA cache_size = -500000")
    for run, key, values in map(json.loads, sys.stdin):
        rows = [(key, value, ${EPOCH} + step, step, run) for step, value in enumerate(values)]
        for table, some in (("metrics", rows), ("latest_metrics", rows[-1:])):
            database.executemany(f"INSERT INTO {table} (key, value, timestamp, step, run_uuid,"
                                 " is_nan) VALUES (?, ?, ?, ?, ?, 0)", some)
    database.execute("ANALYZE")
`;

/** Run 0 is the best. */
function curveOf(run, metric) {
  const length = run < LONG_RUNS && metric < LONG.length ? LONG_POINTS
    : 20 + (run * 37 + metric * 11) % 181;
  return Array.from({ length }, (_, step) => {
    const loss = 0.1 + run / 100 + 0.4 * Math.exp(-6 * step / length) +
      0.004 * Math.sin(step * step + run + metric);
    return Number((/accuracy|f1/.test(METRICS[metric]) ? 1 - loss : loss).toFixed(6));
  });
}

async function serve(program, words) {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address();
  await once(probe.close(), "close");
  const child = spawn(program, words(port), { cwd: directory, stdio: "ignore", detached: true,
    env: { ...process.env, MLFLOW_SERVER_ENABLE_JOB_EXECUTION: "false", DO_NOT_TRACK: "true" } });
  children.push(child);
  const url = `http://127.0.0.1:${port}`;
  while (!(await fetch(`${url}/health`).catch(() => undefined))?.ok) {
    if (child.exitCode !== null) {
      throw new Error(`${program} exited with status ${child.exitCode}`);
    }
    await sleep(100);
  }
  return url;
}

async function request(url, path, body) {
  const response = await fetch(`${url}/api/2.0/mlflow/${path}`, body && { method: "POST",
    headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  if (!response.ok) {
    throw new Error(`${path}: ${await response.text()}`);
  }
  return response.json();
}

/** `log` stores the curves of one run. */
async function fill(url, log) {
  const { experiment_id } = await request(url, "experiments/create", { name: "charts" });
  const ids = [];
  for (let run = 0; run < RUNS; run++) {
    const { run_id } = (await request(url, "runs/create",
      { experiment_id, run_name: `run-${run}`, start_time: EPOCH - run * 1000 })).run.info;
    await request(url, "runs/log-parameter", { run_id, key: "lr", value: `${run + 1}e-4` });
    await request(url, "runs/update", { run_id, status: "FINISHED", end_time: EPOCH + 1e5 });
    ids.push(run_id);
  }
  for (const [run, id] of ids.entries()) {
    await log(id, METRICS.map((key, metric) => [key, curveOf(run, metric)]));
  }
}

function fillWinnow(url) {
  return fill(url, async (run_id, curves) => {
    const points = curves.flatMap(([key, values]) =>
      values.map((value, step) => ({ key, value, step, timestamp: EPOCH + step })));
    for (let at = 0; at < points.length; at += BATCH) {
      await request(url, "runs/log-batch", { run_id, metrics: points.slice(at, at + BATCH) });
    }
  });
}

async function fillMlflow(url) {
  const lines = [];
  await fill(url, (run, curves) =>
    lines.push(...curves.map((one) => JSON.stringify([run, ...one]))));
  const python = spawn("python3", ["-c", INSERT, join(directory, "mlflow.db")],
    { stdio: ["pipe", "inherit", "inherit"] });
  python.stdin.end(lines.join("\n"));
  if ((await once(python, "exit"))[0] !== 0) {
    throw new Error("cannot fill MLflow's database");
  }
}

/** Runs in the page before its scripts. A chart is on the screen if more than its title is. The
 * result is the frame after which all these charts have lines, and stay so for a second. */
function watch({ chart, line }) {
  window.drawn = new Promise((done) => {
    let first;
    const poll = () => {
      const charts = [...document.querySelectorAll(chart)].filter((element) => {
        const { top, height } = element.getBoundingClientRect();
        return height > 0 && top + 60 < innerHeight;
      });
      const lines = charts.map((element) => element.querySelectorAll(line).length);
      if (charts.length === 0 || lines.includes(0)) {
        first = undefined;
      } else if (first?.lines.join() !== lines.join()) {
        first = { time: performance.now(), lines };
      } else if (performance.now() - first.time > 1000) {
        done(first);
        return;
      }
      requestAnimationFrame(() => setTimeout(poll));
    };
    poll();
  });
}

const WINNOW_PAGE = { chart: "figure.curve", line: "canvas", curves: /\/curves\?/,
  runs: (page) => page.locator(".run-list li :checked").count() };
const MLFLOW_PAGE = { chart: "[data-testid=experiment-view-compare-runs-card]",
  line: ".scatterlayer .trace .js-line", curves: /get-history/,
  runs: (_, lines) => lines[0] / 2 }; // it draws two paths for each run

async function visit(browser, name, address, { chart, line, curves, runs }) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 1000 } }); // empty cache
  let requests = 0;
  page.on("request", (one) => (requests += Number(curves.test(one.url()))));
  await page.addInitScript(watch, { chart, line });
  await page.goto(address, { waitUntil: "commit" });
  const result = await Promise.race([page.evaluate(() => window.drawn),
    sleep(600_000, undefined, { ref: false })]);
  if (options.screenshots !== undefined) {
    await page.screenshot({ path: join(options.screenshots, `${name}.png`) });
  }
  if (result === undefined) {
    throw new Error(`${name}: the charts were not drawn within ten minutes`);
  }
  const row = { ms: Math.round(result.time), charts: result.lines.length,
    runs: await runs(page, result.lines), requests };
  await page.close();
  console.error(name, row);
  return row;
}

async function measure(browser, winnow, mlflow) {
  const idOf = async (url) => (await request(url, "experiments/get-by-name?experiment_name=charts"))
    .experiment.experiment_id;
  const id = await idOf(winnow);
  const { runs } = await request(winnow, "runs/search",
    { experiment_ids: [id], max_results: MLFLOW_SHOWN });
  const ours = `${winnow}/#/experiments/${id}/charts`;
  const views = [["winnow", ours, WINNOW_PAGE],
    [`winnow-${MLFLOW_SHOWN}`,
      `${ours}?lines=${runs.map(({ info }) => info.run_id.slice(0, 10))}`, WINNOW_PAGE],
    ["mlflow", `${mlflow}/#/experiments/${await idOf(mlflow)}/runs?compareRunsMode=CHART`,
      MLFLOW_PAGE]];
  const rounds = views.map(() => []);
  for (let round = 0; round < Number(options.rounds); round++) {
    for (const [i, view] of views.entries()) {
      rounds[i].push(await visit(browser, ...view));
    }
  }
  const median = (rows) => rows.toSorted((a, b) => a.ms - b.ms)[rows.length >> 1];
  console.table(Object.fromEntries(rounds.map((rows, i) => [views[i][0], { ...median(rows),
    rounds: rows.map(({ ms }) => ms).join(", "),
    "times sooner": Number((median(rounds.at(-1)).ms / median(rows).ms).toFixed(1)) }])));
  console.log(`load average: ${loadavg()[0].toFixed(1)}`);
}

process.on("exit", () => children.filter(({ exitCode }) => exitCode === null)
  .forEach(({ pid }) => process.kill(-pid)));
process.on("SIGINT", () => process.exit(130));
process.on("SIGTERM", () => process.exit(143));

mkdirSync(directory, { recursive: true });
const [winnow, mlflow] = await Promise.all([
  serve(join(build, "winnow"), (port) => ["coordinator", "--home", join(directory, "home"),
    "--listen", "tcp://127.0.0.1:*", "--http", `127.0.0.1:${port}`]),
  serve(options.mlflow, (port) => ["server", "--workers", "2", "--port", String(port),
    "--uvicorn-opts", "--timeout-worker-healthcheck 600", // or it kills busy workers
    "--backend-store-uri", `sqlite:///${directory}/mlflow.db`])]);
if (!existsSync(join(directory, "filled"))) {
  await Promise.all([fillWinnow(winnow), fillMlflow(mlflow)]);
  writeFileSync(join(directory, "filled"), "");
}
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? execFileSync("sh", ["-c",
    "command -v chromium-headless-shell || command -v chromium"], { encoding: "utf8" }).trim(),
  // Neither page may wait for another host.
  args: ["--disable-gpu", "--disable-software-rasterizer",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"] });
try {
  await measure(browser, winnow, mlflow);
} finally {
  await browser.close();
  await Promise.all(children.splice(0).map((child) => {
    process.kill(-child.pid);
    return once(child, "exit");
  }));
  if (options.home === undefined) {
    rmSync(directory, { recursive: true, force: true });
  }
}
