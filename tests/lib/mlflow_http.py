# SPDX-License-Identifier: Apache-2.0
"""MLflow's REST interface as a client with the standard library speaks it."""

import http.client
import json
import urllib.parse


class Refused(Exception):
    def __init__(self, status, body):
        super().__init__(f"{status}: {body}")
        self.status = status
        self.body = body
        self.code = body.get("error_code") if isinstance(body, dict) else None


class Client:
    """One connection, kept alive."""

    def __init__(self, url, token=None):
        self.address = urllib.parse.urlparse(url).netloc
        self.connection = http.client.HTTPConnection(self.address, timeout=600)
        self.headers = {"Content-Type": "application/json"}
        if token:
            self.headers["Authorization"] = f"Bearer {token}"

    def raw(self, method, path, body=None, headers=None):
        """(status, bytes, headers) of any request."""
        self.connection.request(method, path, body, {**self.headers, **(headers or {})})
        answer = self.connection.getresponse()
        return answer.status, answer.read(), answer.headers

    def ask(self, method, path, /, **request):
        """The answer's JSON; Refused with the error's."""
        path = "/api/2.0/mlflow/" + path
        if method == "GET":
            status, body, _ = self.raw("GET", path + "?" + urllib.parse.urlencode(request, True))
        else:
            status, body, _ = self.raw(method, path, json.dumps(request))
        try:
            body = json.loads(body)
        except ValueError:
            body = body.decode(errors="replace")
        if status != 200:
            raise Refused(status, body)
        return body

    def get(self, path, /, **request):
        return self.ask("GET", path, **request)

    def post(self, path, /, **request):
        return self.ask("POST", path, **request)

    def new_run(self, **request):
        return self.post("runs/create", **request)["run"]["info"]["run_id"]

    def refused(self, method, path, code, **request):
        """Fails with that error code; gives its message."""
        try:
            answer = self.ask(method, path, **request)
        except Refused as refused:
            assert refused.code == code, f"{method} {path}: {refused}, expected {code}"
            return refused.body["message"]
        raise AssertionError(f"{method} {path} was not refused: {answer}")
