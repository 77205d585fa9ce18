# A cluster of three nodes for Kubernetes. docs/operating/containers.md says how nodes come and go.
# Clusters that were created with separate roles continue with kubernetes-roles.yaml. The two files share no object, so applying the
# wrong one does not redirect clients.
# It needs a secret, and refuses clients outside the pods until root has a password:
#   kubectl create secret generic scree --from-file=secret=<(openssl rand -hex 32)
#   kubectl exec scree-node-0 -- /scree sql -e "ALTER USER root IDENTIFIED BY 'a long password'"
apiVersion: v1
kind: Service
metadata: {name: scree-sql}
spec:
  selector: {app: scree, role: node}
  ports:
    - {name: mysql, port: 4000}
    - {name: flight-sql, port: 8815}
    - {name: console, port: 12321}
---
# Names for the nodes, also before they are ready: they find each other by them.
apiVersion: v1
kind: Service
metadata: {name: scree-node}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: scree, role: node}
  ports: [{name: pd, port: 2379}, {name: store, port: 20160}]
---
# Every node has a store and a gateway, and the cluster keeps placement drivers on three of them. --join is only the way in.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: scree-node}
spec:
  serviceName: scree-node
  # Change the number here and apply the file: the next apply would undo a kubectl scale. Do not delete the line, which means 1.
  replicas: 3
  # A node is ready only with a majority, so none may wait for another to become ready.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: scree, role: node}}
  template:
    metadata: {labels: {app: scree, role: node}}
    spec:
      securityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
      # Disruption budgets do not apply to scaling and updates, which delete pods even while others are down. The preStop hook keeps
      # a deleted pod running until the others can do without it, which is usually at once, and for at most this time.
      terminationGracePeriodSeconds: 86400
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: scree, role: node}}}}
            - {weight: 50, podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: scree, role: node}}}}
      containers:
        - name: scree
          image: scree
          args: ["node", "--data-dir", "/data/node", "--host", "0.0.0.0", "--advertise-host", "$(NAME).scree-node", "--labels", "host=$(NODE)",
                 "--console-hosts", "scree-sql,scree-sql.$(NAMESPACE),scree-sql.$(NAMESPACE).svc,scree-sql.$(NAMESPACE).svc.cluster.local",
                 "--join", "scree-node-0.scree-node:2379,scree-node-1.scree-node:2379,scree-node-2.scree-node:2379"]
          env:
            - {name: SCREE_SECRET, valueFrom: {secretKeyRef: {name: scree, key: secret}}}
            - {name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          resources: {requests: {cpu: "2", memory: 6Gi}, limits: {memory: 6Gi}}
          readinessProbe: {httpGet: {scheme: HTTPS, path: /ready, port: 10080}, periodSeconds: 5, timeoutSeconds: 3}
          lifecycle:
            preStop: {exec: {command: ["/scree", "ctl", "can-stop", "localhost:10080", "--wait", "--reserve"]}}
          volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Gi}}}
---
# A drain evicts one node at a time, and the next one only when its successor has caught up.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: scree-node}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: scree, role: node}}
