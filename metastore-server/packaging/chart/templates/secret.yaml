{{- if and (include "metastore.sharedSecret" .) (not .Values.sharedSecret.existingSecret) }}
{{- $name := include "metastore.sharedSecret" . -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ quote $name }}
  annotations: {helm.sh/resource-policy: keep}
# A render without the cluster generates another value. Kubernetes then refuses it, instead of splitting the members.
immutable: true
data:
  secret: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" "secret" (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
