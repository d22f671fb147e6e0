// SPDX-License-Identifier: Apache-2.0
// The images among a run's artifacts.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { getFile, getTracking } from "../api";
import { useLoad } from "../load";
import { Card, Loading, useListing } from "../ui";

export interface Artifact {
  path: string;
  is_dir: boolean;
  file_size?: number;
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
  return (await getTracking<{ files?: Artifact[] }>("artifacts/list",
    [["run_id", run], ...fields], signal)).files ?? [];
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
  return files.filter(({ path, is_dir: isDirectory, file_size: size = 0 }) => !isDirectory &&
    IMAGE.test(path) && !THUMBNAIL.test(path) && size <= BYTES_MAX).map(({ path }) => path);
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
  const { data, error } = useLoad(() => dataUrlOf(run, path), [run, path]);
  return error !== undefined ? <span class="failure">{error.message}</span>
    : data === undefined ? <Loading /> : <img class="preview" src={data} alt={path} />;
}

export function Images({ run, files }: { run: string; files: Artifact[] }): JSX.Element | null {
  const { data: paths = [] } = useLoad((signal) => findImages(run, files, signal), [run, files]);
  const { shown, search, footer } = useListing(paths, (path) => path, "images", SHOWN);
  const [enlarged, setEnlarged] = useState<string>();
  return paths.length === 0 ? null : (
    <Card title="Images" note={paths.length} actions={search}>
      <div class="gallery">{shown.map((path) => (
        <figure key={path} class={path === enlarged ? "enlarged" : ""}>
          <button aria-expanded={path === enlarged} aria-label={`enlarge ${path}`} onClick={() => {
            setEnlarged(path === enlarged ? undefined : path);
          }}><ArtifactImage run={run} path={path} /></button>
          <figcaption>{path}</figcaption>
        </figure>
      ))}</div>
      {footer}
    </Card>
  );
}
