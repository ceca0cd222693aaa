# Names the StatefulSet, its volumes and the client Service, so never change it. The default is the release's name, or
# RELEASE-metastore in a dependency. The chart ignores the value "enabled", which a parent can use as its condition.
fullnameOverride: ""

image: localhost/metastore:dev
imagePullSecrets: []

# New members join by themselves. Before you lower this, remove the members: see "Scale down" in the runbook.
replicas: 3

# The memory limit is also the member's memory budget.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 1Gi}

# The database size at which writes stop, in Mi, Gi or Ti.
quota: 2Gi

volume:
  # By default 7 times the quota plus 6Gi, which covers the state, a snapshot, the Raft log and the cache's spill file.
  # Kubernetes cannot change these settings of an existing StatefulSet: see "Out of space" in the runbook.
  size: ""
  storageClass: ""

compaction:
  # "quota" discards history only when the quota or the volume is nearly full.
  # "periodic" and "revision" need a retention, such as 1h or 10000. A retention of 0 turns them off.
  mode: quota
  retention: ""

# Secrets with tls.crt, tls.key and ca.crt, as cert-manager writes them. Each one requires certificates from callers.
tls:
  # For NAME.NAMESPACE.svc and *.NAME-peers.NAMESPACE.svc.
  clientSecret: ""
  # From a CA that signs only members, with the usages serverAuth and clientAuth, for *.NAME-peers.NAMESPACE.svc and
  # *.NAME-peers.NAMESPACE.svc.cluster.local. It changes the peer URLs, so set it at the installation or with a restore.
  # It replaces sharedSecret.
  peerSecret: ""

# Mutual TLS between the members, from one secret.
sharedSecret:
  # A Secret with the key "secret". By default the chart generates NAME-peers once, which needs access to the cluster.
  existingSecret: ""

# Opens the peer port to the members only, and the client port to this namespace, or with tls.clientSecret to all.
networkPolicy:
  enabled: true
  # More sources for the client port, as in a NetworkPolicy's "from".
  extraClients: []

backup:
  # s3://bucket/prefix turns the continuous backup on.
  url: ""
  retention: 24h

# For the backup and for a restore.
s3:
  endpoint: ""
  region: ""
  # A Secret of variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. For a role, set serviceAccountName.
  credentialsSecret: ""
  # A Secret with the endpoint's ca.crt.
  caSecret: ""

# A PodMonitor and the alert rules, for the Prometheus Operator.
monitoring:
  enabled: false
  # The labels by which your Prometheus selects them.
  labels: {}
  # The alerts link to the sections of this page.
  runbookUrl: docs/operations/runbook.md

# Set runAsUser and fsGroup to null if the platform assigns them, as OpenShift does.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  fsGroup: 65532
  seccompProfile: {type: RuntimeDefault}

serviceAccountName: ""
nodeSelector: {}
tolerations: []
extraArgs: []
# These three also apply to a restore.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The rest is for single steps of the runbook. Keep it out of values files and of the release, where a rollback repeats it.

# Stops all members and keeps their volumes.
stopped: false

# Stops all members, and runs a Job for each volume that prints "metastore inspect".
inspect: false

# Runs only the pod with this ordinal, with --force-new-cluster.
survivor: null

# Stops all members, and runs a Job for each volume. The Job keeps the previous data as data.~N~, or as data.old
# on a volume beyond the replicas.
restore:
  # A new name for every restore.
  token: ""
  # Either a snapshot, as an s3:// URL or a path in extraVolumeMounts,
  snapshot: ""
  # or a revision of the continuous backup at restore.backup, which defaults to backup.url.
  revision: null
  backup: ""
  # The timeline's number or ID from "metastore backup list", if the backup holds several clusters.
  timeline: ""
  # Such as --skip-hash-check.
  extraArgs: []
