# shellcheck shell=bash disable=SC2034,SC2154
# Part of fetch-source, whose variables it shares: downloads a branch, and writes its files to the folder `tree`.

# download COMMIT REFSPEC...: fetches from `url` into its cache, and makes that the repository of later git commands. Files of
# former commits are left out if the server can do that.
download() {
  local format=sha1
  [ ${#1} = 40 ] || format=sha256
  shift
  GIT_DIR=$cache/$(sha256sum <<<"$url" | head -c 16).git
  export GIT_DIR
  if [ ! -d "$GIT_DIR" ]; then
    run unavailable git init --quiet --bare --template= --object-format=$format && git config remote.origin.url "$url" || return
    [ -z "$filter" ] || { git config remote.origin.promisor true && git config remote.origin.partialCloneFilter "$filter"; }
  fi
  run git git fetch --quiet --no-tags --no-recurse-submodules origin "$@"
}

# Replaces the pointers to Git LFS in the current folder with their files.
fetch_lfs_files() {
  local list=$scratch/lfs-files server
  git ls-files -z -- ':(attr:filter=lfs)' ':(exclude).lfsconfig' >"$list"
  [ -s "$list" ] || return 0
  require git-lfs git-lfs || return
  # Of the repository's LFS settings, only the server's address is used.
  server=$(git config --blob="$1:.lfsconfig" lfs.url || git config --blob="$1:.lfsconfig" remote.origin.lfsurl)
  rm -rf .lfsconfig && touch .lfsconfig
  if [ -n "$server" ]; then
    parse "$server" || fail content "The address in .lfsconfig isn't allowed. Use https, http or ssh, without a password." || return
    git config --file=.lfsconfig lfs.url "$server"
  fi
  run lfs git lfs fetch origin "$1" >/dev/null || return
  # A malformed commit can have a link and a folder of the same name, and rm would follow the link.
  (remove_escaping_links) || return
  xargs --null rm -f -- <"$list"
  run lfs git -c filter.lfs.process='git-lfs filter-process' -c filter.lfs.required=true checkout-index --force -z --stdin <"$list"
}

# Prints the addresses to try for a submodule's address $1, in a repository at $2. A submodule on the source's host is also tried
# the way that the source is reached. Other hosts know no deploy key, so they are asked by HTTPS.
submodule_addresses() {
  local wanted=$1
  if [[ $wanted = ./* || $wanted = ../* ]]; then
    parse "$2"
    path=${path%/}/
    while [[ $wanted = ./* || $wanted = ../* ]]; do
      if [[ $wanted = ../* ]]; then
        [ -n "$path" ] || return 1
        path=${path%/} && path=${path%"${path##*/}"}
      fi
      wanted=${wanted#*/}
    done
    wanted=$prefix$path$wanted
  fi
  parse "$wanted" || return 1
  if [ "$host" != "$own_host" ]; then
    if [ "$scheme" = ssh ]; then echo "https://$host/${path#/}"; else echo "$wanted"; fi
    return
  fi
  [[ $scheme = ssh && -z ${key_files[$(identity)]:-$own_key} ]] || echo "$wanted"
  [ "$scheme" = "$own_scheme" ] || echo "$own_prefix${path#/}"
  [[ $scheme != ssh || $own_scheme != ssh || -z $token ]] || echo "https://$host/${path#/}"
}

# fetch_submodule COMMIT FOLDER ADDRESS...
fetch_submodule() {
  local commit=$1 target=$2 candidate
  shift 2
  for candidate; do
    rm -f "$scratch/failure"
    select_remote "$candidate" || continue
    # Not every server sends a commit that is asked for by its ID.
    download "$commit" "+$commit:refs/bramble/tip" || {
      [ "$(failure_kind)" = git ] && rm "$scratch/failure" &&
        run access git fetch --quiet --prune --no-recurse-submodules origin '+refs/heads/*:refs/heads/*' '+refs/tags/*:refs/tags/*'
    } || { [ -e "$scratch/first-failure" ] || cp "$scratch/failure" "$scratch/first-failure"; continue; }
    rm -f "$scratch/first-failure"
    git cat-file -e "$commit^{commit}" ||
      fail content "The submodule ${target#"$tree/"} needs the commit ${commit:0:7}, which isn't in its repository. Push it there." || return
    check_out "$commit" "$target"
    return
  done
  [ ! -e "$scratch/first-failure" ] || mv "$scratch/first-failure" "$scratch/failure"
  return 1
}

# check_out COMMIT FOLDER: writes the files of a commit of the current repository, with LFS files and submodules. `git submodule`
# isn't used, so that each address is checked, and so that no checkout has a folder that git takes for a repository.
check_out() {
  local commit=$1 target=$2 parent=$url entry name links addresses
  local -A declared=()
  local -x GIT_WORK_TREE=$target GIT_INDEX_FILE=$work/index
  rm -f "$GIT_INDEX_FILE"
  cd "$target" && git update-ref --no-deref HEAD "$commit" && run git git read-tree --reset -u "$commit" && fetch_lfs_files "$commit" ||
    return
  readarray -d '' links < <(git ls-files --stage -z | grep --null-data --text '^160000 ')
  while IFS= read -r -d '' entry; do
    name=${entry%%$'\n'*} && name=${name%.path}
    [ "$(git config --blob="$commit:.gitmodules" "$name.update")" = none ] ||
      declared[/${entry#*$'\n'}]=$(git config --blob="$commit:.gitmodules" "$name.url")
  done < <(git config --blob="$commit:.gitmodules" -z --get-regexp '^submodule\..*\.path$' | head -z -n 1000)
  local +x GIT_WORK_TREE GIT_INDEX_FILE
  for entry in "${links[@]}"; do
    name=${entry#*$'\t'} url=$parent
    local place=$target/$name
    # Without a build, only what overlaps the folder is needed.
    [[ $operation = checkout || $place/ = "$tree/${folder:+$folder/}"* || $tree/$folder/ = "$place/"* ]] || continue
    ((++submodule_count <= max_submodules)) || fail content "The repository has more than $max_submodules submodules." || return
    if [ -z "${declared[/$name]:-}" ]; then
      log "The submodule ${place#"$tree/"} stays empty: .gitmodules has no address for it, or says not to update it."
      continue
    fi
    readarray -t addresses < <(submodule_addresses "${declared[/$name]}" "$parent")
    [[ ${#addresses[@]} -gt 0 && $(realpath --canonicalize-existing -- "$place") = "$place" ]] ||
      fail content "The address or path of the submodule ${place#"$tree/"} isn't allowed. Use https, http, ssh, git or a relative address, without a password." ||
      return
    entry=${entry#* }
    fetch_submodule "${entry%% *}" "$place" "${addresses[@]}" || return
    log "Fetched the submodule ${place#"$tree/"}."
  done
}

# A build would follow such links. The checkout has a random name, so no link can leave it and come back.
remove_escaping_links() {
  local links targets index count=0
  cd / || return
  readarray -d '' links < <(find "$tree" -type l -print0)
  [ ${#links[@]} -gt 0 ] || return 0
  readarray -d '' targets < <(printf '%s\0' "${links[@]}" | xargs --null realpath --zero --canonicalize-missing --)
  [ ${#targets[@]} = ${#links[@]} ] || fail content "The repository has symbolic links that can't be resolved." || return
  for index in "${!links[@]}"; do
    [[ ${targets[index]}/ != "$tree/"* ]] || continue
    rm -- "${links[index]}" || return
    ((++count > 10)) || log "Left out the link ${links[index]#"$tree/"}, which leads out of the repository."
  done
}

# Makes the checkout a repository with commits and trees, for programs that ask git when a page was changed. It has no remote.
add_history() {
  local source=$1 commit=$2
  local -x GIT_DIR=$tree/.git
  git init --quiet --template= --object-format="$(git --git-dir="$source" rev-parse --show-object-format)" --initial-branch="$branch" &&
    git config core.bare false && git config diff.renames false &&
    git --git-dir="$source" pack-objects --quiet --stdout --revs --window=0 --filter=blob:none <<<"$commit" |
    git index-pack --stdin >/dev/null && git update-ref HEAD "$commit" && git read-tree "$commit"
}

# Prints the files from which a new source takes its defaults, the outer ones first. Of pages and folders, only the names matter.
inspect() {
  local path limit names='(hugo|hugoblox|config|module|netlify|vercel|package|\.?mise|\.gitlab-ci|workflows/[^/]+)\.(toml|ya?ml|json)'
  names+='|\.hvm|\.hugo[-_]version|\.tool-versions|build\.sh|Gemfile|\.nvmrc'
  # This downloads all files in one request. They are read from git, which follows no links.
  GIT_WORK_TREE=$tree GIT_INDEX_FILE=$work/index run git git read-tree --reset -u "$1" || return
  paths() {
    git -c core.quotePath=false ls-tree -r --name-only "${@:3}" | grep -E "(^|/)($2)$" | grep -vE '(^|/)(themes|_vendor|node_modules)/|.{300}' |
      awk -F / '{ print NF, $0 }' | sort -n | head -n "$1" | cut -d ' ' -f 2-
  }
  [[ -z $folder || ! -d $tree/$folder ]] || printf 'file %s/\n' "$folder"
  paths 200 'content|themes|layouts|archetypes|templates|_posts|_layouts|_vendor|config' -d "$1" | sed 's|.*|file &/|'
  paths 200 'index\.html|_config\.yml|go\.mod|package-lock\.json' "$1" | sed 's/^/file /'
  paths 40 "$names" "$1" | while IFS= read -r path; do
    if [ "$path" = netlify.toml ]; then limit=1M; else limit=64K; fi
    printf 'file %s\1%s\n' "$path" "$(git cat-file blob "$1:$path" | head -c $limit | tr '\n\0' '\1 ')"
  done
  touch "$scratch/top"
}

fetch_branch() {
  local commit source top
  submodule_count=0
  tree=$(mktemp -d "$work/XXXXXXXXXXXX") && select_remote "$address" && download "$1" "+refs/heads/$branch:refs/bramble/tip" || return
  source=$GIT_DIR
  commit=$(run git git rev-parse --verify 'refs/bramble/tip^{commit}') || return
  printf 'commit %s %s\n' "$commit" "$(git log --max-count=1 --no-mailmap --format=%s "$commit" | one_line)"
  if [ "$operation" = inspect ]; then inspect "$commit"; return; fi
  check_out "$commit" "$tree" && url=$address && remove_escaping_links || return
  if [ "$operation" = checkout ]; then
    top=$tree
    run git add_history "$source" "$commit" || return
  else
    top=$(realpath --canonicalize-existing -- "$tree/$folder")
    [[ $top/ = "$tree/"* && -d $top ]] ||
      fail content "There is no folder \"$folder\" in the branch. Correct folder under [[source]], or set build if a program makes it." || return
  fi
  add_project_files "$tree" "$top" || return
  printf %s "$top" >"$scratch/top"
}
