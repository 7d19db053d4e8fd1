# Include this job in .gitlab-ci.yml. Set the variables HOLDFAST_DEB_URL and, for the comment in the merge request,
# HOLDFAST_COMMENT_TOKEN: an access token of the project with the scope `api`.
holdfast:
  image: debian:13
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" || $CI_PIPELINE_SOURCE == "schedule"
  script:
    - apt-get update && apt-get install -y curl postgresql
    - curl -fsSL -o /tmp/holdfast.deb "$HOLDFAST_DEB_URL"
    - apt-get install -y /tmp/holdfast.deb
    # Most runners allow no namespaces. The container then takes the place of the sandbox, so keep real databases out of its reach.
    - holdfast run --system=postgres --save=./backup.sh --restore=./restore.sh --duration=10m --out=holdfast-out --no-sandbox
  after_script:
    - |
      [ -z "$CI_MERGE_REQUEST_IID" ] ||
        curl -fsS --header "PRIVATE-TOKEN: $HOLDFAST_COMMENT_TOKEN" --data-urlencode body@holdfast-out/summary.md \
          "$CI_API_V4_URL/projects/$CI_MERGE_REQUEST_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
  artifacts:
    when: always
    paths: [holdfast-out]
    exclude: [holdfast-out/state]  # It has the commands with their secrets.
    reports:
      junit: holdfast-out/junit.xml
