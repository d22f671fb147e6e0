# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Service
metadata: {name: winnow}
spec:
  selector: {app.kubernetes.io/name: winnow}
  ports:
  - {name: http, port: 5000}
  - {name: agents, port: 5570}
---
# Unlike a Deployment, it never runs two coordinators on the volume, and keeps the host's name.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: winnow}
spec:
  serviceName: winnow
  selector:
    matchLabels: {app.kubernetes.io/name: winnow}
  template:
    metadata:
      labels: {app.kubernetes.io/name: winnow}
    spec:
      serviceAccountName: winnow
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch # or each start would open the keys to the group
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: coordinator
        image: winnow
        env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: POD_SERVICE, value: winnow.$(POD_NAMESPACE).svc} # the address for agents
        ports:
        - {name: http, containerPort: 5000}
        - {name: agents, containerPort: 5570}
        startupProbe: # an upgrade may migrate a large home
          httpGet: {path: /health, port: http}
          periodSeconds: 2
          failureThreshold: 900
        readinessProbe:
          httpGet: {path: /health, port: http}
          timeoutSeconds: 5
        livenessProbe:
          httpGet: {path: /health, port: http}
          timeoutSeconds: 10
          periodSeconds: 20
          failureThreshold: 6
        resources:
          # During a restart, pending Jobs would take a reserved CPU, and then wait for the server.
          # With a priorityClassName above theirs, it can have one.
          requests: {cpu: 0, memory: 1Gi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: tmp, mountPath: /tmp}
      volumes:
      - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 100Gi}
