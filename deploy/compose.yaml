# A cluster of three nodes on one machine: docker compose -f deploy/compose.yaml up
# Then: mysql --host 127.0.0.1 -u root, and the console at http://127.0.0.1:12321/
# Clusters that were created with separate roles continue with compose-roles.yaml.
# To upgrade, replace one container at a time, as docs/operating/containers.md shows. A plain `up` replaces all at once.
name: scree-nodes

x-process: &process
  image: scree
  restart: unless-stopped
  stop_grace_period: 1m
  healthcheck: {test: ["CMD", "/scree", "ctl", "ready", "tidb", "localhost:10080"], interval: 5s, start_period: 24h}

services:
  node-1:
    <<: *process
    command: ["node", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "node-1", "--join", "node-1:2379,node-2:2379,node-3:2379"]
    volumes: ["node-1:/data"]
    # For this machine alone: a new cluster has a root without a password.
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
