// SPDX-License-Identifier: Apache-2.0
// The bar at the top of every view.
import type { JSX } from "preact";
import { address, linkTo } from "../address";
import { setToken, token, tokenWanted } from "../api";

const SECTIONS = ["Sweeps", "Experiments", "Models", "Agents"];

function currentSection(): string {
  const [first = "sweeps"] = address.value.path;
  return first === "runs" ? "experiments" : first;
}

/** Three rows of trials, narrowed down to one. The favicon in page.html is the same drawing. */
function Mark(): JSX.Element {
  return (
    <svg viewBox="0 0 20 20" aria-hidden="true">
      <rect width="20" height="20" rx="5" fill="#2457d6" />
      <path d="M5 6h10M7.2 10h5.6" stroke="#fff" stroke-width="2" stroke-linecap="round" />
      <circle cx="10" cy="14.3" r="1.7" fill="#ffc266" />
    </svg>
  );
}

export function Navigation(): JSX.Element {
  const current = currentSection();
  return (
    <nav class="navigation" aria-label="main">
      <a class="brand" href={linkTo([])}><Mark /><span>winnow</span></a>
      {window.winnowReport !== undefined ? null : SECTIONS.map((name) => (
        <a key={name} href={linkTo([name.toLowerCase()])}
          aria-current={current === name.toLowerCase() ? "page" : undefined}>{name}</a>
      ))}
      {token.value === "" || tokenWanted.value ? null : <button onClick={() => {
        setToken("");
      }}>Log out</button>}
    </nav>
  );
}
