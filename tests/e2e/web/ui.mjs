// SPDX-License-Identifier: Apache-2.0
// `winnow ui` in a browser: one page outlives sweeps and their coordinators.
import assert from "node:assert/strict";
import { once } from "node:events";
import { realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { background, directory, eventually, open, page, start, startBrowser, track, winnow } from "./harness.mjs";

const serve = async (...words) => (await start(/http:\S+/, "ui", "--http", "127.0.0.1:0", ...words))[0];
const release = (x) => writeFileSync(join(directory, `go-${x}`), "");
const row = (name, text) => page.getByRole("row").filter({ hasText: name }).filter({ hasText: text });

/** Each trial waits for `release`. Returns the command's words. */
function sweep(name, values) {
  writeFileSync(join(directory, `${name}.yaml`), JSON.stringify({ sweep: 1, name,
    command: ["sh", "-c",
      `until [ -e ${directory}/go-{x} ] || [ ! -d ${directory} ]; do sleep 0.1; done; echo loss={x}`],
    objective: { metric: "loss" }, space: { x: values }, search: { sampler: "grid" } }));
  return ["run", `${name}.yaml`, "-q", "--http", "none", "--slots", "2"];
}

before(async () => startBrowser(await serve()));

test("one page shows a finished sweep, a live one, and that after its coordinator was replaced", async () => {
  await open("");
  await page.getByText("Sweeps appear here").waitFor();
  await page.evaluate(() => (window.neverReloaded = true));
  release(41);
  winnow(...sweep("first", [41]));
  await row("first", "finished").waitFor();

  const command = sweep("second", [33, 22, 11]);
  const coordinator = background(...command);
  release(33);
  await row("second", "running").getByText("loss 33").waitFor();
  coordinator.kill("SIGKILL");
  await row("second", "interrupted").waitFor();
  await open("sweeps/second");
  await page.getByText("2 interrupted").waitFor();
  await row("22", "interrupted").waitFor();
  const exited = once(background(...command), "exit");
  await row("22", "running").waitFor();
  await open("");
  release(22);
  await row("second", "running").getByText("loss 22").waitFor();

  await open("sweeps/second");
  await page.getByText("2 of 3 trials").waitFor();
  await page.getByText(/^about .* left$/).waitFor();
  await page.getByRole("button", { name: "Stop" }).click();
  await exited;
  await open("");
  await row("second", "stopped").waitFor();
  assert.equal(await page.evaluate(() => window.neverReloaded), true);
});

test("an action that would start trials gives its command", async () => {
  await open("sweeps/first/0");
  const offered = async (name) => {
    await page.getByRole("button", { name }).click();
    const text = await page.getByRole("status").getByText("cannot start trials").innerText();
    return /winnow (.*)$/.exec(text)[1].split(" ");
  };
  const { run_id: run } = JSON.parse(winnow("show", "first/0", "-o", "json"));
  await page.getByText("Add tag").waitFor();
  await eventually(async () => "idle_home" in await track("GET", "access/whoami"), true);
  await page.reload(); // the last coordinator has exited
  await page.getByText("Add tag").waitFor();
  assert.deepEqual(await offered("Reproduce"),
    ["reproduce", run, "--home", realpathSync(join(directory, "home"))]);
  assert.ok(await page.getByRole("button", { name: "Add tag" }).isEnabled());

  await open("sweeps/second");
  const resume = await offered("Resume");
  assert.equal(JSON.parse(winnow("show", "second", "-o", "json")).state, "stopped");
  await page.getByRole("button", { name: "Edit" }).click();
  await page.getByLabel("sweep file").getByText(`winnow ${resume.join(" ")}`).waitFor();
  release(11);
  winnow(...resume, "--http", "none");
  await page.locator("header").getByText("finished", { exact: true }).waitFor();
});

test("an MLflow directory is read-only", async () => {
  winnow("export", "--mlflow", "mlruns");
  await page.goto(await serve("mlruns"));
  await page.getByRole("link", { name: "first" }).first().click();
  await page.getByRole("link", { name: "Parent run" }).click();
  const button = page.getByRole("button", { name: "Add tag", disabled: true });
  assert.match(await button.getAttribute("title"), /read-only copy/);
});
