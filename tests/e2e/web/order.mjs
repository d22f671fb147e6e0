// SPDX-License-Identifier: Apache-2.0
// Stars, notes, names, sizes and the metrics of models, under `winnow ui`.
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { assertAccessible, directory, HOSTILE, logRun, open, page, start, startBrowser, track, winnow }
  from "./harness.mjs";

const button = (name, more) => page.getByRole("button", { name, exact: true, ...more });
const json = (...words) => JSON.parse(winnow(...words, "-o", "json"));

async function star() {
  await button("Star", { pressed: false }).click();
  await button("Star", { pressed: true }).waitFor();
}

before(async () => {
  for (const [name, more] of [["old"], ["both", { matrix: { m: { a: {}, b: {} } } }], ["new"]]) {
    writeFileSync(join(directory, `${name}.yaml`), JSON.stringify({ sweep: 1, name, ...more,
      command: ["sh", "-c", "head -c 2000000 /dev/zero >$WINNOW_ARTIFACTS/same; echo loss={x}"],
      objective: { metric: "loss" }, space: { x: { choice: [1, 2] } }, search: { sampler: "grid" } }));
    winnow("run", `${name}.yaml`, "-q", "--http", "none");
  }
  await startBrowser((await start(/http:\S+/, "ui", "--http", "127.0.0.1:0"))[0]);
});

test("a sweep and a matrix have a star, a note and a size, and their trials neither", async () => {
  for (const name of ["both", "old"]) {
    await open(`sweeps/${name}`);
    await star();
    await button("Add note").click();
    await page.getByLabel("notes", { exact: true }).fill(HOSTILE);
    await button("Save").click();
    await button("Edit note").waitFor();
    await page.locator("header").getByText(HOSTILE).waitFor();
    await page.getByText("2 MB on disk").waitFor();
  }
  await assertAccessible();
  const { tags, run_id } = json("show", "old/0");
  const { run } = await track("GET", `runs/get?run_id=${run_id}`);
  assert.doesNotMatch(JSON.stringify([tags, run.data.tags]), /starred|note/);
  assert.deepEqual(json("runs", "--filter", "tags.`winnow.starred` = 'true'").map(({ name }) => name).sort(),
    ["both", "old"]);

  await open("");
  await page.getByRole("row").filter({ hasText: "new" }).getByText("2 MB").waitFor();
  assert.deepEqual(await page.getByRole("rowheader").allInnerTexts(), ["both ★ matrix", "old ★", "new"]);
  await assertAccessible();
});

test("a trial is starred and renamed in its header", async () => {
  page.removeAllListeners("dialog");
  page.on("dialog", (dialog) => dialog.accept("baseline"));
  await open("sweeps/new/1");
  await star();
  await button("Rename").click();
  await page.getByRole("heading", { name: "baseline" }).waitFor();
  await assertAccessible();
  await open("experiments/0?flat=1");
  await page.getByRole("link", { name: "★ baseline" }).waitFor();
  await open("sweeps/new/1");
  await button("Star", { pressed: true }).click();
  await button("Star", { pressed: false }).waitFor();
});

test("a version shows the last metrics of its logged model, or else its run's", async () => {
  const run_id = await logRun({ name: "fit", metrics: { loss: [3, 0.25] } });
  const { model: { info: { model_id } } } = await track("POST", "logged-models",
    { experiment_id: "0", name: "net", source_run_id: run_id });
  await track("POST", "runs/log-batch", { run_id, metrics: [[0.75, 10], [0.5, 2]].map(([value, step]) =>
    ({ key: "auc", value, step, timestamp: 1, model_id })) });
  // As MLflow's `log_model` attaches it.
  await track("POST", "runs/log-batch",
    { run_id, metrics: [{ key: "loss", value: 3, step: 0, timestamp: 1, model_id }] });
  await track("POST", "registered-models/create", { name: "net" });
  for (const source of [`runs:/${run_id}/model`, `models:/${model_id}`]) {
    await track("POST", "model-versions/create", { name: "net", source, run_id });
  }
  await open("experiments/0/models");
  await page.getByRole("cell", { name: "auc 0.75", exact: true }).waitFor();
  await open("models/net");
  await page.getByRole("cell", { name: "auc 0.75", exact: true }).waitFor();
  await page.getByRole("cell", { name: "auc 0.75 loss 0.25", exact: true }).waitFor();
  await assertAccessible();
});

test("a deleted sweep says so on its page, and is restored there", async () => {
  const { id } = json("show", "new");
  await track("POST", "runs/delete", { run_id: id });
  await open("sweeps");
  const link = page.getByRole("link", { name: "new", exact: true });
  await page.getByLabel("Deleted (1)").waitFor();
  assert.equal(await link.count(), 0);
  await page.getByLabel("Deleted (1)").check();
  await link.click();
  await button("Restore").click();
  await page.locator(".page-title").getByText("finished", { exact: true }).waitFor();
});

test("experiments have sizes, with identical files counted once", async () => {
  await open("experiments");
  await page.getByRole("row", { name: /Default/ }).getByRole("cell", { name: "2 MB" }).waitFor();
});

test("the analysis of an experiment has the parameters of parent runs", async () => {
  const { experiment_id: experiment } = await track("POST", "experiments/create", { name: "cv" });
  for (const [model, base] of [["rf", 70], ["xgb", 80]]) {
    const parent = await logRun({ experiment, name: model, params: { model, best_depth: 4 } });
    for (const depth of [2, 4]) {
      await logRun({ experiment, parent, name: `${model}-d${depth}`, params: { depth },
        metrics: { auc: base + depth } });
    }
  }
  const found = json("trials", "experiment:cv", "--filter", "params.model = 'xgb' and value > 83");
  assert.deepEqual(found.map(({ params }) => params), [{ depth: 4, model: "xgb" }]);
});

test("a comparison has the diff of the code, and a report the images", async () => {
  const project = join(directory, "project");
  const image = '<svg xmlns="http://www.w3.org/2000/svg" width="7" height="7"/>';
  mkdirSync(project);
  for (const [name, loss] of [["one", 1], ["two", 2]]) {
    writeFileSync(join(project, "train.sh"),
      `echo '${image}' >$WINNOW_ARTIFACTS/plot.svg\necho loss=${loss}\n`);
    writeFileSync(join(project, "sweep.yaml"), JSON.stringify({ sweep: 1, name,
      command: ["sh", "train.sh", "{x}"], project: { freeze: true }, objective: { metric: "loss" },
      space: { x: { choice: [1] } }, search: { sampler: "grid" } }));
    winnow("run", "project/sweep.yaml", "-q", "--http", "none");
  }
  await open(`compare?runs=${["one/0", "two/0"].map((name) => json("show", name).run_id)}`);
  await page.getByText("train.sh, from one/0 to two/0").click();
  assert.equal(await page.locator(".diff .removed").innerText(), "-echo loss=1");
  assert.equal(await page.locator(".diff .added").innerText(), "+echo loss=2");
  winnow("report", "two", "-o", "two.html");
  await page.goto(`file://${directory}/two.html#/sweeps/${json("show", "two").id}/0?at=files`);
  await page.waitForFunction(() => document.querySelector(".gallery img")?.naturalWidth === 7);
});
