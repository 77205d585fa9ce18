# A cluster for Kubernetes with a process for each role: three placement drivers, three stores, two gateways.
# It needs a secret, and refuses clients outside the pods until root has a password:
#   kubectl create secret generic scree --from-file=secret=<(openssl rand -hex 32)
#   kubectl exec scree-gateway-0 -- /scree sql -e "ALTER USER root IDENTIFIED BY 'a long password'"
apiVersion: v1
kind: Service
metadata: {name: scree}
spec:
  selector: {app: scree, role: gateway}
  ports:
    - {name: mysql, port: 4000}
    - {name: flight-sql, port: 8815}
    - {name: console, port: 12321}
---
# Names for the processes, also before they are ready: they find each other by them.
apiVersion: v1
kind: Service
metadata: {name: scree-pd}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: scree, role: pd}
  ports: [{name: pd, port: 2379}]
---
apiVersion: v1
kind: Service
metadata: {name: scree-store}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: scree, role: store}
  ports: [{name: store, port: 20160}]
---
apiVersion: v1
kind: Service
metadata: {name: scree-gateway}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: scree, role: gateway}
  ports: [{name: status, port: 10080}]
---
# scree-pd-0 finds its own address in --join, and begins the cluster. One StatefulSet has all members, so that they restart one at a time.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: scree-pd}
spec:
  serviceName: scree-pd
  replicas: 3
  # A member is ready only with a majority, so none may wait for another to become ready.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: scree, role: pd}}
  template:
    metadata: {labels: {app: scree, role: pd}}
    spec:
      securityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
      # Disruption budgets do not apply to scaling and updates, which delete pods even while others are down. The preStop hook keeps
      # a deleted pod running until the others can do without it, which is usually at once, and for at most this time.
      terminationGracePeriodSeconds: 86400
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: scree, role: pd}}}}
            - {weight: 50, podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: scree, role: pd}}}}
      containers:
        - name: scree
          image: scree
          args: ["pd", "--data-dir", "/data/pd", "--host", "0.0.0.0", "--advertise-host", "$(NAME).scree-pd", "--join", "scree-pd-0.scree-pd:2379"]
          env:
            - {name: SCREE_SECRET, valueFrom: {secretKeyRef: {name: scree, key: secret}}}
            - {name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          resources: {requests: {cpu: "250m", memory: 1Gi}, limits: {memory: 1Gi}}
          readinessProbe: {httpGet: {scheme: HTTPS, path: /pd/api/v2/ready, port: 2379}, periodSeconds: 5, timeoutSeconds: 3}
          lifecycle:
            preStop: {exec: {command: ["/scree", "ctl", "can-stop", "localhost:2379", "--wait", "--reserve"]}}
          volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: scree-store}
spec:
  serviceName: scree-store
  # Change the number here and apply the file: the next apply would undo a kubectl scale. Do not delete the line, which means 1.
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: scree, role: store}}
  template:
    metadata: {labels: {app: scree, role: store}}
    spec:
      securityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
      # For the preStop hook, as above.
      terminationGracePeriodSeconds: 86400
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: scree, role: store}}}}
            - {weight: 50, podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: scree, role: store}}}}
      containers:
        - name: scree
          image: scree
          args: ["store", "--data-dir", "/data/store", "--host", "0.0.0.0", "--advertise-host", "$(NAME).scree-store", "--labels", "host=$(NODE)",
                 "--pd", "scree-pd-0.scree-pd:2379,scree-pd-1.scree-pd:2379,scree-pd-2.scree-pd:2379"]
          env:
            - {name: SCREE_SECRET, valueFrom: {secretKeyRef: {name: scree, key: secret}}}
            - {name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          resources: {requests: {cpu: "1", memory: 4Gi}, limits: {memory: 4Gi}}
          readinessProbe: {httpGet: {scheme: HTTPS, path: /ready, port: 20180}, periodSeconds: 5, timeoutSeconds: 3}
          lifecycle:
            preStop: {exec: {command: ["/scree", "ctl", "can-stop", "localhost:20180", "--wait", "--reserve"]}}
          volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Gi}}}
---
# A gateway has no tables, but its volume keeps its activity history and its logs when the pod is replaced.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: scree-gateway}
spec:
  serviceName: scree-gateway
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: scree, role: gateway}}
  template:
    metadata: {labels: {app: scree, role: gateway}}
    spec:
      securityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
      # Clients get 15 seconds to end their transactions.
      terminationGracePeriodSeconds: 60
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: scree, role: gateway}}}}
            - {weight: 50, podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: scree, role: gateway}}}}
      containers:
        - name: scree
          image: scree
          args: ["gateway", "--data-dir", "/data/gateway", "--host", "0.0.0.0", "--advertise-host", "$(NAME).scree-gateway",
                 "--console-hosts", "scree,scree.$(NAMESPACE),scree.$(NAMESPACE).svc,scree.$(NAMESPACE).svc.cluster.local",
                 "--pd", "scree-pd-0.scree-pd:2379,scree-pd-1.scree-pd:2379,scree-pd-2.scree-pd:2379"]
          env:
            - {name: SCREE_SECRET, valueFrom: {secretKeyRef: {name: scree, key: secret}}}
            - {name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          resources: {requests: {cpu: "500m", memory: 2Gi}, limits: {memory: 2Gi}}
          readinessProbe: {httpGet: {scheme: HTTPS, path: /ready, port: 10080}, periodSeconds: 5, timeoutSeconds: 3}
          volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}
---
# A drain evicts one pod of a role at a time, and the next one only when its successor has caught up.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: scree-pd}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: scree, role: pd}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: scree-store}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: scree, role: store}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: scree-gateway}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: scree, role: gateway}}
