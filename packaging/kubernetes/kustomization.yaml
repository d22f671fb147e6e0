# SPDX-License-Identifier: Apache-2.0
# kubectl apply -k DIRECTORY installs a coordinator in the current namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [rights.yaml, server.yaml]
images:
- name: winnow
  newName: registry.example.com/winnow # where you have pushed the image
  newTag: "1"
