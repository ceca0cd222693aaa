{{/* A dependency adds its own name to the release's, unless it is already installed without that. */}}
{{- define "metastore.name" -}}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride }}
{{- else if or (not (contains "/charts/" .Template.BasePath)) (include "metastore.hasReleaseName" .) }}
{{- .Release.Name }}
{{- else }}
{{- .Release.Name }}-{{ .Chart.Name }}
{{- end }}
{{- end }}

{{- define "metastore.hasReleaseName" -}}
{{- $service := lookup "v1" "Service" .Release.Namespace (print .Release.Name "-peers") }}
{{- range dig "spec" "ports" list $service }}{{ if eq (int .port) 2380 }}true{{ end }}{{ end }}
{{- end }}

{{/* The ordinals of the existing volumes, as a JSON list. Kubernetes keeps those of removed replicas. */}}
{{- define "metastore.claims" -}}
{{- $prefix := printf "data-%s-" (include "metastore.name" .) }}
{{- $ordinals := list }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if and (regexMatch (printf "^%s[0-9]+$" $prefix) .metadata.name) (not .metadata.deletionTimestamp) }}
{{- $ordinals = trimPrefix $prefix .metadata.name | atoi | append $ordinals }}
{{- end }}
{{- end }}
{{- toJson $ordinals }}
{{- end }}

{{- define "metastore.mebibytes" -}}
{{ mul (regexFind "^[0-9]+" . | atoi) (get (dict "Mi" 1 "Gi" 1024 "Ti" 1048576) (regexFind ".i$" .)) }}
{{- end }}

{{/* The volume size that fits the quota. See "Disk use" in docs/operations/sizing.md. */}}
{{- define "metastore.fittingSize" -}}
{{ div (include "metastore.mebibytes" .Values.quota | mul 7 | add 1023) 1024 | add 6 }}Gi
{{- end }}

{{- define "metastore.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.volume.storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .Values.volume.size | default (include "metastore.fittingSize" .) }}}
{{- end }}

{{- define "metastore.restoring" -}}
{{ if or .Values.restore.snapshot .Values.restore.revision }}true{{ end }}
{{- end }}

{{- define "metastore.peerScheme" -}}
{{ if .Values.tls.peerSecret }}https{{ else }}http{{ end }}
{{- end }}

{{/* The name of the Secret for --peer-secret-file; empty with peer certificates. */}}
{{- define "metastore.sharedSecret" -}}
{{- if not .Values.tls.peerSecret }}
{{- .Values.sharedSecret.existingSecret | default (print (include "metastore.name" .) "-peers") }}
{{- end }}
{{- end }}

{{/* Lists every replica, so that no subset of empty volumes can found a new cluster. */}}
{{- define "metastore.initialCluster" -}}
{{- range $i := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" (include "metastore.name" $) $i }}
{{- if $i }},{{ end }}{{ $pod }}={{ include "metastore.peerScheme" $ }}://{{ $pod }}.$(DOMAIN):2380
{{- end }}
{{- end }}

{{/* The templates below are shared by the members and the Jobs. */}}

{{- define "metastore.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $key := list "serviceAccountName" "imagePullSecrets" "nodeSelector" "tolerations" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "metastore.container" -}}
image: {{ toYaml .Values.image }}
env:
  - name: POD
    valueFrom:
      fieldRef: {fieldPath: metadata.name}
  - name: NAMESPACE
    valueFrom:
      fieldRef: {fieldPath: metadata.namespace}
  - name: DOMAIN
    value: {{ include "metastore.name" $ }}-peers.$(NAMESPACE).svc
  {{- range .Values.extraEnv }}
  - {{ toJson . }}
  {{- end }}
{{- with .Values.s3.credentialsSecret }}
envFrom:
  - secretRef: {name: {{ quote . }}}
{{- end }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: data, mountPath: /var/lib/metastore{{ if .Values.inspect }}, readOnly: true{{ end }}}
  - {name: tmp, mountPath: /tmp}
  {{- range $name, $secret := include "metastore.secrets" . | fromYaml }}
  - {name: {{ $name }}, mountPath: /etc/metastore/{{ $name }}, readOnly: true}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{- define "metastore.volumes" -}}
- {name: tmp, emptyDir: {}}
{{- range $name, $secret := include "metastore.secrets" . | fromYaml }}
- {name: {{ $name }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}} # 0440
{{- end }}
{{- range .Values.extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* Maps each directory in /etc/metastore to its Secret. */}}
{{- define "metastore.secrets" -}}
{{- range $name, $secret := dict "client" .Values.tls.clientSecret "peer" .Values.tls.peerSecret "shared" (include "metastore.sharedSecret" .) "s3" .Values.s3.caSecret }}
{{- with $secret }}
{{ $name }}: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "metastore.s3Args" -}}
{{- with .Values.s3.endpoint }}
- {{ print "--backup-s3-endpoint=" . | quote }}
{{- end }}
{{- with .Values.s3.region }}
- {{ print "--backup-s3-region=" . | quote }}
{{- end }}
{{- if .Values.s3.caSecret }}
- --backup-s3-ca-file=/etc/metastore/s3/ca.crt
{{- end }}
{{- end }}

{{/* A Job on one member's volume, up to its containers. Takes the root context, the ordinal, a kind and a name suffix. */}}
{{- define "metastore.job" -}}
{{- $name := include "metastore.name" .root -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ .ordinal }}-{{ .suffix }}
  labels: {app: {{ $name }}-{{ .kind }}, job-of: {{ quote $name }}}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {app: {{ $name }}-{{ .kind }}, job-of: {{ quote $name }}}
    spec:
      {{- include "metastore.pod" .root | nindent 6 }}
      restartPolicy: Never
      # ReadWriteOnce would let this pod share the volume with a member that is still stopping on the same node.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: {{ quote $name }}}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $name }}-{{ .ordinal }}}}
        {{- include "metastore.volumes" .root | nindent 8 }}
{{- end }}
