# Builds and publishes a release for each version tag, and rebuilds the newest one monthly with Debian's security fixes.
# See docs/internals/release.md. Tests/Dist/test_github.py runs these steps against a stand-in for GitHub.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
  schedule:
    - cron: "17 4 2 * *"
  workflow_dispatch:

permissions:
  contents: write

concurrency: release

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    # The build needs Debian, and mounts file systems in its chroots. This Swift runs the unit tests, so it has the version
    # that compiles the release (image/cross/make).
    container:
      image: swift:6.2-bookworm
      options: --privileged
      volumes:
        - /usr/local/lib/android:/unused/android
        - /usr/share/dotnet:/unused/dotnet
    steps:
      # A release needs an estimated 15 GB, and GitHub guarantees 14.
      - name: Delete the runner's unused SDKs
        run: find /unused -mindepth 2 -delete && df -h .
      - name: Install make
        run: apt-get -qq update && apt-get -qq -y install make
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Test and build
        id: build
        run: make dist-github
        env:
          SECRET_SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          SECRET_APT_KEY: ${{ secrets.APT_KEY }}
          SECRET_ALSO_TRUST: ${{ secrets.ALSO_TRUST }}
      - name: Publish
        if: steps.build.outputs.tag
        run: make dist-publish
        env:
          TAG: ${{ steps.build.outputs.tag }}
          GH_TOKEN: ${{ github.token }}
