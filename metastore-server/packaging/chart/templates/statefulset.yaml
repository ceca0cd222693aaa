{{- $client := ternary "https" "http" (ne .Values.tls.clientSecret "") }}
{{- $peer := include "metastore.peerScheme" . }}
{{- $forced := not (kindIs "invalid" .Values.survivor) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "metastore.name" $ | quote }}
spec:
  {{- if or .Values.stopped .Values.inspect (include "metastore.restoring" .) }}
  replicas: 0
  {{- else if $forced }}
  replicas: 1
  ordinals: {start: {{ int .Values.survivor }}}
  {{- else }}
  replicas: {{ int .Values.replicas }}
  {{- end }}
  serviceName: {{ include "metastore.name" $ }}-peers
  podManagementPolicy: Parallel # no member is ready without a quorum
  selector:
    matchLabels: {app: {{ include "metastore.name" $ | quote }}}
  template:
    metadata:
      labels: {app: {{ include "metastore.name" $ | quote }}}
    spec:
      {{- include "metastore.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 120
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: {{ include "metastore.name" $ | quote }}}
      containers:
        - name: metastore
          {{- include "metastore.container" . | nindent 10 }}
          args:
            - --name=$(POD)
            - --data-dir=/var/lib/metastore/data
            - --listen-client-urls={{ $client }}://0.0.0.0:2379
            - --listen-peer-urls={{ $peer }}://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls={{ $client }}://$(POD).$(DOMAIN):2379
            - --initial-advertise-peer-urls={{ $peer }}://$(POD).$(DOMAIN):2380
            - --initial-cluster={{ include "metastore.initialCluster" . }}
            - --initial-cluster-state=auto
            - --quota-backend-bytes={{ include "metastore.mebibytes" .Values.quota | mul 1048576 }}
            - --auto-compaction-mode={{ .Values.compaction.mode }}
            {{- with .Values.compaction.retention }}
            - {{ print "--auto-compaction-retention=" (kindIs "string" . | ternary . (int64 .)) | quote }}
            {{- end }}
            {{- if .Values.tls.clientSecret }}
            - --cert-file=/etc/metastore/client/tls.crt
            - --key-file=/etc/metastore/client/tls.key
            - --trusted-ca-file=/etc/metastore/client/ca.crt
            - --client-cert-auth
            {{- end }}
            {{- if .Values.tls.peerSecret }}
            - --peer-cert-file=/etc/metastore/peer/tls.crt
            - --peer-key-file=/etc/metastore/peer/tls.key
            - --peer-trusted-ca-file=/etc/metastore/peer/ca.crt
            - --peer-client-cert-auth
            {{- end }}
            {{- if include "metastore.sharedSecret" . }}
            - --peer-secret-file=/etc/metastore/shared/secret
            {{- end }}
            {{- if .Values.backup.url }}
            - {{ print "--backup-dir=" .Values.backup.url | quote }}
            - {{ print "--backup-retention=" .Values.backup.retention | quote }}
            {{- include "metastore.s3Args" . | indent 12 }}
            {{- end }}
            {{- if $forced }}
            - --force-new-cluster
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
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
        {{- include "metastore.volumes" . | nindent 8 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "metastore.claimSpec" . | nindent 8 }}
