"""Loaded by schemathesis. It keeps generated requests from ending the run, and from naming a host outside the lab."""

from typing import Any

import schemathesis

# The lab's client, where nothing listens.
CLIENT = "10.77.0.200"
# Fields that get a fixed value in every body of an operation.
FIXED_FIELDS: dict[str, dict[str, object]] = {
    "PATCH /api/settings": {"dry_run": True},
    "POST /api/homes/join": {"dry_run": True},
    "POST /api/homes/invitations": {"addresses": [CLIENT], "their_addresses": [CLIENT]},
    "PATCH /api/homes/{name}": {"addresses": [CLIENT]},
    "PUT /api/tunnels/{name}": {"from": f"https://{CLIENT}"},
    "POST /api/tunnels/{name}/update": {"from": f"https://{CLIENT}"},
}
# What replaces the simplest generated path parameter, so that requests get past the lookup.
EXISTING = {"app": "shop", "node": "n1", "release": "1"}
# The same for the parameter "name", by the path's segment after /api.
EXISTING_NAMES = {"sources": {"name": "blog"}, "mirrors": {"name": "spare"}}


@schemathesis.hook
def before_call(_context: schemathesis.HookContext, case: schemathesis.Case, _options: dict[str, Any]) -> None:
    if isinstance(case.body, dict):
        case.body = case.body | FIXED_FIELDS.get(case.operation.label, {})
    names = EXISTING_NAMES.get(case.operation.path.split("/")[2], {})
    for name, value in (EXISTING | names).items():
        if case.path_parameters.get(name) in ("", "0"):
            case.path_parameters[name] = value
    # The run's own token. Schemathesis finds its name in the list of tokens.
    if case.operation.label == "DELETE /api/tokens/{name}" and case.path_parameters.get("name") == "admin":
        case.path_parameters["name"] = "other"
