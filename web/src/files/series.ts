// SPDX-License-Identifier: Apache-2.0
// Recognizes the images that form a series: those of `mlflow.log_image`, and numbered files.
import { byName } from "../format";

/** images/KEY%step%3%timestamp%1700000000000%UUID.png; newer clients write + for %. */
const LOGGED = /^images\/(.+)[%+]step[%+](-?\d+)[%+]timestamp[%+](\d+)[%+]/s;
/** The number that counts time, or else the last one. */
const NUMBERED = [/^(.*(?:epoch|step|iter(?:ation)?)[-_= ]?)(\d+)(.*)$/is, /^(.*?)(\d+)(\D*)$/s];

export interface Image {
  run: string;
  path: string;
  /** undefined for a single image. */
  step: number | undefined;
  timestamp: number;
}

export interface Series {
  /** A key, a path, or a path with # for its number. */
  name: string;
  images: Image[];
}

function identify(run: string, path: string): [string, Image] {
  const [, key, step, timestamp] = LOGGED.exec(path) ?? [];
  if (key !== undefined) {
    // The clients replace the slashes of a key, with # or, in newer versions, with ~.
    return [key.replace(/[#~]/g, "/"),
      { run, path, step: Number(step), timestamp: Number(timestamp) }];
  }
  const [, before, number, after = ""] =
    NUMBERED.map((form) => form.exec(path)).find((match) => match !== null) ?? [];
  return [before === undefined ? path : `${before}#${after}`,
    { run, path, step: number === undefined ? undefined : Number(number), timestamp: 0 }];
}

export function stepsOf({ images }: Series): number[] {
  return [...new Set(images.flatMap(({ step }) => step ?? []))].sort((a, b) => a - b);
}

/** One file is no series, even if its name has a number. */
function simplified(series: Series): Series {
  const [first] = series.images;
  return first === undefined || LOGGED.test(first.path) ||
    series.images.some(({ path }) => path !== first.path) ? series
    : { name: first.path, images: series.images.map((image) => ({ ...image, step: undefined })) };
}

/** Those that most runs have come first. */
export function seriesOf(found: { run: string; paths: string[] }[]): Series[] {
  const all = new Map<string, Series>();
  for (const [name, image] of found.flatMap(({ run, paths }) =>
    paths.map((path) => identify(run, path)))) {
    const series = all.get(name) ?? { name, images: [] };
    series.images.push(image);
    all.set(name, series);
  }
  const owners = ({ images }: Series): number => new Set(images.map(({ run }) => run)).size;
  return [...all.values()].map(simplified)
    .sort((a, b) => owners(b) - owners(a) || byName(a.name, b.name));
}

/** The newest, if a step was logged twice. */
export function imageAt({ images }: Series, run: string, step: number | undefined):
Image | undefined {
  return images.filter((image) => image.run === run && image.step === step)
    .sort((a, b) => b.timestamp - a.timestamp)[0];
}
