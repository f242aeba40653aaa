# docs/operate/kubernetes.md explains these values.
image:
  repository: ""          # required: where you have pushed the image
  tag: ""                 # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []         # names of Secrets

controllers: 3            # 1, 3 or 5
dedicated: false          # true: the controllers are not brokers
brokers: 0                # further nodes that are only brokers
storage:
  size: 100Gi
  controllerSize: 10Gi    # for dedicated controllers
  class: ""
config: {}                # keys of server.properties, such as log.retention.hours: 72

tls:
  secret: ""              # has tls.crt, tls.key and ca.crt
auth:
  secret: ""              # has a password under each user's name, and one under "node"
  superUsers: [admin]
registry:
  open: false             # true: serves other pods even without both tls and auth
external:
  type: ""                # LoadBalancer or NodePort: a Service for each broker
  host: ""                # such as kafka-{id}.example.com
  port: 0                 # default: 9094, or 31000 for NodePort, to which each broker adds its id
  annotations: {}         # of the Services; {id} is replaced here too
  allowPlaintext: false   # true: allowed even without both tls and auth
networkPolicy: true       # opens the internal ports only to this release's pods

topics: []                # { name: orders, partitions: 12, replicas: 3, config: { retention.ms: 86400000 } }
acls: []                  # { user: alice, topic: orders, operations: [Read, Write], prefixed: false, deny: false }

resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }
podSecurityContext: { runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654 }
stopTimeoutSeconds: 604800   # how long a pod waits for its turn to stop: a week
restartGapSeconds: 60     # from the start of one node to the stop of the next, so that DNS caches expire
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []   # default: over hosts and zones, as far as possible
priorityClassName: ""
serviceAccountName: ""    # an existing one, such as one with a cloud role for the remote store
env: []
extraVolumes: []
extraVolumeMounts: []

name: ""                  # of the Service, and the prefix of all other names; default: that of the release
clusterId: ""             # default: a hash of the namespace and that name
restoreAs: ""             # a new cluster id: restores empty volumes from the remote store, once
clusterDomain: cluster.local
