"""S3, STS, a container's agent and an instance's metadata service, all in one server on the loopback interface.

The server is also the proxy of its clients, and refuses every tunnel, so that no request leaves the machine.
"""

import json
import re
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl

from botocore.auth import S3SigV4Auth, SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

SECRET = "secret"
ROLES = "/latest/meta-data/iam/security-credentials/"


def issued(key: str) -> dict[str, str]:
    expires = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
    return {"AccessKeyId": key, "SecretAccessKey": SECRET, "Token": f"{key}-token", "Expiration": expires}


class Handler(BaseHTTPRequestHandler):
    server: Cloud

    def do_CONNECT(self) -> None:
        self.server.seen.append(re.sub(r"^(bucket\.)?|:443$", "", self.path))
        self.reply(403, "")

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path == "/task":
            self.reply(200, json.dumps(issued(f"task-{self.headers.get('Authorization')}")))
        elif self.path.startswith("/latest/"):
            self.reply(200, json.dumps(issued("instance")) if self.path == ROLES + "web" else "web")
        elif self.command == "POST":
            self.assume_role(body)
        else:
            self.server.seen.append(f"{self.signer(body)} at {self.path.partition('bucket')[0]}")
            self.reply(403, "<Error><Code>AccessDenied</Code></Error>")

    do_POST = do_PUT = do_GET  # noqa: N815

    def assume_role(self, body: bytes) -> None:
        form = dict(parse_qsl(body.decode()))
        caller = form.get("WebIdentityToken") or self.signer(body).partition(" ")[0]
        role = form["RoleArn"].rpartition("/")[2]
        if role == "denied":
            return self.reply(403, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>")
        fields = issued(f"{caller}.{role}{form.get('ExternalId', '')}")
        fields["SessionToken"] = fields.pop("Token")
        xml = "".join(f"<{name}>{value}</{name}>" for name, value in fields.items())
        action = form["Action"]
        return self.reply(200, f"<R><{action}Result><Credentials>{xml}</Credentials></{action}Result></R>")

    def signer(self, body: bytes) -> str:
        """Returns the key, token and region of a request whose signature botocore accepts."""
        pattern = r"Credential=(.+)/\d+/(.+)/(\w+)/aws4_request, ?SignedHeaders=(.+), ?Signature=(\w+)"
        [(key, region, service, names, signature)] = re.findall(pattern, self.headers["Authorization"])
        headers = {name: self.headers[name] for name in names.split(";")}
        request = AWSRequest(self.command, f"http://{self.headers['Host']}{self.path}", headers, body)
        request.context["timestamp"] = self.headers["X-Amz-Date"]
        auth = (S3SigV4Auth if service == "s3" else SigV4Auth)(Credentials(key, SECRET), service, region)
        expected = auth.signature(auth.string_to_sign(request, auth.canonical_request(request)), request)
        return f"{key if signature == expected else 'forged'} {self.headers['X-Amz-Security-Token']} in {region}"

    def reply(self, status: int, body: str) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_: object) -> None:
        pass


class Cloud(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.seen: list[str] = []  # the signer of each request to the bucket, and the host of each tunnel
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
