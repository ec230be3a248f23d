name: rollout
on:
  push: {branches: [main]}
permissions: {contents: read}
concurrency: rollout
jobs:
  rollout:
    runs-on: [self-hosted, rollout] # This runner has SSH access to the global nodes, so allow only this workflow to use it.
    environment: production # Restrict this environment and its secret to the main branch.
    env:
      TOCSIN_TOKEN: ${{ secrets.TOCSIN_TOKEN }}
    steps:
      - uses: actions/checkout@v4
        with: {fetch-depth: 0}
      - name: Update one global node at a time
        run: >-
          ci/rollout
          deploy@g1.example.org:/etc/tocsin https://g1.example.org:9193
          deploy@g2.example.org:/etc/tocsin https://g2.example.org:9193
      - name: Check that paging works # Exit status 1 is a warning, such as an edit that overrides the change.
        run: tocsinctl status --global.url https://g1.example.org:9193 || [ $? -eq 1 ]
