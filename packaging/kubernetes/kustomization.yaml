# Three nodes of Mailraft. docs/start/installation.md describes the steps before "kubectl apply -k .".
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - statefulset.yaml
  - services.yaml
  - disruption-budget.yaml
  - network-policy.yaml
images:
  - name: mailraft
    newName: mailraft
    newTag: 0.1.0-SNAPSHOT
# A changed file changes the name of its map, so that the pods restart one after the other.
configMapGenerator:
  - name: mailraft-settings
    files: [mailraft.yaml]
secretGenerator:
  - name: mailraft-certificates
    files:
      - certificates/ca.crt
      - certificates/tls.crt
      - certificates/tls.key
      - certificates/secrets.key
