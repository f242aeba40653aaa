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
  size: 100Gi             # of each volume
  volumes: 1              # of each broker
  controllerSize: 10Gi    # for dedicated controllers
  class: ""
  annotations: {}         # of the claims; only at the installation
  deleteWhenScaled: false # true: deletes the claims of removed nodes, also after kubectl scale, which drains nothing
config: {}                # keys of server.properties, such as log.retention.hours: 72

tls:
  secret: ""              # has tls.crt, tls.key and ca.crt
auth:
  secret: ""              # has a password under each user's name, and one under "node"
  superUsers: [admin]
oidc:                     # sign-in to the console at an identity provider; needs tls and auth
  issuer: ""
  clientId: ""
  secret: ""              # has the key "clientSecret"; none for a public client
  scopes: []              # besides openid
  publicUrl: ""           # where browsers open the console
  jwksUrl: ""             # the provider's keys, with which the clients' port checks tokens
  audience: ""            # of the access tokens
  userClaim: sub          # names the user in ACLs
registry:
  open: false             # true: serves other pods even without both tls and auth
external:
  type: ""                # LoadBalancer or NodePort: a Service for each broker
  host: ""                # such as kafka-{id}.example.com
  port: 0                 # default: 9094, or 31000 for NodePort, to which each broker adds its id
  annotations: {}         # of the Services; {id} is replaced here too
  sourceRanges: []        # who may reach the load balancers, such as 203.0.113.0/24
  allowPlaintext: false   # true: allowed even without both tls and auth
networkPolicy: true       # opens the internal ports only to this release's pods
allowFrom: []             # the policy's peers for the clients' port and the console, Prometheus among them;
                          # default: everybody with auth, and otherwise the pods of this namespace
serviceAnnotations: {}
metrics:
  podMonitor: false       # for the Prometheus Operator
  labels: {}              # by which your Prometheus selects it
  interval: 30s
  tokenSecret: ""         # has the key "token"; needed with tls or auth

teams: {}                 # checkout: { users: [checkout], reads: [catalog.products], quota: { producer_byte_rate: 10MB } }
topics: []                # { name: orders, partitions: 12, replicas: 3, config: { retention.ms: 86400000 } }
topicRules: {}            # production: "prefix=prod. replicas=3.. retention.ms=1d.. protected=true"
acls: []                  # { user: alice, topic: orders, operations: [Read, Write], prefixed: false, deny: false }
quotas: []                # { user: alice, clientId: "<default>", config: { producer_byte_rate: 1048576 } }, or with ip

mirror:                   # keeps a copy of another cluster; unset it when the copy has ended
  topics: ""              # a pattern, such as ".*"
  secret: ""              # has source.properties, and with tls or auth also destination.properties
  args: []                # further flags of barnabas mirror run, such as [--throttle, 50MB]
  resources: {}           # default: small amounts of the same kinds as in resources

resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }
controllerPods: {}        # resources, nodeSelector, tolerations and affinity of dedicated controllers, if they differ
hookResources: {}         # default: small amounts of the same kinds as in resources
podSecurityContext: { runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654 }
stopTimeoutSeconds: 3600  # how long a pod waits for its turn to stop
restartGapSeconds: 60     # from the start of one node to the stop of the next, so that DNS caches expire
commonLabels: {}          # of all objects
podLabels: {}
podAnnotations: {}        # also of the hooks, except for those that inject a sidecar
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []   # default: over hosts and zones, as far as possible
priorityClassName: ""
serviceAccountName: ""    # an existing one, such as one with a cloud role for the remote store
env: []
envFrom: []
initContainers: []
sidecars: []
extraVolumes: []
extraVolumeMounts: []

name: ""                  # of the Service, and the prefix of all other names; default: that of the release
clusterId: ""             # default: a hash of the namespace and that name
restoreAs: ""             # a new cluster id: restores empty volumes from the remote store, once
clusterDomain: cluster.local
