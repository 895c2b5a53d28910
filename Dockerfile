# Grades a class on systems other than Linux, and for PrairieLearn. docs/instructors.md says how.
FROM node:22-bookworm-slim
RUN apt-get update && apt-get install --yes --no-install-recommends bubblewrap git && rm -rf /var/lib/apt/lists/*
WORKDIR /workbook
COPY package.json package-lock.json ./
RUN npm ci --include=dev
COPY . .
ENTRYPOINT ["node", "grader/cli.mjs"]
