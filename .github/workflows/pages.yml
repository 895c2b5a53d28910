# Publishes the book, with the API reference under api/. It is off by default, so that a copy of the repository publishes nothing.
# To turn it on, set the repository variable PUBLISH_BOOK to true, and in the settings, set Pages > Source to "GitHub Actions".
name: Pages

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read
  pages: read

concurrency:
  group: pages
  cancel-in-progress: false

jobs:
  build:
    if: vars.PUBLISH_BOOK == 'true'
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
          cache: npm
      - run: npm ci
      - id: pages
        uses: actions/configure-pages@v6
      # The last hints and the SQL console need the solutions, which a class must not get.
      - run: npm run class book -- ${{ vars.PUBLISH_SOLUTIONS == 'true' && '--with-solution' || '' }} --url=${{ steps.pages.outputs.base_url }}
      - run: npm run build:api
      - run: cp -r .workbook/api .workbook/book/api
      - uses: actions/upload-pages-artifact@v5
        with:
          path: .workbook/book

  deploy:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
