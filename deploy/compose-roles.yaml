# A cluster with a process for each role, on one machine: docker compose -f deploy/compose-roles.yaml up
# Then: mysql --host 127.0.0.1 -u root, and the console at http://127.0.0.1:12321/
name: scree

x-process: &process
  image: scree
  restart: unless-stopped
  stop_grace_period: 1m

services:
  pd:
    <<: *process
    command: ["pd", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "pd"]
    volumes: ["pd:/data"]
  store-1:
    <<: *process
    command: ["store", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "store-1", "--pd", "pd:2379"]
    volumes: ["store-1:/data"]
  store-2:
    <<: *process
    command: ["store", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "store-2", "--pd", "pd:2379"]
    volumes: ["store-2:/data"]
  store-3:
    <<: *process
    command: ["store", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "store-3", "--pd", "pd:2379"]
    volumes: ["store-3:/data"]
  gateway:
    <<: *process
    command: ["gateway", "--data-dir", "/data", "--host", "0.0.0.0", "--advertise-host", "gateway", "--pd", "pd:2379"]
    # For this machine alone: a new cluster has a root without a password.
    ports: ["127.0.0.1:4000:4000", "127.0.0.1:12321:12321"]

volumes:
  pd:
  store-1:
  store-2:
  store-3:
