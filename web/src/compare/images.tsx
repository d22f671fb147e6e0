// SPDX-License-Identifier: Apache-2.0
// The images of runs side by side: artifacts by path, and those of `mlflow.log_image` by key and
// step.
import type { JSX } from "preact";
import { choose, field, linkTo } from "../address";
import { contains } from "../experiments/search";
import { Failure } from "../failure";
import { useLoad } from "../load";
import { ArtifactImage, findImages, listArtifacts } from "../run/images";
import { Card, seriesColor, Swatch, useListing } from "../ui";
import type { ComparedRun } from "./runs";

const SERIES_SHOWN = 4;
/** images/KEY%step%3%timestamp%1700000000000%UUID.png; newer clients write + for %. */
const LOGGED = /^images\/(.+)[%+]step[%+](-?\d+)[%+]timestamp[%+](\d+)[%+]/s;

interface Image {
  run: string;
  path: string;
  /** undefined for an ordinary artifact. */
  step: number | undefined;
  timestamp: number;
}

interface Series {
  /** A path or a key. */
  name: string;
  images: Image[];
}

async function loadSeries(runs: string[], signal: AbortSignal): Promise<Series[]> {
  const series = new Map<string, Series>();
  const found = await Promise.all(runs.map(async (run) =>
    ({ run, paths: await findImages(run, await listArtifacts(run, "", signal), signal) })));
  for (const { run, paths } of found) {
    for (const path of paths) {
      const [, key, step, timestamp] = LOGGED.exec(path) ?? [];
      // The clients replace the slashes of a key, with # or, in newer versions, with ~.
      const name = key?.replace(/[#~]/g, "/") ?? path;
      const id = `${key === undefined ? "path" : "key"} ${name}`;
      const { images } = series.get(id) ?? { images: [] as Image[] };
      images.push({ run, path, step: step === undefined ? undefined : Number(step),
        timestamp: Number(timestamp ?? 0) });
      series.set(id, { name, images });
    }
  }
  const owners = ({ images }: Series): number => new Set(images.map(({ run }) => run)).size;
  return [...series.values()].sort((a, b) => owners(b) - owners(a));
}

function SideBySide({ series, runs }: { series: Series; runs: ComparedRun[] }): JSX.Element {
  const { name, images } = series;
  const steps = [...new Set(images.map(({ step }) => step))].filter((step) => step !== undefined)
    .sort((a, b) => a - b);
  const step = steps.find((one) => String(one) === field("step." + name)) ?? steps.at(-1);
  const latest = images.filter((image) => image.step === step)
    .sort((a, b) => b.timestamp - a.timestamp);
  return (
    <section class="image-series" aria-label={name}>
      <div class="toolbar">
        <h3>{name}</h3>
        {step === undefined ? null : (
          <label><input type="range" min={0} max={steps.length - 1} value={steps.indexOf(step)}
            aria-label={`step of ${name}`} aria-valuetext={String(step)} onInput={(event) => {
              choose({ ["step." + name]: String(steps[event.currentTarget.valueAsNumber]) });
            }} /> step {step}</label>
        )}
      </div>
      <div class="images">{runs.map(({ run_id: run, label, reference }, i) => {
        const path = latest.find((image) => image.run === run)?.path;
        return (
          <figure key={reference}>
            <figcaption><Swatch color={seriesColor(i)} />{label}</figcaption>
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

export function ComparedImages({ runs, search }: { runs: ComparedRun[]; search: string }):
JSX.Element | null {
  const ids = runs.map((run) => run.run_id);
  const { data = [], error } = useLoad((signal) => loadSeries(ids, signal), [ids.join()]);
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
