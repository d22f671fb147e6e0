// SPDX-License-Identifier: Apache-2.0
// A run's artifacts, as a tree in which each file opens.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { address } from "../address";
import { fileAddress, getFile, token } from "../api";
import { tar } from "../archive";
import { Failure } from "../failure";
import { bytes } from "../format";
import { useLoad } from "../load";
import { download, Save as SaveAs } from "../save";
import type { RunDetails } from "../types";
import { Card, Empty, Loading, useListing } from "../ui";
import { listArtifacts } from "./images";
import type { Artifact } from "./images";
import { Preview } from "./preview";

const ROWS = 100;

interface FileProps {
  run: string;
  file: Artifact;
}

/** A click that saves the file. With a token the browser cannot ask for it by itself. */
function Save({ run, file }: FileProps): JSX.Element | null {
  const name = file.path.split("/").pop() ?? "file";
  const save = async (event: MouseEvent): Promise<void> => {
    const link = event.currentTarget as HTMLAnchorElement;
    if (token.value === "" || link.href.startsWith("blob:")) {
      return;
    }
    event.preventDefault();
    link.href = URL.createObjectURL(await getFile(run, file.path));
    link.click();
    URL.revokeObjectURL(link.href);
    link.href = fileAddress(run, file.path);
  };
  return window.winnowReport !== undefined ? null
    : <a href={fileAddress(run, file.path)} download={name} aria-label={`save ${name}`}
        onClick={(event) => void save(event)}>Save</a>;
}

/** One file at a time, because a directory may have thousands. `signal` is never aborted, so the
 * download continues in another view. */
async function readDirectory(run: string, directory: string, signal: AbortSignal):
Promise<{ path: string; content: Blob }[]> {
  let files: { path: string; content: Blob }[] = [];
  for (const { path, is_dir: isDirectory } of await listArtifacts(run, directory, signal)) {
    files = files.concat(isDirectory ? await readDirectory(run, path, signal)
      : { path, content: await getFile(run, path) });
  }
  return files;
}

/** `path` is "" for all files of the run. */
function SaveDirectory({ run, path }: { run: string; path: string }): JSX.Element | null {
  const save = async (): Promise<void> => {
    const files = await readDirectory(run, path, new AbortController().signal);
    download(`${path === "" ? run.slice(0, 8) : path}.tar`, tar(files));
  };
  return window.winnowReport !== undefined ? null : <SaveAs choices={[["TAR", save]]} />;
}

function Directory({ run, file }: FileProps): JSX.Element {
  const { data, error } = useLoad((signal) => listArtifacts(run, file.path, signal), [file.path]);
  return data !== undefined ? <List run={run} files={data} />
    : error === undefined ? <Loading /> : <Failure error={error} />;
}

function Entry({ run, file }: FileProps): JSX.Element {
  const linked = (address.value.fields.get("file") ?? "") + "/";
  const [open, setOpen] = useState(linked.startsWith(file.path + "/"));
  return (
    <li>
      <div class="file">
        <button class="plain" aria-expanded={open} onClick={() => {
          setOpen(!open);
        }}>{file.path.split("/").pop()}{file.is_dir ? "/" : ""}</button>
        {file.is_dir ? <SaveDirectory run={run} path={file.path} /> : <>
          <span class="quiet number">{bytes(file.file_size)}</span><Save {...{ run, file }} /></>}
      </div>
      {!open ? null : file.is_dir ? <Directory {...{ run, file }} />
        : <Preview {...{ run, file }} />}
    </li>
  );
}

interface Props {
  run: string;
  files: Artifact[];
}

function List({ run, files }: Props): JSX.Element {
  const { shown, search, footer } = useListing(files, ({ path }) => path, "files", ROWS);
  return (
    <div class="files">
      {search}
      <ul>{shown.map((file) => <Entry key={file.path} run={run} file={file} />)}</ul>
      {footer}
    </div>
  );
}

export function Files({ run, files, title = "Files" }: Props & { title?: string }): JSX.Element {
  return <Card title={title} actions={<SaveDirectory run={run} path="" />}>
    <List run={run} files={files} /></Card>;
}

/** A logged model holds its files as a run does. */
export function ModelFiles({ id }: { id: string }): JSX.Element | null {
  const { data = [] } = useLoad((signal) => listArtifacts(id, "", signal), [id]);
  return data.length === 0 ? null
    : <Files run={id} files={data} title={`Files of the model ${id.slice(0, 10)}`} />;
}

/** `uri` is where clients store the run's files. */
export function NoFiles({ run, uri = "" }: { run: RunDetails; uri: string | undefined }):
JSX.Element {
  const wrote = ["dropped", "trimmed", "written", "discarded"]
    .some((name) => (run.tags?.[`winnow.files.${name}`] ?? "0") !== "0");
  return (
    <Card>{uri !== "" && !uri.startsWith("mlflow-artifacts:")
      ? <Empty title="This run stores its files elsewhere"><code>{uri}</code></Empty>
      : run.attempts_list === undefined ? <Empty title="This run has no files" />
      : <Empty title={wrote ? "This trial's files were not kept" : "No files are stored"}>
          The key <code>artifacts</code> of the sweep file selects the files that are kept, and
          for which trials.</Empty>}</Card>
  );
}
