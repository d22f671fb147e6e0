// SPDX-License-Identifier: Apache-2.0
// `winnow ui` behind a hub's proxy, under another host name. With JUPYTER=PROGRAM the proxy is the
// real jupyter-server-proxy, and otherwise a small one that has the same paths.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { directory, page, start, startBrowser, url, winnow } from "./harness.mjs";

const BASE = "/user/alice";
const TOKEN = "words-that-only-alice-knows";
let port;

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.address().port;
}

async function freePort() {
  const server = createServer();
  const found = await listen(server);
  await once(server.close(), "close");
  return found;
}

/** Removes `Authorization`, as a proxy may whose own login uses that header. */
const small = createServer((from, to) => {
  const [, absolute, target, rest] = /\/proxy(\/absolute)?\/(\d+)(.*)/.exec(from.url) ?? [];
  if (target === undefined) {
    to.writeHead(404).end("not found");
    return;
  }
  const { authorization: _, ...headers } = from.headers;
  from.pipe(request({ host: "127.0.0.1", port: target, method: from.method,
    path: absolute ? from.url : "/" + rest.replace(/^\//, ""),
    headers: { ...headers, "x-forwarded-for": "127.0.0.1" } }, (answer) => {
    answer.pipe(to.writeHead(answer.statusCode, answer.headers));
  }).on("error", () => to.destroy()));
}).unref();

let jupyter;
after(() => jupyter?.kill());

async function startJupyter() {
  const found = await freePort();
  jupyter = spawn(process.env.JUPYTER, ["server", "--no-browser", "--allow-root", "--ip=127.0.0.1",
    `--port=${found}`, `--ServerApp.base_url=${BASE}`, "--ServerApp.allow_remote_access=True",
    "--IdentityProvider.token=jupyter-secret"],
  { cwd: directory, env: { ...process.env, HOME: directory } });
  await new Promise((resolve, reject) => {
    jupyter.stderr.on("data", (text) => text.includes("is running at") && resolve());
    jupyter.on("exit", () => reject(new Error("jupyter exited")));
  });
  return found;
}

before(async () => {
  writeFileSync(join(directory, "token"), TOKEN, { mode: 0o600 });
  writeFileSync(join(directory, "s.yaml"), JSON.stringify({ sweep: 1, name: "digits",
    command: ["sh", "-c", "echo kept >$WINNOW_ARTIFACTS/a.txt; echo loss={x}"],
    objective: { metric: "loss" }, space: { x: { choice: [1, 2] } }, search: { sampler: "grid" } }));
  winnow("run", "s.yaml", "-q", "--http", "none");
  port = await freePort();
  await start(/serving/, "ui", "--http", `127.0.0.1:${port}`, "--http-token-file", "token",
    "--http-prefix", `${BASE}/proxy/absolute/${port}`);
  const hub = await (process.env.JUPYTER ? startJupyter() : listen(small));
  await startBrowser(`http://hub.test:${hub}${BASE}`,
    ["--host-resolver-rules=MAP hub.test 127.0.0.1", "--no-proxy-server"]);
  await page.goto(`${url}/?token=jupyter-secret`); // Jupyter sets its cookie
});

for (const route of ["proxy", "proxy/absolute"]) {
  for (const slash of ["/", ""]) {
    test(`the page reads and changes through /${route}/PORT${slash}`, async () => {
      await page.goto(`${url}/${route}/${port}${slash}#/sweeps/digits`);
      await page.getByLabel("token").fill(TOKEN);
      await page.getByRole("button", { name: "Open" }).click();
      for (const pressed of [false, true]) {
        await page.getByRole("button", { name: "Star", exact: true, pressed }).click();
      }
      await page.waitForFunction(() => window.winnowPlots !== undefined);
      await page.goto(`${url}/${route}/${port}/#/sweeps/digits/0?at=files`);
      await page.getByRole("button", { name: "a.txt" }).click();
      await page.getByText("kept", { exact: true }).waitFor();
      await page.evaluate(() => sessionStorage.clear());
      await page.goto("about:blank");
    });
  }
}

test("without a token, another host name is refused with the option that helps", async () => {
  const [, closed] = await start(/127\.0\.0\.1:(\d+)/, "ui", "--http", "127.0.0.1:0");
  const response = await page.goto(`${url}/proxy/${closed}/`);
  assert.equal(response.status(), 403);
  assert.match(await response.text(), /winnow ui .* --http-token-file/);
});
