# The keys are those of etcd's configuration file. By default the member serves alone, on localhost.
name: default
data-dir: /var/lib/metastore
