"""Uses the stand-in through boto3, to show that it accepts correct requests and refuses what Route 53 refuses.

Standard input has the URL and the credentials, as JSON. The test has set small pages.
"""

import json
import sys
from collections.abc import Callable

import boto3
from botocore.client import BaseClient
from botocore.config import Config
from botocore.exceptions import ClientError


def refusal(call: Callable[[], object]) -> str:
    """The code and message of a call that must fail."""
    try:
        call()
    except ClientError as problem:
        return "{Code}: {Message}".format(**problem.response["Error"])
    raise AssertionError("no error")


def main() -> None:
    """Makes each kind of request that Bramble makes."""
    url, credentials = json.load(sys.stdin)

    def connect(secret: str) -> BaseClient:
        keys = {"aws_access_key_id": credentials["access_key_id"], "aws_secret_access_key": secret}
        config = Config(proxies={}, retries={"total_max_attempts": 1})
        return boto3.client("route53", "us-east-1", endpoint_url=url, config=config, **keys)

    assert "SignatureDoesNotMatch" in refusal(connect("wrong").list_hosted_zones_by_name)
    client = connect(credentials["secret_access_key"])
    zones = client.list_hosted_zones_by_name(DNSName="example.org.")["HostedZones"]
    (zone,) = (zone["Id"] for zone in zones if not zone["Config"]["PrivateZone"])

    def change(action: str, value: str, name: str = "*.example.org.", **more: str) -> dict:
        record_set = {"Name": name, "Type": "A", **more, "TTL": 60, "ResourceRecords": [{"Value": value}]}
        batch = {"Changes": [{"Action": action, "ResourceRecordSet": record_set}]}
        return client.change_resource_record_sets(HostedZoneId=zone, ChangeBatch=batch)["ChangeInfo"]

    info = change("CREATE", "192.0.2.1")
    polled = [client.get_change(Id=info["Id"])["ChangeInfo"]["Status"] for _ in range(2)]
    assert [info["Status"], *polled] == ["PENDING", "PENDING", "INSYNC"]
    assert "already exists" in refusal(lambda: change("CREATE", "192.0.2.2"))
    assert "Invalid Resource Record" in refusal(lambda: change("UPSERT", "192.0.2"))
    change("UPSERT", "192.0.2.2")
    assert "do not match" in refusal(lambda: change("DELETE", "192.0.2.1"))
    # boto3 keeps the order of its arguments, and Failover belongs after SetIdentifier.
    assert "Invalid XML" in refusal(lambda: change("CREATE", "192.0.2.1", Failover="PRIMARY", SetIdentifier="a"))

    for name in ("a.example.org.", "b.example.org."):
        for role in ("PRIMARY", "SECONDARY"):
            change("CREATE", "192.0.2.1", name, SetIdentifier=role, Failover=role)
    change("DELETE", "192.0.2.1", "a.example.org.", SetIdentifier="PRIMARY", Failover="PRIMARY")
    pages = client.get_paginator("list_resource_record_sets").paginate(HostedZoneId=zone)
    names = [[record_set["Name"].split(".")[0] for record_set in page["ResourceRecordSets"]] for page in pages]
    assert names == [["example", "example"], [r"\052", "a"], ["b", "b"]], names

    for number in range(3):
        config = {"IPAddress": "192.0.2.1", "Port": 443, "Type": "HTTPS"}
        check = client.create_health_check(CallerReference=str(number), HealthCheckConfig=config)["HealthCheck"]
    assert [len(page["HealthChecks"]) for page in client.get_paginator("list_health_checks").paginate()] == [2, 1]
    client.delete_health_check(HealthCheckId=check["Id"])
    assert "AlreadyExists" in refusal(lambda: client.create_health_check(CallerReference="2", HealthCheckConfig=config))


if __name__ == "__main__":
    main()
