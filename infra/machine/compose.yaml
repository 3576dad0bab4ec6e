# A cluster on one machine: three silos, a gateway and their database. ROLLUP is the folder that `cloud deploy` made, L1 and BEACON are addresses of L1,
# and BLOBS is the archive: the URL of an Azure Blob container or an S3 bucket.
# Several machines: the same services on each, with Silo__AdvertisedAddress and a database that all reach,
# with SSL Mode=VerifyFull. Here the database is on a network of its own, and has no TLS.
name: preconf-cloud

x-process: &process
  image: ${IMAGE:?the image that the Dockerfile makes}
  restart: always
  depends_on:
    files:
      condition: service_completed_successfully
    tables:
      condition: service_completed_successfully
  stop_grace_period: 60s
  networks: [cluster]

x-settings: &settings
  PRECONF_L1: ${L1:?addresses of L1's JSON-RPC, separated by commas}
  PRECONF_L1_BEACON: ${BEACON:?address of a beacon node}
  PRECONF_BLOBS: ${BLOBS:?the URL of the archive}
  Silo__StorageConnection: Host=database;Username=preconf;Password=${DATABASE_PASSWORD:?any long word};Database=preconf;SSL Mode=Disable
  Silo__ClusterId: ${CLUSTER:-main}
  Silo__ServiceId: ${CLUSTER:-main}
  Gateway__Keys__OperatorKey: ${OPERATOR_KEY:-}

x-silo: &silo
  <<: *process
  # The rollup's files go into the data folder of each; those of a silo with the validators' keys.
  entrypoint: [sh, -c, "install -m 600 /rollup/rollup.json /rollup/genesis.json /rollup/keys.json /data/ && exec dotnet preconf-cloud.dll --data /data --listen http://0.0.0.0:8080"]
  environment:
    <<: *settings
    Silo__Role: Silo
    PRECONF_KEY_PASSWORD: ${KEY_PASSWORD:?the password of keys.json}

services:
  database:
    image: postgres:17-bookworm
    restart: always
    environment:
      POSTGRES_USER: preconf
      POSTGRES_PASSWORD: ${DATABASE_PASSWORD}
    volumes: [database:/var/lib/postgresql/data]
    networks: [cluster]
    healthcheck:
      # Over TCP: at its first start the image runs a temporary server, which has only the socket.
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, preconf]
      interval: 2s

  # Makes what the database lacks, and ends.
  tables:
    image: ${IMAGE}
    entrypoint: [dotnet, cloud.dll, cluster, init]
    environment:
      Silo__StorageConnection: Host=database;Username=preconf;Password=${DATABASE_PASSWORD};Database=preconf
    depends_on:
      database:
        condition: service_healthy
    networks: [cluster]

  # Only whoever deployed can read keys.json, so root copies the files for the image's user, and ends.
  files:
    image: ${IMAGE}
    user: "0:0"
    entrypoint:
      - sh
      - -ec
      - |
        install -o 1654 -g 1654 -m 600 /rollup/rollup.json /rollup/genesis.json /rollup/keys.json /silo-files/
        install -o 1654 -g 1654 -m 600 /rollup/rollup.json /rollup/genesis.json /gateway-files/
    volumes:
      - ${ROLLUP:?the rollup's folder}:/rollup:ro
      - silo-files:/silo-files
      - gateway-files:/gateway-files
    network_mode: none

  silo-1:
    <<: *silo
    volumes: ["silo-1:/data", "silo-files:/rollup:ro"]
  silo-2:
    <<: *silo
    volumes: ["silo-2:/data", "silo-files:/rollup:ro"]
  silo-3:
    <<: *silo
    volumes: ["silo-3:/data", "silo-files:/rollup:ro"]

  gateway:
    <<: *process
    entrypoint: [sh, -c, "install -m 600 /rollup/rollup.json /rollup/genesis.json /data/ && exec dotnet preconf-cloud.dll --data /data --listen http://0.0.0.0:8080"]
    environment:
      <<: *settings
      Silo__Role: Gateway
    # A volume of its own, so that the process that faces the network cannot read keys.json.
    volumes: ["gateway:/data", "gateway-files:/rollup:ro"]
    ports: ["127.0.0.1:${PORT:-8080}:8080"]

networks:
  cluster:

volumes:
  database:
  silo-files:
  gateway-files:
  silo-1:
  silo-2:
  silo-3:
  gateway:
