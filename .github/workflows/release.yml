# A tag such as v1.1.0 publishes the packages as a release, and the image in this repository's container registry.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  changelog:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Check that the changelog has a released section for the tag's version
        run: |
          version=${GITHUB_REF_NAME#v}
          section=$(awk -v title="## $version" '/^## / { inside = ($0 == title); next } inside' docs/CHANGELOG.md)
          if [[ -z $section || $section == *"Not released yet"* ]]; then
            echo "::error file=docs/CHANGELOG.md::Give the changelog a section \"## $version\" with a date instead of \"Not released yet\"."
            exit 1
          fi

  ci:
    needs: changelog
    uses: ./.github/workflows/ci.yml
    with:
      tier: all

  # Each architecture builds on a native machine, because the build runs servers to create the start-up cache.
  build:
    needs: ci
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    permissions:
      contents: read
      packages: write
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/java
      - run: ./setup_distributed.sh package
      - name: Check that pom.xml has the tag's version
        run: ls "target/package/holdfast_${GITHUB_REF_NAME#v}_$ARCH.deb"
      - name: Build and test the image
        run: test-scripts/containers.sh
      - name: Push the image
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$ARCH
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker tag holdfast "$image"
          docker push "$image"
      - uses: actions/upload-artifact@v6
        with:
          name: package-${{ matrix.arch }}
          path: target/package
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          pattern: package-*
          path: target
      - name: Join the images of both architectures
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
      - name: Publish the packages
        run: |
          version=${GITHUB_REF_NAME#v}
          cat target/package-*/SHA256SUMS >target/SHA256SUMS
          # The changelog's section, with links that work outside docs.
          awk -v title="## $version" '/^## / { inside = ($0 == title); next } inside' docs/CHANGELOG.md |
            sed -E "s,\]\(((\.\./)?[A-Z]+\.md),]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/\1,g" >target/notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Holdfast $version" --notes-file target/notes.md \
            target/package-*/holdfast* target/SHA256SUMS
