# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: ServiceAccount
metadata: {name: winnow}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: winnow}
rules:
- {apiGroups: [batch], resources: [jobs], verbs: [create, list, delete]}
# Each Job's key. The pool's key `secrets` also needs `get` on those that it names.
- {apiGroups: [""], resources: [secrets], verbs: [create]}
# A Pod is only created as a dry run, which shows the namespace's security policy.
- {apiGroups: [""], resources: [pods], verbs: [create, get, list]}
# To copy winnow into images that lack it.
- {apiGroups: [""], resources: [pods/exec], verbs: [create, get]}
# Why a Job has ended, or has no Pod.
- {apiGroups: [""], resources: [pods/log], verbs: [get]}
- {apiGroups: [""], resources: [events], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: winnow}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: winnow}
subjects:
- {kind: ServiceAccount, name: winnow}
