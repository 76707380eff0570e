# https://docs.github.com/en/code-security/reference/supply-chain-security/dependabot-options-reference
# The Go modules are left out: they pin the releases of etcd and of its clients that the tests build.
version: 2

updates:
  # Includes the workspace infra/package/deployed.
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # The ranges of the peer dependencies are a promise to users.
    versioning-strategy: increase-if-necessary
    groups:
      aws-sdk:
        patterns: ["@aws-sdk/*", "@smithy/*"]
      cdk:
        patterns: ["aws-cdk*", "@aws-cdk/*", "cdk-nag", "constructs"]
      jest:
        patterns: ["jest*", "@jest/*", "expect"]
      others:
        patterns: ["*"]
        update-types: [minor, patch]
      security:
        applies-to: security-updates
        patterns: ["*"]
    # These change by hand: docs/internals/contributing.md#packages
    ignore:
      - dependency-name: "cdk-nag"
        update-types: ["version-update:semver-major"]
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directories: ["/", "/.github/actions/*"]
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
