(labels of every object):
  app.kubernetes.io/instance: orders
  app.kubernetes.io/managed-by: pulumi
  app.kubernetes.io/name: postgresql
  app.kubernetes.io/part-of: quorum
CronJob database-certificates:
  apiVersion: batch/v1
  kind: CronJob
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
    labels:
      app.kubernetes.io/component: certificates
    name: orders-certificates
    namespace: orders
  spec:
    concurrencyPolicy: Forbid
    failedJobsHistoryLimit: 1
    jobTemplate:
      spec:
        activeDeadlineSeconds: 1920
        backoffLimit: 2
        template:
          metadata:
            annotations:
              consul.hashicorp.com/connect-inject: "false"
              linkerd.io/inject: disabled
            labels:
              app.kubernetes.io/component: certificates
              sidecar.istio.io/inject: "false"
          spec:
            automountServiceAccountToken: false
            containers:
              - command:
                  - bash
                  - /quorum/scripts/certificates.sh
                env:
                  - name: QUORUM_CLUSTER
                    value: orders
                  - name: QUORUM_NAMESPACE
                    value: orders
                  - name: QUORUM_CLUSTER_DOMAIN
                    value: cluster.local
                  - name: QUORUM_MEMBER_DOMAIN
                    value: orders.svc.cluster.local
                  - name: QUORUM_RECORD
                    value: orders-write
                  - name: QUORUM_DATABASE
                    value: app
                  - name: SECRET
                    value: orders-certificates
                  - name: DAYS
                    value: "365"
                  - name: KEYS
                    value: EC
                  - name: QUORUM_POD_IP
                    valueFrom:
                      fieldRef:
                        fieldPath: status.podIP
                  - name: SECRET_UID
                    value: 925af727-0f5e-4a3a-874b-d1ebe3495c13
                  - name: KEY_SECRET
                    value: orders-ca
                  - name: KEY_SECRET_UID
                    value: cea516c0-2c00-4786-8b2c-b8ee971a5e59
                  - name: SHOWN_UID
                    value: e8b7064b-b942-49b6-866d-6f89d5dabdcc
                  - name: OUTSIDE
                image: ghcr.io/zalando/spilo-18:4.1-p2
                imagePullPolicy: IfNotPresent
                name: certificates
                resources:
                  limits:
                    memory: 64Mi
                  requests:
                    cpu: 10m
                    memory: 64Mi
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities:
                    drop:
                      - ALL
                  readOnlyRootFilesystem: true
                terminationMessagePolicy: FallbackToLogsOnError
                volumeMounts:
                  - mountPath: /quorum/scripts
                    name: scripts
                    readOnly: true
                  - mountPath: /quorum/configuration
                    name: configuration
                    readOnly: true
                  - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                    name: api
                    readOnly: true
                  - mountPath: /quorum/tools
                    name: tools
                    readOnly: true
                  - mountPath: /tmp
                    name: scratch-tmp
            enableServiceLinks: false
            initContainers:
              - command:
                  - sh
                  - /quorum/scripts/lay-tools.sh
                env:
                  - name: QUORUM_POD_IP
                    valueFrom:
                      fieldRef:
                        fieldPath: status.podIP
                image: buildpack-deps:bookworm-curl
                imagePullPolicy: IfNotPresent
                name: tools
                resources:
                  limits:
                    memory: 64Mi
                  requests:
                    cpu: 10m
                    memory: 64Mi
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities:
                    drop:
                      - ALL
                  readOnlyRootFilesystem: true
                terminationMessagePolicy: FallbackToLogsOnError
                volumeMounts:
                  - mountPath: /quorum/scripts
                    name: scripts
                    readOnly: true
                  - mountPath: /quorum/configuration
                    name: configuration
                    readOnly: true
                  - mountPath: /quorum/tools
                    name: tools
            restartPolicy: Never
            securityContext:
              fsGroup: 101
              fsGroupChangePolicy: OnRootMismatch
              runAsGroup: 101
              runAsNonRoot: true
              runAsUser: 101
              seccompProfile:
                type: RuntimeDefault
            serviceAccountName: orders-certificates
            terminationGracePeriodSeconds: 5
            tolerations:
              - effect: NoExecute
                key: node.kubernetes.io/not-ready
                operator: Exists
                tolerationSeconds: 15
              - effect: NoExecute
                key: node.kubernetes.io/unreachable
                operator: Exists
                tolerationSeconds: 15
            volumes:
              - configMap:
                  name: orders-scripts
                name: scripts
              - configMap:
                  name: orders-configuration
                name: configuration
              - name: api
                projected:
                  sources:
                    - serviceAccountToken:
                        expirationSeconds: 3600
                        path: token
                    - configMap:
                        items:
                          - key: ca.crt
                            path: ca.crt
                        name: kube-root-ca.crt
                    - downwardAPI:
                        items:
                          - fieldRef:
                              fieldPath: metadata.namespace
                            path: namespace
              - emptyDir:
                  sizeLimit: 128Mi
                name: tools
              - emptyDir:
                  medium: Memory
                  sizeLimit: 64Mi
                name: scratch-tmp
    schedule: 17 3 * * 0
    successfulJobsHistoryLimit: 1
CronJob database-client:
  apiVersion: batch/v1
  kind: CronJob
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
    labels:
      app.kubernetes.io/component: client
    name: orders-client
    namespace: orders
  spec:
    jobTemplate:
      metadata:
        labels:
          app.kubernetes.io/component: client
      spec:
        activeDeadlineSeconds: 43200
        backoffLimit: 0
        template:
          metadata:
            annotations:
              consul.hashicorp.com/connect-inject: "false"
              kubectl.kubernetes.io/default-container: client
              linkerd.io/inject: disabled
            labels:
              app.kubernetes.io/component: client
              sidecar.istio.io/inject: "false"
          spec:
            automountServiceAccountToken: false
            containers:
              - command:
                  - bash
                  - /quorum/scripts/while-used.sh
                env:
                  - name: QUORUM_CLUSTER
                    value: orders
                  - name: QUORUM_NAMESPACE
                    value: orders
                  - name: QUORUM_CLUSTER_DOMAIN
                    value: cluster.local
                  - name: QUORUM_MEMBER_DOMAIN
                    value: orders.svc.cluster.local
                  - name: QUORUM_RECORD
                    value: orders-write
                  - name: QUORUM_DATABASE
                    value: app
                  - name: QUORUM_MAJOR
                    value: "18"
                  - name: LC_ALL
                    value: C.UTF-8
                  - name: HOME
                    value: /tmp
                  - name: QUORUM_POD_IP
                    valueFrom:
                      fieldRef:
                        fieldPath: status.podIP
                image: ghcr.io/zalando/spilo-18:4.1-p2
                imagePullPolicy: IfNotPresent
                name: client
                resources:
                  limits:
                    memory: 256Mi
                  requests:
                    cpu: 50m
                    memory: 256Mi
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities:
                    drop:
                      - ALL
                  readOnlyRootFilesystem: true
                terminationMessagePolicy: FallbackToLogsOnError
                volumeMounts:
                  - mountPath: /quorum/scripts
                    name: scripts
                    readOnly: true
                  - mountPath: /quorum/configuration
                    name: configuration
                    readOnly: true
                  - mountPath: /quorum/credentials
                    name: credentials
                    readOnly: true
                  - mountPath: /quorum/certificates
                    name: certificates
                    readOnly: true
                  - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                    name: api
                    readOnly: true
                  - mountPath: /quorum/tools
                    name: tools
                    readOnly: true
                  - mountPath: /tmp
                    name: scratch-tmp
                  - mountPath: /etc/passwd
                    name: configuration
                    readOnly: true
                    subPath: passwd
            enableServiceLinks: false
            initContainers:
              - command:
                  - sh
                  - /quorum/scripts/lay-tools.sh
                env:
                  - name: QUORUM_POD_IP
                    valueFrom:
                      fieldRef:
                        fieldPath: status.podIP
                image: buildpack-deps:bookworm-curl
                imagePullPolicy: IfNotPresent
                name: tools
                resources:
                  limits:
                    memory: 64Mi
                  requests:
                    cpu: 10m
                    memory: 64Mi
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities:
                    drop:
                      - ALL
                  readOnlyRootFilesystem: true
                terminationMessagePolicy: FallbackToLogsOnError
                volumeMounts:
                  - mountPath: /quorum/scripts
                    name: scripts
                    readOnly: true
                  - mountPath: /quorum/configuration
                    name: configuration
                    readOnly: true
                  - mountPath: /quorum/tools
                    name: tools
            restartPolicy: Never
            securityContext:
              fsGroup: 101
              fsGroupChangePolicy: OnRootMismatch
              runAsGroup: 101
              runAsNonRoot: true
              runAsUser: 101
              seccompProfile:
                type: RuntimeDefault
            serviceAccountName: orders-client
            terminationGracePeriodSeconds: 5
            tolerations:
              - effect: NoExecute
                key: node.kubernetes.io/not-ready
                operator: Exists
                tolerationSeconds: 15
              - effect: NoExecute
                key: node.kubernetes.io/unreachable
                operator: Exists
                tolerationSeconds: 15
            volumes:
              - configMap:
                  name: orders-scripts
                name: scripts
              - configMap:
                  name: orders-configuration
                name: configuration
              - name: credentials
                projected:
                  defaultMode: 288
                  sources:
                    - secret:
                        name: orders-credentials
                    - secret:
                        items:
                          - key: superuser-password
                            path: written/superuser-password
                          - key: replication-password
                            path: written/replication-password
                          - key: rewind-password
                            path: written/rewind-password
                          - key: admin-password
                            path: written/admin-password
                          - key: patroni-password
                            path: written/patroni-password
                          - key: app-password
                            path: written/app-password
                        name: orders-credentials
                        optional: true
                    - secret:
                        items:
                          - key: servers.superuser-password
                            path: superuser-password
                          - key: servers.replication-password
                            path: replication-password
                          - key: servers.rewind-password
                            path: rewind-password
                          - key: servers.admin-password
                            path: admin-password
                          - key: servers.patroni-password
                            path: patroni-password
                          - key: servers.app-password
                            path: app-password
                        name: orders-credentials
                        optional: true
              - name: certificates
                secret:
                  defaultMode: 288
                  items:
                    - key: ca.crt
                      path: ca.crt
                    - key: node.crt
                      path: node.crt
                    - key: node.key
                      path: node.key
                  secretName: orders-certificates
              - name: api
                projected:
                  sources:
                    - serviceAccountToken:
                        expirationSeconds: 3600
                        path: token
                    - configMap:
                        items:
                          - key: ca.crt
                            path: ca.crt
                        name: kube-root-ca.crt
                    - downwardAPI:
                        items:
                          - fieldRef:
                              fieldPath: metadata.namespace
                            path: namespace
              - emptyDir:
                  sizeLimit: 128Mi
                name: tools
              - emptyDir:
                  medium: Memory
                  sizeLimit: 64Mi
                name: scratch-tmp
        ttlSecondsAfterFinished: 0
    schedule: "@yearly"
    suspend: true
Job database-certificates-job:
  apiVersion: batch/v1
  kind: Job
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
      pulumi.com/replaceUnready: "true"
    labels:
      app.kubernetes.io/component: certificates
    namespace: orders
  spec:
    activeDeadlineSeconds: 1920
    backoffLimit: 2
    template:
      metadata:
        annotations:
          consul.hashicorp.com/connect-inject: "false"
          linkerd.io/inject: disabled
        labels:
          app.kubernetes.io/component: certificates
          sidecar.istio.io/inject: "false"
      spec:
        automountServiceAccountToken: false
        containers:
          - command:
              - bash
              - /quorum/scripts/certificates.sh
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_RECORD
                value: orders-write
              - name: QUORUM_DATABASE
                value: app
              - name: SECRET
                value: orders-certificates
              - name: DAYS
                value: "365"
              - name: KEYS
                value: EC
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: SECRET_UID
                value: 925af727-0f5e-4a3a-874b-d1ebe3495c13
              - name: KEY_SECRET
                value: orders-ca
              - name: KEY_SECRET_UID
                value: cea516c0-2c00-4786-8b2c-b8ee971a5e59
              - name: SHOWN_UID
                value: e8b7064b-b942-49b6-866d-6f89d5dabdcc
              - name: OUTSIDE
            image: ghcr.io/zalando/spilo-18:4.1-p2
            imagePullPolicy: IfNotPresent
            name: certificates
            resources:
              limits:
                memory: 64Mi
              requests:
                cpu: 10m
                memory: 64Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            terminationMessagePolicy: FallbackToLogsOnError
            volumeMounts:
              - mountPath: /quorum/scripts
                name: scripts
                readOnly: true
              - mountPath: /quorum/configuration
                name: configuration
                readOnly: true
              - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                name: api
                readOnly: true
              - mountPath: /quorum/tools
                name: tools
                readOnly: true
              - mountPath: /tmp
                name: scratch-tmp
        enableServiceLinks: false
        initContainers:
          - command:
              - sh
              - /quorum/scripts/lay-tools.sh
            env:
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
            image: buildpack-deps:bookworm-curl
            imagePullPolicy: IfNotPresent
            name: tools
            resources:
              limits:
                memory: 64Mi
              requests:
                cpu: 10m
                memory: 64Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            terminationMessagePolicy: FallbackToLogsOnError
            volumeMounts:
              - mountPath: /quorum/scripts
                name: scripts
                readOnly: true
              - mountPath: /quorum/configuration
                name: configuration
                readOnly: true
              - mountPath: /quorum/tools
                name: tools
        restartPolicy: Never
        securityContext:
          fsGroup: 101
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 101
          runAsNonRoot: true
          runAsUser: 101
          seccompProfile:
            type: RuntimeDefault
        serviceAccountName: orders-certificates
        terminationGracePeriodSeconds: 5
        tolerations:
          - effect: NoExecute
            key: node.kubernetes.io/not-ready
            operator: Exists
            tolerationSeconds: 15
          - effect: NoExecute
            key: node.kubernetes.io/unreachable
            operator: Exists
            tolerationSeconds: 15
        volumes:
          - configMap:
              name: orders-scripts
            name: scripts
          - configMap:
              name: orders-configuration
            name: configuration
          - name: api
            projected:
              sources:
                - serviceAccountToken:
                    expirationSeconds: 3600
                    path: token
                - configMap:
                    items:
                      - key: ca.crt
                        path: ca.crt
                    name: kube-root-ca.crt
                - downwardAPI:
                    items:
                      - fieldRef:
                          fieldPath: metadata.namespace
                        path: namespace
          - emptyDir:
              sizeLimit: 128Mi
            name: tools
          - emptyDir:
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-tmp
Job database-membership:
  apiVersion: batch/v1
  kind: Job
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
      pulumi.com/replaceUnready: "true"
    labels:
      app.kubernetes.io/component: membership
    namespace: orders
  spec:
    activeDeadlineSeconds: 18120
    backoffLimit: 0
    template:
      metadata:
        annotations:
          consul.hashicorp.com/connect-inject: "false"
          linkerd.io/inject: disabled
        labels:
          app.kubernetes.io/component: membership
          sidecar.istio.io/inject: "false"
      spec:
        automountServiceAccountToken: false
        containers:
          - command:
              - bash
              - /quorum/scripts/membership.sh
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_RECORD
                value: orders-write
              - name: QUORUM_DATABASE
                value: app
              - name: QUORUM_MAJOR
                value: "18"
              - name: LC_ALL
                value: C.UTF-8
              - name: HOME
                value: /tmp
              - name: SETTINGS
                value: '{"ttl":20,"loop_wait":3,"retry_timeout":8,"primary_start_timeout":30,"primary_stop_timeout":30,"member_slots_ttl":"30min","failsafe_mode":true,"synchronous_mode":"quorum","synchronous_mode_strict":true,"maximum_lag_on_failover":9007199254740991,"synchronous_node_count":1,"slots":null,"postgresql":{"parameters":{"max_wal_size":"1024MB","max_slot_wal_keep_size":"2560MB"}}}'
              - name: MAX_LAG
                value: "16777216"
              - name: MEMBERS
                value: orders-b-0,orders-c-0,orders-a-0
              - name: FORMS
                value: orders-a-0
              - name: PRIMARY
                value: orders-a-0
              - name: TIMEOUT
                value: "1800"
              - name: ADOPT
                value: "false"
              - name: DELETE_CLAIMS
                value: "true"
              - name: MAY_LEAVE
              - name: GIVEN_UP
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: QUORUM_PLAN
                value: plan=8a43ebdadc3bedd1
              - name: RECORD_UID
                value: 17f5b11f-f272-4e57-89db-a757a26400c1
              - name: FORGOTTEN
              - name: CLOSING
            image: ghcr.io/zalando/spilo-18:4.1-p2
            imagePullPolicy: IfNotPresent
            name: membership
            resources:
              limits:
                memory: 256Mi
              requests:
                cpu: 50m
                memory: 256Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            terminationMessagePolicy: FallbackToLogsOnError
            volumeMounts:
              - mountPath: /quorum/scripts
                name: scripts
                readOnly: true
              - mountPath: /quorum/configuration
                name: configuration
                readOnly: true
              - mountPath: /quorum/credentials
                name: credentials
                readOnly: true
              - mountPath: /quorum/certificates
                name: certificates
                readOnly: true
              - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                name: api
                readOnly: true
              - mountPath: /quorum/tools
                name: tools
                readOnly: true
              - mountPath: /tmp
                name: scratch-tmp
              - mountPath: /quorum/data
                name: scratch-data
              - mountPath: /etc/passwd
                name: configuration
                readOnly: true
                subPath: passwd
        enableServiceLinks: false
        initContainers:
          - command:
              - sh
              - /quorum/scripts/lay-tools.sh
            env:
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
            image: buildpack-deps:bookworm-curl
            imagePullPolicy: IfNotPresent
            name: tools
            resources:
              limits:
                memory: 64Mi
              requests:
                cpu: 10m
                memory: 64Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            terminationMessagePolicy: FallbackToLogsOnError
            volumeMounts:
              - mountPath: /quorum/scripts
                name: scripts
                readOnly: true
              - mountPath: /quorum/configuration
                name: configuration
                readOnly: true
              - mountPath: /quorum/tools
                name: tools
        restartPolicy: Never
        securityContext:
          fsGroup: 101
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 101
          runAsNonRoot: true
          runAsUser: 101
          seccompProfile:
            type: RuntimeDefault
        serviceAccountName: orders-membership
        terminationGracePeriodSeconds: 5
        tolerations:
          - effect: NoExecute
            key: node.kubernetes.io/not-ready
            operator: Exists
            tolerationSeconds: 15
          - effect: NoExecute
            key: node.kubernetes.io/unreachable
            operator: Exists
            tolerationSeconds: 15
        volumes:
          - configMap:
              name: orders-scripts
            name: scripts
          - configMap:
              name: orders-configuration
            name: configuration
          - name: credentials
            projected:
              defaultMode: 288
              sources:
                - secret:
                    name: orders-credentials
                - secret:
                    items:
                      - key: superuser-password
                        path: written/superuser-password
                      - key: replication-password
                        path: written/replication-password
                      - key: rewind-password
                        path: written/rewind-password
                      - key: admin-password
                        path: written/admin-password
                      - key: patroni-password
                        path: written/patroni-password
                      - key: app-password
                        path: written/app-password
                    name: orders-credentials
                    optional: true
                - secret:
                    items:
                      - key: servers.superuser-password
                        path: superuser-password
                      - key: servers.replication-password
                        path: replication-password
                      - key: servers.rewind-password
                        path: rewind-password
                      - key: servers.admin-password
                        path: admin-password
                      - key: servers.patroni-password
                        path: patroni-password
                      - key: servers.app-password
                        path: app-password
                    name: orders-credentials
                    optional: true
          - name: certificates
            secret:
              defaultMode: 288
              items:
                - key: ca.crt
                  path: ca.crt
                - key: node.crt
                  path: node.crt
                - key: node.key
                  path: node.key
              secretName: orders-certificates
          - name: api
            projected:
              sources:
                - serviceAccountToken:
                    expirationSeconds: 3600
                    path: token
                - configMap:
                    items:
                      - key: ca.crt
                        path: ca.crt
                    name: kube-root-ca.crt
                - downwardAPI:
                    items:
                      - fieldRef:
                          fieldPath: metadata.namespace
                        path: namespace
          - emptyDir:
              sizeLimit: 128Mi
            name: tools
          - emptyDir:
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-tmp
          - emptyDir:
              medium: Memory
              sizeLimit: 128Mi
            name: scratch-data
Job database-membership-upgrade:
  apiVersion: batch/v1
  kind: Job
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
      pulumi.com/replaceUnready: "true"
    labels:
      app.kubernetes.io/component: upgrade-check
    namespace: orders
  spec:
    activeDeadlineSeconds: 1920
    backoffLimit: 0
    template:
      metadata:
        annotations:
          consul.hashicorp.com/connect-inject: "false"
          linkerd.io/inject: disabled
        labels:
          app.kubernetes.io/component: upgrade-check
          sidecar.istio.io/inject: "false"
      spec:
        automountServiceAccountToken: false
        containers:
          - command:
              - bash
              - /quorum/scripts/upgrade-check.sh
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_RECORD
                value: orders-write
              - name: QUORUM_DATABASE
                value: app
              - name: QUORUM_MAJOR
                value: "18"
              - name: LC_ALL
                value: C.UTF-8
              - name: HOME
                value: /tmp
              - name: MAX_LAG
                value: "16777216"
              - name: TIMEOUT
                value: "300"
              - name: MAY_BE_AWAY
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: QUORUM_PLAN
                value: pods=(of configuration and scripts)
            image: ghcr.io/zalando/spilo-18:4.1-p2
            imagePullPolicy: IfNotPresent
            name: upgrade-check
            resources:
              limits:
                memory: 128Mi
              requests:
                cpu: 50m
                memory: 128Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            terminationMessagePolicy: FallbackToLogsOnError
            volumeMounts:
              - mountPath: /quorum/scripts
                name: scripts
                readOnly: true
              - mountPath: /quorum/configuration
                name: configuration
                readOnly: true
              - mountPath: /quorum/credentials
                name: credentials
                readOnly: true
              - mountPath: /quorum/certificates
                name: certificates
                readOnly: true
              - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                name: api
                readOnly: true
              - mountPath: /quorum/tools
                name: tools
                readOnly: true
              - mountPath: /tmp
                name: scratch-tmp
              - mountPath: /etc/passwd
                name: configuration
                readOnly: true
                subPath: passwd
        enableServiceLinks: false
        initContainers:
          - command:
              - sh
              - /quorum/scripts/lay-tools.sh
            env:
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
            image: buildpack-deps:bookworm-curl
            imagePullPolicy: IfNotPresent
            name: tools
            resources:
              limits:
                memory: 64Mi
              requests:
                cpu: 10m
                memory: 64Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            terminationMessagePolicy: FallbackToLogsOnError
            volumeMounts:
              - mountPath: /quorum/scripts
                name: scripts
                readOnly: true
              - mountPath: /quorum/configuration
                name: configuration
                readOnly: true
              - mountPath: /quorum/tools
                name: tools
        restartPolicy: Never
        securityContext:
          fsGroup: 101
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 101
          runAsNonRoot: true
          runAsUser: 101
          seccompProfile:
            type: RuntimeDefault
        serviceAccountName: orders-membership-upgrade
        terminationGracePeriodSeconds: 5
        tolerations:
          - effect: NoExecute
            key: node.kubernetes.io/not-ready
            operator: Exists
            tolerationSeconds: 15
          - effect: NoExecute
            key: node.kubernetes.io/unreachable
            operator: Exists
            tolerationSeconds: 15
        volumes:
          - configMap:
              name: orders-scripts
            name: scripts
          - configMap:
              name: orders-configuration
            name: configuration
          - name: credentials
            projected:
              defaultMode: 288
              sources:
                - secret:
                    name: orders-credentials
                - secret:
                    items:
                      - key: superuser-password
                        path: written/superuser-password
                      - key: replication-password
                        path: written/replication-password
                      - key: rewind-password
                        path: written/rewind-password
                      - key: admin-password
                        path: written/admin-password
                      - key: patroni-password
                        path: written/patroni-password
                      - key: app-password
                        path: written/app-password
                    name: orders-credentials
                    optional: true
                - secret:
                    items:
                      - key: servers.superuser-password
                        path: superuser-password
                      - key: servers.replication-password
                        path: replication-password
                      - key: servers.rewind-password
                        path: rewind-password
                      - key: servers.admin-password
                        path: admin-password
                      - key: servers.patroni-password
                        path: patroni-password
                      - key: servers.app-password
                        path: app-password
                    name: orders-credentials
                    optional: true
          - name: certificates
            secret:
              defaultMode: 288
              items:
                - key: ca.crt
                  path: ca.crt
                - key: node.crt
                  path: node.crt
                - key: node.key
                  path: node.key
              secretName: orders-certificates
          - name: api
            projected:
              sources:
                - serviceAccountToken:
                    expirationSeconds: 3600
                    path: token
                - configMap:
                    items:
                      - key: ca.crt
                        path: ca.crt
                    name: kube-root-ca.crt
                - downwardAPI:
                    items:
                      - fieldRef:
                          fieldPath: metadata.namespace
                        path: namespace
          - emptyDir:
              sizeLimit: 128Mi
            name: tools
          - emptyDir:
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-tmp
PersistentVolumeClaim database-a-0-disk:
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
      pulumi.com/skipAwait: "true"
    labels:
      app.kubernetes.io/component: member
      quorum.dev/member: orders-a-0
      quorum.dev/role: member
      quorum.dev/zone: a
    name: orders-a-0
    namespace: orders
  spec:
    accessModes:
      - ReadWriteOnce
    resources:
      requests:
        storage: 10Gi
Role database-a-0-role:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
    labels:
      app.kubernetes.io/component: member
      quorum.dev/member: orders-a-0
      quorum.dev/role: member
      quorum.dev/zone: a
    name: orders-a-0
    namespace: orders
  rules:
    - apiGroups:
        - discovery.k8s.io
      resourceNames:
        - orders-write
      resources:
        - endpointslices
      verbs:
        - get
        - patch
    - apiGroups:
        - apps
      resourceNames:
        - orders-a-0
      resources:
        - statefulsets
      verbs:
        - get
    - apiGroups:
        - batch
      resourceNames:
        - orders-client
      resources:
        - cronjobs
      verbs:
        - get
    - apiGroups:
        - ""
      resourceNames:
        - orders-config
        - orders-leader
        - orders-sync
      resources:
        - configmaps
      verbs:
        - get
        - patch
    - apiGroups:
        - ""
      resourceNames:
        - orders-failover
      resources:
        - configmaps
      verbs:
        - patch
    - apiGroups:
        - ""
      resources:
        - configmaps
      verbs:
        - create
        - list
        - watch
    - apiGroups:
        - ""
      resources:
        - pods
      verbs:
        - list
        - watch
    - apiGroups:
        - ""
      resourceNames:
        - orders-a-0-0
      resources:
        - pods
      verbs:
        - patch
Role database-certificates-role:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
    labels:
      app.kubernetes.io/component: certificates
    name: orders-certificates
    namespace: orders
  rules:
    - apiGroups:
        - ""
      resourceNames:
        - orders-certificates
        - orders-ca
      resources:
        - secrets
      verbs:
        - get
        - patch
    - apiGroups:
        - ""
      resourceNames:
        - orders-certificates
      resources:
        - configmaps
      verbs:
        - patch
    - apiGroups:
        - discovery.k8s.io
      resourceNames:
        - orders-write
      resources:
        - endpointslices
      verbs:
        - get
Role database-client-role:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
    labels:
      app.kubernetes.io/component: client
    name: orders-client
    namespace: orders
  rules:
    - apiGroups:
        - discovery.k8s.io
      resourceNames:
        - orders-write
      resources:
        - endpointslices
      verbs:
        - get
    - apiGroups:
        - ""
      resourceNames:
        - orders-config
        - orders-leader
        - orders-sync
      resources:
        - configmaps
      verbs:
        - get
    - apiGroups:
        - ""
      resources:
        - configmaps
      verbs:
        - list
        - watch
    - apiGroups:
        - ""
      resources:
        - pods
      verbs:
        - list
        - watch
Role database-membership-role:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
    labels:
      app.kubernetes.io/component: membership
    name: orders-membership
    namespace: orders
  rules:
    - apiGroups:
        - discovery.k8s.io
      resourceNames:
        - orders-write
      resources:
        - endpointslices
      verbs:
        - get
        - patch
    - apiGroups:
        - ""
      resourceNames:
        - orders-config
        - orders-sync
      resources:
        - configmaps
      verbs:
        - get
        - patch
    - apiGroups:
        - ""
      resources:
        - pods
      verbs:
        - delete
    - apiGroups:
        - apps
      resources:
        - statefulsets
      verbs:
        - delete
    - apiGroups:
        - ""
      resources:
        - persistentvolumeclaims
      verbs:
        - delete
Role database-membership-upgrade-role:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
    labels:
      app.kubernetes.io/component: upgrade-check
    name: orders-membership-upgrade
    namespace: orders
  rules:
    - apiGroups:
        - discovery.k8s.io
      resourceNames:
        - orders-write
      resources:
        - endpointslices
      verbs:
        - get
        - patch
Service database-a-0-service:
  apiVersion: v1
  kind: Service
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
    labels:
      app.kubernetes.io/component: member
      quorum.dev/member: orders-a-0
      quorum.dev/role: member
      quorum.dev/zone: a
    name: orders-a-0
    namespace: orders
  spec:
    clusterIP: None
    ports:
      - name: postgresql
        port: 5432
        targetPort: 5432
      - name: patroni
        port: 8008
        targetPort: 8008
    publishNotReadyAddresses: true
    selector:
      app.kubernetes.io/instance: orders
      quorum.dev/member: orders-a-0
Service database-clients:
  apiVersion: v1
  kind: Service
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
      pulumi.com/skipAwait: "true"
    labels:
      app.kubernetes.io/component: client
    name: orders
    namespace: orders
  spec:
    ports:
      - name: postgresql
        port: 5432
        protocol: TCP
        targetPort: 5432
    type: ClusterIP
Service database-peers:
  apiVersion: v1
  kind: Service
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
    labels:
      app.kubernetes.io/component: peers
    name: orders-peers
    namespace: orders
  spec:
    clusterIP: None
    ports:
      - name: postgresql
        port: 5432
        protocol: TCP
        targetPort: 5432
      - name: patroni
        port: 8008
        protocol: TCP
        targetPort: 8008
    publishNotReadyAddresses: true
    selector:
      app.kubernetes.io/component: member
      app.kubernetes.io/instance: orders
Service database-read-clients:
  apiVersion: v1
  kind: Service
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
      pulumi.com/skipAwait: "true"
    labels:
      app.kubernetes.io/component: client
    name: orders-read
    namespace: orders
  spec:
    ports:
      - name: postgresql
        port: 5432
        protocol: TCP
        targetPort: 5432
    selector:
      app.kubernetes.io/component: member
      app.kubernetes.io/instance: orders
      quorum.dev/role: member
    type: ClusterIP
StatefulSet database-a-0:
  apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
      quorum.dev/pod: (of configuration and scripts)
      quorum.dev/version: "18"
    labels:
      app.kubernetes.io/component: member
      quorum.dev/member: orders-a-0
      quorum.dev/role: member
      quorum.dev/zone: a
    name: orders-a-0
    namespace: orders
  spec:
    podManagementPolicy: Parallel
    replicas: 1
    revisionHistoryLimit: 3
    selector:
      matchLabels:
        app.kubernetes.io/instance: orders
        quorum.dev/member: orders-a-0
    serviceName: orders-a-0
    template:
      metadata:
        annotations:
          consul.hashicorp.com/connect-inject: "false"
          linkerd.io/inject: disabled
          quorum.dev/checksum: (of configuration and scripts)
        labels:
          app.kubernetes.io/component: member
          cluster-name: orders
          quorum.dev/member: orders-a-0
          quorum.dev/role: member
          quorum.dev/zone: a
          sidecar.istio.io/inject: "false"
      spec:
        affinity:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms:
                - matchExpressions:
                    - key: topology.kubernetes.io/zone
                      operator: In
                      values:
                        - a
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: member
                    app.kubernetes.io/instance: orders
                    quorum.dev/role: member
                topologyKey: kubernetes.io/hostname
        automountServiceAccountToken: false
        containers:
          - command:
              - bash
              - /quorum/scripts/serve.sh
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_RECORD
                value: orders-write
              - name: QUORUM_DATABASE
                value: app
              - name: QUORUM_MAJOR
                value: "18"
              - name: LC_ALL
                value: C.UTF-8
              - name: QUORUM_MEMBER
                value: orders-a-0
              - name: HOME
                value: /run/quorum
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
            image: ghcr.io/zalando/spilo-18:4.1-p2
            imagePullPolicy: IfNotPresent
            lifecycle:
              preStop:
                exec:
                  command:
                    - bash
                    - /quorum/scripts/before-stop.sh
            livenessProbe:
              failureThreshold: 3
              httpGet:
                path: /liveness
                port: 8008
                scheme: HTTPS
              periodSeconds: 10
              timeoutSeconds: 5
            name: postgresql
            ports:
              - containerPort: 5432
                name: postgresql
              - containerPort: 8008
                name: patroni
            readinessProbe:
              failureThreshold: 15
              httpGet:
                path: /readiness?lag=16MB
                port: 8008
                scheme: HTTPS
              periodSeconds: 2
              timeoutSeconds: 5
            resources:
              limits:
                memory: 1Gi
              requests:
                cpu: 250m
                memory: 1Gi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            startupProbe:
              failureThreshold: 300
              httpGet:
                path: /liveness
                port: 8008
                scheme: HTTPS
              periodSeconds: 2
              timeoutSeconds: 5
            volumeMounts:
              - mountPath: /quorum/scripts
                name: scripts
                readOnly: true
              - mountPath: /quorum/configuration
                name: configuration
                readOnly: true
              - mountPath: /quorum/credentials
                name: credentials
                readOnly: true
              - mountPath: /quorum/certificates
                name: certificates
                readOnly: true
              - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                name: api
                readOnly: true
              - mountPath: /quorum/tools
                name: tools
                readOnly: true
              - mountPath: /quorum/data
                name: data
                subPath: member
              - mountPath: /run/quorum
                name: scratch-private
              - mountPath: /run/postgresql
                name: scratch-sockets
              - mountPath: /tmp
                name: scratch-tmp
              - mountPath: /dev/shm
                name: scratch-shm
              - mountPath: /etc/passwd
                name: configuration
                readOnly: true
                subPath: passwd
        enableServiceLinks: false
        initContainers:
          - command:
              - sh
              - /quorum/scripts/lay-tools.sh
            env:
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
            image: buildpack-deps:bookworm-curl
            imagePullPolicy: IfNotPresent
            name: tools
            resources:
              limits:
                memory: 64Mi
              requests:
                cpu: 10m
                memory: 64Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            volumeMounts:
              - mountPath: /quorum/scripts
                name: scripts
                readOnly: true
              - mountPath: /quorum/configuration
                name: configuration
                readOnly: true
              - mountPath: /quorum/tools
                name: tools
        securityContext:
          fsGroup: 101
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 101
          runAsNonRoot: true
          runAsUser: 101
          seccompProfile:
            type: RuntimeDefault
        serviceAccountName: orders-a-0
        terminationGracePeriodSeconds: 300
        volumes:
          - name: data
            persistentVolumeClaim:
              claimName: orders-a-0
          - configMap:
              name: orders-scripts
            name: scripts
          - configMap:
              name: orders-configuration
            name: configuration
          - name: credentials
            projected:
              defaultMode: 288
              sources:
                - secret:
                    name: orders-credentials
                - secret:
                    items:
                      - key: superuser-password
                        path: written/superuser-password
                      - key: replication-password
                        path: written/replication-password
                      - key: rewind-password
                        path: written/rewind-password
                      - key: admin-password
                        path: written/admin-password
                      - key: patroni-password
                        path: written/patroni-password
                      - key: app-password
                        path: written/app-password
                    name: orders-credentials
                    optional: true
                - secret:
                    items:
                      - key: servers.superuser-password
                        path: superuser-password
                      - key: servers.replication-password
                        path: replication-password
                      - key: servers.rewind-password
                        path: rewind-password
                      - key: servers.admin-password
                        path: admin-password
                      - key: servers.patroni-password
                        path: patroni-password
                      - key: servers.app-password
                        path: app-password
                    name: orders-credentials
                    optional: true
          - name: certificates
            secret:
              defaultMode: 288
              items:
                - key: ca.crt
                  path: ca.crt
                - key: node.crt
                  path: node.crt
                - key: node.key
                  path: node.key
              secretName: orders-certificates
          - name: api
            projected:
              sources:
                - serviceAccountToken:
                    expirationSeconds: 3600
                    path: token
                - configMap:
                    items:
                      - key: ca.crt
                        path: ca.crt
                    name: kube-root-ca.crt
                - downwardAPI:
                    items:
                      - fieldRef:
                          fieldPath: metadata.namespace
                        path: namespace
          - emptyDir:
              sizeLimit: 128Mi
            name: tools
          - emptyDir:
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-private
          - emptyDir:
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-sockets
          - emptyDir:
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-tmp
          - emptyDir:
              medium: Memory
              sizeLimit: 256Mi
            name: scratch-shm
