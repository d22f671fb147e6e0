# SPDX-License-Identifier: Apache-2.0
"""A certificate authority for tests, made with the openssl command."""
import os
import ssl
import subprocess

ECDSA = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256")
RSA = ("-newkey", "rsa:2048")
AUTHORITY = ("basicConstraints=critical,CA:true", "keyUsage=critical,keyCertSign")
SERVER = ("basicConstraints=CA:false", "subjectAltName=IP:127.0.0.1,DNS:localhost")


class Authority:
    """Clients trust only the root, so a server has to send the intermediate certificate."""

    def __init__(self, lab):
        self.lab = lab
        self._create("root", ECDSA, AUTHORITY, None)
        self._create("intermediate", ECDSA, AUTHORITY, "root")
        self.root = lab.path("root.pem")

    def _create(self, name, key, extensions, issuer):
        signed = ["-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key"] if issuer else []
        subprocess.run(["openssl", "req", "-x509", *key, "-nodes", "-subj", f"/CN={name}", *signed,
                        *[word for text in extensions for word in ("-addext", text)],
                        "-keyout", f"{name}.key", "-out", f"{name}.pem"],
                       cwd=self.lab.folder, check=True, capture_output=True)
        os.chmod(self.lab.path(f"{name}.key"), 0o600)

    def issue(self, name, key=ECDSA):
        """Writes NAME.pem with its chain and NAME.key, and returns winnow's options for them."""
        self._create(name, key, SERVER, "intermediate")
        self.lab.write(f"{name}.pem",
                       self.lab.read(f"{name}.pem") + self.lab.read("intermediate.pem"))
        return "--http-cert", f"{name}.pem", "--http-key", f"{name}.key"

    def context(self):
        return ssl.create_default_context(cafile=self.root)


def https_coordinator(lab, *options):
    """Returns the process and its URL."""
    process, _ = lab.coordinator("tcp://127.0.0.1:*", "--http", "127.0.0.1:0", *options)
    return process, process.wait_out(r"https://[0-9.:]+").group(0)
