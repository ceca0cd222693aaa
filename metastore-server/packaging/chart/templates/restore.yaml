{{- /*
Jobs, not init containers: a pod that loses its volume later must join the cluster instead of restoring again.
Every member is restored with the whole member list, so a partial restore leaves at most one cluster with a quorum.
*/}}
{{- if include "metastore.restoring" . }}
{{- $restore := .Values.restore }}
{{- $staging := print "/var/lib/metastore/restore-" $restore.token }}
{{- /* A member refuses a restored log outside its WAL directory. */}}
{{- $walDir := "" }}
{{- if not (contains "--wal-dir" (join " " $restore.extraArgs)) }}
{{- range .Values.extraEnv }}{{ if eq .name "ETCD_WAL_DIR" }}{{ $walDir = .value }}{{ end }}{{ end }}
{{- with regexFind "(?m)^--?wal-dir[=\n].+" (join "\n" .Values.extraArgs) }}{{ $walDir = regexReplaceAll "^--?wal-dir[=\n]" . "" }}{{ end }}
{{- end }}
{{- range $i := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" (include "metastore.name" $) $i }}
{{- if not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (print "data-" $pod)) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $pod }}
  labels: {app: {{ include "metastore.name" $ | quote }}}
  annotations: {helm.sh/resource-policy: keep} # the StatefulSet takes it over
spec:
  {{- include "metastore.claimSpec" $ | nindent 2 }}
{{- end }}
---
{{ include "metastore.job" (dict "root" $ "ordinal" $i "kind" "restore" "suffix" $restore.token) }}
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
            {{- with $restore.timeline }}
            - {{ print "--timeline=" (kindIs "string" . | ternary . (int64 .)) | quote }}
            {{- end }}
            {{- end }}
            - --data-dir={{ $staging }}
            - --name={{ $pod }}
            - --initial-advertise-peer-urls={{ include "metastore.peerScheme" $ }}://{{ $pod }}.$(DOMAIN):2380
            - --initial-cluster={{ include "metastore.initialCluster" $ }}
            - --initial-cluster-token={{ $restore.token }}
            {{- include "metastore.s3Args" $ | indent 12 }}
            {{- with $walDir }}
            - {{ print "--wal-dir=" . | replace "=/var/lib/metastore/data/" (printf "=%s/" $staging) | quote }}
            {{- end }}
            {{- range $restore.extraArgs }}
            - {{ quote . }}
            {{- end }}
      containers:
        - name: swap
          {{- include "metastore.container" $ | nindent 10 }}
          command: [mv, --backup=numbered, --no-target-directory, {{ $staging }}, /var/lib/metastore/data]
{{- end }}
{{- /* The members of retained volumes would form a second cluster after a scale-up. */}}
{{- range $i := include "metastore.claims" . | fromJsonArray }}
{{- if ge (int $i) (int $.Values.replicas) }}
---
{{ include "metastore.job" (dict "root" $ "ordinal" $i "kind" "restore" "suffix" $restore.token) }}
      containers:
        - name: set-aside
          {{- include "metastore.container" $ | nindent 10 }}
          command: [sh, -ec, "cd /var/lib/metastore; [ ! -e data ] || mv --backup=numbered --no-target-directory data data.old"]
{{- end }}
{{- end }}
{{- end }}
