// SPDX-License-Identifier: Apache-2.0
// Escape closes an open menu, wherever the focus is.
import { useLayoutEffect } from "preact/hooks";

export function useEscape(open: boolean, close: () => void): void {
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent): void => {
      if (open && event.key === "Escape" && !event.isComposing) {
        event.preventDefault(); // a search field would also be cleared
        close();
      }
    };
    document.addEventListener("keydown", onKeyDown);
    return () => {
      document.removeEventListener("keydown", onKeyDown);
    };
  });
}
