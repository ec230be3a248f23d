name: tocsin
on: pull_request
permissions: {contents: read, pull-requests: write}
jobs:
  check:
    runs-on: self-hosted # The runner needs git, gh, and the same version of tocsinctl as the global nodes.
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 2} # The checkout is a merge commit, and its first parent is the target branch.
      - name: Check the files, run the scenarios and create the plan
        run: ci/check HEAD^ >plan.md
      - name: Add the plan to the pull request
        run: gh pr comment "$PULL_REQUEST" --body-file plan.md
        env:
          GH_TOKEN: ${{ github.token }}
          PULL_REQUEST: ${{ github.event.pull_request.number }}
