# Grades a class on four machines. Copy it to .github/workflows/class.yml in your private clone of the course, commit class.json, and set the
# variable ORGANIZATION and the secrets SEED and CLASS_TOKEN. This token must be able to read your learners' repositories, workbook-LOGIN.
name: Grade the class
on: workflow_dispatch
permissions:
  contents: read
jobs:
  share:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        share: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
          cache: npm
      - run: npm ci
      - name: Allow sandboxes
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
      - name: Grade a quarter of them
        env:
          SEED: ${{ secrets.SEED }}
        # If some can't be graded, the summary says so.
        run: npm run grade:class -- submissions --out share --config class.json --seed "$SEED" --shard ${{ matrix.share }}/4 || [ $? -eq 2 ]
      - uses: actions/upload-artifact@v4
        with:
          name: share-${{ matrix.share }}
          path: share
  results:
    needs: share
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
          path: shares
      - run: npm run grade:merge -- shares/* --out results --config class.json || [ $? -eq 2 ]
      - uses: actions/upload-artifact@v4
        with:
          name: results
          path: results
