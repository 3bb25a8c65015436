# shellcheck shell=bash
# What goes along from the folders above a site: the nearest netlify.toml, which the import translates, and an empty marker for each
# rule file of another host, which it warns of. OuterRules.swift has the same names.
outer_rules=(vercel.json now.json firebase.json staticwebapp.config.json static.json _routes.json wrangler.toml wrangler.json wrangler.jsonc
  nginx.conf Caddyfile app.yaml render.yaml customHttp.yml serve.json Staticfile Staticfile.auth netlify.yml
  netlify.yaml web.config Web.config .htaccess)
outer_marker=.bramble-above-

# add_project_files PROJECT FOLDER: both are canonical paths.
add_project_files() {
  local above=$2 netlify='' name
  while [[ $above = "$1"/* ]]; do
    above=${above%/*}
    chmod u+w -- "$2"
    [[ $netlify || ! -f $above/netlify.toml ]] || netlify=$above/netlify.toml
    for name in "${outer_rules[@]}"; do
      [ ! -f "$above/$name" ] || cp -T --remove-destination -- /dev/null "$2/$outer_marker$name"
    done
  done
  [ -z "$netlify" ] || cp -T --remove-destination -- "$netlify" "$2/_netlify.toml"
}
