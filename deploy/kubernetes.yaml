# One job on Kubernetes. docs/guides/operating/containers.md says what to create first, and what to change.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  clusterIP: None
  selector:
    app: shop
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop
  replicas: 1 # more only if the script has the option `cluster`
  selector:
    matchLabels:
      app: shop
  template:
    metadata:
      labels:
        app: shop
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 90 # to finish and publish the running batch
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532 # lets the job write to a new volume
        fsGroupChangePolicy: OnRootMismatch # else each start opens all files to the group
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: tidemill
          image: registry.example.com/tidemill:1
          # Without `workers` or a CPU limit, there is a worker for each core of the node.
          args: [run, --watch, --option, workers=2, /etc/tidemill/job.lua]
          env:
            - name: CREDENTIALS_DIRECTORY # mill.secret("NAME") reads the Secret's key NAME
              value: /run/credentials
          resources:
            requests:
              cpu: "2"
              memory: 2Gi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          startupProbe: # up to ten minutes to open a large state
            exec:
              command: [tidemill, health]
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 120
          livenessProbe:
            exec:
              command: [tidemill, health]
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 3
          volumeMounts:
            - name: data
              mountPath: /data
            - name: script # not with subPath: that would never see a change
              mountPath: /etc/tidemill
              readOnly: true
            - name: secrets
              mountPath: /run/credentials
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: script
          configMap:
            name: shop
        - name: secrets
          secret:
            secretName: shop
            optional: true
            defaultMode: 288 # 0440
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
