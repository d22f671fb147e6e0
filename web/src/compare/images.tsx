// SPDX-License-Identifier: Apache-2.0
// The images of runs side by side, with one slider for each series.
import type { JSX } from "preact";
import { linkTo } from "../address";
import { lineColor } from "../charts/colors";
import { lineId } from "../charts/runs";
import { contains } from "../experiments/search";
import { Failure } from "../failure";
import { ArtifactImage, findImages, listArtifacts, stepSlider } from "../files/images";
import { imageAt, seriesOf } from "../files/series";
import type { Series } from "../files/series";
import { SLOW_MS } from "../live";
import { useLoad } from "../load";
import { Card, Swatch, useListing } from "../ui";
import type { ComparedRun } from "./runs";

const SERIES_SHOWN = 4;

async function loadSeries(runs: string[], signal: AbortSignal): Promise<Series[]> {
  return seriesOf(await Promise.all(runs.map(async (run) =>
    ({ run, paths: await findImages(run, await listArtifacts(run, "", signal), signal) }))));
}

function SideBySide({ series, runs }: { series: Series; runs: ComparedRun[] }): JSX.Element {
  const [step, slider] = stepSlider(series);
  return (
    <section class="image-series" aria-label={series.name}>
      <div class="toolbar"><h3>{series.name}</h3>{slider}</div>
      <div class="images">{runs.map(({ run_id: run, label, reference }) => {
        const path = imageAt(series, run, step)?.path;
        return (
          <figure key={reference}>
            <figcaption><Swatch color={lineColor(lineId(run))} />{label}</figcaption>
            {path === undefined
              ? <p class="quiet">No image{step === undefined ? "" : " at this step"}</p>
              : <a href={linkTo(["runs", run], { at: "files", file: path })}>
                  <ArtifactImage run={run} path={path} /></a>}
          </figure>
        );
      })}</div>
    </section>
  );
}

export function ComparedImages({ runs, search }:
{ runs: ComparedRun[]; search: string }): JSX.Element | null {
  const ids = runs.map((run) => run.run_id);
  const { data = [], error } = useLoad((signal) => loadSeries(ids, signal), [ids.join()],
    { pause: SLOW_MS });
  const found = data.filter(({ name }) => contains(name, search));
  const { shown, footer } = useListing(found, ({ name }) => name, "images", SERIES_SHOWN);
  return found.length === 0 && error === undefined ? null : (
    <Card title="Images">
      {error === undefined ? null : <Failure error={error} />}
      {shown.map((series) => <SideBySide key={series.name} {...{ series, runs }} />)}
      {footer}
    </Card>
  );
}
