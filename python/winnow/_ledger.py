# SPDX-License-Identifier: Apache-2.0
"""Tracks the trials that pass through one `winnow ask-tell`: who runs them, and how they ended."""
from __future__ import annotations

import dataclasses
import weakref
from typing import Any

Message = dict[str, Any]


class Client:
    """One user of a study: a Study in this process, or the connection of another process."""

    connected = True


@dataclasses.dataclass
class _Running:
    client: weakref.ref[Client]
    thread: int
    params: dict[str, Any]
    value: float | None = None
    stop: bool = False

    @property
    def orphaned(self) -> bool:
        client = self.client()
        return client is None or not client.connected


class Ledger:
    """`ended` has a row per trial, with the fields of `winnow trials -o json` and its tags."""

    def __init__(self, info: Message) -> None:
        self._objective: str = info["objectives"][0]
        self._open: bool = info["open"]
        self._running: dict[int, _Running] = {}
        self.ended: dict[int, Message] = {}
        self.inherited: set[int] = set()  # only the store has all their parameters

    def orphans(self) -> list[int]:
        return [number for number, trial in self._running.items() if trial.orphaned]

    def in_use(self) -> bool:
        return len(self.orphans()) < len(self._running)

    def held_only_by(self, client: Client, thread: int) -> bool:
        return bool(self._running) and all(trial.client() is client and trial.thread == thread
                                           for trial in self._running.values())

    def to_claim(self, request: Message) -> int | None:
        """The trial that a request claims, or uses although it is not running here."""
        for verb in ("report", "tell", "suggest"):
            if verb in request and request[verb] not in self._running:
                return int(request[verb])
        return request.get("claim")

    def start(self, response: Message, client: Client, thread: int) -> None:
        params = {} if self._open else response["params"]
        holder = weakref.ref(client)
        trial = self._running.setdefault(response["trial"], _Running(holder, thread, params))
        trial.client, trial.thread = holder, thread

    def record(self, request: Message, response: Message) -> None:
        """Follows a successful request, and adds the trial's row to `tell` and `best`."""
        if "suggest" in request:
            self._running[request["suggest"]].params[request["name"]] = response["value"]
        elif "report" in request:
            trial = self._running[request["report"]]
            trial.value, trial.stop = request["value"], response["stop"]
        elif "release" in request:
            del self._running[request["release"]]
        elif "tell" in request:
            response["row"] = self._end(request)
        elif "best" in request:
            number = response["trial"]
            response["row"] = None if number in self.inherited else self.ended.get(number)

    def _end(self, request: Message) -> Message:
        number = request["tell"]
        trial = self._running.pop(number)
        state = request.get("state", "pruned" if trial.stop else "finished")
        values = request.get("values", {})
        value = None if state == "failed" else values.get(self._objective, trial.value)
        self.ended[number] = {"number": number, "state": state, "params": trial.params,
                              "value": value, "values": values, "tags": request.get("tags", {}),
                              "cause": request.get("cause")}
        return self.ended[number]
