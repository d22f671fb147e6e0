// SPDX-License-Identifier: Apache-2.0
// The logged models of MLflow 3: those of an experiment, and one with its parameters and metrics.
import type { JSX } from "preact";
import { itemsOf, linkTo } from "../address";
import { getTracking, searchTracking } from "../api";
import { ALL_EXPERIMENTS } from "../experiments/experiment";
import { Failure } from "../failure";
import { ModelFiles } from "../files/list";
import { time } from "../format";
import { useLoad } from "../load";
import { ModelMetrics } from "../models/metrics";
import type { ModelMetric } from "../models/metrics";
import type { Pair } from "../run/tracked";
import { Scroll } from "../scroll";
import { Card, Empty, Facts, Loading, PageHeader, StateBadge, useListing, Value } from "../ui";

const ROWS = 50;
const MODELS_MAX = 1000;

interface LoggedModel {
  info: { model_id: string; experiment_id: string; name: string; status?: string;
    creation_timestamp_ms?: number; source_run_id?: string; tags?: Pair[]; };
  data?: { params?: Pair[]; metrics?: ModelMetric[] };
}

function Status({ model }: { model: LoggedModel }): JSX.Element {
  return <StateBadge state={(model.info.status ?? "").replace(/^LOGGED_MODEL_(UPLOAD_)?/, "")} />;
}

function sourceLink({ info: { source_run_id: run } }: LoggedModel): JSX.Element | undefined {
  return run === undefined ? undefined : <a href={linkTo(["runs", run])}>{run.slice(0, 8)}</a>;
}

function Values({ title, rows }: { title: string; rows: [string, unknown][] }): JSX.Element | null {
  const { shown, search, footer } = useListing(rows, ([name]) => name, title.toLowerCase(), ROWS);
  return rows.length === 0 ? null : (
    <Card flush title={title} actions={search}>
      <Scroll low label={title}><table class="rows"><tbody>{shown.map(([name, value], i) => (
        <tr key={i}><th scope="row" class="words">{name}</th>
          <td class="words"><Value value={value} /></td></tr>
      ))}</tbody></table></Scroll>
      {footer}
    </Card>
  );
}

/** `path` has the model's id. */
export function LoggedModelView({ path: [id = ""] }: { path: string[] }): JSX.Element {
  const { data, error } = useLoad((signal) => getTracking<{ model: LoggedModel }>(
    `logged-models/${encodeURIComponent(id)}`, [], signal), [id]);
  if (data === undefined) {
    return error === undefined ? <Loading /> : <Failure error={error} />;
  }
  const { model } = data;
  const { info, data: { params = [], metrics = [] } = {} } = model;
  const pairs = (list: Pair[]): [string, string][] => list.map(({ key, value }) => [key, value]);
  return (
    <>
      <PageHeader title={info.name} badges={<Status model={model} />} crumbs={[ALL_EXPERIMENTS,
        { label: "Logged models", href: linkTo(["experiments", info.experiment_id, "models"]) }]}>
        <Facts items={[["URI", <code key="uri">models:/{info.model_id}</code>],
          ["Source run", sourceLink(model)], ["Created", time(info.creation_timestamp_ms)]]} />
      </PageHeader>
      <div class="grid">
        <Values title="Metrics" rows={metrics.map(({ key, value, step = 0, dataset_name: on }) =>
          [key + (on === undefined ? "" : ` on ${on}`) + (step === 0 ? "" : ` at step ${step}`),
            value])} />
        <Values title="Parameters" rows={pairs(params)} />
        <Values title="Tags" rows={pairs(info.tags ?? [])} />
        <ModelFiles id={info.model_id} />
      </div>
    </>
  );
}

/** `path` has the experiments' ids, separated by commas. */
export function LoggedModels({ path: [ids = ""] }: { path: string[] }): JSX.Element {
  const { data, error } = useLoad(() =>
    searchTracking<{ models?: LoggedModel[]; next_page_token?: string }>("logged-models/search",
      { experiment_ids: itemsOf(ids), max_results: MODELS_MAX }), [ids]);
  const models = data?.models ?? [];
  const { shown, search, footer } = useListing(models, ({ info }) => info.name, "models", ROWS);
  return (
    <>
      <PageHeader title="Logged models" actions={search}
        crumbs={[ALL_EXPERIMENTS, { label: "Runs", href: linkTo(["experiments", ids]) }]} />
      {error !== undefined ? <Failure error={error} /> : data === undefined ? <Loading /> : (
        <Card flush>
          {models.length === 0 ? <Empty title="No logged models">MLflow 3 creates one for each call
            of <code>log_model()</code>.</Empty> : (
            <Scroll label="logged models"><table class="rows">
              <thead><tr><th>Model</th><th>Status</th><th>Metrics</th><th>Source run</th>
                <th>Created</th></tr></thead>
              <tbody>{shown.map((model) => (
                <tr key={model.info.model_id}>
                  <th scope="row" class="words">
                    <a href={linkTo(["experiments", ids, "models", model.info.model_id])}>
                      {model.info.name}</a></th>
                  <td><Status model={model} /></td>
                  <td><ModelMetrics model={model} /></td>
                  <td>{sourceLink(model)}</td>
                  <td>{time(model.info.creation_timestamp_ms)}</td>
                </tr>
              ))}</tbody>
            </table></Scroll>
          )}
          {footer}
          {data.next_page_token === undefined ? null
            : <p class="quiet">Only the newest {MODELS_MAX} models are listed.</p>}
        </Card>
      )}
    </>
  );
}
