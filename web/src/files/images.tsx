// SPDX-License-Identifier: Apache-2.0
// The images among a run's artifacts.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { choose, field } from "../address";
import { getFile, getTracking } from "../api";
import { byName } from "../format";
import { SLOW_MS } from "../live";
import { ONCE, useLoad } from "../load";
import { Card, Loading, useListing } from "../ui";
import { imageAt, seriesOf, stepsOf } from "./series";
import type { Series } from "./series";

export interface Artifact {
  path: string;
  is_dir: boolean;
  file_size?: number;
  /** A report has only its name. */
  is_omitted?: boolean;
}

export const IMAGE = /\.(png|jpe?g|gif|webp|svg)$/i;
/** MLflow's `log_image` stores this smaller copy next to the image. */
const THUMBNAIL = /compressed\.webp$/;
/** Each directory takes a request. Images in the others open from the list of files. */
const DIRECTORIES_MAX = 16;
/** Larger ones load only on a click in the list of files. */
const BYTES_MAX = 10_000_000;
const SHOWN = 8;

export async function listArtifacts(run: string, path: string,
                                    signal: AbortSignal): Promise<Artifact[]> {
  const fields: [string, string][] = path === "" ? [] : [["path", path]];
  const { files = [] } = await getTracking<{ files?: Artifact[] }>("artifacts/list",
    [["run_id", run], ...fields], signal);
  return files.sort((a, b) => byName(a.path, b.path));
}

/** The paths of the images in `top` and below, breadth first. */
export async function findImages(run: string, top: Artifact[],
                                 signal: AbortSignal): Promise<string[]> {
  let files = top;
  let level = top;
  for (let left = DIRECTORIES_MAX; level.length > 0;) {
    const directories = level.filter((file) => file.is_dir).slice(0, left);
    left -= directories.length;
    level = (await Promise.all(directories.map(({ path }) => listArtifacts(run, path, signal))))
      .flat();
    files = files.concat(level);
  }
  return files.filter((file) => !file.is_dir && file.is_omitted !== true &&
    IMAGE.test(file.path) && !THUMBNAIL.test(file.path) && (file.file_size ?? 0) <= BYTES_MAX)
    .map(({ path }) => path);
}

/** A data URL has no origin, so an SVG's scripts cannot reach the API even in a tab of its own. */
async function dataUrlOf(run: string, path: string): Promise<string> {
  const type = /\.svg$/i.test(path) ? "image/svg+xml" : "image/png"; // browsers detect the others
  const file = new Blob([await getFile(run, path)], { type });
  return await new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => {
      resolve(reader.result as string);
    };
    reader.onerror = () => {
      reject(new Error(`cannot read ${path}`));
    };
    reader.readAsDataURL(file);
  });
}

export function ArtifactImage({ run, path }: { run: string; path: string }): JSX.Element {
  const { data, error } = useLoad(() => dataUrlOf(run, path), [run, path], ONCE);
  return error !== undefined ? <span class="failure">{error.message}</span>
    : data === undefined ? <Loading /> : <img class="preview" src={data} alt={path} />;
}

/** The step that the URL has for a series, or else its last, and the slider that chooses it. */
export function stepSlider(series: Series): [number | undefined, JSX.Element | null] {
  const { name } = series;
  const steps = stepsOf(series);
  const step = steps.find((one) => String(one) === field("step." + name)) ?? steps.at(-1);
  return [step, step === undefined ? null : (
    <label class="step"><input type="range" min={0} max={steps.length - 1}
      value={steps.indexOf(step)} aria-label={`step of ${name}`} aria-valuetext={String(step)}
      onInput={(event) => {
        choose({ ["step." + name]: String(steps[event.currentTarget.valueAsNumber]) });
      }} /> {name.includes("#") ? "#" : "step "}{step}</label>
  )];
}

function Figure({ run, series }: { run: string; series: Series }): JSX.Element {
  const [enlarged, setEnlarged] = useState(false);
  const [step, slider] = stepSlider(series);
  return (
    <figure class={enlarged ? "enlarged" : ""}>
      <button aria-expanded={enlarged} aria-label={`enlarge ${series.name}`} onClick={() => {
        setEnlarged(!enlarged);
      }}><ArtifactImage run={run} path={imageAt(series, run, step)?.path ?? ""} /></button>
      <figcaption>{series.name}{slider}</figcaption>
    </figure>
  );
}

export function Images({ run, files }: { run: string; files: Artifact[] }): JSX.Element | null {
  const { data: all = [] } = useLoad(async (signal) =>
    seriesOf([{ run, paths: await findImages(run, files, signal) }]), [run, files],
  { pause: SLOW_MS });
  const { shown, search, footer } = useListing(all, ({ name }) => name, "images", SHOWN);
  return all.length === 0 ? null : (
    <Card title="Images" note={all.flatMap(({ images }) => images).length} actions={search}>
      <div class="gallery">
        {shown.map((series) => <Figure key={series.name} {...{ run, series }} />)}</div>
      {footer}
    </Card>
  );
}
