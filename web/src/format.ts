// SPDX-License-Identifier: Apache-2.0
// Formats numbers and times.

/** Six digits, as in the terminal. */
export function digits(number: number | null | undefined): string {
  return number === null || number === undefined || Number.isNaN(number)
    ? "" : String(Number(number.toPrecision(6)));
}

/** For an axis, which has little room: "1e-5". */
export function tick(number: number): string {
  const text = digits(number);
  const short = number.toExponential().replace("e+", "e");
  return short.length < text.length ? short : text;
}

/** The numbers in a text of the server, which has all their digits. */
export function shortened(text: string): string {
  return text.replace(/\d+\.\d{6,}(e[+-]?\d+)?/g, (number) => digits(Number(number)));
}

/** A parameter's value. */
export function cell(value: unknown): string {
  return typeof value === "number" ? digits(value)
    : value === undefined ? "" : typeof value === "string" ? value : JSON.stringify(value);
}

const SPANS: [number, string][] = [[86_400, "d"], [3600, "h"], [60, "min"], [1, "s"]];

/** Milliseconds as "40s", "3min 5s". */
export function span(ms: number | undefined): string {
  if (ms === undefined || ms < 0) {
    return "";
  }
  if (ms < 1000) {
    return `${Math.round(ms)}ms`;
  }
  let left = Math.round(ms / 1000);
  const parts: string[] = [];
  for (const [seconds, unit] of SPANS) {
    if (left >= seconds && parts.length < 2) {
      parts.push(`${Math.floor(left / seconds)}${unit}`);
      left %= seconds;
    }
  }
  return parts.join(" ");
}

export function time(ms: number | undefined): string {
  return ms === undefined ? "" : new Date(ms).toLocaleString();
}

const SIZES = ["bytes", "kB", "MB", "GB", "TB"];

/** "4.2 MB". */
export function bytes(size: number | undefined): string {
  let unit = 0;
  let number = size ?? 0;
  while (number >= 1000 && unit < SIZES.length - 1) {
    number /= 1000;
    unit++;
  }
  return size === undefined ? "" : `${Number(number.toPrecision(3))} ${SIZES[unit] ?? ""}`;
}
