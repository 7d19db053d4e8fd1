# Copy this file to .github/workflows/holdfast.yml, and set the repository's variable HOLDFAST_ARCHIVE_URL.
name: Holdfast
on:
  pull_request:
  schedule:
    - cron: "15 2 * * *"
permissions:
  contents: read
  pull-requests: write
jobs:
  backups:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - name: Install
        env:
          HOLDFAST_ARCHIVE_URL: ${{ vars.HOLDFAST_ARCHIVE_URL }}
        run: |
          sudo apt-get update && sudo apt-get install -y nftables postgresql python3-psycopg2
          curl -fsSL -o "$RUNNER_TEMP/holdfast.tar.gz" "$HOLDFAST_ARCHIVE_URL"
          mkdir "$RUNNER_TEMP/holdfast"
          tar -xzf "$RUNNER_TEMP/holdfast.tar.gz" -C "$RUNNER_TEMP/holdfast" --strip-components=1
          echo "$RUNNER_TEMP/holdfast/bin" >>"$GITHUB_PATH"
          # Ubuntu gives the user namespaces of an ordinary user no rights otherwise.
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          "$RUNNER_TEMP/holdfast/bin/holdfast" doctor
      - name: Run
        run: holdfast run --system=postgres --save=./backup.sh --restore=./restore.sh --duration=10m --out=holdfast-out
      - name: Keep the report
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: holdfast
          # The state has the commands with their secrets.
          path: |
            holdfast-out
            !holdfast-out/state
      - name: Put the summary into the pull request
        # The token of a pull request from a fork can't write comments.
        if: always() && github.event.pull_request.head.repo.full_name == github.repository
        env:
          GH_TOKEN: ${{ github.token }}
          PULL_REQUEST: ${{ github.event.pull_request.html_url }}
        run: gh pr comment "$PULL_REQUEST" --body-file holdfast-out/summary.md
