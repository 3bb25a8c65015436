"""Nightly backups to a bucket with versioning, locks, policies and caps."""

import json
from collections.abc import Iterator

import pytest
from backups.nightly import FOREIGN, confirm_key, fails, started, succeed, wait_good
from backups.versioned_bucket import VersionedBucket
from harness.cluster_settings import config, warnings
from harness.garage import garage
from lab import Lab


@pytest.fixture
def bucket(single: Lab) -> Iterator[VersionedBucket]:
    """A bucket with one backup. The first and the last one of the day are kept."""
    with started(single), garage(single) as server:
        made, node = VersionedBucket(), single.nodes[0]
        server.proxy.fault = made.answer
        confirm_key(node)
        for name, value in (server.fields() | {"daily": "1", "weekly": "0", "to": "bucket"}).items():
            config(node, "set", f"backup.{name}", value)
        wait_good(node, 1)
        yield made


def back_up(lab: Lab, count: int = 1) -> dict:
    """Makes backups, and describes the last."""
    return json.loads([succeed(lab.nodes[0], "backup", "now", "--json") for _ in range(count)][-1])


@pytest.mark.parametrize("is_google", [False, True])
def test_expired_versions_and_uploads_are_freed_and_others_stay(single, bucket, is_google):
    bucket.is_google = is_google
    (first,) = bucket.stored()
    others = {FOREIGN, first + ".mine"}
    for key in others:
        bucket.add(key, b"not a backup of this cluster", None)
    bucket.uploads = others | {first}
    assert "warning" not in back_up(single, 2)
    assert {version.key for version in bucket.versions} == others | set(bucket.current()) and bucket.uploads == others


def test_a_backup_that_somebody_else_has_deleted_stays_recoverable(single, bucket):
    config(single.nodes[0], "set", "backup.daily", "3")
    (first,) = bucket.stored()
    bucket.add(first, None)
    back_up(single, 2)
    assert first in bucket.stored()


@pytest.mark.parametrize("denied", ["versions", "versionId"])
def test_a_missing_permission_is_reported_and_then_a_full_bucket_recovers(single, bucket, denied):
    bucket.denied = {denied}
    assert "s3:DeleteObjectVersion" in back_up(single, 2)["warning"]
    assert "still take up space" in str(warnings(single.nodes[0]))
    bucket.cap = len(bucket.stored())
    assert "cap or quota" in fails(single.nodes[0], "backup", "now")
    bucket.denied = set()
    assert "warning" not in back_up(single) and bucket.stored() == set(bucket.current())


def test_only_a_lifecycle_rule_that_spares_no_version_replaces_the_permission(single, bucket):
    bucket.denied, bucket.expiration = {"versionId"}, {"NoncurrentDays": 1}
    assert "warning" not in back_up(single, 2)
    bucket.expiration["NewerNoncurrentVersions"] = 1
    assert "still take up space" in back_up(single)["warning"]


def test_a_locked_bucket_that_demands_encryption_works_and_is_freed_later(single, bucket):
    bucket.is_locked, bucket.encryption = True, "aws:kms"
    last = back_up(single, 2)
    assert "locked" in last["note"] and "warning" not in last and set(bucket.current()) < bucket.stored()
    bucket.is_locked = False
    assert "note" not in back_up(single) and bucket.stored() == set(bucket.current())


def test_a_key_must_read_but_need_not_delete(single, bucket):
    bucket.denied = {"HEAD", "DELETE"}
    assert "can't be verified" in fails(single.nodes[0], "backup", "now") and len(bucket.stored()) == 1
    bucket.denied = {"DELETE"}
    last = back_up(single, 2)
    assert "weren't deleted" in last["warning"] and last["name"] in succeed(single.nodes[0], "backup", "list")
    assert not any(key.endswith(".partial") for key in bucket.current()), "older nodes would delete its backup"
    config(single.nodes[0], "set", "backup.daily", "3")
    bucket.denied = set()
    bucket.add(last["name"], None)
    assert "warning" not in back_up(single) and last["name"] in bucket.stored()
