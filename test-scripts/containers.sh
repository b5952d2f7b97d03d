#!/usr/bin/env bash
# Builds the image, starts compose.yaml, kills two containers, and checks that the others serve the web client and a message:
#   test-scripts/containers.sh
# Needs Docker with Compose, curl, and the ports and container names of compose.yaml. It uses a separate Compose project,
# whose volumes are deleted at the end. Exits with status 0 only if all checks pass.
set -euo pipefail
unset CDPATH
cd "$(dirname "${BASH_SOURCE[0]}")/.."

export COMPOSE_PROJECT_NAME=holdfast-test
WAIT_SECONDS_MAX=120
ANNA='{"username":"anna","password":"correct horse"}'

clean_up() {
  local status=$?
  [ $status = 0 ] || docker compose logs --tail 30
  docker compose down --volumes
  exit $status
}
trap clean_up EXIT

# Waits until these servers are ready, and checks that their page is allowed to connect to the other servers.
await_pages() {
  local server
  for server in "$@"; do
    curl --fail --silent --output /dev/null --max-time 10 --retry-all-errors --retry-delay 1 \
      --retry $WAIT_SECONDS_MAX --retry-max-time $WAIT_SECONDS_MAX "http://localhost:819$server/readyz"
    curl --fail --silent --show-error --include "http://localhost:819$server/" | grep -F ws://localhost:8195 >/dev/null
  done
}

# Sends standard input to server $1, and prints the responses.
send() (
  exec 3<>"/dev/tcp/127.0.0.1/809$1"
  cat >&3
  cat <&3
)

# Sends the message $2 as anna through server $1.
write() {
  send "$1" <<END | grep -F '"type":"OK","id":1,' >/dev/null
{"type":"REGISTER","payload":$ANNA}
{"type":"LOGIN","payload":$ANNA}
{"type":"SEND","id":1,"request_id":"$2","payload":{"to":"@anna","text":"$2"}}
QUIT
END
}

# Checks that anna can read the message $2 on server $1.
must_read() {
  send "$1" <<END | grep -F "\"text\":\"$2\"" >/dev/null
{"type":"LOGIN","payload":$ANNA}
{"type":"HISTORY","id":1,"payload":{"conversation":"@anna"}}
QUIT
END
}

docker compose up --detach
await_pages 1 2 3 4 5
write 1 before
echo "Five containers serve the web client."

docker kill holdfast-1 holdfast-2
docker exec holdfast-3 holdfast health 3 --live
await_pages 3 4 5
write 3 after
must_read 4 before
docker exec holdfast-4 test -e /var/backups/holdfast/servers.properties.in-use
echo "With two killed, the others serve the web client and have the message."

docker compose down
docker compose up --detach
await_pages 1 2 3 4 5
must_read 1 after
docker exec holdfast-2 holdfast status
echo "New containers have the secret and the messages. All is well."
