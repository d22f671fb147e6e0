// SPDX-License-Identifier: Apache-2.0
// The plots of a sweep in a browser: they show the data of `winnow plot`, also after many updates.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { background, browser, directory, open, page, settled, setUp, TIMEOUT_MS, url, winnow } from "./harness.mjs";

const SPACE = { lr: { float: [1e-5, 0.1], scale: "log" }, opt: ["adam", "sgd"],
  momentum: { float: [0, 1], when: "opt == 'sgd'" } };
const SWEEPS = {
  pruned: { objective: { metric: "loss" }, stop: { pruner: "asha", min: 1 } },
  two: { objectives: [{ metric: "loss", goal: "min" }, { metric: "size", goal: "min" }] },
};
const UPDATES = 30;

/** Each view: its sweep, its tab, and the kinds of its plots. */
const VIEWS = [["pruned", "overview", ["parallel", "history"]], ["pruned", "parameters", ["slice", "contour"]],
  ["pruned", "timeline", ["timeline"]], ["two", "overview", ["parallel", "history", "front"]]];

before(setUp);

/** Starts an ask-tell study, and returns a function that runs its next trial. */
function study(name, spec) {
  writeFileSync(join(directory, `${name}.yaml`), JSON.stringify(
    { sweep: 1, name, space: SPACE, search: { sampler: "random", seed: 3 }, ...spec }));
  const child = background("ask-tell", `${name}.yaml`, "--home", "home");
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const call = async (request) => {
    child.stdin.write(JSON.stringify(request) + "\n");
    const response = JSON.parse((await lines.next()).value);
    assert.equal(response.error, undefined);
    return response;
  };
  return async () => {
    const { trial, params: { lr, opt } } = await call({ ask: true });
    const loss = (Math.log10(lr) + 3) ** 2 / 10 + (opt === "sgd") / 5 + (lr > 0.07) * 1e4;
    for (let step = 1; step < 10 && trial % 9 !== 8; step++) {
      if ((await call({ report: trial, step, value: loss + 2 / step })).stop) {
        return call({ tell: trial, state: "pruned" });
      }
    }
    return call(trial % 9 === 8 ? { tell: trial, state: "failed" }
      : { tell: trial, values: { loss: loss + 2 / 9, ...spec.objectives && { size: -Math.log10(lr) } } });
  };
}

const pathOf = ([sweep, plot]) => `sweeps/${sweep}?plot=${plot}&x=lr&y=momentum`;

async function pictures(tab, count) {
  await tab.locator("figure canvas").nth(count - 1).waitFor();
  return tab.locator("figure canvas").evaluateAll((all) => all.map((canvas) => canvas.toDataURL()));
}

test(`each plot looks after ${UPDATES} updates as after a fresh load`, async () => {
  const studies = Object.entries(SWEEPS).map(([name, spec]) => study(name, spec));
  const runTrials = () => Promise.all(studies.map((runTrial) => runTrial()));
  for (let i = 0; i < 4; i++) {
    await runTrials();
  }
  const context = await browser.newContext({ viewport: { width: 1400, height: 1000 }, locale: "en-US" });
  context.setDefaultTimeout(TIMEOUT_MS);
  await context.clock.install();
  const tabs = await Promise.all(VIEWS.map(async (view) => {
    const tab = await context.newPage();
    await tab.goto(`${url}/#/${pathOf(view)}`);
    await pictures(tab, view[2].length);
    return tab;
  }));
  const tick = () => context.clock.fastForward(4000);
  for (let i = 0; i < UPDATES; i++) {
    // The clock also runs by itself, so a tab may update before the other studies' trials end.
    let waiting = true;
    const updated = Promise.all(tabs.flatMap((tab, at) => VIEWS[at][2].map((kind) =>
      tab.waitForResponse((response) => response.url().includes(`kind=${kind}`))))).finally(() => {
      waiting = false;
    });
    await runTrials();
    while (waiting) {
      await tick();
      await Promise.race([updated, sleep(200)]);
    }
  }
  for (const [at, view] of VIEWS.entries()) {
    await open(pathOf(view));
    await pictures(page, view[2].length);
    await settled();
    const fresh = await pictures(page, view[2].length);
    let differing;
    // The last update may take any number of ticks, because the page pauses after a slow response.
    for (const end = Date.now() + TIMEOUT_MS; Date.now() < end && differing?.length !== 0;) {
      await tick();
      await sleep(differing === undefined ? 0 : 100);
      const live = await pictures(tabs[at], fresh.length);
      differing = view[2].filter((_, i) => live[i] !== fresh[i]);
    }
    assert.deepEqual(differing, [], pathOf(view));
  }
  await context.close();
});

/** The trial that the page names where `winnow plot -o svg` has the best one. */
async function trialAtBest(label, ...words) {
  const svg = winnow("plot", ...words, "-o", "svg");
  const [left, top, width, height] = /<rect x="(\S+)" y="(\S+)" width="(\S+)" height="(\S+)" class="frame"/
    .exec(svg).slice(1).map(Number);
  const [x, y] = /class="marks best".*\n.*?(?:cx="|M)([\d.]+)(?:" cy="| )([\d.]+)/.exec(svg).slice(1).map(Number);
  await settled();
  const box = await page.locator("figure").filter({ has: page.getByRole("img", { name: label, exact: true }) })
    .locator(".overlay").boundingBox();
  await page.mouse.move(box.x + box.width * (x - left) / width, box.y + box.height * (y - top) / height);
  return Number(/^trial (\d+)/.exec(await page.getByRole("tooltip").innerText())[1]);
}

test("the best trial is where `winnow plot` has it", async () => {
  const { number } = JSON.parse(winnow("best", "pruned", "-o", "json"));
  await open("sweeps/pruned?plot=overview");
  assert.equal(await trialAtBest("loss of each trial", "history", "pruned"), number);
  await open("sweeps/pruned?plot=parameters&x=lr&y=opt");
  assert.equal(await trialAtBest("loss by lr", "slice", "pruned", "lr"), number);
  assert.equal(await trialAtBest("loss by lr and opt", "contour", "pruned", "lr", "opt"), number);
});
