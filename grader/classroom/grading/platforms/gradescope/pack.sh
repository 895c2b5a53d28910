#!/usr/bin/env bash
# Packs an autograder for Gradescope: `pack.sh class.json seed.txt` writes autograder.zip. It holds what is committed, without the answers, because
# a submission runs on the same machine.
set -euo pipefail
here=$(dirname "$0")
added=()
for file in "$here/setup.sh" "$here/run_autograder" "$@"; do added+=("--add-file=$file"); done
git archive --format=zip --output=autograder.zip "${added[@]}" HEAD . \
  ':!chapters' ':!solutions' ':!grader/*/wrong/*' ':!grader/*/right/*'
