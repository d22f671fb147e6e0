// SPDX-License-Identifier: Apache-2.0
// The layout in a browser: the first screen, the order of columns, numbers on a phone, and Escape.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { directory, logRun, open, page, saved, settled, setUp, winnow } from "./harness.mjs";

// Only lr, the last parameter, affects the loss.
const TRAIN = `BEGIN {
  for (step = 1; step <= 5; step++) {
    if (depth == 8) { print "ValueError: too deep"; exit 1 }
    loss = 1e-5 * ((log(lr) + 9) ^ 2 + 1 / step)
    printf "step=%d loss=%.9g acc=%.9g\\n", step, loss, 1 - loss
    for (i = 0; i < 30; i++) printf "layer%d/norm=%g\\n", i, step / (i + 1)
  }
}`;
const SWEEP = { sweep: 1, name: "deep", objective: { metric: "loss", goal: "min" },
  command: ["awk", "-v", "depth={depth}", "-v", "d={decay}", "-v", "lr={lr}", "-f", "train.awk"],
  space: { decay: { float: [1e-8, 1e-4], scale: "log" }, depth: { int: [1, 8] },
    lr: { float: [1e-6, 0.1], scale: "log" } },
  search: { sampler: "random", seed: 1 }, run: { parallel: 2, resources: { cpus: 0 } },
  budget: { trials: 30, failures: { first: 0, max: "100%" } } };

let trials;
let best;

before(async () => {
  writeFileSync(join(directory, "train.awk"), TRAIN);
  writeFileSync(join(directory, "deep.yaml"), JSON.stringify(SWEEP));
  winnow("run", "-q", "--http", "none", "deep.yaml");
  trials = JSON.parse(winnow("trials", "deep", "-o", "json"));
  best = JSON.parse(winnow("best", "deep", "-o", "json"));
  await setUp();
  await page.setViewportSize({ width: 1280, height: 800 });
});

const button = (name) => page.getByRole("button", { name, exact: true });
const openTab = () => page.getByRole("tab", { selected: true }).innerText();
const heads = () => page.locator(".window th").allInnerTexts();
const filter = () => page.getByRole("searchbox", { name: "Filter" });

async function assertOnFirstScreen(locator) {
  await locator.waitFor();
  await settled();
  const { y, height } = await locator.boundingBox();
  assert.ok(y >= 0 && y + height <= 800 && await page.evaluate(() => scrollY === 0), `${y} + ${height}`);
}

test("the first screen of a sweep and of a trial has a whole chart", async () => {
  for (const path of ["sweeps/deep", `sweeps/deep/${best.number}`]) {
    await open(path);
    await assertOnFirstScreen(page.getByRole("img", { name: "loss over steps" }).locator("canvas"));
  }
  await page.getByRole("tab", { name: "Output" }).click();
  await page.reload();
  await assertOnFirstScreen(page.locator("pre.output"));
});

test("a failed trial starts with the cause", async () => {
  await open(`sweeps/deep/${trials.find(({ state }) => state === "failed").number}`);
  await assertOnFirstScreen(page.locator("pre").getByText("ValueError: too deep"));
});

test("runs without curves open on the overview", async () => {
  const parent = await logRun({ name: "flat" });
  for (const x of [1, 2, 3]) {
    await logRun({ parent, params: { x }, metrics: { loss: x } });
  }
  await open(`sweeps/${parent}`);
  assert.equal(await openTab(), "Overview");
  await open(`runs/${parent}`);
  await page.getByLabel("children").waitFor();
  assert.deepEqual(await page.getByLabel("children").locator("thead th").allInnerTexts(),
    ["Run", "State", "x", "loss"]);
});

test("lists start with the important parameter, and the table has metrics and causes", async () => {
  await open("sweeps/deep");
  await page.getByLabel("parameter importance").getByRole("link", { name: "lr" }).waitFor();
  await settled();
  const names = await heads();
  assert.deepEqual([names[3], names[6], ...names.slice(-2)], ["lr", "acc", "Duration", "Failure"]);
  const cells = await page.locator(".window tbody tr").first().locator("td").allInnerTexts();
  assert.deepEqual([Number(cells[7]), cells.at(-1)], [Number((1 - best.value).toPrecision(6)), ""]);
  assert.match(await page.locator(".run-list li").first().innerText(), /\nlr /);
  assert.match(String(await saved(button("CSV"))), /^number,state,params.decay,params.depth,params.lr,value,/);
  await page.getByRole("button", { name: /^Show \d+ failed/ }).click();
  await page.locator(".window td.line").getByText("ValueError: too deep").first().waitFor();
});

test("new results do not move the columns", async () => {
  const parent = await logRun({ name: "growing", status: "RUNNING" });
  const child = (a) => logRun({ parent, params: { a, b: -a }, metrics: { loss: a } });
  let parameter = "b";
  await page.route("**/importance*", (route) => route.fulfill({ json: { metric: "loss", trials: 2,
    counted: 2, stopped: 0, parameters: [{ parameter, importance: 0.9, headline: 1 }] } }));
  const leader = () => page.getByLabel("parameter importance").getByRole("link", { name: parameter }).waitFor();
  await child(1);
  await child(2);
  await open(`sweeps/${parent}`);
  await leader();
  parameter = "a";
  await child(3);
  await leader();
  assert.deepEqual((await heads()).slice(3, 5), ["b", "a"]);
  await page.unroute("**/importance*");
});

test("a filter takes bare names, in a sweep and in an experiment", async () => {
  const matches = trials.filter(({ params, value }) => params.lr < 0.001 && value < 1e-4).length;
  await open("sweeps/deep");
  await filter().fill("lr < 0.001 and loss < 1e-4");
  await filter().press("Enter");
  await page.getByText(`${matches} of ${trials.length} trials selected`).waitFor();
  await page.getByText(`${matches} of ${matches} shown`).waitFor();
  await open(`experiments/0?flat=1&filter=${encodeURIComponent("lr < 0.001 and loss < 1e-4")}`);
  await page.getByRole("link", { name: `deep/${best.number}`, exact: true }).waitFor();
  assert.equal(await page.getByRole("link", { name: /^deep\/\d+$/ }).count(), matches);
});

test("the curves of pruned runs are one filter away", async () => {
  const parent = await logRun({ name: "pruning" });
  for (const x of [1, 2, 3]) {
    await logRun({ parent, name: `x-${x}`, params: { x }, metrics: { loss: [9, x] },
      tags: x === 1 ? {} : { state: "PRUNED" } });
  }
  await open(`sweeps/${parent}?filter=${encodeURIComponent("state = 'pruned'")}`);
  await page.getByText("2 of 3 runs selected").waitFor();
  await page.getByText("2 of 3 shown").waitFor();
  assert.ok(await page.getByLabel("Show x-3").isChecked());
});

test("Escape closes a menu wherever the focus is, and returns it to the button", async () => {
  await open("sweeps/deep");
  for (const name of ["Add a metric to loss, or save it", "Columns"]) {
    await settled();
    await button(name).click();
    await page.getByRole("dialog").waitFor();
    await page.evaluate(() => document.activeElement.blur());
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    assert.ok(await button(name).evaluate((element) => element === document.activeElement));
  }
  await filter().fill("de");
  await page.getByRole("listbox").waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("listbox").waitFor({ state: "detached" });
  assert.equal(await filter().inputValue(), "de");
});

/** Runs in the page. */
function brokenNumbers() {
  const broken = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const node = walker.currentNode;
    for (const { 0: number, index } of node.data.matchAll(/(?<![\w.-])-?\d+(\.\d+)?(e-?\d+)?(?![\w-])/g)) {
      const range = new Range();
      range.setStart(node, index);
      range.setEnd(node, index + number.length);
      if (new Set([...range.getClientRects()].filter(({ width }) => width > 0).map(({ top }) => top)).size > 1) {
        broken.push(`${number} in ${node.parentElement.outerHTML}`);
      }
    }
  }
  return broken;
}

test("no number breaks across lines on a phone", async () => {
  const runs = trials.slice(0, 4).map(({ run_id }) => run_id);
  await page.setViewportSize({ width: 390, height: 800 });
  for (const path of ["sweeps", "sweeps/deep?range.lr=1.2345e-6..0.012345", `runs/${best.run_id}`,
    `runs/${best.run_id}?at=details`, `compare?runs=${runs}`,
    `compare?runs=${JSON.parse(winnow("show", "deep", "-o", "json")).id}`]) {
    await open(path);
    await settled();
    assert.deepEqual(await page.evaluate(brokenNumbers), [], path);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), path);
  }
});
