# A cluster with a process for each role, on one machine: docker compose -f deploy/compose-roles.yaml up
# It needs a secret: echo SCREE_SECRET=$(openssl rand -hex 32) >deploy/.env
# Clients outside the containers are refused until root has a password:
#   docker compose -f deploy/compose-roles.yaml exec gateway /scree sql -e "ALTER USER root IDENTIFIED BY 'a long password'"
# Then: mysql --host 127.0.0.1 -u root -p, and the console at https://127.0.0.1:12321/
# To upgrade, replace one container at a time, as docs/operating/containers.md shows. A plain `up` replaces all at once.
name: scree

x-process: &process
  image: scree
  environment: {SCREE_SECRET: "${SCREE_SECRET?is missing, see the head of this file}"}
  restart: unless-stopped
  stop_grace_period: 1m

x-pd: &pd
  <<: *process
  healthcheck: {test: ["CMD", "/scree", "ctl", "ready", "pd", "localhost:2379"], interval: 5s, start_period: 24h}

x-store: &store
  <<: *process
  healthcheck: {test: ["CMD", "/scree", "ctl", "ready", "tikv", "localhost:20180"], interval: 5s, start_period: 24h}

services:
  pd:
    <<: *pd
    command: ["pd", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "pd"]
    volumes: ["pd:/data"]
  pd-2:
    <<: *pd
    command: ["pd", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "pd-2", "--join", "pd:2379"]
    volumes: ["pd-2:/data"]
  pd-3:
    <<: *pd
    command: ["pd", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "pd-3", "--join", "pd:2379"]
    volumes: ["pd-3:/data"]
  store-1:
    <<: *store
    command: ["store", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "store-1", "--pd", "pd:2379,pd-2:2379,pd-3:2379"]
    volumes: ["store-1:/data"]
  store-2:
    <<: *store
    command: ["store", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "store-2", "--pd", "pd:2379,pd-2:2379,pd-3:2379"]
    volumes: ["store-2:/data"]
  store-3:
    <<: *store
    command: ["store", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "store-3", "--pd", "pd:2379,pd-2:2379,pd-3:2379"]
    volumes: ["store-3:/data"]
  gateway:
    <<: *process
    healthcheck: {test: ["CMD", "/scree", "ctl", "ready", "tidb", "localhost:10080"], interval: 5s, start_period: 24h}
    command: ["gateway", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "gateway", "--pd", "pd:2379,pd-2:2379,pd-3:2379"]
    volumes: ["gateway:/data"]
    ports: ["127.0.0.1:4000:4000", "127.0.0.1:12321:12321"]

volumes:
  pd:
  pd-2:
  pd-3:
  store-1:
  store-2:
  store-3:
  gateway:
