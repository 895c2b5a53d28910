#!/usr/bin/env bash
# PrairieLearn runs this script for each submission, in a container built from the course's Dockerfile.
set -u
rm -rf /tmp/class /tmp/results
mkdir -p /tmp/class /grade/results
cp -r /grade/student /tmp/class/submission
cd /workbook
npm run --silent grade:class -- /tmp/class --out /tmp/results --config /grade/tests/class.json 2>&1 | tee /tmp/grader.log
# If grading produced no result (for example, because sandboxes are unavailable), show the learner the log instead.
cp /tmp/results/learners/submission/prairielearn.json /grade/results/results.json 2> /dev/null ||
  node -p 'JSON.stringify({ gradable: false, format_errors: [fs.readFileSync("/tmp/grader.log", "utf8").trim()] })' > /grade/results/results.json
