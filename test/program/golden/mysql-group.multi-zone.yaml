(labels of every object):
  app.kubernetes.io/instance: orders
  app.kubernetes.io/managed-by: pulumi
  app.kubernetes.io/name: mysql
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
              quorum.dev/program-plan: '{"timeout":180,"secret":"orders-certificates","keySecret":"orders-ca","authority":"orders","keys":"EC","days":365,"certificates":[{"file":"node","subject":{"organization":"quorum","commonName":"orders"},"usages":["server","client"],"names":["*.orders.svc.cluster.local","orders","orders.orders","orders.orders.svc","localhost","127.0.0.1"]}],"ofMembers":{"areReloaded":true}}'
            labels:
              app.kubernetes.io/component: certificates
              sidecar.istio.io/inject: "false"
          spec:
            automountServiceAccountToken: false
            containers:
              - command:
                  - node
                  - --no-concurrent-recompilation
                  - --no-concurrent-sparkplug
                  - /quorum/program/certificates.js
                  - make
                env:
                  - name: QUORUM_CLUSTER
                    value: orders
                  - name: QUORUM_NAMESPACE
                    value: orders
                  - name: QUORUM_CLUSTER_DOMAIN
                    value: cluster.local
                  - name: QUORUM_MEMBER_DOMAIN
                    value: orders.svc.cluster.local
                  - name: QUORUM_DATABASE
                    value: app
                  - name: QUORUM_POD_IP
                    valueFrom:
                      fieldRef:
                        fieldPath: status.podIP
                  - name: SECRET_UID
                    value: 925af727-0f5e-4a3a-874b-d1ebe3495c13
                  - name: KEY_SECRET_UID
                    value: cea516c0-2c00-4786-8b2c-b8ee971a5e59
                  - name: QUORUM_UPDATE
                    value: outside=
                  - name: SHOWN_UID
                    value: e8b7064b-b942-49b6-866d-6f89d5dabdcc
                image: node:26.15.1-bookworm-slim
                imagePullPolicy: IfNotPresent
                name: certificates
                resources:
                  limits:
                    memory: 96Mi
                  requests:
                    cpu: 10m
                    memory: 96Mi
                securityContext:
                  allowPrivilegeEscalation: false
                  capabilities:
                    drop:
                      - ALL
                  readOnlyRootFilesystem: true
                terminationMessagePolicy: FallbackToLogsOnError
                volumeMounts:
                  - mountPath: /quorum/program
                    name: program
                    readOnly: true
                  - mountPath: /quorum/plan
                    name: plan
                    readOnly: true
                  - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                    name: api
                    readOnly: true
            enableServiceLinks: false
            restartPolicy: Never
            securityContext:
              fsGroup: 999
              fsGroupChangePolicy: OnRootMismatch
              runAsGroup: 999
              runAsNonRoot: true
              runAsUser: 999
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
                  name: orders-certificates-HASH
                  optional: true
                name: program
              - downwardAPI:
                  items:
                    - fieldRef:
                        fieldPath: metadata.annotations['quorum.dev/program-plan']
                      path: plan.json
                name: plan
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
                  - name: QUORUM_DATABASE
                    value: app
                  - name: QUORUM_POD_IP
                    valueFrom:
                      fieldRef:
                        fieldPath: status.podIP
                image: mysql:9.7.4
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
                  - mountPath: /quorum/credentials
                    name: credentials
                    readOnly: true
                  - mountPath: /quorum/certificates
                    name: certificates
                    readOnly: true
                  - mountPath: /tmp
                    name: scratch-tmp
            enableServiceLinks: false
            restartPolicy: Never
            securityContext:
              fsGroup: 999
              fsGroupChangePolicy: OnRootMismatch
              runAsGroup: 999
              runAsNonRoot: true
              runAsUser: 999
              seccompProfile:
                type: RuntimeDefault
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
                  name: orders-scripts-HASH
                name: scripts
              - name: credentials
                projected:
                  defaultMode: 288
                  sources:
                    - secret:
                        name: orders-credentials
                    - secret:
                        items:
                          - key: root-password
                            path: written/root-password
                          - key: admin-password
                            path: written/admin-password
                          - key: replication-password
                            path: written/replication-password
                          - key: clone-password
                            path: written/clone-password
                          - key: app-password
                            path: written/app-password
                        name: orders-credentials
                        optional: true
                    - secret:
                        items:
                          - key: servers.root-password
                            path: root-password
                          - key: servers.admin-password
                            path: admin-password
                          - key: servers.replication-password
                            path: replication-password
                          - key: servers.clone-password
                            path: clone-password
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
          quorum.dev/program-plan: '{"timeout":180,"secret":"orders-certificates","keySecret":"orders-ca","authority":"orders","keys":"EC","days":365,"certificates":[{"file":"node","subject":{"organization":"quorum","commonName":"orders"},"usages":["server","client"],"names":["*.orders.svc.cluster.local","orders","orders.orders","orders.orders.svc","localhost","127.0.0.1"]}],"ofMembers":{"areReloaded":true}}'
        labels:
          app.kubernetes.io/component: certificates
          sidecar.istio.io/inject: "false"
      spec:
        automountServiceAccountToken: false
        containers:
          - command:
              - node
              - --no-concurrent-recompilation
              - --no-concurrent-sparkplug
              - /quorum/program/certificates.js
              - make
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_DATABASE
                value: app
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: SECRET_UID
                value: 925af727-0f5e-4a3a-874b-d1ebe3495c13
              - name: KEY_SECRET_UID
                value: cea516c0-2c00-4786-8b2c-b8ee971a5e59
              - name: QUORUM_UPDATE
                value: outside=
              - name: SHOWN_UID
                value: e8b7064b-b942-49b6-866d-6f89d5dabdcc
            image: node:26.15.1-bookworm-slim
            imagePullPolicy: IfNotPresent
            name: certificates
            resources:
              limits:
                memory: 96Mi
              requests:
                cpu: 10m
                memory: 96Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            terminationMessagePolicy: FallbackToLogsOnError
            volumeMounts:
              - mountPath: /quorum/program
                name: program
                readOnly: true
              - mountPath: /quorum/plan
                name: plan
                readOnly: true
              - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                name: api
                readOnly: true
        enableServiceLinks: false
        restartPolicy: Never
        securityContext:
          fsGroup: 999
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 999
          runAsNonRoot: true
          runAsUser: 999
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
              name: orders-certificates-HASH
            name: program
          - downwardAPI:
              items:
                - fieldRef:
                    fieldPath: metadata.annotations['quorum.dev/program-plan']
                  path: plan.json
            name: plan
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
          quorum.dev/program-plan: '{"members":["orders-b-0","orders-c-0","orders-a-0"],"planned":["orders-b-0","orders-c-0","orders-a-0"],"forms":"orders-a-0","primary":"orders-a-0","timeout":1800,"adopt":false,"deletesClaims":true,"finalize":"","mayLeave":[],"givenUp":[],"forgotten":[],"own":{"isGroup":true,"settings":{"values":{},"optionFile":"my-01ba4719c80b6fe9.cnf"}}}'
        labels:
          app.kubernetes.io/component: membership
          sidecar.istio.io/inject: "false"
      spec:
        automountServiceAccountToken: false
        containers:
          - command:
              - node
              - --no-concurrent-recompilation
              - --no-concurrent-sparkplug
              - /quorum/program/jobs.js
              - membership
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_DATABASE
                value: app
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: QUORUM_UPDATE
                value: plan=ff99d597787ebcde
              - name: RECORD_UID
                value: 17f5b11f-f272-4e57-89db-a757a26400c1
              - name: CLOSING
            image: node:26.15.1-bookworm-slim
            imagePullPolicy: IfNotPresent
            name: membership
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
              - mountPath: /quorum/program
                name: program
                readOnly: true
              - mountPath: /quorum/node_modules
                name: driver
                readOnly: true
              - mountPath: /quorum/plan
                name: plan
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
        enableServiceLinks: false
        restartPolicy: Never
        securityContext:
          fsGroup: 999
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 999
          runAsNonRoot: true
          runAsUser: 999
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
              name: orders-jobs-HASH
            name: program
          - configMap:
              name: orders-driver-HASH
            name: driver
          - downwardAPI:
              items:
                - fieldRef:
                    fieldPath: metadata.annotations['quorum.dev/program-plan']
                  path: plan.json
            name: plan
          - name: credentials
            projected:
              defaultMode: 288
              sources:
                - secret:
                    name: orders-credentials
                - secret:
                    items:
                      - key: root-password
                        path: written/root-password
                      - key: admin-password
                        path: written/admin-password
                      - key: replication-password
                        path: written/replication-password
                      - key: clone-password
                        path: written/clone-password
                      - key: app-password
                        path: written/app-password
                    name: orders-credentials
                    optional: true
                - secret:
                    items:
                      - key: servers.root-password
                        path: root-password
                      - key: servers.admin-password
                        path: admin-password
                      - key: servers.replication-password
                        path: replication-password
                      - key: servers.clone-password
                        path: clone-password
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
          quorum.dev/program-plan: '{"timeout":300,"mayBeAway":[],"own":{"isGroup":true,"settings":{"values":{},"optionFile":"my-01ba4719c80b6fe9.cnf"}}}'
        labels:
          app.kubernetes.io/component: upgrade-check
          sidecar.istio.io/inject: "false"
      spec:
        automountServiceAccountToken: false
        containers:
          - command:
              - node
              - --no-concurrent-recompilation
              - --no-concurrent-sparkplug
              - /quorum/program/jobs.js
              - upgrade-check
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_DATABASE
                value: app
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
              - name: QUORUM_UPDATE
                value: pods=HASH
            image: node:26.15.1-bookworm-slim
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
              - mountPath: /quorum/program
                name: program
                readOnly: true
              - mountPath: /quorum/node_modules
                name: driver
                readOnly: true
              - mountPath: /quorum/plan
                name: plan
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
              - mountPath: /tmp
                name: scratch-tmp
              - mountPath: /quorum/run
                name: scratch-requests
        enableServiceLinks: false
        initContainers:
          - command:
              - bash
              - /quorum/scripts/runner.sh
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_DATABASE
                value: app
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
            image: mysql:9.7.4
            imagePullPolicy: IfNotPresent
            name: mysql
            resources:
              limits:
                memory: 384Mi
              requests:
                cpu: 50m
                memory: 384Mi
            restartPolicy: Always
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
              - mountPath: /tmp
                name: scratch-tmp
              - mountPath: /quorum/run
                name: scratch-requests
        restartPolicy: Never
        securityContext:
          fsGroup: 999
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 999
          runAsNonRoot: true
          runAsUser: 999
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
              name: orders-jobs-HASH
            name: program
          - configMap:
              name: orders-driver-HASH
            name: driver
          - configMap:
              name: orders-scripts-HASH
            name: scripts
          - configMap:
              name: orders-configuration-HASH
            name: configuration
          - downwardAPI:
              items:
                - fieldRef:
                    fieldPath: metadata.annotations['quorum.dev/program-plan']
                  path: plan.json
            name: plan
          - name: credentials
            projected:
              defaultMode: 288
              sources:
                - secret:
                    name: orders-credentials
                - secret:
                    items:
                      - key: root-password
                        path: written/root-password
                      - key: admin-password
                        path: written/admin-password
                      - key: replication-password
                        path: written/replication-password
                      - key: clone-password
                        path: written/clone-password
                      - key: app-password
                        path: written/app-password
                    name: orders-credentials
                    optional: true
                - secret:
                    items:
                      - key: servers.root-password
                        path: root-password
                      - key: servers.admin-password
                        path: admin-password
                      - key: servers.replication-password
                        path: replication-password
                      - key: servers.clone-password
                        path: clone-password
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
              medium: Memory
              sizeLimit: 192Mi
            name: scratch-tmp
          - emptyDir:
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-requests
PersistentVolumeClaim database-a-0-disk:
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    annotations:
      pulumi.com/patchForce: "true"
      pulumi.com/skipAwait: "true"
      quorum.dev/size: 10Gi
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
Role database-a-0-agent-role:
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
    name: orders-a-0-agent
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
        - orders-reports
      resources:
        - configmaps
      verbs:
        - get
        - patch
    - apiGroups:
        - batch
      resourceNames:
        - orders-client
      resources:
        - cronjobs
      verbs:
        - get
    - apiGroups:
        - apps
      resourceNames:
        - orders-a-0
      resources:
        - statefulsets
      verbs:
        - get
    - apiGroups:
        - ""
      resourceNames:
        - orders-a-0-0
      resources:
        - pods
      verbs:
        - get
    - apiGroups:
        - ""
      resourceNames:
        - orders-a-0
      resources:
        - persistentvolumeclaims
      verbs:
        - get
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
      - name: mysql
        port: 3306
        targetPort: 3306
      - name: mysql-admin
        port: 33062
        targetPort: 33062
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
      - name: mysql
        port: 3306
        protocol: TCP
        targetPort: 3306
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
      - name: mysql
        port: 3306
        protocol: TCP
        targetPort: 3306
      - name: mysql-admin
        port: 33062
        protocol: TCP
        targetPort: 33062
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
      - name: mysql
        port: 3306
        protocol: TCP
        targetPort: 3306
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
      quorum.dev/pod: HASH
      quorum.dev/version: 9.7.4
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
          kubectl.kubernetes.io/default-container: mysql
          linkerd.io/inject: disabled
          quorum.dev/program-plan: '{"member":"orders-a-0","role":"member","zone":"a","disk":"/var/lib/mysql","graceSeconds":300,"own":{"isGroup":true,"settings":{"values":{},"optionFile":"my-01ba4719c80b6fe9.cnf"},"serverId":3935160227,"run":"/run/mysqld"}}'
        labels:
          app.kubernetes.io/component: member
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
              - /quorum/scripts/start.sh
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_DATABASE
                value: app
              - name: QUORUM_MEMBER
                value: orders-a-0
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
            image: mysql:9.7.4
            imagePullPolicy: IfNotPresent
            lifecycle:
              preStop:
                exec:
                  command:
                    - bash
                    - /quorum/scripts/ask.sh
                    - stop
            name: mysql
            ports:
              - containerPort: 3306
                name: mysql
              - containerPort: 33062
                name: mysql-admin
            readinessProbe:
              failureThreshold: 2
              httpGet:
                path: /ready
                port: 8081
              periodSeconds: 3
              timeoutSeconds: 10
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
              - mountPath: /var/lib/mysql
                name: data
                subPath: member
              - mountPath: /run/mysqld
                name: scratch-run
              - mountPath: /tmp
                name: scratch-tmp
              - mountPath: /quorum/run
                name: scratch-requests
        enableServiceLinks: false
        initContainers:
          - command:
              - node
              - --max-semi-space-size=1
              - --single-threaded
              - --v8-pool-size=1
              - /quorum/program/agent.js
              - run
            env:
              - name: QUORUM_CLUSTER
                value: orders
              - name: QUORUM_NAMESPACE
                value: orders
              - name: QUORUM_CLUSTER_DOMAIN
                value: cluster.local
              - name: QUORUM_MEMBER_DOMAIN
                value: orders.svc.cluster.local
              - name: QUORUM_DATABASE
                value: app
              - name: QUORUM_POD_IP
                valueFrom:
                  fieldRef:
                    fieldPath: status.podIP
            image: node:26.15.1-bookworm-slim
            imagePullPolicy: IfNotPresent
            livenessProbe:
              failureThreshold: 4
              httpGet:
                path: /alive
                port: 8081
              periodSeconds: 5
              terminationGracePeriodSeconds: 1
              timeoutSeconds: 5
            name: agent
            ports:
              - containerPort: 8081
                name: metrics
            resources:
              limits:
                memory: 96Mi
              requests:
                cpu: 10m
                memory: 96Mi
            restartPolicy: Always
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                  - ALL
              readOnlyRootFilesystem: true
            volumeMounts:
              - mountPath: /quorum/configuration
                name: configuration
                readOnly: true
              - mountPath: /quorum/program
                name: program
                readOnly: true
              - mountPath: /quorum/node_modules
                name: driver
                readOnly: true
              - mountPath: /quorum/plan
                name: plan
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
              - mountPath: /var/lib/mysql
                name: data
                subPath: member
              - mountPath: /run/mysqld
                name: scratch-run
              - mountPath: /tmp
                name: scratch-tmp
              - mountPath: /quorum/run
                name: scratch-requests
        securityContext:
          fsGroup: 999
          fsGroupChangePolicy: OnRootMismatch
          runAsGroup: 999
          runAsNonRoot: true
          runAsUser: 999
          seccompProfile:
            type: RuntimeDefault
          sysctls:
            - name: net.ipv4.tcp_keepalive_time
              value: "60"
            - name: net.ipv4.tcp_keepalive_intvl
              value: "10"
            - name: net.ipv4.tcp_keepalive_probes
              value: "6"
        serviceAccountName: orders-a-0
        terminationGracePeriodSeconds: 300
        volumes:
          - name: data
            persistentVolumeClaim:
              claimName: orders-a-0
          - configMap:
              name: orders-scripts-HASH
            name: scripts
          - configMap:
              name: orders-configuration-HASH
            name: configuration
          - configMap:
              name: orders-agent-HASH
            name: program
          - configMap:
              name: orders-driver-HASH
            name: driver
          - downwardAPI:
              items:
                - fieldRef:
                    fieldPath: metadata.annotations['quorum.dev/program-plan']
                  path: plan.json
            name: plan
          - name: credentials
            projected:
              defaultMode: 288
              sources:
                - secret:
                    name: orders-credentials
                - secret:
                    items:
                      - key: root-password
                        path: written/root-password
                      - key: admin-password
                        path: written/admin-password
                      - key: replication-password
                        path: written/replication-password
                      - key: clone-password
                        path: written/clone-password
                      - key: app-password
                        path: written/app-password
                    name: orders-credentials
                    optional: true
                - secret:
                    items:
                      - key: servers.root-password
                        path: root-password
                      - key: servers.admin-password
                        path: admin-password
                      - key: servers.replication-password
                        path: replication-password
                      - key: servers.clone-password
                        path: clone-password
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
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-run
          - emptyDir:
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-tmp
          - emptyDir:
              medium: Memory
              sizeLimit: 64Mi
            name: scratch-requests
