# Grades your code on GitHub whenever you push. The result is feedback only, not your official grade.
name: Grade
on: push
permissions:
  contents: read
jobs:
  grade:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
          cache: npm
      - run: npm ci
      # Exit status 1 only means that some points are missing, so it shouldn't fail the workflow.
      - run: npm run grade -- --fresh || [ $? -eq 1 ]
