#!/usr/bin/env bash
# Builds autograder.zip for Gradescope from the last commit. Usage: pack.sh class.json seed.txt
# Solutions and variants are left out, because submissions run on the same machine as the autograder.
set -euo pipefail
here=$(dirname "$0")
added=()
for file in "$here/setup.sh" "$here/run_autograder" "$@"; do added+=("--add-file=$file"); done
git archive --format=zip --output=autograder.zip "${added[@]}" HEAD . \
  ':!chapters' ':!solutions' ':!grader/suites/*/wrong/*' ':!grader/suites/*/right/*' ':!grader/suites/*/equivalent-mutants.md'
