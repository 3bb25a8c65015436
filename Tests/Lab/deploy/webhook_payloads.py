"""Bodies of webhooks, with the fields and their order from deliveries that others have recorded and published.

- GitHub: `push/with-new-branch.payload.json` and `ping/payload.json` in github.com/octokit/webhooks, without the field
  `installation`, which only apps get.
- Forgejo: `server/forge/forgejo/fixtures/HookPushMulti.json` in github.com/woodpecker-ci/woodpecker, with one commit,
  and with all of the owner's fields for the pusher and the sender.
- GitLab: `scm/driver/gitlab/testdata/webhooks/push.json` in github.com/drone/go-scm.

No file is copied: all IDs, names, addresses, times and texts are made up. A cluster that trusted them would fetch from
the wrong place.
"""

BEFORE, AFTER, ZERO = "1" * 40, "2" * 40, "0" * 40
HOST, ACCOUNT, NAME, TIME = "git.example.invalid", "other-team", "other-site", "2026-01-02T03:04:05Z"
EMAIL, FULL_NAME = f"{ACCOUNT}@noreply.{HOST}", f"{ACCOUNT}/{NAME}"
PAGE, SSH, AVATAR = f"https://{HOST}/{FULL_NAME}", f"git@{HOST}:{FULL_NAME}.git", f"https://{HOST}/avatars/{'a' * 32}"
API = f"https://{HOST}/repos/{FULL_NAME}"
MESSAGE = "Grüße & 100% + more\n"
AUTHOR = {"name": ACCOUNT, "email": EMAIL, "username": ACCOUNT}
FILES = {"added": ["index.html"], "removed": [], "modified": []}
REFS = {"ref": "refs/heads/main", "before": BEFORE, "after": AFTER}


def _links(base: str, names: str) -> dict[str, str]:
    """The fields NAME_url. Those of GitHub are URL templates."""
    return {f"{name}_url": f"{base}/{name}{{/id}}" for name in names.split()}


def _github_user() -> dict:
    user = {"login": ACCOUNT, "id": 10000001, "node_id": "U" * 20, "avatar_url": AVATAR, "gravatar_id": ""}
    user["url"] = f"https://{HOST}/users/{ACCOUNT}"
    names = "html followers following gists starred subscriptions organizations repos events received_events"
    return user | _links(f"https://{HOST}/users", names) | {"type": "User", "site_admin": False}


def _github_repository(owner: dict) -> dict:
    names = (
        "forks keys collaborators teams hooks issue_events events assignees branches tags blobs git_tags git_refs "
        "trees statuses languages stargazers contributors subscribers subscription commits git_commits comments "
        "issue_comment contents compare merges archive downloads issues pulls milestones notifications labels "
        "releases deployments"
    )
    return (
        {"id": 100000002, "node_id": "R" * 32, "name": NAME, "full_name": FULL_NAME, "private": False, "owner": owner}
        | {"html_url": PAGE, "description": None, "fork": False, "url": PAGE}
        | _links(API, names)
        | dict.fromkeys(["created_at", "updated_at", "pushed_at"], TIME)
        | {"git_url": f"git://{HOST}/{FULL_NAME}.git", "ssh_url": SSH, "clone_url": f"{PAGE}.git", "svn_url": PAGE}
        | {"homepage": None, "size": 8, "stargazers_count": 0, "watchers_count": 0, "language": "HTML"}
        | dict.fromkeys(["has_issues", "has_projects", "has_downloads", "has_wiki", "has_pages"], True)
        | {"forks_count": 0, "mirror_url": None, "archived": False, "disabled": False, "open_issues_count": 0}
        | {"license": None, "forks": 0, "open_issues": 0, "watchers": 0, "default_branch": "main"}
    )


def github_push() -> dict:
    """A push of one commit."""
    pusher = {"name": ACCOUNT, "email": EMAIL}
    repository = _github_repository(pusher | _github_user()) | dict.fromkeys(["created_at", "pushed_at"], 1767323045)
    repository |= {"stargazers": 0, "master_branch": "main", "is_template": False}
    commit = {"id": AFTER, "tree_id": "3" * 40, "distinct": True, "message": MESSAGE, "timestamp": TIME}
    commit |= {"url": f"{PAGE}/commit/{AFTER}", "author": AUTHOR, "committer": AUTHOR} | FILES
    return (
        REFS
        | {"repository": repository, "pusher": pusher, "sender": _github_user()}
        | {"created": False, "deleted": False, "forced": False, "base_ref": None}
        | {"compare": f"{PAGE}/compare/{BEFORE[:12]}...{AFTER[:12]}", "commits": [commit], "head_commit": commit}
    )


def github_ping() -> dict:
    """What GitHub sends when a webhook is added."""
    hook: dict = {"type": "Repository", "id": 100000003, "name": "web", "active": True, "events": ["push"]}
    hook["config"] = {"content_type": "json", "url": "https://blog.example.org/.bramble/hook/blog", "insecure_ssl": "0"}
    hook |= {"updated_at": TIME, "created_at": TIME, "url": f"{API}/hooks/100000003"}
    hook |= _links(hook["url"], "test ping deliveries")
    hook["last_response"] = {"code": None, "status": "unused", "message": None}
    repository = _github_repository(_github_user()) | {"is_template": False}
    return {"zen": "Hello.", "hook_id": hook["id"], "hook": hook, "repository": repository, "sender": _github_user()}


def forgejo_push() -> dict:
    """A push of one commit."""
    user = {"id": 1, "login": ACCOUNT, "login_name": "", "full_name": "", "email": EMAIL, "avatar_url": AVATAR}
    user |= {"language": "", "is_admin": False, "last_login": TIME, "created": TIME}
    user |= {"restricted": False, "active": False, "prohibit_login": False}
    user |= {"location": "", "website": "", "description": "", "visibility": "public"}
    user |= {"followers_count": 0, "following_count": 0, "starred_repos_count": 0, "username": ACCOUNT}
    repository = (
        {"id": 2, "owner": user, "name": NAME, "full_name": FULL_NAME, "description": "", "empty": False}
        | {"private": False, "fork": False, "template": False, "parent": None, "mirror": False, "size": 8}
        | {"language": "", "languages_url": f"{API}/languages", "html_url": PAGE, "url": API, "link": ""}
        | {"ssh_url": SSH, "clone_url": f"{PAGE}.git", "original_url": "", "website": "", "watchers_count": 1}
        | {"open_issues_count": 0, "default_branch": "main", "archived": False}
        | dict.fromkeys(["created_at", "updated_at", "archived_at"], TIME)
        | {"permissions": {"admin": True, "push": True, "pull": True}, "has_issues": True}
    )
    tracker = ["enable_time_tracker", "allow_only_contributors_to_track_time", "enable_issue_dependencies"]
    repository |= {"internal_tracker": dict.fromkeys(tracker, True), "avatar_url": "", "object_format_name": "sha1"}
    commit: dict = {"id": AFTER, "message": MESSAGE, "url": f"{PAGE}/commit/{AFTER}", "author": AUTHOR}
    commit |= {"committer": AUTHOR, "verification": None, "timestamp": TIME} | FILES
    return (
        REFS
        | {"compare_url": f"{PAGE}/compare/{BEFORE}...{AFTER}", "commits": [commit], "total_commits": 1}
        | {"head_commit": commit, "repository": repository, "pusher": user, "sender": user}
    )


def gitlab_push() -> dict:
    """A push of one commit."""
    project = {"id": 7, "name": NAME, "description": "", "web_url": PAGE, "avatar_url": None, "git_ssh_url": SSH}
    project |= {"git_http_url": f"{PAGE}.git", "namespace": ACCOUNT, "visibility_level": 0}
    project |= {"path_with_namespace": FULL_NAME, "default_branch": "main", "ci_config_path": None}
    project |= {"homepage": PAGE, "url": SSH, "ssh_url": SSH, "http_url": f"{PAGE}.git"}
    commit: dict = {"id": AFTER, "message": MESSAGE, "timestamp": TIME, "url": f"{PAGE}/commit/{AFTER}"}
    commit |= {"author": {"name": ACCOUNT, "email": EMAIL}, "added": ["index.html"], "modified": [], "removed": []}
    summary = ["name", "url", "description", "homepage", "git_http_url", "git_ssh_url", "visibility_level"]
    return (
        {"object_kind": "push", "event_name": "push", "before": BEFORE, "after": AFTER, "ref": REFS["ref"]}
        | {"checkout_sha": AFTER, "message": None, "user_id": 1, "user_name": ACCOUNT, "user_username": ACCOUNT}
        | {"user_email": EMAIL, "user_avatar": AVATAR, "project_id": 7, "project": project, "commits": [commit]}
        | {"total_commits_count": 1, "repository": {key: project[key] for key in summary}}
    )
