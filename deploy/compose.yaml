# A cluster of three nodes on one machine: docker compose -f deploy/compose.yaml up
# It needs a secret: echo SCREE_SECRET=$(openssl rand -hex 32) >deploy/.env
# Clients outside the containers are refused until root has a password:
#   docker compose -f deploy/compose.yaml exec node-1 /scree sql -e "ALTER USER root IDENTIFIED BY 'a long password'"
# Then: mysql --host 127.0.0.1 -u root -p, and the console at https://127.0.0.1:12321/
# Clusters that were created with separate roles continue with compose-roles.yaml.
# To upgrade, replace one container at a time, as docs/operating/containers.md shows. A plain `up` replaces all at once.
name: scree-nodes

x-process: &process
  image: scree
  environment: {SCREE_SECRET: "${SCREE_SECRET?is missing, see the head of this file}"}
  restart: unless-stopped
  stop_grace_period: 1m
  healthcheck: {test: ["CMD", "/scree", "ctl", "ready", "tidb", "localhost:10080"], interval: 5s, start_period: 24h}

services:
  node-1:
    <<: *process
    command: ["node", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "node-1", "--join", "node-1:2379,node-2:2379,node-3:2379"]
    volumes: ["node-1:/data"]
    ports: ["127.0.0.1:4000:4000", "127.0.0.1:12321:12321"]
  node-2:
    <<: *process
    command: ["node", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "node-2", "--join", "node-1:2379,node-2:2379,node-3:2379"]
    volumes: ["node-2:/data"]
  node-3:
    <<: *process
    command: ["node", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "node-3", "--join", "node-1:2379,node-2:2379,node-3:2379"]
    volumes: ["node-3:/data"]

volumes:
  node-1:
  node-2:
  node-3:
