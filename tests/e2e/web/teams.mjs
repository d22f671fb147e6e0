// SPDX-License-Identifier: Apache-2.0
// Several users in a browser: a request and its approval, and what a reader is offered.
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { assertAccessible, directory, HOSTILE, logRun, open, page, settled, setUp, winnow }
  from "./harness.mjs";

const tokens = {};
const button = (name) => page.getByRole("button", { name, exact: true });

before(async () => {
  mkdirSync(join(directory, "model"));
  writeFileSync(join(directory, "model/MLmodel"), `flavors:
  command: {run: sh model.sh, rows: csv}
signature:
  inputs: '[{"name": "x", "type": "long"}]'
`);
  writeFileSync(join(directory, "model/model.sh"), "read -r head; while read -r x; do echo $x; done\n");
  writeFileSync(join(directory, "rows.csv"), "x,y\n0,0\n1,1\n");
  writeFileSync(join(directory, "sweep.yaml"), "sweep: 1\nname: one\ncommand: [echo, 'loss={x}']\n" +
    "objective: {metric: loss}\nspace: {x: [1]}\nsearch: {sampler: grid}\n");
  winnow("run", "sweep.yaml", "--http", "none");
  winnow("models", "add", "digits", "./model");
  winnow("models", "check", "digits/1", "--data", "rows.csv", "--label", "y", "--require",
    "accuracy > 0.5", "--http", "none");
  for (const [name, groups] of [["alice", "lab,leads"], ["bob", "lab"]]) {
    tokens[name] = winnow("users", "add", name, "--groups", groups).trim();
  }
  tokens.reader = winnow("tokens", "create", "--read-only").trim();
  winnow("grant", "@lab", "EDIT", "*");
  winnow("models", "protect", "digits", "champion", "Production", "--by", "@leads");
  await setUp();
  page.removeAllListeners("dialog");
  page.on("dialog", (dialog) => dialog.accept(HOSTILE));
  await open("models");
});

/** Without a token, the browser is the home's owner. */
async function logIn(name) {
  if (await button("Log out").isVisible()) {
    await button("Log out").click();
  }
  await button("Log in").click();
  await page.getByLabel("Coordinator token").fill(tokens[name]);
  await button("Open").click();
  await page.getByLabel("account").getByText(name === "reader" ? "read-only" : name).waitFor();
  await settled();
}

test("bob requests a protected alias, and only alice can approve it", async () => {
  const requests = page.getByLabel("open requests");
  await logIn("bob");
  await page.getByLabel("protected names of digits").getByText("champion").waitFor();
  assert.deepEqual(await page.getByLabel("stage of version 1", { exact: true }).locator("option")
    .allTextContents(), ["None", "Staging", "Archived"]);
  await page.getByLabel("request a stage for version 1").selectOption("@champion");
  await requests.getByText(HOSTILE).waitFor();
  assert.deepEqual(await requests.getByRole("button").allTextContents(), ["Withdraw"]);

  await logIn("reader");
  await requests.getByText("0 of 1").waitFor();
  assert.equal(await page.locator("main table :is(button, select, input)").count(), 0);

  await logIn("alice");
  await requests.getByRole("link", { name: "passed" }).waitFor();
  await requests.getByText("Files pinned").waitFor();
  assert.deepEqual(await requests.getByRole("button").allTextContents(), ["Approve", "Reject"]);
  await assertAccessible();
  await button("Approve").click();
  await page.locator(".aliases").getByText("@champion").waitFor();
  await requests.waitFor({ state: "detached" });
  assert.equal(await page.evaluate(() => window.broken), undefined);
});

test("a reader is offered no changes, and an editor only those of an editor", async () => {
  const views = [`runs/${await logRun({ name: "logged" })}`, "experiments/0", "sweeps/one", "sweeps/one/0"];
  for (const [name, expected] of [["reader", []], ["bob", ["Add note", "Add tag", "Rename", "Tag", "☆"]]]) {
    const offered = new Set();
    await logIn(name);
    for (const view of views) {
      await open(view);
      await settled();
      const labels = await page.getByRole("button",
        { name: /^(Add note|Add tag|Tag|Delete|Edit|Reproduce|Rename|Star)\W*$/ }).allTextContents();
      labels.forEach((label) => offered.add(label.trim()));
    }
    assert.deepEqual([...offered].sort(), expected);
  }
});
