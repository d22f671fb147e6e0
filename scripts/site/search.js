// SPDX-License-Identifier: Apache-2.0
// Searches `sections`, which build_site.py puts before this code. MkDocs' own search fetches its
// index, which browsers forbid for pages that are opened from the disk.
const input = document.getElementById("mkdocs-search-query");
const results = document.getElementById("mkdocs-search-results");

const index = lunr(function () {
  this.field("title", { boost: 4 });
  this.field("text");
  sections.forEach((section, id) => this.add({ ...section, id }));
});

function element(name, properties, ...children) {
  const node = Object.assign(document.createElement(name), properties);
  node.append(...children);
  return node;
}

// lunr ranks one word in a title above all of them in the text. The questions are in users' words.
function weight({ ref, score, matchData }) {
  const isQuestion = sections[ref].location.includes("how-do-i");
  return score * Object.keys(matchData.metadata).length * (isQuestion ? 2 : 1);
}

function search() {
  // In lunr's syntax, `--slots` and `goal: max` would be errors.
  const words = input.value.replace(/[^\p{L}\p{N}_.]+/gu, " ").trim();
  const found = words
    ? index.search(words).sort((a, b) => weight(b) - weight(a)).slice(0, 30) : [];
  results.replaceChildren(...found.map(({ ref }) => {
    const { location, title, text } = sections[ref];
    return element("article", {},
      element("h3", {}, element("a", { href: location }, title)),
      element("p", {}, `${location.split(".html")[0]}: ${text.slice(0, 240)}`));
  }));
  if (words && found.length === 0) results.append("No results found");
}

input.value = new URLSearchParams(location.search).get("q") ?? "";
input.addEventListener("input", search);
search();
