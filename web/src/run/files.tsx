// SPDX-License-Identifier: Apache-2.0
// A run's artifacts, with previews of images and text.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useTracking } from "../answer";
import { useAct } from "../act";
import { fileAddress, getFile, token } from "../api";
import { bytes } from "../format";

interface File {
  path: string;
  is_dir: boolean;
  file_size?: number;
}

const PICTURE = /\.(png|jpe?g|gif|webp)$/i;
const TEXT_MAX = 200_000;

type Preview = { path: string; picture: string } | { path: string; text: string };

async function previewOf(run: string, file: File): Promise<Preview> {
  const { path } = file;
  if (PICTURE.test(path)) {
    return { path, picture: URL.createObjectURL(await getFile(run, path)) };
  }
  const text = file.file_size === 0 ? "" : await (await getFile(run, path, TEXT_MAX)).text();
  return { path, text: text.includes("\0") ? "Binary file; no preview." : text };
}

/** A click that saves the file. With a token the browser cannot ask for it by itself. */
function Save({ run, file }: { run: string; file: File }): JSX.Element {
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
  return <a href={fileAddress(run, file.path)} download={name} aria-label={`save ${name}`}
    onClick={(event) => void save(event)}>save</a>;
}

export function Files({ run, path = "" }: { run: string; path?: string }): JSX.Element | null {
  const fields: Record<string, string> = path === "" ? { run_id: run } : { run_id: run, path };
  const files = useTracking<{ files?: File[] }>("artifacts/list", fields)?.files ?? [];
  const [open, setOpen] = useState(new Set<string>());
  const [preview, setPreview] = useState<Preview>();
  const { act, said } = useAct();
  const look = (file: File): Promise<void> => act("", async () => {
    if (preview !== undefined && "picture" in preview) {
      URL.revokeObjectURL(preview.picture);
    }
    setPreview(preview?.path === file.path ? undefined : await previewOf(run, file));
    return undefined;
  });
  const toggle = (name: string): void => {
    const next = new Set(open);
    if (!next.delete(name)) {
      next.add(name);
    }
    setOpen(next);
  };
  if (files.length === 0) {
    return null;
  }
  return (
    <section>
      {path === "" ? <h2>Files</h2> : null}
      <ul class="files">
        {files.map((file) => (
          <li key={file.path}>
            <button class="open" aria-expanded={file.is_dir ? open.has(file.path)
              : preview?.path === file.path} onClick={() => {
              if (file.is_dir) {
                toggle(file.path);
              } else {
                void look(file);
              }
            }}>{file.path.split("/").pop()}{file.is_dir ? "/" : ""}</button>
            {file.is_dir ? null : <> <span class="quiet">{bytes(file.file_size)}</span>{" "}
              <Save run={run} file={file} /></>}
            {open.has(file.path) ? <Files run={run} path={file.path} /> : null}
          </li>
        ))}
      </ul>
      {preview === undefined ? null : "picture" in preview
        ? <img class="preview" src={preview.picture} alt={preview.path} />
        : <pre class="output" tabIndex={0} aria-label={preview.path}>{preview.text}</pre>}
      {said}
    </section>
  );
}
