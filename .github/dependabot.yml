version: 2
updates:
  # Minor and patch updates share one pull request, because each takes a whole CI run.
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      libraries:
        update-types: [minor, patch]
  - package-ecosystem: npm
    directories: [/.ci/linters, /src/test-browser/oidc-provider]
    schedule:
      interval: weekly
    groups:
      linters:
        patterns: ["*"]
  - package-ecosystem: docker
    directory: /
    schedule:
      interval: weekly
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/java]
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ["*"]
