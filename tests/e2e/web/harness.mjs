// SPDX-License-Identifier: Apache-2.0
// What the browser tests share: a temporary home, a coordinator and a page in Chromium. A test file
// calls `before(setUp)`; `page`, `url` and `browser` are set from then on, and everything is
// removed after its last test.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { chromium } from "playwright-core";

const WINNOW = process.env.WINNOW;
/** Only catches hangs. */
export const TIMEOUT_MS = 240_000;
const PATIENCE_MS = 30_000;
/** Sets `window.broken` if it is ever taken for HTML. */
export const HOSTILE = "<img src=x onerror=window.broken=1>";

/** Debian's launcher turns on GPU rasterization, which is emulated at great cost without a GPU, and
 * even a headless window loads two pages for its address bar. This list of features replaces
 * Playwright's, so it repeats those that affect the tests. */
const CHROMIUM_FLAGS = ["--disable-gpu", "--disable-software-rasterizer", "--disable-features=" + [
  "WebUIOmniboxPopup", "WebUIOmniboxAimPopup", "SpareRendererForSitePerProcess",
  "PaintHolding", "HttpsUpgrades", "MediaRouter", "OptimizationHints", "Translate"].join(",")];

/** The working directory of all commands; the home is below it. */
export const directory = mkdtempSync(join(tmpdir(), "winnow-page-"));
export let url;
export let browser;
export let page;

const options = { cwd: directory, env: { ...process.env, WINNOW_HOME: join(directory, "home"),
  XDG_CACHE_HOME: join(directory, ".cache") } };
const processes = [];
const pendingRequests = new Set();
let agentEndpoint;

/** Runs a command and returns its output. */
export function winnow(...words) {
  return execFileSync(WINNOW, words, { ...options, encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
}

/** Starts a command and returns its process. */
export function background(...words) {
  const child = spawn(WINNOW, words, options);
  processes.push(child);
  return child;
}

/** Starts a command that keeps running, and returns the match of `pattern` in its output. */
export function start(pattern, ...words) {
  const child = background(...words);
  return new Promise((resolve, reject) => {
    let text = "";
    child.stdout.on("data", (chunk) => {
      text += chunk;
      const found = pattern.exec(text);
      if (found !== null) {
        resolve(found);
      }
    });
    child.on("exit", () => reject(new Error(`${words[0]} exited: ${text}`)));
  });
}

/** Starts the coordinator and the browser. Sweeps can be run with `winnow("run", …)` before. */
export async function setUp() {
  const found = await start(/ready: (tcp:\S+),.*?(http:\S+)/, "coordinator", "--listen",
    "tcp://127.0.0.1:*", "--http", "127.0.0.1:0");
  agentEndpoint = found[1];
  await startBrowser(found[2]);
}

/** Starts the browser for the server at `address`. */
export async function startBrowser(address, flags = []) {
  url = address.replace(/\/$/, "");
  // The headless shell has the same engine, and draws no window around the page.
  const executablePath = process.env.CHROMIUM ?? execFileSync("sh",
    ["-c", "command -v chromium-headless-shell || command -v chromium"], { encoding: "utf8" }).trim();
  browser = await chromium.launch({ executablePath, args: [...CHROMIUM_FLAGS, ...flags], timeout: TIMEOUT_MS });
  page = await browser.newPage({ viewport: { width: 1400, height: 1000 }, locale: "en-US" });
  page.setDefaultTimeout(TIMEOUT_MS);
  page.on("pageerror", (error) => assert.fail(error));
  // The page logs the exceptions of its views. The browser's own messages have no arguments.
  page.on("console", (message) => {
    assert.ok(message.type() !== "error" || message.args().length === 0, message.text());
  });
  page.on("dialog", (dialog) => dialog.accept());
  // The request for changes is always pending.
  page.on("request", (request) => request.url().includes("/changes?") || pendingRequests.add(request));
  page.on("requestfinished", (request) => pendingRequests.delete(request));
  page.on("requestfailed", (request) => pendingRequests.delete(request));
}

/** Starts an agent with two slots, for sweeps that are submitted. */
export function startAgent() {
  processes.push(spawn(WINNOW, ["agent", "--connect", agentEndpoint, "--slots", "2"], options));
}

after(async () => {
  await browser?.close();
  const running = processes.filter((child) => child.exitCode === null && child.signalCode === null);
  running.reverse().forEach((child) => child.kill());
  await Promise.all(running.map((child) => once(child, "exit")));
  execFileSync("chmod", ["-R", "u+w", directory]); // cached projects are read-only
  rmSync(directory, { recursive: true, force: true });
});

/** Opens the view at `#/path` with no state left from the previous one. Loading the scripts again
 * would cost more than most tests, so a page that has them only unmounts its view. With
 * `remembered`, the browser keeps the settings that the page has stored. */
export async function open(path, { remembered = false } = {}) {
  if (!page.url().startsWith(url)) {
    await page.goto(`${url}/#/${path}`);
    return;
  }
  if (!remembered) {
    await page.evaluate(() => localStorage.clear());
  }
  await page.evaluate(async (hashes) => {
    for (const hash of hashes) {
      await new Promise((resolve) => {
        addEventListener("hashchange", () => setTimeout(resolve), { once: true });
        location.hash = hash;
      });
    }
    scrollTo(0, 0);
  }, ["#/no-such-view", `#/${path}`]);
}

/** Runs in the page. A chart outside the window stays a placeholder, and requests nothing. */
function isBusy() {
  return new Promise((resolve) => requestAnimationFrame(() => setTimeout(() =>
    resolve([...document.querySelectorAll('[aria-busy="true"]')].some((element) => {
      const { top = 0, bottom = 0 } = element.closest(".curve")?.getBoundingClientRect() ?? {};
      return top < innerHeight && bottom >= 0;
    })), 20)));
}

/** Waits until the view has loaded and drawn everything that it requested. */
export async function settled() {
  for (let idle = 0; idle < 3;) {
    const busy = await page.evaluate(isBusy);
    idle = busy || pendingRequests.size > 0 ? 0 : idle + 1;
  }
}

/** Reads until the page shows what is expected. */
export async function eventually(read, expected) {
  const deadline = Date.now() + PATIENCE_MS;
  let actual = await read();
  while (!isDeepStrictEqual(actual, expected) && Date.now() < deadline) {
    await page.evaluate(() => new Promise(requestAnimationFrame));
    actual = await read();
  }
  assert.deepEqual(actual, expected);
}

/** Sends a request to MLflow's REST API and returns the response, which must be a success. */
export async function track(method, path, body) {
  const response = await fetch(`${url}/api/2.0/mlflow/${path}`, { method,
    headers: { "Content-Type": "application/json" }, body: body && JSON.stringify(body) });
  const text = await response.text();
  assert.equal(response.status, 200, `${path}: ${text}`);
  return JSON.parse(text);
}

/** Logs a run as MLflow's clients do and returns its id. A metric is a value, or an array with a
 * value for each step. */
export async function logRun({ experiment = "0", name, parent, params = {}, metrics = {}, tags = {},
  status = "FINISHED" }) {
  const pairs = (object) => Object.entries(object).map(([key, value]) => ({ key, value: String(value) }));
  const now = Date.now();
  const { run } = await track("POST", "runs/create", { experiment_id: experiment, run_name: name,
    start_time: now, tags: pairs(parent === undefined ? tags : { ...tags, "mlflow.parentRunId": parent }) });
  const { run_id } = run.info;
  await track("POST", "runs/log-batch", { run_id, params: pairs(params),
    metrics: Object.entries(metrics).flatMap(([key, values]) =>
      [values].flat().map((value, step) => ({ key, value, step, timestamp: now + step }))) });
  if (status !== "RUNNING") {
    await track("POST", "runs/update", { run_id, status, end_time: Date.now() });
  }
  return run_id;
}

/** Clicks a button or link and returns the contents of the file that it downloads. */
export async function saved(button) {
  const [file] = await Promise.all([page.waitForEvent("download"), button.click()]);
  return readFileSync(await file.path());
}

async function assertNoViolation(place, runOnly) {
  const serious = await page.evaluate(async (only) => {
    const { violations } = await window.axe.run({ ...only, resultTypes: ["violations"] });
    return violations.filter(({ impact }) => impact === "serious" || impact === "critical")
      .map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
  }, runOnly === undefined ? {} : { runOnly });
  assert.deepEqual(serious, [], place);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth > innerWidth), false,
    `${place} is wider than the window`);
}

/** Checks the current view in light mode, in dark mode and at the width of a phone: axe has no
 * serious finding, and the page does not scroll sideways. */
export async function assertAccessible() {
  const place = new URL(page.url()).hash;
  await settled();
  if (await page.evaluate(() => window.axe === undefined)) {
    await page.evaluate(readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8"));
  }
  await assertNoViolation(`${place}, light`);
  await page.emulateMedia({ colorScheme: "dark" });
  await assertNoViolation(`${place}, dark`, ["color-contrast", "link-in-text-block"]);
  await page.emulateMedia({ colorScheme: "light" });
  await page.setViewportSize({ width: 400, height: 1000 });
  await settled();
  await assertNoViolation(`${place}, narrow`, ["scrollable-region-focusable", "link-name", "button-name"]);
  await page.setViewportSize({ width: 1400, height: 1000 });
}
