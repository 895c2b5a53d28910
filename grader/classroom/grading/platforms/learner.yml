# Grades your work on GitHub whenever you push. What it says is no grade of your instructor's.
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
      # Missing marks are no fault of the workflow.
      - run: npm run grade || [ $? -eq 1 ]
