# What `make lint` asks of code that is newer than the linters.
version: "2"
run:
  relative-path-mode: gomod
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
linters:
  enable:
    - errorlint
    - misspell
    - revive
  settings:
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: error-naming
        - name: exported
          arguments: [disableChecksOnConstants, disableChecksOnMethods, disableChecksOnVariables]
        - name: receiver-naming
        - name: redundant-import-alias
        - name: unreachable-code
    staticcheck:
      checks: [
        all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF*,
        -S1011, -SA4017, -SA4018, -SA4023, -SA5012, # only in `make lint DEEP=1`: they analyze the code of all dependencies
      ]
  exclusions:
    presets: [std-error-handling]
    rules:
      - linters: [revive]
        text: should be of the form # the comment of a group of types is that of none of them
      - linters: [staticcheck]
        path: ^(sql-gateway|tests)/
        text: "is deprecated: only the SQL gateway needs it"
      - linters: [staticcheck]
        text: S2 is superseded # released files have that format
