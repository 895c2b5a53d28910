#!/usr/bin/env bash
# Clones an organization's PREFIX-USER repositories into PREFIX-submissions/, or updates the clones, and writes the times
# at which GitHub received each push to PREFIX-pushes.csv. Unlike commit dates, students can't forge those. It needs gh.
set -euo pipefail
if [ $# -ne 2 ]; then
  echo "Specify the organization and the prefix of its repositories, as in: collect-repositories.sh my-class workbook" >&2
  exit 2
fi
organization=$1 prefix=$2
mkdir -p "$prefix-submissions"
echo repository,commit,time > "$prefix-pushes.csv.new"
repositories=$(gh repo list "$organization" --limit 10000 --json name,defaultBranchRef --jq '.[] | "\(.name) \(.defaultBranchRef.name // "")"')
while read -r name branch; do
  # An empty repository has no branch. Its owner shows up as missing.
  [[ $name == "$prefix"-* && -n $branch ]] || continue
  clone="$prefix-submissions/$name"
  # Nothing is checked out, because intake reads the objects, and does so in a sandbox.
  [ -d "$clone" ] || gh repo clone "$organization/$name" "$clone" -- --no-checkout --quiet < /dev/null
  fetch() { git -C "$clone" -c credential.helper='!gh auth git-credential' fetch --quiet origin "$1" < /dev/null; }
  # Only the default branch is graded, but work on another holds the mark. A branch that was deleted stays in the clone.
  fetch "+refs/heads/*:refs/remotes/origin/*"
  git -C "$clone" update-ref --no-deref HEAD "refs/remotes/origin/$branch"
  git -C "$clone" symbolic-ref refs/remotes/origin/HEAD "refs/remotes/origin/$branch"
  # https://docs.github.com/en/rest/repos/repos#list-repository-activities
  pushes=$(gh api --paginate --method GET "repos/$organization/$name/activity" --raw-field "ref=refs/heads/$branch" \
    --raw-field direction=asc --raw-field per_page=100 \
    --jq '.[] | select(.activity_type != "branch_deletion") | "\(.after) \(.timestamp)"' < /dev/null)
  while read -r commit time; do
    [ -n "$commit" ] || continue
    # A forced push leaves the earlier commit outside the branch. Intake reports it if GitHub no longer has it.
    git -C "$clone" cat-file -e "$commit" 2> /dev/null || fetch "$commit" || true
    echo "$name,$commit,$time" >> "$prefix-pushes.csv.new"
  done <<< "$pushes"
done <<< "$repositories"
mv "$prefix-pushes.csv.new" "$prefix-pushes.csv"
