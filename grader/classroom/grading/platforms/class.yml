# Grades a class's repositories on four machines. To use it:
#   1. Make your class folder a private repository, without secret.txt and reports/, and copy this file to
#      .github/workflows/class.yml in it. Each run commits the updated gradebook/, and offers the reports as an artifact.
#   2. Set the variables COURSE (your clone of the course, as OWNER/NAME), ORGANIZATION, and PREFIX. The students'
#      repositories are ORGANIZATION/PREFIX-USER or PREFIX-TEAM. Don't let students create or rename repositories there.
#   3. Set the secrets CLASS_SECRET (the contents of secret.txt) and CLASS_TOKEN (which can read all those repositories).
# The repository, the logs and the artifacts all reveal graded runs, so give students only their own feedback. Each term
# needs a new repository and a new CLASS_SECRET.
name: Grade the class
on:
  workflow_dispatch:
    inputs:
      chapters:
        description: The chapters or installments to grade, such as 11,12a
        required: true
      regrade:
        description: Also replace the results that came from an earlier version of the course
        type: boolean
permissions:
  contents: read
concurrency: gradebook
env:
  CHAPTERS: ${{ inputs.chapters }}
  PREFIX: ${{ vars.PREFIX }}
jobs:
  # Collecting once gives every shard the same commits.
  collect:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with:
          repository: ${{ vars.COURSE }}
          token: ${{ secrets.CLASS_TOKEN }}
          path: course
          persist-credentials: false
      - name: Collect the repositories and their push times
        env:
          GH_TOKEN: ${{ secrets.CLASS_TOKEN }}
          ORGANIZATION: ${{ vars.ORGANIZATION }}
        run: |
          date -u +%FT%TZ > taken.txt
          course/grader/classroom/grading/platforms/collect-repositories.sh "$ORGANIZATION" "$PREFIX"
          tar -cf submissions.tar "$PREFIX-submissions" "$PREFIX-pushes.csv" taken.txt
      - uses: actions/upload-artifact@v7
        with: { name: submissions, path: submissions.tar, retention-days: 1 }
  shard:
    needs: collect
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      # Without a ref, this would be the commit at which the run was queued, which may lack an earlier run's results.
      - uses: actions/checkout@v7
        with: { path: class, ref: "${{ github.ref }}", persist-credentials: false }
      - uses: actions/checkout@v7
        with:
          repository: ${{ vars.COURSE }}
          token: ${{ secrets.CLASS_TOKEN }}
          path: course
          persist-credentials: false
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - uses: actions/download-artifact@v8
        with: { name: submissions }
      - name: Install the packages and bubblewrap
        run: |
          npm ci --include=dev --prefix course
          sudo apt-get update
          sudo apt-get install --yes bubblewrap
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Grade this shard
        env:
          CLASS_SECRET: ${{ secrets.CLASS_SECRET }}
          SHARD: ${{ matrix.shard }}/4
          REGRADE: ${{ inputs.regrade && '--regrade' || '' }}
        # The exit status is also 2 if the grader failed on some submissions, so the log decides whether the shard finished.
        run: |
          echo "$CLASS_SECRET" > class/secret.txt
          tar -xf submissions.tar
          node course/grader/cli.mjs class grade "$PREFIX-submissions" --class=class --chapters="$CHAPTERS" \
            --times="$PREFIX-pushes.csv" --taken="$(cat taken.txt)" --shard="$SHARD" $REGRADE | tee log.txt
          grep -q "^Shard $SHARD is done" log.txt
          tar -cf shard.tar -C class gradebook
      - uses: actions/upload-artifact@v7
        with: { name: "shard-${{ matrix.shard }}", path: shard.tar, retention-days: 1 }
  merge:
    needs: shard
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with: { path: class, ref: "${{ github.ref }}" }
      - uses: actions/checkout@v7
        with:
          repository: ${{ vars.COURSE }}
          token: ${{ secrets.CLASS_TOKEN }}
          path: course
          persist-credentials: false
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - uses: actions/download-artifact@v8
        with: { pattern: "shard-*", path: shards }
      - name: Install the packages
        run: npm ci --include=dev --prefix course
      - name: Merge the shards
        env:
          CLASS_SECRET: ${{ secrets.CLASS_SECRET }}
        run: |
          echo "$CLASS_SECRET" > class/secret.txt
          for shard in shards/*; do tar -xf "$shard/shard.tar" -C "$shard"; done
          if ! node course/grader/cli.mjs class merge shards/* --class=class; then
            test -f class/reports/index.html
            echo "::warning::Some marks are held, or couldn't be regraded. The log of this step says what to do."
          fi
      # This comes before the push, so that a failed push doesn't lose the reports.
      - uses: actions/upload-artifact@v7
        with: { name: reports, path: class/reports, overwrite: true }
      - name: Commit the gradebook
        working-directory: class
        run: |
          git config user.name grader
          git config user.email grader@example.org
          git add gradebook
          git diff --cached --quiet || git commit --quiet --message="Grade $CHAPTERS"
          git pull --quiet --rebase
          git push --quiet
