{{- /*
Jobs, not init containers: a pod that loses its volume later must join the cluster instead of restoring again.
Every member is restored with the whole member list, so a partial restore leaves at most one cluster with a quorum.
*/}}
{{- if include "metastore.restoring" . }}
{{- $restore := .Values.restore }}
{{- $staging := print "/var/lib/metastore/restore-" $restore.token }}
{{- range $i := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $.Release.Name $i }}
{{- if not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (print "data-" $pod)) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $pod }}
  labels: {app: {{ $.Release.Name }}}
  annotations: {helm.sh/resource-policy: keep} # the StatefulSet takes it over
spec:
  {{- include "metastore.claimSpec" $ | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $pod }}-{{ $restore.token }}
  labels: {app: {{ $.Release.Name }}-restore}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {app: {{ $.Release.Name }}-restore}
    spec:
      {{- include "metastore.pod" $ | nindent 6 }}
      restartPolicy: Never
      # ReadWriteOnce would let this pod share the volume with a member that is still stopping on the same node.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: {{ $.Release.Name }}}
      initContainers:
        - name: restore
          {{- include "metastore.container" $ | nindent 10 }}
          args:
            {{- if $restore.snapshot }}
            - snapshot
            - restore
            - {{ quote $restore.snapshot }}
            {{- else }}
            - backup
            - restore
            - {{ $restore.backup | default $.Values.backup.url | quote }}
            - --to-revision={{ int64 $restore.revision }}
            {{- end }}
            - --data-dir={{ $staging }}
            - --name={{ $pod }}
            - --initial-advertise-peer-urls={{ include "metastore.peerScheme" $ }}://{{ $pod }}.$(DOMAIN):2380
            - --initial-cluster={{ include "metastore.initialCluster" $ }}
            - --initial-cluster-token={{ $restore.token }}
            {{- include "metastore.s3Args" $ | indent 12 }}
            {{- range $restore.extraArgs }}
            - {{ quote . }}
            {{- end }}
      containers:
        - name: swap
          {{- include "metastore.container" $ | nindent 10 }}
          command: [mv, --backup=numbered, --no-target-directory, {{ $staging }}, /var/lib/metastore/data]
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $pod }}}}
        {{- include "metastore.volumes" $ | nindent 8 }}
{{- end }}
{{- end }}
