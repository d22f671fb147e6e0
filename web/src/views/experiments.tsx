// SPDX-License-Identifier: Apache-2.0
// The list of experiments, most recently used first.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useAct } from "../act";
import { choose, field, linkTo } from "../address";
import { useAnswer } from "../answer";
import { change } from "../api";
import { Segments } from "../experiments/controls";
import { analysisLink, byLastUse } from "../experiments/experiment";
import { contains, Search } from "../experiments/search";
import type { Experiment } from "../experiments/types";
import { Failure } from "../failure";
import { time } from "../format";
import { Scroll } from "../scroll";
import { availability, may } from "../session";
import { inChosenOrder, Size, SizeHead, SIZES_PACE } from "../sweep/sizes";
import type { Sizes } from "../sweep/sizes";
import { Card, Empty, Loading, PageHeader, useListing } from "../ui";

const ROWS = 200;

interface RowsProps {
  experiments: Experiment[];
  chosen: string[];
  onChoose: (id: string) => void;
  onRestore: (id: string) => void;
}

function Rows({ experiments, chosen, onChoose, onRestore }: RowsProps): JSX.Element {
  const { data: sizes = {} } = useAnswer<Record<string, Sizes>>("sizes", {}, SIZES_PACE);
  return (
    <Scroll label="experiments"><table class="rows experiment-list">
      <thead><tr><th>Experiment</th><th class="number">Id</th><th class="number">Runs</th>
        <SizeHead sizes={experiments.map(({ id }) => sizes[id])} />
        <th>Last run</th><th>Action</th></tr></thead>
      <tbody>{inChosenOrder(experiments, sizes).map((experiment) => {
        const { id, name, runs } = experiment;
        return (
          <tr key={id}>
            <th scope="row" class="words">
              <input type="checkbox" aria-label={`Select ${name}`} checked={chosen.includes(id)}
                onChange={() => {
                  onChoose(id);
                }} />
              <a href={linkTo(["experiments", id])}>{name}</a></th>
            <td class="number quiet">{id}</td>
            <td class="number">{runs.toLocaleString("en-US")}</td>
            <td class="number"><Size of={sizes[id]} /></td>
            <td>{time(experiment.last_time)}</td>
            <td>{experiment.lifecycle_stage === "deleted"
              ? may("delete", "experiment", name) && <button
                {...availability("track")} onClick={() => {
                onRestore(id);
              }}>Restore</button>
              : runs === 0 ? null : <a href={analysisLink(experiment)}>Analyze</a>}</td>
          </tr>
        );
      })}</tbody>
    </table></Scroll>
  );
}

export function Experiments(): JSX.Element {
  const [version, setVersion] = useState(0);
  const [chosen, setChosen] = useState<string[]>([]);
  const { act, said } = useAct();
  const { data, error } = useAnswer<Experiment[]>("experiments", { view: "all" }, {}, version);
  const view = field("view") === "deleted" ? "deleted" : "active";
  const search = field("search");
  const matches = byLastUse(data ?? []).filter(({ id, name, lifecycle_stage: stage }) =>
    stage === view && (contains(name, search) || id === search.trim()));
  const { shown, footer } = useListing(matches, ({ name }) => name, "experiments", ROWS);
  const onChoose = (id: string): void => {
    setChosen(chosen.includes(id) ? chosen.filter((other) => other !== id) : [...chosen, id]);
  };
  const onRestore = (id: string): void => void act("", async () => {
    await change("experiments/restore", { experiment_id: id });
    setVersion(version + 1);
    return "Restored the experiment and its runs.";
  });
  return (
    <>
      <PageHeader title="Experiments" />
      {error === undefined ? null : <Failure error={error} />}
      <Card flush>
        <div class="toolbar">
          <Search label="Search experiments" value={search} onInput={(text) => {
            choose({ search: text });
          }} />
          <Segments label="lifecycle" name="view" value={view}
            choices={[["active", "Active"], ["deleted", "Deleted"]]} />
          <div class="actions">
            <button class={chosen.length === 0 ? "" : "primary"} disabled={chosen.length === 0}
              onClick={() => (location.hash = linkTo(["experiments", chosen.join(",")]))}>
              Open {chosen.length === 0 ? "" : chosen.length} selected</button>
          </div>
        </div>
        {said}
        {data === undefined ? <Loading /> : matches.length > 0
          ? <Rows experiments={shown} {...{ chosen, onChoose, onRestore }} />
          : <Empty title={search === "" ? `No ${view} experiments`
            : `No ${view} experiment matches “${search}”`} />}
        {footer}
      </Card>
    </>
  );
}
