"""A site as people make one: Hugo with a small theme, a picture and a film."""

import os
import subprocess

FILES = {
    "hugo.toml": 'baseURL = "https://bramble.local/"\ntitle = "Our garden"\ntheme = "plain"\n',
    "content/posts/first.md": "---\ntitle: The first post\n---\nHere is a film:\n\n{{< film >}}\n",
    "content/posts/second.md": "---\ntitle: The second post\n---\n![A picture](/picture.png)\n",
    "themes/plain/theme.toml": 'name = "plain"\n',
    "themes/plain/layouts/_default/baseof.html": """<!doctype html><html lang="en"><meta charset="utf-8">
<title>{{ .Title }}</title>{{ $style := resources.Get "site.css" | minify | fingerprint }}
<link rel="icon" href="/picture.png"><link rel="stylesheet" href="{{ $style.RelPermalink }}"
 integrity="{{ $style.Data.Integrity }}"><h1>{{ .Title }}</h1>{{ block "main" . }}{{ end }}</html>
""",
    "themes/plain/layouts/_default/single.html": '{{ define "main" }}{{ .Content }}{{ end }}\n',
    "themes/plain/layouts/_default/list.html": """{{ define "main" }}<img src="/picture.png" alt="">
{{ range .Site.RegularPages }}<p><a href="{{ .RelPermalink }}">{{ .Title }}</a>{{ end }}{{ end }}
""",
    "themes/plain/layouts/shortcodes/film.html": '<video src="/film.webm" preload="metadata" controls></video>\n',
    "themes/plain/assets/site.css": "h1 { color: rgb(0, 100, 0) }\n" + "p { margin: 1em }\n" * 100,
}
SECONDS = 60
HUGO_SITE = {
    "hugo.toml": 'baseURL = "/"\ntitle = "Garden"\ntheme = "plain"\nenableGitInfo = true\n',
    "content/plums.md": "---\ntitle: Plums\n---\nThey are *ripe*.\n",
    "static/plum.jpg": "a picture",
}
HUGO_THEME = {
    "layouts/index.html": "<h1>{{ .Site.Title }}</h1>",
    "layouts/_default/single.html": "{{ .Content }}{{ .GitInfo.Subject }}",
}


def build(folder: str, target: str) -> None:
    """Writes the site's sources to a folder, and has Hugo make the site."""
    for path, text in FILES.items():
        os.makedirs(os.path.dirname(f"{folder}/{path}"), exist_ok=True)
        with open(f"{folder}/{path}", "w", encoding="utf-8") as file:
            file.write(text)
    os.makedirs(f"{folder}/static")
    # Noise can't be made small, so that a browser doesn't have all of the film at once.
    noise = f"testsrc=size=160x120:rate=5:duration={SECONDS},noise=alls=60:allf=t"
    film = f"-f lavfi -i {noise} -c:v libvpx -deadline realtime -cpu-used 8 -g 20 -b:v 4M".split()
    picture = "-f lavfi -i testsrc=size=64x64:duration=1 -frames:v 1".split()
    for options, name in ((film, "film.webm"), (picture, "picture.png")):
        subprocess.run(["ffmpeg", "-v", "error", "-y", *options, f"{folder}/static/{name}"], check=True)
    subprocess.run(
        ["hugo", "--quiet", "--source", folder, "--destination", target, "--cleanDestinationDir"], check=True
    )
