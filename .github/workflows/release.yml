# Publishes a tag to npm. npm must list this file and the environment "npm" as the package's trusted publisher, and
# allow it "npm publish": docs/internals/contributing.md#the-first-release
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - name: Compare the tag with package.json and the changelog
        run: |
          version=$(node --print "require('./package.json').version")
          if [ "$GITHUB_REF_NAME" != "v$version" ] || ! grep --quiet "^## $version - " CHANGELOG.md; then
            echo "::error::The tag $GITHUB_REF_NAME needs its version in package.json ($version) and in CHANGELOG.md"
            exit 1
          fi
      - run: npm ci --ignore-scripts
      # A checkout stays private. npm accepts a provenance only if the package names the repository that built it.
      - run: |
          npm pkg delete private
          npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm run package
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: package
          path: etcd-appliance-*.tgz
          if-no-files-found: error

  test:
    needs: package
    uses: ./.github/workflows/whole-run.yml

  amazon-linux:
    needs: package
    uses: ./.github/workflows/amazon-linux.yml

  # The only job that may publish, once every shard has passed. It runs no code of the project or its dependencies.
  publish:
    needs: [test, amazon-linux]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: npm
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          registry-url: https://registry.npmjs.org
          package-manager-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: package
      - run: npm publish ./etcd-appliance-*.tgz --provenance --access public --ignore-scripts
