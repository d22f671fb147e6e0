// SPDX-License-Identifier: Apache-2.0
// The Table tab of the sweep page and of the report.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { assertAccessible, directory, HOSTILE, logRun, open, page, setUp, track, winnow }
  from "./harness.mjs";

// The parameters are the digits of the test loss. Validation prefers lr 2, and the test lr 1.
const SWEEP = `sweep: 1
name: grid
command: [sh, -c, 'echo val_loss=$((9 - {lr})).{seed} test_loss={method}{data}{lr}{seed}']
objective: {metric: val_loss, goal: min}
space: {method: {int: [1, 2]}, data: {int: [3, 4]}, lr: {int: [1, 2]}, seed: [0, 2, 4]}
search: {sampler: grid}
run: {parallel: 2, resources: {cpus: 0}}
`;

before(async () => {
  writeFileSync(join(directory, "grid.yaml"), SWEEP);
  winnow("run", "-q", "--http", "none", "grid.yaml");
  writeFileSync(join(directory, "paper.yaml"), SWEEP.replace("name: grid", "name: paper")
    .replace(/space: .*lr:/, "matrix: {data: [3, 4], method: [1, 2]}\nspace: {lr:"));
  winnow("run", "-q", "--http", "none", "paper.yaml");
  await setUp();
});

const card = () => page.getByLabel("table of results");
const cell = (mean) => card().getByRole("link", { name: new RegExp(`^${mean}(\\.0+)? ± `) });
const means = async (selector) => (await card().locator(selector).allInnerTexts()).map(parseFloat);

async function assertGrid() {
  await card().getByRole("columnheader", { name: /4$/ }).waitFor();
  assert.deepEqual(await means("td"), [1322, 1422, 2322, 2422]);
  assert.deepEqual(await means("td strong"), [1322, 1422]);
  assert.match(await card().locator("caption").innerText(), /test_loss.*lr selected by val_loss/);
}

test("a sweep leads to its table, and a cell to its runs", async () => {
  await open("sweeps/grid");
  await page.getByRole("link", { name: "Table of means" }).click();
  await card().getByLabel("Compare by").selectOption("method");
  await card().getByLabel("Compare by").selectOption("data");
  await assertGrid();
  await page.reload();
  await assertGrid();
  await page.getByRole("img", { name: /^mean .* by lr on .*3$/ }).waitFor();
  await page.getByRole("img", { name: /^mean .* by lr on .*4$/ }).waitFor();
  await assertAccessible();
  await cell(2322).click();
  const expected = JSON.parse(winnow("trials", "grid", "-o", "json"))
    .filter(({ params: { method, data, lr } }) => method === 2 && data === 3 && lr === 2);
  assert.deepEqual(/compare\?runs=([^&]*)&all=1(&|$)/.exec(page.url())[1].split(",").sort(),
    expected.map(({ run_id }) => run_id).sort());
});

test("the filter applies, and an unknown name can be removed", async () => {
  await open("sweeps/grid?plot=table&by=method,data&show=nope&filter=params.lr = 1");
  await card().getByRole("alert").getByText("test_loss").waitFor();
  await card().getByLabel("remove nope").click();
  await cell(1312).waitFor();
});

for (const kind of ["parent", "experiment"]) {
  test(`a logged ${kind} selects only by a confirmed metric, and follows new runs`, async () => {
    const experiment = (await track("POST", "experiments/create", { name: kind })).experiment_id;
    const parent = kind === "parent"
      ? await logRun({ experiment, name: "study", status: "RUNNING" }) : undefined;
    const log = (lr) => Promise.all([0, 2].map((seed) => logRun({ experiment, parent,
      params: { method: HOSTILE, lr, seed }, metrics: { val_acc: 10 * lr + seed } })));
    await log(1);
    await log(2);
    await open(`sweeps/${parent ?? `experiment:${experiment}`}?plot=table&by=method`);
    await card().getByRole("button", { name: "Select by val_acc" }).click();
    await cell(21).waitFor();
    assert.equal(await card().getByRole("rowheader").innerText(), HOSTILE);
    await log(3);
    await cell(31).waitFor();
  });
}

test("a report has the table that its options choose", async () => {
  assert.throws(() => winnow("report", "grid", "--by", "metod"), /method/);
  winnow("report", "grid", "--by", "method", "--by", "data");
  await page.goto(`file://${directory}/report.html`);
  await page.getByRole("tab", { name: "Table" }).click();
  await assertGrid();
  await cell(2322).click();
  await page.getByRole("status").getByText(/^3 of 24/).waitFor();
  assert.equal(await page.getByRole("alert").count(), 0);
});

test("a matrix is listed once, and has its table and cells, also in a report", async () => {
  await open("sweeps");
  await page.getByRole("link", { name: "paper" }).click();
  await assertGrid();
    await page.getByLabel("parameter on the x axis").selectOption("lr");
  await page.getByRole("img", { name: /^mean .* by lr on data=4$/ }).waitFor();
  await assertAccessible();
  await page.getByRole("link", { name: "paper.4.2", exact: true }).click();
  await page.getByRole("heading", { name: "paper.4.2" }).waitFor();
  winnow("report", "paper", "-o", "paper.html");
  await page.goto(`file://${directory}/paper.html`);
  await assertGrid();
  await page.getByRole("rowheader", { name: "paper.4.2" }).waitFor();  await page.getByRole("img", { name: /^mean val_loss by step on data=3$/ }).waitFor();

  assert.equal(await page.getByRole("alert").count(), 0);
});
