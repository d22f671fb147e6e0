// SPDX-License-Identifier: Apache-2.0
// A monitored model version in a browser. The program writes all data: the reference, windows of
// a server and of scored files, feature importance and late labels.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { assertAccessible, directory, HOSTILE, open, page, settled, setUp, winnow } from "./harness.mjs";

/** x has the values 0 to 9, plus `shift`. The model predicts y from it. */
function writeRows(file, length, shift) {
  writeFileSync(join(directory, file), `id,x,${HOSTILE},y\n` + Array.from({ length }, (_, i) =>
    `${file}${i},${i % 10 + shift},${i % 4 === 0 ? HOSTILE : "a"},${Number(i % 10 > 4)}\n`).join(""));
}

const run = (...words) => winnow(...words, "--http", "none");
const cells = (table, name) => page.getByLabel(table, { exact: true }).getByRole("row")
  .filter({ has: page.getByRole("rowheader", { name, exact: true }) }).getByRole("cell").allTextContents();

/** A server that stops leaves its window open. */
async function serveRows() {
  const server = spawn(process.env.WINNOW, ["serve", "m/1", "--watch", "30d", "--http", "127.0.0.1:0",
    "--web", "none", "--home", "home"], { cwd: directory, stdio: ["ignore", "pipe", "ignore"] });
  const exited = once(server, "exit");
  try {
    let text = "";
    for await (const chunk of server.stdout.iterator({ destroyOnReturn: false })) {
      if (/http:\/\/[\d.:]+/.test(text += chunk)) {
        break;
      }
    }
    const response = await fetch(/http:\/\/[\d.:]+/.exec(text)[0] + "/invocations", { method: "POST",
      headers: { "Content-Type": "text/csv" }, body: readFileSync(join(directory, "usual.csv")) });
    assert.equal(response.status, 200, await response.text());
  } finally {
    server.kill();
    await exited;
  }
}

test("drift, importance and late labels of a version", async () => {
  mkdirSync(join(directory, "model"));
  writeFileSync(join(directory, "model/MLmodel"), `flavors:
  command: {run: sh model.sh, rows: csv}
signature:
  inputs: '[{"name": "x", "type": "long"}, {"name": "${HOSTILE}", "type": "string"}]'
`);
  writeFileSync(join(directory, "model/model.sh"),
    "read -r head; while IFS=, read -r x rest; do echo $((x > 4)); done\n");
  writeRows("usual.csv", 1000, 0);
  writeRows("tiny.csv", 10, 0);
  writeRows("shifted.csv", 1000, 3);
  winnow("models", "add", "m", "./model");
  winnow("models", "add", "m", "./model");
  const guest = winnow("users", "add", "guest").trim();
  run("models", "check", "m/1", "--data", "usual.csv", "--label", "y");
  run("models", "importance", "m/1", "--data", "usual.csv", "--label", "y", "--repeats", "2");
  for (const file of ["tiny.csv", "shifted.csv"]) {
    run("score", "m/1", file, "-o", "out-" + file, "--watch", "--id", "id");
  }
  writeRows("shifted.csv", 500, 3);
  run("models", "check", "m/1", "--served", "1d", "--labels", "shifted.csv", "--label", "y");
  await serveRows();
  await setUp();

  await open("models/m");
  await page.getByText("Drift alert: 2 columns not recovered.").waitFor();
  await settled();
  assert.deepEqual((await cells("columns by gap", "x")).slice(0, 6),
    ["drift", "0.300", "0.100", "0 %", "0 %", "30.0 %"]);
  assert.equal((await cells("columns by gap", "x"))[6], (await cells("feature importance", "x"))[1]);
  assert.match(await page.getByLabel("late labels").textContent(), /49\.5 % of the rows.*accuracy0\.7/);
  await page.getByRole("link", { name: "x", exact: true }).click();
  await page.getByRole("img", { name: "gap of x over time" }).waitFor();
  assert.deepEqual(await cells("distribution", "above 9"), ["", "30.0 %", "0 %"]);
  await page.getByRole("link", { name: HOSTILE }).press("Enter");
  await page.getByRole("heading", { name: HOSTILE }).waitFor();
  assert.deepEqual(await cells("distribution", HOSTILE), ["", "25.0 %", "25.0 %"]);
  await assertAccessible();

  await page.getByLabel("window", { exact: true }).selectOption({ index: 1 });
  await page.getByText("Too few rows to tell").waitFor();
  assert.equal(await page.getByLabel("drift", { exact: true }).getByText("no drift").count(), 0);
  await page.getByLabel("window", { exact: true }).selectOption({ index: 2 });
  await page.getByText("no drift so far").first().waitFor();
  assert.equal(await page.locator(".monitoring .badge.good").count(), 0);

  await open("models/m/versions/2");
  await page.getByText("Set up monitoring").click();
  await page.getByText("winnow serve m/2 --watch").waitFor();
  assert.equal(await page.locator(".monitoring .card").count(), 0);

  await open("models/m/versions/1");
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByLabel("Coordinator token").fill(guest);
  await page.getByRole("button", { name: "Open" }).click();
  await page.getByText("The last alert").waitFor();
  await settled();
  assert.equal(await page.locator('[role="alert"], table.drift').count(), 0);
  assert.equal(await page.evaluate(() => window.broken), undefined);
});
