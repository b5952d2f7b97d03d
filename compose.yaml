# Five servers on one machine, for trying Holdfast out. Only this machine can reach them.
#
#   docker compose up -d                      builds the image; then open http://localhost:8191
#   docker kill holdfast-1                    the web client switches to another server
#   docker exec holdfast-2 holdfast status
#   docker start holdfast-1
#   docker compose down                       messages are kept; --volumes deletes them
name: holdfast

x-server: &server
  image: holdfast
  pull_policy: never
  depends_on:
    secret:
      condition: service_completed_successfully
  # These are the settings of servers.properties; see docs/REFERENCE.md.
  environment:
    HOLDFAST_SERVER_1: holdfast-1:8091:8081
    HOLDFAST_SERVER_2: holdfast-2:8091:8081
    HOLDFAST_SERVER_3: holdfast-3:8091:8081
    HOLDFAST_SERVER_4: holdfast-4:8091:8081
    HOLDFAST_SERVER_5: holdfast-5:8091:8081
    HOLDFAST_CLUSTER_SECRET_FILE: /mnt/secret/cluster.secret
    HOLDFAST_WEB_ADDRESS: 0.0.0.0
    HOLDFAST_WEB_SERVERS: http://localhost:819{N}
    # Inside a container, the host's browser counts as remote. Remove this line before you publish a port beyond
    # 127.0.0.1.
    HOLDFAST_CLIENT_PLAINTEXT: "yes"
  restart: on-failure
  stop_grace_period: 30s
  # Without a limit, each server would size its heap as if it had the machine to itself.
  mem_limit: 768m
  ulimits:
    nofile: 32768
  # Rotates the log; Docker's default does not.
  logging:
    driver: local

# Each check starts a JVM, and five at once can take 10 s on two cores.
x-healthcheck: &healthcheck
  interval: 2m
  timeout: 60s
  start_period: 60s

services:
  # Builds the image, and creates the cluster's secret at the first start.
  secret:
    build: .
    image: holdfast
    pull_policy: build
    network_mode: none
    volumes: ["secret:/var/lib/holdfast"]
    working_dir: /var/lib/holdfast
    entrypoint: ["sh", "-ec"]
    command:
      - |
        [ ! -e cluster.secret ] || exit 0
        umask 077
        head -c 33 /dev/urandom | base64 >new
        sync new
        mv new cluster.secret
        sync .
  holdfast-1:
    <<: *server
    container_name: holdfast-1
    command: ["server", "1"]
    ports: ["127.0.0.1:8191:8191", "127.0.0.1:8091:8091"]
    volumes: ["data-1:/var/lib/holdfast", "secret:/mnt/secret:ro"]
    healthcheck:
      <<: *healthcheck
      test: ["CMD", "holdfast", "health", "1", "--live"]
  holdfast-2:
    <<: *server
    container_name: holdfast-2
    command: ["server", "2"]
    ports: ["127.0.0.1:8192:8191", "127.0.0.1:8092:8091"]
    volumes: ["data-2:/var/lib/holdfast", "secret:/mnt/secret:ro"]
    healthcheck:
      <<: *healthcheck
      test: ["CMD", "holdfast", "health", "2", "--live"]
  holdfast-3:
    <<: *server
    container_name: holdfast-3
    command: ["server", "3"]
    ports: ["127.0.0.1:8193:8191", "127.0.0.1:8093:8091"]
    volumes: ["data-3:/var/lib/holdfast", "secret:/mnt/secret:ro"]
    healthcheck:
      <<: *healthcheck
      test: ["CMD", "holdfast", "health", "3", "--live"]
  holdfast-4:
    <<: *server
    container_name: holdfast-4
    command: ["server", "4"]
    ports: ["127.0.0.1:8194:8191", "127.0.0.1:8094:8091"]
    volumes: ["data-4:/var/lib/holdfast", "secret:/mnt/secret:ro"]
    healthcheck:
      <<: *healthcheck
      test: ["CMD", "holdfast", "health", "4", "--live"]
  holdfast-5:
    <<: *server
    container_name: holdfast-5
    command: ["server", "5"]
    ports: ["127.0.0.1:8195:8191", "127.0.0.1:8095:8091"]
    volumes: ["data-5:/var/lib/holdfast", "secret:/mnt/secret:ro"]
    healthcheck:
      <<: *healthcheck
      test: ["CMD", "holdfast", "health", "5", "--live"]

volumes:
  secret:
  data-1:
  data-2:
  data-3:
  data-4:
  data-5:
