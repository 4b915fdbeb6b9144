# The two ways by which the pods with the label folkmoot-cluster=main find each other. One of them is enough.
# See docs/guides/KUBERNETES.md.

# By DNS: the name folkmoot-seeds has the address of each pod.
apiVersion: v1
kind: Service
metadata:
  name: folkmoot-seeds
spec:
  clusterIP: None
  # A pod only becomes ready by joining, so pods that start together must find each other before that.
  publishNotReadyAddresses: true
  selector:
    folkmoot-cluster: main
  ports:
    - { name: gossip, port: 7946, protocol: TCP }
    - { name: gossip-udp, port: 7946, protocol: UDP }
---
# By the API server: provider=k8s lists the pods of its own namespace, and needs no other permission.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: folkmoot
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: folkmoot-seeds
rules:
  - apiGroups: ['']
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: folkmoot-seeds
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: folkmoot-seeds
subjects:
  - kind: ServiceAccount
    name: folkmoot
