# SPDX-License-Identifier: Apache-2.0
"""Web pages that the user has open, in a real browser: a page of another site can neither
start nor steer nor read anything, by whatever way browsers leave open to it; nor can one whose
name was made to mean this machine. A page of the coordinator's own address can."""

import json
import sys

import browser
from lab import Lab, equal, grid

# Everything a page may send to any address without asking first, to start sweeps, to stop the
# one that runs, and to read. Gives what could be read.
HOSTILE = """
const sweep = (name, more) => JSON.stringify(
    {directory: DIRECTORY, text: TEXT.replace("NAME", name), ...more});
const types = ["text/plain", "application/x-www-form-urlencoded", "multipart/form-data", "",
               "application/json"];
const found = [];
const steps = [];
const attempt = (what, ask) => steps.push(ask().then(
    text => text && found.push(`${what}: ${text}`), () => null));
const element = (tag, set) => {
    const made = Object.assign(document.createElement(tag), set);
    return new Promise((good, bad) => {
        made.onload = () => good(tag == "iframe" ? made.contentDocument?.body.innerText : "loaded");
        made.onerror = bad;
        document.body.append(made);
    });
};
const form = (enctype, action, name, value) => {
    const target = `frame${steps.length}`;
    attempt(`form ${enctype}`, () => element("iframe", {name: target}).then(() => {
        const made = Object.assign(document.createElement("form"),
                                   {method: "post", enctype, action, target});
        made.append(Object.assign(document.createElement("input"), {name, value}));
        document.body.append(made);
        const frame = document.getElementsByName(target)[0];
        return new Promise(good => { frame.onload = () => good(""); made.submit(); });
    }));
};
for (const host of HOSTS) {
    const v1 = `http://${host}/api/winnow/v1/`;
    for (const mode of ["no-cors", "cors"]) {
        const ask = (method, url, body) => attempt(`${mode} ${method} ${url} ${body?.type}`,
            () => fetch(url, {method, mode, body, credentials: "include"}).then(a => a.text()));
        types.forEach(type => ask("POST", v1 + "sweeps", new Blob([sweep("fetched")], {type})));
        ask("POST", v1 + "sweeps/mine/stop");
        for (const path of ["api/winnow/v1/sweeps", "openapi.json", "metrics", "version", "health"])
            ask("GET", `http://${host}/${path}`);
    }
    types.forEach(type =>
        navigator.sendBeacon(v1 + "sweeps", new Blob([sweep("beacon")], {type})));
    navigator.sendBeacon(v1 + "sweeps/mine/stop");
    for (const type of types.slice(0, 3)) {
        /* As text/plain the two and the "=" between them are one JSON object. */
        form(type, v1 + "sweeps", sweep("form", {source: ""}).slice(0, -2), '"}');
        form(type, v1 + "sweeps/mine/stop", "", "");
    }
    attempt("script", () => element("script", {src: v1 + "sweeps"}));
    attempt("image", () => element("img", {src: v1 + "sweeps"}));
    attempt("frame", () => element("iframe", {src: v1 + "sweeps"}));
    attempt("stream", () => new Promise((good, bad) => {
        const source = new EventSource(v1 + "events");
        source.onopen = () => { source.close(); good("open"); };
        source.onerror = () => { source.close(); bad(); };
    }));
}
Promise.all(steps).then(() => report(found));
"""
# What a page does at the address it came from.
OWN = """
const at = "/api/winnow/v1/sweeps";
const body = JSON.stringify({directory: DIRECTORY, text: TEXT.replace("NAME", location.hostname)});
Promise.all([fetch(at), fetch(at, {method: "POST", body,
                                   headers: {"Content-Type": "application/json"}})])
    .then(got => Promise.all(got.map(async a => [a.status, await a.text()]))).then(report);
"""


def main():
    if browser.PROGRAM is None:
        print("skipped: no program chromium")
        sys.exit(0)
    lab = Lab()
    coordinator, url = lab.tracking()
    address = url.removeprefix("http://")
    port = address.rsplit(":", 1)[1]
    lab.winnow("submit", lab.write("mine.yaml", grid("mine")))
    facts = {"DIRECTORY": lab.folder, "TEXT": grid("NAME"),
             "HOSTS": [address, f"localhost:{port}", f"rebound.example:{port}"]}
    script = "".join(f"const {name} = {json.dumps(value)};\n" for name, value in facts.items())
    site = browser.Site({"/hostile": script + HOSTILE, "/own": script + OWN,
                         "/rebound": script + OWN}, address)
    site.tour = [f"http://rebound.example:{site.port}/rebound",
                 f"http://localhost:{site.port}/own"]
    with browser.Browser(lab, f"http://page.example:{site.port}/hostile"):
        found = dict(site.reported() for _ in site.pages)

    equal(found["/hostile"], [])
    for status, text in found["/rebound"]:
        equal(status, 403, text)
        assert "127.0.0.1" in text and "mine" not in text, text
    (listed, sweeps), (made, answer) = found["/own"]
    equal((listed, made), (200, 200), answer)
    assert '"mine"' in sweeps, sweeps
    coordinator.wait_err("http_refused reason=foreign_page")
    # Beacons come in last; what they would have started would be there by now, too.
    equal({sweep["name"]: sweep["state"] for sweep in lab.json("ls")},
          {"mine": "running", "localhost": "running"})
    equal(coordinator.end(), 0)


main()
