# Grades a class on four machines. To use it:
#   1. Copy this file to .github/workflows/class.yml in your private clone of the course, and commit class.json.
#   2. Set the variable ORGANIZATION to the organization that holds the learners' workbook-LOGIN repositories.
#   3. Set the secrets SEED (the base seed) and CLASS_TOKEN (a token that can read those repositories).
name: Grade the class
on: workflow_dispatch
permissions:
  contents: read
jobs:
  shard:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
          cache: npm
      - run: npm ci
      - name: Install and enable bubblewrap
        run: |
          sudo apt-get install --yes bubblewrap
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Collect the submissions
        env:
          GH_TOKEN: ${{ secrets.CLASS_TOKEN }}
          ORGANIZATION: ${{ vars.ORGANIZATION }}
        run: |
          gh repo list "$ORGANIZATION" --limit 4000 --json name --jq '.[].name | select(startswith("workbook-"))' |
            while read -r name; do gh repo clone "$ORGANIZATION/$name" "submissions/${name#workbook-}" < /dev/null; done
      - name: Grade this shard
        env:
          SEED: ${{ secrets.SEED }}
        # Exit status 2 means that some submissions are ungraded. The summary page lists them.
        run: npm run grade:class -- submissions --out shard --config class.json --seed "$SEED" --shard ${{ matrix.shard }}/4 || [ $? -eq 2 ]
      - uses: actions/upload-artifact@v4
        with:
          name: shard-${{ matrix.shard }}
          path: shard
  results:
    needs: shard
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
          cache: npm
      - run: npm ci
      - uses: actions/download-artifact@v4
        with:
          path: shards
      - run: npm run grade:merge -- shards/* --out results --config class.json || [ $? -eq 2 ]
      - uses: actions/upload-artifact@v4
        with:
          name: results
          path: results
