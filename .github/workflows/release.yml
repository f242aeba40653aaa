# Publishes the archives as a GitHub release and the packages on nuget.org (CONTRIBUTING.md). Needs the secret NUGET_API_KEY.
name: Release

on:
  workflow_dispatch:

permissions:
  contents: read

concurrency: release

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - name: Install Wine and QEMU
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends wine wine64 zip qemu-user-static libstdc++6-arm64-cross
      - name: Build the archives and the packages
        run: |
          packaging/archive.sh --output artifacts/release/archives
          dotnet pack Packages.slnf --output artifacts/release/packages
      - name: Test
        run: |
          ./test.sh
          BARNABAS_ARCHIVES=artifacts/release/archives ./test.sh --all Platforms Packages
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts/release
          if-no-files-found: error

  publish:
    needs: build
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - name: Check that the archives and the packages have one version
        run: |
          version=$(basename packages/barnabas.[0-9]*.nupkg .nupkg)
          version=${version#barnabas.}
          test -f "archives/barnabas-$version-linux-x64.tar.gz"
          echo "VERSION=$version" >>"$GITHUB_ENV"
      # First, because this step can be repeated if the next one fails.
      - name: Publish the packages
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: dotnet nuget push 'packages/*.nupkg' --source https://api.nuget.org/v3/index.json --api-key "$NUGET_API_KEY" --skip-duplicate
      - name: Publish the archives
        working-directory: archives
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum barnabas-* >SHA256SUMS
          gh release create "v$VERSION" barnabas-* SHA256SUMS --repo "$GITHUB_REPOSITORY" --target "$GITHUB_SHA" --title "Barnabas $VERSION" --generate-notes
