// SPDX-License-Identifier: Apache-2.0
// The view for addresses that lead nowhere.
import type { ComponentChildren, JSX } from "preact";
import { linkTo } from "../address";
import { Card, PageHeader } from "../ui";

export function NotFound({ title, children }: { title: string; children: ComponentChildren }):
JSX.Element {
  return (
    <>
      <PageHeader title={title} />
      <Card>
        <div class="empty">
          <div>{children}</div>
          <div>Go to the <a href={linkTo([])}>start page</a>
            {window.winnowReport !== undefined ? null
              : <> or the <a href={linkTo(["experiments"])}>list of experiments</a></>}.</div>
        </div>
      </Card>
    </>
  );
}

export function UnknownAddress(): JSX.Element {
  return (
    <NotFound title="Page not found">There is no view at <code>{location.hash}</code>.</NotFound>
  );
}

/** A page of MLflow's UI for data that winnow does not store. `path` starts with the experiment's
 * id, or "", and the page's name. */
export function Unsupported({ path: [experiment = "", page = ""] }: { path: string[] }):
JSX.Element {
  return (
    <NotFound title="Not supported">
      This link leads to the page <code>{page}</code> of MLflow's UI. winnow does not store traces,
      prompts or the other data of MLflow's LLM features.
      {experiment === "" ? null : <> You can browse
        the <a href={linkTo(["experiments", experiment])}>runs of this experiment</a>.</>}
    </NotFound>
  );
}
