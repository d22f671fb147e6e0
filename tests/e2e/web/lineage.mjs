// SPDX-License-Identifier: Apache-2.0
// Lineage in a browser: the live workflow graph, and the links from a model to its data and back.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { assertAccessible, HOSTILE, logRun, open, page, setUp, track } from "./harness.mjs";

before(setUp);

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
