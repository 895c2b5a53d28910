#!/usr/bin/env bash
# Gradescope runs this script once, as root, when it builds the image for an assignment.
set -euo pipefail
curl -fsSL https://deb.nodesource.com/setup_22.x | bash -
apt-get install -y nodejs bubblewrap git
cd /autograder/source
npm ci --include=dev
