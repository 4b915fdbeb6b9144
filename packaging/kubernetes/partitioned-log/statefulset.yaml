# A program with partitions on disks: examples/partitioned-log.mjs. A rolling update moves none of its data.
# See docs/guides/KUBERNETES.md.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: partitioned-log
spec:
  replicas: 5
  serviceName: partitioned-log-seeds
  # No pod is ready before most of them run. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # The others must have learnt that a pod is back, or the next one hands its data over.
  minReadySeconds: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: partitioned-log
  template:
    metadata:
      labels:
        app.kubernetes.io/name: partitioned-log
    spec:
      automountServiceAccountToken: false
      # The copies of a partition should not share a machine.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: partitioned-log
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: log
          image: partitioned-log:0.18.0
          env:
            # How long the others wait for a pod that has stopped. It must cover the pull of the image, and the start.
            - { name: RESTART_MS, value: '300000' }
            - { name: DATA, value: /data/log }
            - { name: PORT, value: '8080' }
            - { name: RPC, value: '127.0.0.1:7373' }
            - name: BIND
              valueFrom:
                fieldRef: { fieldPath: status.podIP }
            - { name: SEEDS, value: partitioned-log-seeds }
            - name: FOLKMOOT_ENCRYPT_KEY
              valueFrom:
                secretKeyRef: { name: partitioned-log, key: gossip-key }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: gossip, containerPort: 7946, protocol: TCP }
            - { name: gossip-udp, containerPort: 7946, protocol: UDP }
          # The program exits when its node fails, so it needs no liveness probe.
          readinessProbe:
            httpGet: { path: /ready, port: http }
            periodSeconds: 2
          volumeMounts:
            - { name: data, mountPath: /data }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: v1
kind: Service
metadata:
  name: partitioned-log-seeds
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: partitioned-log
  ports:
    - { name: gossip, port: 7946, protocol: TCP }
    - { name: gossip-udp, port: 7946, protocol: UDP }
---
# Lets a drain of machines evict only one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: partitioned-log
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: partitioned-log
