# shellcheck shell=sh
# Functions for the Kubernetes steps of docs/operations/runbook.md and restore.md. They need Helm 4 and the release "metastore".
# Set chart to the directory of the installed chart, and then source this file.

values() { helm get values metastore -o yaml; }
upgrade() { helm upgrade metastore "${chart:?}" --reset-then-reuse-values --server-side=true --force-conflicts "$@"; }
delete_jobs() { kubectl delete job -l job-of=metastore --cascade=foreground; }
stop() {
  kubectl scale statefulset metastore --replicas=0 && delete_jobs &&
    kubectl wait --for=delete pod -l app=metastore --timeout=5m
}

# Usage: apply TEMPLATE VALUES. The step stays out of the release, so that no rollback repeats it.
apply() {
  installed=$(values) && printf '%s\n' "$installed" |
    helm template metastore "${chart:?}" -f - --set "$2" -s "templates/$1.yaml" --dry-run=server --take-ownership |
    kubectl apply --server-side --force-conflicts --field-manager=helm -f -
}

# Usage: run_jobs TEMPLATE VALUES TIMEOUT. Prints their logs, and fails unless all of them succeed.
run_jobs() {
  apply "$1" "$2" || return
  kubectl wait job -l job-of=metastore --for='jsonpath={.status.conditions[0].type}' --timeout="$3"
  kubectl logs -l job-of=metastore --all-containers --prefix --tail=-1 --ignore-errors
  kubectl wait job -l job-of=metastore --for=condition=Complete --timeout=5s && delete_jobs
}

# Usage: discard POD. Moves its volume aside, but only while the other pods are a ready majority.
# Kubernetes keeps the data as a released PersistentVolume, until you delete that.
discard() {
  ready=$(kubectl get pod -l app=metastore --field-selector "metadata.name!=$1" \
    -o jsonpath='{.items[*].status.conditions[?(@.type=="Ready")].status}' | grep -o True | wc -l)
  replicas=$(kubectl get statefulset metastore -o jsonpath='{.spec.replicas}') || return
  [ $((2 * ready)) -gt "$replicas" ] || { echo "keeping data-$1: the other pods have no quorum"; return 1; }
  volume=$(kubectl get pvc "data-$1" --ignore-not-found -o jsonpath='{.spec.volumeName}') || return
  [ -z "$volume" ] || kubectl patch pv "$volume" -p '{"spec": {"persistentVolumeReclaimPolicy": "Retain"}}' || return
  kubectl delete pvc "data-$1" --wait=false && kubectl delete pod "$1" --ignore-not-found
}
