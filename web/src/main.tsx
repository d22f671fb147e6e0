// SPDX-License-Identifier: Apache-2.0
// The page frame: navigation, routing and the token prompt.
import { render } from "preact";
import type { JSX } from "preact";
import { useEffect, useErrorBoundary } from "preact/hooks";
import { address } from "./address";
import { setToken, token, tokenWanted } from "./api";
import { isConnecting } from "./connection";
import { DataView } from "./lineage/trees";
import { watchChanges } from "./live";
import { watchScrolling } from "./scroll_history";
import { me, watchIdentity } from "./session";
import { Loading, Navigation } from "./ui";
import { ConnectionNotice } from "./ui/connection_notice";
import { Agents } from "./views/agents";
import { ExperimentCharts } from "./views/charts";
import { CompareView } from "./views/compare";
import { Experiments } from "./views/experiments";
import { LoggedModels, LoggedModelView } from "./views/logged_models";
import { Models } from "./views/models";
import { NotFound, UnknownAddress, Unsupported } from "./views/not_found";
import { RunView } from "./views/run";
import { RunsView } from "./views/runs";
import { SweepView } from "./views/sweep";
import { Sweeps } from "./views/sweeps";

type View = (props: { path: string[] }) => JSX.Element;
/** A view, with the part of the path that it reads. */
type Route = [View, string[]];

/** Pages of MLflow's UI for its LLM features. */
const LLM_PAGES = ["traces", "prompts", "chat-sessions", "datasets", "judges", "scorers",
  "gateway"];

function experimentRoute([ids, page, model]: string[]): Route {
  if (ids === undefined || page === undefined) {
    return ids === undefined ? [Experiments, []] : [RunsView, [ids]];
  }
  if (page === "models") {
    return model === undefined ? [LoggedModels, [ids]] : [LoggedModelView, [model]];
  }
  if (page === "charts") {
    return [ExperimentCharts, [ids]];
  }
  return LLM_PAGES.includes(page) ? [Unsupported, [ids, page]] : [UnknownAddress, []];
}

function routeOf([first = "sweeps", ...rest]: string[]): Route {
  const report = window.winnowReport;
  if (report !== undefined && rest.length === 0 && first !== "compare") { // its only sweep
    return [SweepView, [report.sweep]];
  }
  switch (first) {
    case "sweeps":
      return rest.length === 0 ? [Sweeps, []] : rest.length === 1 ? [SweepView, rest]
        : rest.length === 2 ? [RunView, rest] : [UnknownAddress, []];
    case "runs":
      return rest.length === 0 ? [Experiments, []] : [RunView, rest];
    case "compare":
      return [CompareView, rest];
    case "data":
      return rest.length === 0 ? [UnknownAddress, []] : [DataView, rest];
    case "agents":
      return [Agents, []];
    case "models":
      return [Models, rest];
    case "experiments":
      return experimentRoute(rest);
    default:
      return LLM_PAGES.includes(first) ? [Unsupported, ["", first]] : [UnknownAddress, []];
  }
}

/** Shows an error in a view instead of a blank page, until the address changes. */
function Guarded({ route: [View, path] }: { route: Route }): JSX.Element {
  const [error, reset] = useErrorBoundary((cause) => {
    console.error(cause);
  }) as [Error | undefined, () => void];
  useEffect(reset, [address.value]);
  return error === undefined ? <View key={path.join("/")} path={path} />
    : <NotFound title="This view cannot be shown">{error.message}</NotFound>;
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
      {me.value === undefined || token.value !== "" ? null : <> <button type="button"
        onClick={() => (tokenWanted.value = false)}>Cancel</button></>}
      <p class="quiet">Enter a token from <code>winnow users add</code> or{" "}
        <code>winnow tokens create</code>, or the one in --http-token-file.</p>
    </form>
  );
}

function Page(): JSX.Element {
  return (
    <>
      <Navigation />
      <ConnectionNotice />
      <main>{tokenWanted.value ? <Token />
        : isConnecting.value ? <Loading /> // or a change could go unnoticed
        // The key discards what the previous user has loaded.
        : <Guarded key={token.value} route={routeOf(address.value.path)} />}</main>
    </>
  );
}

const root = document.getElementById("app");
if (root !== null) {
  if (window.winnowReport === undefined) {
    watchChanges();
    watchIdentity();
  }
  watchScrolling();
  render(<Page />, root);
}
