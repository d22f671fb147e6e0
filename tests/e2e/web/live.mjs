// SPDX-License-Identifier: Apache-2.0
// Views that stay open show what a reload would, whatever happens to the sweep or the server.
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { background, browser, directory, eventually, logRun, open, page, settled, startBrowser,
  TIMEOUT_MS, track, url, winnow } from "./harness.mjs";

const release = (name) => writeFileSync(join(directory, name), "");
const show = (name) => JSON.parse(winnow("show", name, "-o", "json"));

/** Each trial waits for `release(name)`. The one with x=2 fails until `release("fixed")`. */
function sweep(name, more = {}) {
  writeFileSync(join(directory, `${name}.yaml`), JSON.stringify({ sweep: 1, name, ...more,
    command: ["sh", "-c", `echo attempt of process $$; until [ -e ${directory}/${name} ] || ` +
      `[ ! -d ${directory} ]; do sleep 0.1; done; [ {x} = 1 ] || [ -e ${directory}/fixed ] || exit 3; ` +
      "echo loss={x}"],
    objective: { metric: "loss" }, space: { x: { choice: [1, 2] } }, search: { sampler: "grid" } }));
  return ["run", `${name}.yaml`, "--slots", "2"];
}

async function serve(address, ...words) {
  const child = background(...words, "--http", address);
  let text = "";
  const [found] = await new Promise((resolve) => [child.stdout, child.stderr].forEach((stream) =>
    stream.on("data", (chunk) => /http:\S+\s/.test(text += chunk) && resolve(/http:\/\/[\d.:]+/.exec(text)))));
  return { child, address: found, exited: once(child, "exit") };
}

let server;
let tabs;
/** More than a browser has connections to one server. */
const views = new Map();

async function openTab(address) {
  const tab = await tabs.newPage();
  tab.on("pageerror", (error) => assert.fail(error));
  await tab.goto(address);
  return tab;
}

/** Without the sizes on disk, which are renewed once a minute, and times relative to now. */
const screenOf = (tab) => tab.evaluate(() => document.body.innerText
  .replace(/[\d.]+ (bytes|B|[kKM]i?B)\b|just now|\d+ \w+ ago/g, "…"));

async function assertAllCurrent() {
  for (const [path, tab] of views) {
    await page.goto("about:blank");
    await open(path);
    await settled();
    const screens = async () => Promise.all([tab, page].map(screenOf));
    await eventually(async () => new Set(await screens()).size, 1)
      .catch(async () => assert.equal(...await screens(), path));
  }
}

before(async () => {
  server = await serve("127.0.0.1:0", "ui");
  await startBrowser(server.address);
  tabs = await browser.newContext({ viewport: page.viewportSize(), locale: "en-US" });
  tabs.setDefaultTimeout(TIMEOUT_MS);
});

test("each kind of view follows a stop, a resume, a retry and a restart of the server", async (t) => {
  const command = [...sweep("open"), "-q", "--http", "none"];
  const first = once(background(...command), "exit");
  await page.goto(url);
  await page.getByRole("row").filter({ hasText: "open" }).waitFor();
  await eventually(() => show("open").trials.running, 2);
  const failing = [0, 1].find((number) => show(`open/${number}`).params.x === 2);
  // The default tab and columns depend on the results, and stay as they are while a view is open.
  const layout = "plot=charts&columns=params.x";
  for (const path of ["sweeps", `sweeps/open?${layout}`, `sweeps/open/${failing}`,
    `sweeps/open/${failing}?at=output`,
    `sweeps/open/${failing}?at=details`, "compare/open/0,1", "experiments/0"]) {
    views.set(path, await openTab(`${url}/#/${path}`));
  }
  const output = views.get(`sweeps/open/${failing}?at=output`);
  await output.getByText(/attempt of process \d/).waitFor();
  await t.test("stop", async () => {
    winnow("stop", "open");
    await first;
    await assertAllCurrent();
  });
  await t.test("resume until the end", async () => {
    release("open");
    await once(background("resume", "open", "--http", "none"), "exit");
    await assertAllCurrent();
  });
  await t.test("retry while the server is gone", async () => {
    server.child.kill("SIGKILL");
    await server.exited;
    for (const tab of views.values()) {
      await tab.getByRole("status").getByText(/not reachable.* state of \d{4}-/).waitFor();
      assert.doesNotMatch(await screenOf(tab), /Failed to fetch|No runs to compare/);
    }
    release("fixed");
    winnow("retry", "open", "--state", "failed,cancelled");
    await once(background("resume", "open", "--http", "none"), "exit");
    assert.equal(show("open").trials.finished, 2);
    server = await serve(new URL(url).host, "ui");
    await assertAllCurrent();
  });
  await Promise.all([...views.values()].map((tab) => tab.close()));
});

test("a finished run follows its metrics and its deletion, and an idle page requests nothing", async () => {
  const run = await logRun({ name: "done", metrics: { acc: [0.25, 0.5] } });
  await open(`runs/${run}`);
  await page.getByRole("cell", { name: "0.25" }).waitFor();
  await track("POST", "runs/log-metric", { run_id: run, key: "acc", value: 0.875, step: 2, timestamp: Date.now() });
  await page.getByRole("cell", { name: "0.875" }).first().waitFor();

  await page.getByRole("button", { name: "Add note" }).click();
  await page.getByLabel("notes", { exact: true }).fill("mine");
  await track("POST", "runs/set-tag", { run_id: run, key: "mlflow.note.content", value: "theirs" });
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await page.getByRole("alert").getByText("theirs").waitFor();
  assert.equal(show(run).tags["mlflow.note.content"], "theirs");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await eventually(() => show(run).tags["mlflow.note.content"], "mine");

  await track("POST", "runs/delete", { run_id: run });
  await page.getByRole("button", { name: "Restore" }).waitFor();

  await page.clock.install();
  await page.reload();
  await page.getByRole("button", { name: "Restore" }).waitFor();
  await settled();
  const requests = [];
  page.on("request", (request) => request.url().includes("/changes?") || requests.push(request.url()));
  await eventually(async () => { // the end of the deletion may still be reported as a change
    requests.length = 0;
    await page.clock.fastForward(16_000);
    await settled();
    return requests;
  }, []);
});

test("the page of winnow run gets the final state, and the command to continue", async () => {
  release("fixed");
  const { address, exited } = await serve("127.0.0.1:0", ...sweep("last-one"), "--home", "other");
  const tab = await openTab(`${address}/#/sweeps/last-one`);
  await tab.getByText("2 running").waitFor();
  release("last-one");
  await exited;
  await tab.getByRole("status").getByText(/has exited.* final state .*winnow ui --home/).waitFor();
  await tab.locator("header").getByText("finished", { exact: true }).waitFor();
  assert.equal(await tab.getByRole("row").filter({ hasText: "finished" }).count(), 2);
  assert.doesNotMatch(await screenOf(tab), /running|Failed to fetch/);
  assert.equal(await tab.getByRole("alert").count(), 0);
});

test("expanded seeds follow their runs", async () => {
  writeFileSync(join(directory, "seeds.yaml"), JSON.stringify({ sweep: 1, name: "seeds", repeats: 2,
    command: ["sh", "-c", `until [ {repeat} = 1 ] || [ -e ${directory}/seeds ] || ` +
      `[ ! -d ${directory} ]; do sleep 0.1; done; echo x={x} loss=0.{repeat}5`],
    objective: { metric: "loss" }, space: { x: { choice: [1] } }, search: { sampler: "grid" } }));
  const exited = once(background("run", "seeds.yaml", "--slots", "2", "--http", "none"), "exit");
  const tab = await openTab(url);
  await tab.getByRole("link", { name: "seeds" }).click();
  await tab.getByRole("button", { name: /^children of/ }).first().click();
  const seeds = async () => (await tab.locator("tr.child").allInnerTexts())
    .map((text) => /running|finished/.exec(text)?.[0]);
  await eventually(seeds, ["finished", "running"]);
  release("seeds");
  await exited;
  await eventually(seeds, ["finished", "finished"]);
  await tab.locator("tr.child").getByText("0.25").waitFor();
});

test("a failure leads with its cause", async () => {
  writeFileSync(join(directory, "causes.yaml"), JSON.stringify({ sweep: 1, name: "causes",
    command: ["sh", "-c", "echo working; case {x} in 2) kill -SEGV $$;; 3) exit 3;; " +
      "4) kill -TERM $$;; 5) exit 0;; esac; echo loss=1"],
    objective: { metric: "loss" }, space: { x: { int: [1, 5] } }, search: { sampler: "grid" } }));
  await once(background("run", "causes.yaml", "--slots", "1", "--http", "none"), "exit");
  const tab = await openTab(`${url}/#/sweeps/causes`);
  await tab.getByRole("button", { name: "Show 1 more cause" }).click();
  await eventually(() => tab.locator(".causes > div").count(), 4);
  await tab.locator(".causes").getByText("status 3").waitFor();
  await tab.getByRole("row").filter({ hasText: "status 3" }).getByRole("link").click();
  assert.match(await tab.locator(".notice.bad > div").first().innerText(), /status 3/);
});

test("the rows of retried trials are queued while they wait", async () => {
  writeFileSync(join(directory, "waits.yaml"), JSON.stringify({ sweep: 1, name: "waits",
    command: ["sh", "-c", `[ $(({x} % 2)) = 1 ] || exit 3; until [ {x} != 19 ] || ` +
      `[ -e ${directory}/waits ] || [ ! -d ${directory} ]; do sleep 0.1; done; echo loss={x}`],
    objective: { metric: "loss" }, space: { x: { int: [1, 19] } }, search: { sampler: "grid" } }));
  const exited = once(background("run", "waits.yaml", "--slots", "1", "--http", "none"), "exit");
  const tab = await openTab(url);
  await tab.getByRole("link", { name: "waits" }).click();
  const counts = async () => {
    const text = await tab.locator(".window").innerText();
    return ["running", "failed", "queued"].map((state) => text.split(state).length - 1);
  };
  await eventually(counts, [1, 9, 0]);
  winnow("retry", "waits");
  await eventually(counts, [1, 0, 9]);
  release("waits");
  await exited;
});

test("a best trial that was pruned is marked as such", async () => {
  writeFileSync(join(directory, "pruned.yaml"), JSON.stringify({ sweep: 1, name: "pruned",
    command: ["sh", "-c", "echo step=1 loss={x}; exec sleep 600"], objective: { metric: "loss" },
    space: { x: { choice: [2] } }, search: { sampler: "grid" },
    stop: { pruner: "threshold", upper: 1 } }));
  await once(background("run", "pruned.yaml", "--http", "none"), "exit");
  const tab = await openTab(`${url}/#/sweeps/pruned`);
  await tab.locator(".best-card").getByText("It was pruned, and no trial has finished.").waitFor();
});

test("model versions are compared, without the rounding noise of their metrics", async () => {
  await track("POST", "registered-models/create", { name: "net" });
  for (const [lr, acc] of [[0.1, 0.1 + 0.2], [0.2, 0.3]]) {
    const run = await logRun({ name: `fit-${lr}`, params: { lr }, metrics: { acc } });
    await track("POST", "model-versions/create", { name: "net", run_id: run, source: `runs:/${run}/m` });
  }
  const tab = await openTab(`${url}/#/models`);
  await tab.getByLabel("compare net/1").check();
  await tab.getByLabel("compare net/2").check();
  await tab.getByRole("link", { name: "Compare 2" }).click();
  await tab.getByRole("row", { name: "lr 0.1 0.2" }).waitFor();
  await tab.getByRole("row", { name: "Metrics 0 of 1 differ" }).waitFor();
});

test("two versions of one run are compared by their own metrics", async () => {
  const name = "a,b";
  await track("POST", "registered-models/create", { name });
  const run = await logRun({ name: "checkpoints" });
  for (const [step, value] of [[1, 0.25], [2, 0.75]]) {
    const { model: { info: { model_id } } } = await track("POST", "logged-models",
      { experiment_id: "0", name: `at-${step}`, source_run_id: run,
        params: [{ key: "depth", value: String(step) }] });
    await track("POST", "runs/log-metric",
      { run_id: run, key: "acc", value, step, timestamp: Date.now(), model_id });
    await track("POST", "model-versions/create", { name, run_id: run, source: `models:/${model_id}` });
  }
  const tab = await openTab(`${url}/#/models`);
  await tab.getByLabel("compare a,b/1").check();
  await tab.getByLabel("compare a,b/2").check();
  await tab.getByRole("link", { name: "Compare 2" }).first().click();
  await tab.getByRole("row", { name: "acc 0.25 0.75" }).waitFor();
  await tab.getByRole("row", { name: "depth 1 2" }).waitFor();
  await tab.getByRole("link", { name: "a,b/2", exact: true }).first().waitFor();
});
