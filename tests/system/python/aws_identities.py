"""Compares the identity, region and endpoint that the CLI chooses for S3 with those of botocore."""

import os
import re
import subprocess
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from unittest import mock

import botocore.session
import pytest
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from aws_cloud import SECRET, Cloud
from processes import eventually


def keys(name: str) -> str:
    return f"aws_access_key_id = {name}\naws_secret_access_key = {SECRET}\n"


def role(name: str, source: str = "") -> str:
    return f"role_arn = arn:aws:iam::000000000000:role/{name}\n{source}\nregion = eu-west-1\n"


ENV = {"AWS_ACCESS_KEY_ID": "env", "AWS_SECRET_ACCESS_KEY": SECRET}
WEB = {"AWS_WEB_IDENTITY_TOKEN_FILE": "HOME/token", "AWS_ROLE_ARN": "arn:aws:iam::000000000000:role/web"}
P = {"AWS_PROFILE": "p"}
NO_TASK = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": ""}
AMAZON = ENV | {"AWS_ENDPOINT_URL": ""}
FILE = "[default]\n" + keys("file")
PROCESS = "credential_process = 'HOME/my vault' \"pro\"cess\n"


@dataclass
class Setup:
    """In each setup, the machine has a container's role and an instance's role to fall through to."""

    expected: str  # the start of what the cloud sees, or "error: " and a part of our message
    variables: dict[str, str] = field(default_factory=dict)
    config: str = ""
    credentials: str = ""
    is_unsupported: bool = False  # botocore may succeed


SETUPS = {
    "task": Setup("task-None task-None-token in us-east-1"),
    "task with a token": Setup("task-pods ", {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "HOME/token"}),
    "instance": Setup("instance ", NO_TASK),
    "nothing": Setup("error: has no credentials", NO_TASK | {"AWS_EC2_METADATA_DISABLED": "true"}),
    "environment": Setup("env t ", ENV | {"AWS_SESSION_TOKEN": "t"}, credentials=FILE),
    "environment and profile": Setup("env ", ENV | P, "[profile p]\n" + keys("config")),
    "half of the environment": Setup("error: no secret access key", {"AWS_ACCESS_KEY_ID": "env"}, credentials=FILE),
    "both files": Setup("file None ", config="[default]\n" + keys("config"), credentials=FILE),
    "config file": Setup("config ", P, '[profile "p"]\r\n' + keys("config").replace("\n", "\r\n"), FILE),
    "moved file": Setup("file ", {"AWS_CONFIG_FILE": "~/.aws/credentials"}, credentials=FILE),
    "two profile variables": Setup("file ", P | {"AWS_DEFAULT_PROFILE": "default"}, "[profile p]\n" + keys("p"), FILE),
    "unusual syntax": Setup(
        "odd ", credentials="; a\n[default] # b\n  " + keys("odd").replace("\n", "\n  ").replace(" =", ":")
    ),
    "DEFAULT section": Setup("all ", P, credentials="[DEFAULT]\n" + keys("all") + "[p]\n"),
    "missing profile": Setup('error: profile "p" is not in', P, "[p]\n" + keys("config"), FILE),
    "malformed file": Setup("error: credentials:1: expected", credentials=keys("file")),
    "repeated section": Setup("error: credentials:4: this section", credentials=FILE + FILE),
    "half of a profile": Setup("error: no secret access key", credentials="[default]\naws_access_key_id = a\n"),
    "profile with only a region": Setup("task-None task-None-token in eu-west-1", P, "[profile p]\nregion=eu-west-1"),
    "region variable": Setup("env None in r-1", ENV | {"AWS_DEFAULT_REGION": "r-1"}, "[default]\nregion=r-2"),
    "process": Setup("process ", P, "[profile p]\n" + PROCESS + keys("config")),
    "file and process": Setup("file ", config="[default]\n" + PROCESS, credentials=FILE),
    "failing process": Setup("error: failed: log in first", config="[default]\ncredential_process = 'HOME/my vault'"),
    "service account and file": Setup("pods.web ", WEB, credentials=FILE),
    "token in a profile": Setup("pods.a ", P, "[profile p]\n" + role("a", "web_identity_token_file = HOME/token")),
    "token without a role": Setup("error: needs AWS_ROLE_ARN", WEB | {"AWS_ROLE_ARN": ""}),
    "role": Setup("file.axy ", WEB | P, "[profile p]\nexternal_id=xy\n" + role("a", "source_profile=default"), FILE),
    "role with its own keys": Setup(
        "file.a ", config="[default]\n" + role("a", "source_profile=default"), credentials=FILE
    ),
    "chain of roles": Setup(
        "process.a.b ",
        P,
        f"[profile p]\n{role('b', 'source_profile=q')}"
        f"[profile q]\n{role('a', 'source_profile=r')}[profile r]\n{PROCESS}",
    ),
    "role from a task": Setup("task-None.a ", config="[default]\n" + role("a", "credential_source=EcsContainer")),
    "role from an instance": Setup(
        "instance.a ", config="[default]\n" + role("a", "credential_source=Ec2InstanceMetadata")
    ),
    "denied role": Setup("error: AccessDenied", P, "[profile p]\n" + role("denied", "source_profile=default"), FILE),
    "role without a source": Setup("error: needs either", config="[default]\n" + role("a")),
    "missing source": Setup('error: from its source "q"', config="[default]\n" + role("a", "source_profile=q")),
    "loop of roles": Setup("error: has a loop", config="[default]\n" + role("a", "source_profile=default")),
    "SSO": Setup("error: uses SSO", config="[default]\nsso_account_id = 1\n", credentials=FILE),
    "obsolete file": Setup(
        "error: obsolete format",
        {"BOTO_CONFIG": "HOME/.aws/credentials"},
        credentials="[Credentials]\n" + keys("boto"),
        is_unsupported=True,
    ),
    "endpoint of S3": Setup("env None in us-east-1 at /s3/", ENV | {"AWS_ENDPOINT_URL_S3": "CLOUD/s3"}),
    "endpoint in a profile": Setup("env None in us-east-1 at /p/", AMAZON, "[default]\nendpoint_url = CLOUD/p"),
    "services": Setup(
        "env None in us-east-1 at /s/",
        AMAZON,
        "[default]\nservices = s\nendpoint_url = CLOUD/p\n[services s]\ns3 =\n  endpoint_url = CLOUD/s\n",
    ),
    "ignored endpoint": Setup(
        "s3.r-1.amazonaws.com", ENV | {"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "true"}, "[default]\nregion=r-1"
    ),
}
for region in ["eu-west-1", "cn-north-1", "eusc-de-east-1", "us-gov-west-1", "us-iso-east-1"]:
    SETUPS[f"S3 in {region}"] = Setup("s3.", AMAZON | {"AWS_DEFAULT_REGION": region})
    SETUPS[f"STS in {region}"] = Setup("sts.", WEB | {"AWS_ENDPOINT_URL": "", "AWS_DEFAULT_REGION": region})
for flag in ["use_fips_endpoint", "use_dualstack_endpoint"]:
    settings = f"[default]\nregion = us-west-2\n{flag} = true"
    SETUPS[f"S3 with {flag}"] = Setup("s3", AMAZON, settings)
    SETUPS[f"STS with {flag}"] = Setup("sts", WEB | {"AWS_ENDPOINT_URL": ""}, settings)


def prepare(setup: Setup, home: Path, cloud: Cloud) -> dict[str, str]:
    """Writes the files, and returns the whole environment."""

    def filled(text: str) -> str:
        return re.sub("HOME|CLOUD", lambda word: str(home) if word[0] == "HOME" else cloud.url, text)

    (home / ".aws").mkdir()
    (home / ".aws/config").write_text(filled(setup.config))
    (home / ".aws/credentials").write_text(filled(setup.credentials))
    (home / "token").write_text("pods")
    output = f'{{"Version": 1, "AccessKeyId": "%s", "SecretAccessKey": "{SECRET}"}}'
    (home / "my vault").write_text(f"#!/bin/sh\n[ $1 ] || {{ echo log in first >&2; exit 1; }}\nprintf '{output}' $1\n")
    (home / "my vault").chmod(0o700)
    machine = {
        "HOME": "HOME",
        "HTTPS_PROXY": "CLOUD",
        "BOTO_CONFIG": "/dev/null",
        "AWS_MAX_ATTEMPTS": "1",
        "AWS_ENDPOINT_URL": "CLOUD",
        "AWS_CONTAINER_CREDENTIALS_FULL_URI": "CLOUD/task",
        "AWS_EC2_METADATA_SERVICE_ENDPOINT": "CLOUD",
    }
    return {name: filled(value) for name, value in (machine | setup.variables).items() if value}


@pytest.mark.parametrize("name", SETUPS)
def test_the_cli_chooses_like_botocore(name: str, cli: str, tmp_path: Path) -> None:
    setup = SETUPS[name]
    with Cloud() as cloud:
        environment = prepare(setup, tmp_path, cloud)
        with mock.patch.dict(os.environ, environment, clear=True), suppress(BotoCoreError, ClientError):
            client = botocore.session.Session().create_client("s3", config=Config(signature_version="s3v4"))
            client.list_objects_v2(Bucket="bucket")
        theirs, cloud.seen = set(cloud.seen), []
        command = [cli, "restore", "s3://bucket/shop", str(tmp_path / "log")]
        with subprocess.Popen(command, env=environment, stderr=subprocess.PIPE, text=True) as ours:
            eventually(lambda: ours.poll() is not None or bool(cloud.seen))
            ours.kill()  # it would retry a tunnel
            message = ours.communicate()[1]
    if setup.expected.startswith("error: "):
        assert setup.expected.removeprefix("error: ") in message
        assert not cloud.seen
        assert bool(theirs) == setup.is_unsupported
    else:
        assert set(cloud.seen) == theirs, message
        assert cloud.seen[0].startswith(setup.expected)
