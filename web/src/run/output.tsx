// SPDX-License-Identifier: Apache-2.0
// A run's log, followed while it runs. It is always rendered as plain text.
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { get } from "../api";
import { Card, stateOf } from "../ui";
import type { Child } from "./children";
import { append, NOTHING, trouble } from "./lines";
import type { Lines } from "./lines";

/** Shown of a long output: its end. */
const CHARACTERS_MAX = 400_000;
const PIECE = 256 * 1024;

interface Piece {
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
    let timer = 0;
    let at = -1;
    const which: Record<string, number> = attempt === 0 ? {} : { attempt };
    setOutput({ lines: NOTHING, cut: false, live: true });
    const look = async (): Promise<void> => {
      if (at < 0) { // begin near the end of a long one
        const { size } = await get<Piece>(`runs/${run}/log`, { ...which, limit: 1 },
          end.signal);
        at = Math.max(0, size - CHARACTERS_MAX);
      }
      const piece = await get<Piece>(`runs/${run}/log`, { ...which, offset: at, limit: PIECE },
        end.signal);
      // A report returns its only piece for every offset.
      const whole = window.winnowReport !== undefined || (piece.ended && piece.next >= piece.size);
      at = piece.next;
      setOutput((before) => ({ lines: append(before.lines, piece.data, CHARACTERS_MAX),
        cut: before.cut || piece.offset > 0 && before.lines === NOTHING, live: !whole }));
      if (!whole) {
        const wait = piece.next < piece.size ? 0 : 500;
        timer = window.setTimeout(() => void look().catch(() => undefined), wait);
      }
    };
    look().catch(() => {
      setOutput((before) => ({ ...before, live: false }));
    });
    return () => {
      end.abort();
      clearTimeout(timer);
    };
  }, [run, attempt]);
  return output;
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
