channels: [conda-forge, nodefaults]
dependencies:
  - shellcheck=0.11.0
  - ruff=0.16.9
