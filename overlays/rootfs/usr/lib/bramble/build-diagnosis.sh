# shellcheck shell=bash disable=SC2154
# Part of build-site, whose variables it shares: finds the cause of a failed build in its checkout and in the file `clues`.
# A source's status has room for 300 characters of the result. A card is read-only, so nothing here advises an installation.

# The lines of the build's output that are kept in `clues`.
# shellcheck disable=SC2034
clue_pattern='error|not found|no such file|not compatible|no layout|no space|is required'
clue_pattern+='|fatal|exception|denied|cannot|can.t|could not|no module|illegal option|invalid option|\*\*\* '

# clue REGEX: prints what the first match has after \K.
clue() { grep --text --only-matching --perl-regexp --max-count=1 -- "$1" "$clues" | sed -n 1p | cut -c "1-${2:-40}" | grep --text .; }
has_clue() { grep --quiet --perl-regexp -- "$1" "$clues"; }

missing_program() {
  if has_clue 'TOCSS-DART.*(install|not available)'; then echo 'Dart Sass'; return; fi
  clue '(POSTCSS|TAILWINDCSS|BABEL)(?=: failed to transform.*(not found|not available|access denied))' | tr '[:upper:]' '[:lower:]' ||
    clue '(binary with name|exec:) "\K[^"]+(?=".*not found)|[\w-]+(?= not found in .PATH)' ||
    clue '(: (line )?\d+|sh): \K[^\s:]+(?=: (command )?not found$)|(env|make): [^a-z]*\K[\w.-]+(?=[^a-z:]*: No such file)'
}

# The highest version that the output, the site or a theme in use asks for.
minimum_hugo() {
  local theme unused=()
  for theme in themes/*; do
    [[ $command = *"${theme##*/}"* ]] || grep -qsrwF -- "${theme##*/}" hugo.* config config.* || unused+=(-not -path "./$theme/*")
  done
  {
    clue 'Min \K[\d.]+|hugo v\K[\d.]+(?= or greater)'
    find . -maxdepth 6 -type f -regextype posix-extended -regex '.*/(theme|hugo|config|module)\.(toml|ya?ml)' -not -path '*/exampleSite/*' \
      "${unused[@]}" -exec grep --no-filename --only-matching --perl-regexp '^\s*min(_version)?\s*[=:]\W*v?\K0\.\d{2,3}(\.\d+)?' {} +
  } | sort --version-sort | tail -n 1
}

diagnose_hugo() {
  local name version minimum
  version=$(hugo version | grep --only-matching --perl-regexp ' v\K[\d.]+') minimum=$(minimum_hugo)
  if name=$(clue 'module "\K[^"]+(?=" not found)'); then
    if [[ $name = *.*/* ]]; then echo "The Hugo Module $name is missing. Run \"hugo mod vendor\" on your computer, and commit _vendor."; return; fi
    echo "The theme \"$name\" is missing. Add it as themes/$name, or correct theme in Hugo's settings." \
      "The folder themes has: $(find themes -mindepth 1 -maxdepth 1 -type d -printf '%f\n' | paste -sd ' ' | cut -c 1-60 | grep . || echo nothing)."
  elif name=$(find . -maxdepth 3 -type d -empty -regex '.*/themes/[^/]*' -printf '%P\n' -quit | grep .); then
    echo "The theme's folder ${name:0:60} is empty, as after \"git clone\" inside a repository. Add the theme with \"git submodule add\", or commit its files."
  elif [ "$version" ] && ! printf '%s\n' "$minimum" "$version" | sort --check=quiet --version-sort; then
    echo "Hugo $version is too old: the site or its theme needs $minimum or later. $set_hugo $minimum."
  elif has_clue 'TOCSS.*extended version'; then
    echo "The theme needs Hugo's extended edition, which a Pi gets from 0.102.0 on. $set_hugo that or a later one."
  elif name=$(clue '^ERROR.*?\K\S+(?= was deprecated)|no such template "\K_internal/[^"]+'); then
    echo "Hugo $version is too new: the site or its theme still uses $name. $set_hugo an earlier one, or update the theme."
  elif name=$(clue 'function "\K\w+(?=" not defined)|evaluate field \K\w+(?= in type \*?(page\.Site|hugo|langs|\w+\.Namespace))|at <[a-z]+>: can.t evaluate field \K\w+'); then
    echo "Hugo $version doesn't know \"$name\", so it is probably too old or too new for the theme. $set_hugo one that the theme supports."
  elif has_clue 'Unable to locate config file'; then
    echo "Hugo has found no site. If yours is in a folder, build with \"hugo --source FOLDER\", and publish FOLDER/public."
  elif [ "$status" = 0 ] && has_clue 'no layout file'; then
    echo "Hugo has found no layout. Check theme in Hugo's settings. If the site is in a folder, build with \"hugo --source FOLDER\"."
  else
    return 1
  fi
}

# Prints the cause and the fix, or fails if there is no clue.
diagnose() {
  local text
  if has_clue '[Nn]o space left'; then
    echo "This Pi's card is full. Free some space."
  elif has_clue '(\r|\\r.|\^M): (.*not found|No such file|bad interpreter|invalid option)|Illegal option -\r'; then
    echo "A script has Windows line ends. Save it with Unix line ends (LF), and commit it."
  elif [ "$status" = 126 ] && text=$(clue '[^\s:]+(?=: Permission denied)' 60); then
    echo "$text isn't executable. Run \"git update-index --chmod=+x $text\" on your computer, and commit that."
  elif text=$(missing_program); then
    [ -z "${IMAGE_ROOT:-}" ] || { echo "It needs the program $text, which the image doesn't have. Install it in the build command, or choose another image."; return; }
    case $text in
      hugo) echo "Hugo isn't installed on this Pi. $set_hugo the version on your computer, and Bramble downloads it." ;;
      */*) echo "It runs $text, which is missing or has Windows line ends." ;;
      go) echo "It needs the program go, which isn't installed on this Pi. For Hugo Modules, run \"hugo mod vendor\" on your computer, and commit _vendor. Or $elsewhere" ;;
      *) echo "It needs the program $text, which isn't installed on this Pi. Set an image that has it, or $elsewhere" ;;
    esac
  elif text=$(clue '(Could not find gem|No module named|Cannot find (module|package)|JSBUILD.*Could not resolve) [\x22\x27]?\K[\w@][\w@./-]*'); then
    echo "It needs the package $text, which isn't on this Pi. Do without it, or $elsewhere"
  elif ! { { [[ $command = *hugo* ]] || has_clue '[Hh]ugo|rror building site'; } && diagnose_hugo; }; then
    # Lines from `set -x` start with a plus, and can have secrets.
    text=$(clue '^(ERROR|Error:) +\K.*' 4000 || clue '^(?!\+).*(?i:error:).*' 4000 ||
      clue '^(?!WARN|\+).*(?i:fatal|exception|denied|cannot|can.t|could not|no such|not found|option|\*\*\* ).*' 4000) || return
    text=$(sed -E 's/[.;!] [^.]*\binstall\b.*//I' <<<"${text//"$site/"/}")
    [ ${#text} -le 230 ] || text="${text:0:90} ... ${text: -135}"
    echo "It says: ${text%.}."
  fi
} 2>/dev/null
