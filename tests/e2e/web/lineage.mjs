// SPDX-License-Identifier: Apache-2.0
// Lineage in a browser: the live workflow graph, and the links from a model to its data and back.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { assertAccessible, directory, HOSTILE, logRun, open, page, setUp, track, winnow }
  from "./harness.mjs";

const TRAIN = `step=$(cat last.ckpt 2>/dev/null || echo 0)
while [ $step -lt $WINNOW_STOP_STEP ]; do
  step=$((step + 1)); echo $step > last.ckpt; echo step=$step loss=$1
done
`;
const POPULATION = `sweep: 1
name: pbt
command: sh train.sh {lr}
objective: {metric: loss}
space: {lr: {float: [0.1, 1]}}
enqueue: [{lr: 0.5}]
stop: {pruner: pbt, population: 1, every: 2, max: 4, schedule: [{step: 2, params: {lr: 0.25}}]}
run: {checkpoint: auto}
`;

before(async () => {
  writeFileSync(join(directory, "train.sh"), TRAIN);
  writeFileSync(join(directory, "pbt.yaml"), POPULATION);
  winnow("run", "-q", "--http", "none", "pbt.yaml");
  await setUp();
});

test("a copy in a population shows its ancestors", async () => {
  await open(`runs/${JSON.parse(winnow("show", "pbt/1", "-o", "json")).run_id}`);
  const rows = page.getByLabel("schedule", { exact: true }).locator("tbody tr");
  await rows.first().waitFor();
  assert.deepEqual(await rows.allInnerTexts(), ["trial 0\t1\t0.5", "trial 1\t3\t0.25"]);
  await page.locator(".curve canvas").first().waitFor();
  await assertAccessible();
});

test("from a workflow to its model, to the data and back", async () => {
  const fit = await logRun({ name: "fit" });
  await track("POST", "runs/log-inputs", { run_id: fit, datasets: [{ dataset:
    { name: HOSTILE, digest: "0a1b2c3d", source_type: "local", source: '{"uri": "rows.csv"}' } }] });
  await track("POST", "registered-models/create", { name: "digits" });
  await track("POST", "model-versions/create", { name: "digits", run_id: fit, source: `runs:/${fit}/m` });
  const workflow = await logRun({ name: "digits", status: "RUNNING", tags: {
    "winnow.workflow": "digits",
    "winnow.workflow.steps": JSON.stringify([{ name: HOSTILE }, { name: "refit", needs: [HOSTILE] }]) } });
  await open(`runs/${workflow}`);
  const refit = page.locator(".workflow li").filter({ hasText: "refit" });
  await refit.getByText("waiting").waitFor();
  assert.equal(await page.locator(".workflow > svg path").count(), 1);
  await track("POST", "runs/set-tag", { run_id: workflow, key: "winnow.workflow.step.refit",
    value: JSON.stringify({ state: "finished", run: fit, reused: true, model: "digits/1" }) });
  await refit.getByText("reused").waitFor();
  await assertAccessible();
  await refit.getByRole("link", { name: "digits/1" }).click();
  await page.getByLabel("versions of digits").waitFor();
  await page.getByLabel("Made from").getByRole("link", { name: HOSTILE }).click();
  await page.getByRole("heading", { name: HOSTILE }).waitFor();
  await page.getByLabel("Used for").getByRole("link", { name: "digits/1" }).waitFor();
  assert.equal(await page.evaluate(() => window.broken), undefined);
});
