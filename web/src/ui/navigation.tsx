// SPDX-License-Identifier: Apache-2.0
// The bar at the top of every view.
import type { JSX } from "preact";
import { address, linkTo } from "../address";
import { setToken, token, tokenWanted } from "../api";
import { me, whyUnavailable } from "../session";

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

/** Shows nothing to the only user of a home. */
function Account(): JSX.Element | null {
  const user = me.value;
  const shared = user !== undefined && (user.has_users || user.read_only);
  return !shared && token.value === "" ? null : (
    <div class="account" role="group" aria-label="account">
      {shared ? <>
        <strong title={user.groups.map((name) => "@" + name).join(", ")}>{user.name}</strong>
        {user.read_only ? <span class="badge">read-only</span>
          : user.admin ? <span class="badge">admin</span> : null}
      </> : null}
      {token.value === "" ? <button onClick={() => {
        tokenWanted.value = true;
      }}>Log in</button> : <button onClick={() => {
        setToken("");
      }}>Log out</button>}
    </div>
  );
}

export function Navigation(): JSX.Element {
  const current = currentSection();
  const readOnly = whyUnavailable("track");
  return (
    <nav class="navigation" aria-label="main">
      <a class="brand" href={linkTo([])}><Mark /><span>winnow</span></a>
      {window.winnowReport !== undefined ? null : SECTIONS.map((name) => (
        <a key={name} href={linkTo([name.toLowerCase()])}
          aria-current={current === name.toLowerCase() ? "page" : undefined}>{name}</a>
      ))}
      {readOnly === undefined ? null : <span class="badge" title={readOnly}>read-only</span>}
      {tokenWanted.value ? null : <Account />}
    </nav>
  );
}
