// SPDX-License-Identifier: Apache-2.0
// Shows a file as what it is: an image, a table, a web page or text.
import Papa from "papaparse";
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { getFile } from "../api";
import { Failure } from "../failure";
import { bytes, count, exact } from "../format";
import { ONCE, useLoad } from "../load";
import { Scroll } from "../scroll";
import { Loading, Prose, useListing } from "../ui";
import { ArtifactImage, IMAGE } from "./images";
import type { Artifact } from "./images";

const TEXT_MAX = 200_000;
/** Of a table or a page. Plotly embeds 5 MB of its own code. */
const DOCUMENT_MAX = 30_000_000;
const ROWS = 100;
const COLUMNS_MAX = 200;

const DELIMITED = /\.[ct]sv$/i;
const PAGE = /\.html?$/i;

interface Table {
  columns: unknown[];
  rows: unknown[][];
}

/** `mlflow.log_table` writes {columns, data}. */
function loggedTable(text: string): Table | undefined {
  try {
    const { columns, data } = JSON.parse(text) as { columns?: unknown; data?: unknown };
    return Array.isArray(columns) && Array.isArray(data) && data.every(Array.isArray)
      ? { columns, rows: data } : undefined;
  } catch {
    return undefined;
  }
}

function tableOf(path: string, text: string, isCut: boolean): Table | undefined {
  if (!DELIMITED.test(path)) {
    return path.endsWith(".json") ? loggedTable(text) : undefined;
  }
  const [columns = [], ...rows] = Papa.parse<string[]>(text,
    { skipEmptyLines: true, delimiter: /tsv$/i.test(path) ? "\t" : "" }).data;
  return { columns, rows: isCut ? rows.slice(0, -1) : rows };
}

/** A logged table refers to its images as {type, filepath}. */
function Cell({ run, value }: { run: string; value: unknown }): JSX.Element {
  const { type, filepath } = (value ?? {}) as { type?: unknown; filepath?: unknown };
  return type === "image" && typeof filepath === "string"
    ? <td><ArtifactImage run={run} path={filepath} /></td>
    : <td class="words"><Prose text={exact(value ?? undefined)} /></td>;
}

function TableView({ run, path, table }: { run: string; path: string; table: Table }): JSX.Element {
  const { shown, search, footer } = useListing(table.rows, (row) => row.map(exact).join(" "),
    "rows", ROWS);
  const width = shown.reduce((most, row) => Math.max(most, row.length), table.columns.length);
  const columns = Array.from({ length: Math.min(width, COLUMNS_MAX) }, (_, i) => i);
  return (
    <>
      <div class="toolbar">{search}<span class="quiet">{count(table.rows.length, "row")}
        {width > COLUMNS_MAX ? `; ${COLUMNS_MAX} of ${count(width, "column")}` : ""}</span></div>
      <Scroll low label={path}><table class="rows">
        <thead><tr>{columns.map((i) => (exact(table.columns[i]) === "" ? <td key={i} />
          : <th key={i} scope="col">{exact(table.columns[i])}</th>))}</tr></thead>
        <tbody>{shown.map((row, r) => (
          <tr key={r}>{columns.map((i) => <Cell key={i} run={run} value={row[i]} />)}</tr>
        ))}</tbody>
      </table></Scroll>
      {footer}
    </>
  );
}

/** coordinator/http/page.c explains the frame. */
function PageView({ path, text }: { path: string; text: string }): JSX.Element {
  return (
    <>
      <iframe title={path} src="assets/frame.html" sandbox="allow-scripts" onLoad={(event) => {
        event.currentTarget.contentWindow?.postMessage(text, "*");
      }} />
      <p class="quiet">Shown without network access. Save it if it needs scripts from elsewhere.</p>
    </>
  );
}

function Document({ run, file }: Props): JSX.Element {
  const { path, file_size: size = 1 } = file;
  const limit = DELIMITED.test(path) || (size <= DOCUMENT_MAX &&
    (PAGE.test(path) || path.endsWith(".json"))) ? DOCUMENT_MAX : TEXT_MAX;
  const { data: text, error } = useLoad(async () =>
    (size === 0 ? "" : await (await getFile(run, path, limit)).text()), [run, path, size], ONCE);
  const table = useMemo(() => tableOf(path, text ?? "", size > limit), [text]);
  const [asText, setAsText] = useState(false);
  if (text === undefined) {
    return error === undefined ? <Loading /> : <Failure error={error} />;
  }
  if (text.includes("\0") || text === "") {
    const remark = text === "" ? "The file is empty." : "Binary file; save it to open it.";
    return <p class="quiet">{remark}</p>;
  }
  const view = table !== undefined ? <TableView {...{ run, path, table }} />
    : PAGE.test(path) && size <= limit ? <PageView {...{ path, text }} /> : undefined;
  const isText = asText || view === undefined;
  const shownBytes = isText ? TEXT_MAX : limit;
  return (
    <div class="document">
      {isText ? <pre class="output" tabIndex={0} aria-label={path}>{text.slice(0, TEXT_MAX)}</pre>
        : view}
      {size > shownBytes ? <p class="quiet">The first {bytes(shownBytes)} are shown.</p> : null}
      {view === undefined ? null : <label><input type="checkbox" checked={asText} onChange={() => {
        setAsText(!asText);
      }} /> Show as text</label>}
    </div>
  );
}

interface Props {
  run: string;
  file: Artifact;
}

export function Preview({ run, file }: Props): JSX.Element {
  return IMAGE.test(file.path) ? <ArtifactImage run={run} path={file.path} />
    : <Document {...{ run, file }} />;
}
