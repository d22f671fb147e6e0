// SPDX-License-Identifier: Apache-2.0
// A run's log, followed while it runs. It is always rendered as plain text.
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { get } from "../api";
import { isOffline } from "../connection";
import { FAST_MS, follow } from "../live";
import { Card, stateOf } from "../ui";
import type { Child } from "./children";
import { append, NOTHING, trouble } from "./lines";
import type { Lines } from "./lines";

/** Shown of a long output: its end. */
const CHARACTERS_MAX = 400_000;
const PIECE = 256 * 1024;

interface Piece {
  attempt: number;
  offset: number;
  next: number;
  size: number;
  ended: boolean;
  data: string;
}

/** `attempt` 0: the newest. */
function useOutput(run: string, attempt: number): { lines: Lines; cut: boolean; live: boolean } {
  const [output, setOutput] = useState({ lines: NOTHING, cut: false, live: true });
  useEffect(() => {
    const end = new AbortController();
    let [at, shown, whole] = [-1, attempt, false];
    const request = (fields: Record<string, number>): Promise<Piece> =>
      get(`runs/${run}/log`, attempt === 0 ? fields : { attempt, ...fields }, end.signal);
    setOutput({ lines: NOTHING, cut: false, live: true });
    const load = async (): Promise<void> => {
      const isFirst = at < 0;
      if (isFirst) { // begin near the end of a long one
        const head = await request({ limit: 1 });
        [at, shown] = [Math.max(0, head.size - CHARACTERS_MAX), head.attempt];
      }
      const piece = await request({ offset: at, limit: PIECE });
      if (piece.attempt !== shown) { // the trial was retried or resumed
        at = -1;
        return load();
      }
      // A report returns its only piece for every offset.
      whole = window.winnowReport !== undefined || (piece.ended && piece.next >= piece.size);
      at = piece.next;
      setOutput((before) => ({ cut: isFirst ? piece.offset > 0 : before.cut, live: !whole,
        lines: isFirst ? append(NOTHING, piece.data, CHARACTERS_MAX)
          : piece.data === "" ? before.lines : append(before.lines, piece.data, CHARACTERS_MAX) }));
      return !whole && piece.next < piece.size ? load() : undefined;
    };
    void follow(() => load().catch(() => {
      whole = true;
      setOutput((before) => (end.signal.aborted ? before : { ...before, live: false }));
    }), end.signal, () => ({ every: whole ? 0 : FAST_MS })); // logs are not in the store
    return () => {
      end.abort();
    };
  }, [run, attempt]);
  return { ...output, live: output.live && !isOffline() };
}

interface Props {
  run: string;
  /** How many there are. */
  attempts: number;
  /** Further controls. */
  children?: ComponentChildren;
}

function Choice({ attempts, chosen, onChoose }: { attempts: number; chosen: number;
  onChoose: (attempt: number) => void; }): JSX.Element | null {
  return attempts < 2 || window.winnowReport !== undefined ? null : (
    <label>Attempt <select value={chosen} onChange={(event) => {
      onChoose(Number(event.currentTarget.value));
    }}>
      <option value={0}>newest</option>
      {Array.from({ length: attempts }, (_, i) => <option key={i} value={i + 1}>{i + 1}</option>)}
    </select></label>
  );
}

export function Output({ run, attempts, children }: Props): JSX.Element {
  const [attempt, setAttempt] = useState(0);
  const { lines, cut, live } = useOutput(run, attempt);
  const [search, setSearch] = useState("");
  const place = useRef<HTMLPreElement>(null);
  const follows = useRef(true);
  const wanted = search.toLowerCase();
  const first = trouble(lines);
  useEffect(() => {
    if (follows.current && place.current !== null) {
      place.current.scrollTop = place.current.scrollHeight;
    }
  }, [lines]);
  const arrived = lines.some(({ text }) => text !== "");
  const jump = (): void => {
    const element = place.current;
    const block = element?.children[first?.block ?? 0];
    if (element !== null && block instanceof HTMLElement && first !== undefined) {
      const top = block.offsetTop - element.offsetTop;
      element.scrollTop = top + block.offsetHeight * first.share - 40;
    }
  };
  return (
    <Card flush title="Output" note={live ? "live" : cut ? "the end of the log" : undefined}
      actions={<>
        {children}
        <Choice attempts={attempts} chosen={attempt} onChoose={setAttempt} />
        {first === undefined || search !== "" ? null : <button onClick={jump}>First error</button>}
        <input type="search" aria-label="search the output" placeholder="Search output"
          value={search} onInput={(event) => {
            setSearch(event.currentTarget.value);
          }} /></>}>
      {arrived ? null : <p class="quiet">This attempt has no output{live ? " yet" : ""}.</p>}
      <pre class="output log" ref={place} tabIndex={0} hidden={!arrived} onScroll={(event) => {
        const element = event.currentTarget;
        follows.current = element.scrollTop + element.clientHeight > element.scrollHeight - 40;
      }}>{lines.map(({ number, text }) => (
        <div key={number}>{wanted === "" ? text : text.split("\n")
          .filter((line) => line.toLowerCase().includes(wanted)).join("\n")}</div>
      ))}</pre>
    </Card>
  );
}

/** A repeated trial has a log for each run. It follows the running one until the user chooses. */
export function RepeatedOutput({ run, attempts, runs }: Props & { runs: Child[] }): JSX.Element {
  const [chosen, setChosen] = useState<string>();
  const [followed, setFollowed] = useState(run);
  const running = runs.find((one) => one.run_id !== run && stateOf(one) === "running")?.run_id;
  useEffect(() => {
    setFollowed((before) => running ?? before);
  }, [running]);
  const shown = chosen ?? followed;
  return (
    <Output key={shown} run={shown} attempts={shown === run ? attempts : 0}>
      <label>Run <select value={shown} onChange={(event) => {
        setChosen(event.currentTarget.value);
      }}>{runs.map(({ run_id: id, name }) => <option key={id} value={id}>{name}</option>)}
      </select></label>
    </Output>
  );
}
