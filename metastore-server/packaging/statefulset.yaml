# Generated from the chart by metastore-server/packaging/manifest. Do not edit it in the source tree.
# Three members without client TLS, which a NetworkPolicy limits to clients of their namespace.
# First create their secret: kubectl create secret generic metastore-peers --from-literal=secret="$(openssl rand -hex 32)"
# Set the image, and see docs/operations/security.md before storing real data.
# The volumes keep the 10Gi of earlier releases, because Kubernetes refuses to change that. For a new cluster, set 20Gi.
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "metastore"
spec:
  podSelector:
    matchLabels: {app: "metastore"}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels: {app: "metastore"}
    - ports: [{port: 2379}]
      from:
        - podSelector: {} # this namespace
    - ports: [{port: 2381}] # only metrics and health checks
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "metastore"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: "metastore"}
---
apiVersion: v1
kind: Service
metadata:
  name: metastore-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true # members must find each other to become ready
  selector: {app: "metastore"}
  ports:
    - {name: peer, port: 2380}
---
apiVersion: v1
kind: Service
metadata:
  name: "metastore"
spec:
  selector: {app: "metastore"}
  ports:
    - {name: client, port: 2379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "metastore"
spec:
  replicas: 3
  serviceName: metastore-peers
  podManagementPolicy: Parallel # no member is ready without a quorum
  selector:
    matchLabels: {app: "metastore"}
  template:
    metadata:
      labels: {app: "metastore"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 120
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: "metastore"}
      containers:
        - name: metastore
          image: localhost/metastore:dev
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: DOMAIN
              value: metastore-peers.$(NAMESPACE).svc
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/metastore}
            - {name: tmp, mountPath: /tmp}
            - {name: shared, mountPath: /etc/metastore/shared, readOnly: true}
          args:
            - --name=$(POD)
            - --data-dir=/var/lib/metastore/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD).$(DOMAIN):2379
            - --initial-advertise-peer-urls=http://$(POD).$(DOMAIN):2380
            - --initial-cluster=metastore-0=http://metastore-0.$(DOMAIN):2380,metastore-1=http://metastore-1.$(DOMAIN):2380,metastore-2=http://metastore-2.$(DOMAIN):2380
            - --initial-cluster-state=auto
            - --quota-backend-bytes=2147483648
            - --auto-compaction-mode=quota
            - --peer-secret-file=/etc/metastore/shared/secret
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: shared, secret: {secretName: "metastore-peers", defaultMode: 288}} # 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
