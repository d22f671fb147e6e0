// SPDX-License-Identifier: Apache-2.0
// The page frame: navigation, routing and the token prompt.
import { render } from "preact";
import type { JSX } from "preact";
import { address } from "./address";
import { setToken, token, tokenWanted } from "./api";
import { Navigation } from "./ui";
import { Agents } from "./views/agents";
import { CompareView } from "./views/compare";
import { Models } from "./views/models";
import { RunView } from "./views/run";
import { SweepView } from "./views/sweep";
import { Sweeps } from "./views/sweeps";

type View = (props: { path: string[] }) => JSX.Element;

/** The view of a path, with what of the path is left for it. */
function viewOf([first, ...rest]: string[]): [View, string[]] {
  const report = window.winnowReport;
  if (report !== undefined && rest.length === 0) { // it begins with its only sweep
    return [SweepView, [report.sweep]];
  }
  switch (first) {
    case "sweeps":
      return rest.length === 0 ? [Sweeps, []] : rest.length === 1 ? [SweepView, rest]
        : [RunView, rest];
    case "runs":
      return [RunView, rest.slice(0, 1)];
    case "compare":
      return [CompareView, rest];
    case "agents":
      return [Agents, []];
    case "models":
      return [Models, rest];
    case "experiments": // #/experiments/0/runs/ID, as MLflow's clients print it
      return rest[1] === "runs" ? [RunView, rest.slice(2, 3)] : [Sweeps, []];
    default:
      return [Sweeps, []];
  }
}

function Token(): JSX.Element {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const field = (event.target as HTMLFormElement).elements.namedItem("token");
    setToken((field as HTMLInputElement).value.trim());
  };
  return (
    <form class="token" onSubmit={submit}>
      {token.value === "" ? null : <p class="failure" role="alert">Invalid token.</p>}
      <label>Coordinator token <input name="token" type="password" required autofocus
        autocomplete="current-password" /></label> <button>Open</button>
      <p class="quiet">The token is in the file given to --http-token-file.</p>
    </form>
  );
}

function Page(): JSX.Element {
  const [View, path] = viewOf(address.value.path);
  return (
    <>
      <Navigation />
      <main>{tokenWanted.value ? <Token /> : <View key={path.join("/")} path={path} />}</main>
    </>
  );
}

const root = document.getElementById("app");
if (root !== null) {
  render(<Page />, root);
}
