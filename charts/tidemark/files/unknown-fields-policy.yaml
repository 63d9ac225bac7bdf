# Made by `make crds` out of operator/resources/; not to be edited.
apiVersion: admissionregistration.k8s.io/v1
metadata:
  name: unknown-fields.tidemark.dev
kind: ValidatingAdmissionPolicy
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups:
          - tidemark.dev
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - clusters
          - topics
          - users
  variables:
    - name: unknown
      expression: "[object, oldObject].map(one, (one == null ? '' : request.kind.kind == 'Cluster' ? one.spec.filter(key,
        !(key in ['replicas', 'brokersPerNode', 'storage', 'security', 'listeners', 'http', 'authorization', 'config',
        'rack', 'image', 'imagePullPolicy', 'imagePullSecrets', 'resources', 'affinity', 'tolerations',
        'topologySpreadConstraints', 'priorityClassName', 'podSecurityContext', 'podLabels', 'podAnnotations',
        'podDisruptionBudget', 'networkPolicy', 'monitoring', 'allowedNamespaces'])).map(key, 'spec.' + key +
        '\\n').join('') + ('storage' in one.spec ? one.spec['storage'].filter(key, !(key in ['size', 'storageClass',
        'ephemeral', 'deletionPolicy'])).map(key, 'spec.storage.' + key + '\\n').join('') : '') + ('listeners' in
        one.spec ? one.spec['listeners'].map(item1, item1.filter(key, !(key in ['name', 'port', 'type', 'tls',
        'authentication', 'security', 'advertisedHost', 'advertisedPort', 'nodePort', 'serviceAnnotations',
        'brokerServiceAnnotations', 'loadBalancerClass'])).map(key, 'spec.listeners[].' + key + '\\n').join('') + ('tls'
        in item1 ? item1['tls'].filter(key, !(key in ['secretName', 'issuerRef', 'hosts'])).map(key,
        'spec.listeners[].tls.' + key + '\\n').join('') + ('issuerRef' in item1['tls'] ?
        item1['tls']['issuerRef'].filter(key, !(key in ['name', 'kind', 'group'])).map(key,
        'spec.listeners[].tls.issuerRef.' + key + '\\n').join('') : '') : '') + ('authentication' in item1 ?
        item1['authentication'].filter(key, !(key in ['mechanisms', 'oauth', 'certificates', 'plainWithoutTls',
        'serviceAccounts'])).map(key, 'spec.listeners[].authentication.' + key + '\\n').join('') + ('oauth' in
        item1['authentication'] ? item1['authentication']['oauth'].filter(key, !(key in ['issuer', 'audience',
        'allowMissingAudience', 'usernameClaim', 'jwksUrl', 'proxyUrl', 'localUrl', 'authorities', 'jwks'])).map(key,
        'spec.listeners[].authentication.oauth.' + key + '\\n').join('') : '') + ('certificates' in
        item1['authentication'] ? item1['authentication']['certificates'].filter(key, !(key in ['mode', 'authorities',
        'mappingRules'])).map(key, 'spec.listeners[].authentication.certificates.' + key + '\\n').join('') : '') +
        ('serviceAccounts' in item1['authentication'] ? item1['authentication']['serviceAccounts'].filter(key, !(key in
        [])).map(key, 'spec.listeners[].authentication.serviceAccounts.' + key + '\\n').join('') : '') : '')).join('') :
        '') + ('http' in one.spec ? one.spec['http'].filter(key, !(key in ['port', 'tls', 'security'])).map(key,
        'spec.http.' + key + '\\n').join('') + ('tls' in one.spec['http'] ? one.spec['http']['tls'].filter(key, !(key in
        ['secretName', 'issuerRef', 'hosts'])).map(key, 'spec.http.tls.' + key + '\\n').join('') + ('issuerRef' in
        one.spec['http']['tls'] ? one.spec['http']['tls']['issuerRef'].filter(key, !(key in ['name', 'kind',
        'group'])).map(key, 'spec.http.tls.issuerRef.' + key + '\\n').join('') : '') : '') : '') + ('authorization' in
        one.spec ? one.spec['authorization'].filter(key, !(key in ['mode', 'superUsers'])).map(key,
        'spec.authorization.' + key + '\\n').join('') : '') + ('rack' in one.spec ? one.spec['rack'].filter(key, !(key
        in ['topologyKey'])).map(key, 'spec.rack.' + key + '\\n').join('') : '') + ('imagePullSecrets' in one.spec ?
        one.spec['imagePullSecrets'].map(item1, item1.filter(key, !(key in ['name'])).map(key,
        'spec.imagePullSecrets[].' + key + '\\n').join('')).join('') : '') + ('resources' in one.spec ?
        one.spec['resources'].filter(key, !(key in ['requests', 'limits'])).map(key, 'spec.resources.' + key +
        '\\n').join('') + ('requests' in one.spec['resources'] ? one.spec['resources']['requests'].filter(key, !(key in
        ['cpu', 'memory', 'ephemeral-storage'])).map(key, 'spec.resources.requests.' + key + '\\n').join('') : '') +
        ('limits' in one.spec['resources'] ? one.spec['resources']['limits'].filter(key, !(key in ['cpu', 'memory',
        'ephemeral-storage'])).map(key, 'spec.resources.limits.' + key + '\\n').join('') : '') : '') + ('affinity' in
        one.spec ? one.spec['affinity'].filter(key, !(key in ['nodeAffinity', 'podAffinity',
        'podAntiAffinity'])).map(key, 'spec.affinity.' + key + '\\n').join('') + ('nodeAffinity' in one.spec['affinity']
        ? one.spec['affinity']['nodeAffinity'].filter(key, !(key in ['requiredDuringSchedulingIgnoredDuringExecution',
        'preferredDuringSchedulingIgnoredDuringExecution'])).map(key, 'spec.affinity.nodeAffinity.' + key +
        '\\n').join('') + ('requiredDuringSchedulingIgnoredDuringExecution' in one.spec['affinity']['nodeAffinity'] ?
        one.spec['affinity']['nodeAffinity']['requiredDuringSchedulingIgnoredDuringExecution'].filter(key, !(key in
        ['nodeSelectorTerms'])).map(key, 'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.' +
        key + '\\n').join('') + ('nodeSelectorTerms' in
        one.spec['affinity']['nodeAffinity']['requiredDuringSchedulingIgnoredDuringExecution'] ?
        one.spec['affinity']['nodeAffinity']['requiredDuringSchedulingIgnoredDuringExecution']['nodeSelectorTerms'].map\
        (item1, item1.filter(key, !(key in ['matchExpressions', 'matchFields'])).map(key,
        'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[].' + key +
        '\\n').join('') + ('matchExpressions' in item1 ? item1['matchExpressions'].map(item2, item2.filter(key, !(key in
        ['key', 'operator', 'values'])).map(key,
        'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[].matchExpressions\
        [].' + key + '\\n').join('')).join('') : '') + ('matchFields' in item1 ? item1['matchFields'].map(item2,
        item2.filter(key, !(key in ['key', 'operator', 'values'])).map(key,
        'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[].matchFields[].' +
        key + '\\n').join('')).join('') : '')).join('') : '') : '') + ('preferredDuringSchedulingIgnoredDuringExecution'
        in one.spec['affinity']['nodeAffinity'] ?
        one.spec['affinity']['nodeAffinity']['preferredDuringSchedulingIgnoredDuringExecution'].map(item1,
        item1.filter(key, !(key in ['weight', 'preference'])).map(key,
        'spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[].' + key + '\\n').join('') +
        ('preference' in item1 ? item1['preference'].filter(key, !(key in ['matchExpressions', 'matchFields'])).map(key,
        'spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[].preference.' + key +
        '\\n').join('') + ('matchExpressions' in item1['preference'] ?
        item1['preference']['matchExpressions'].map(item2, item2.filter(key, !(key in ['key', 'operator',
        'values'])).map(key,
        'spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[].preference.matchExpressions[].' +
        key + '\\n').join('')).join('') : '') + ('matchFields' in item1['preference'] ?
        item1['preference']['matchFields'].map(item2, item2.filter(key, !(key in ['key', 'operator',
        'values'])).map(key,
        'spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[].preference.matchFields[].' + key +
        '\\n').join('')).join('') : '') : '')).join('') : '') : '') + ('podAffinity' in one.spec['affinity'] ?
        one.spec['affinity']['podAffinity'].filter(key, !(key in ['requiredDuringSchedulingIgnoredDuringExecution',
        'preferredDuringSchedulingIgnoredDuringExecution'])).map(key, 'spec.affinity.podAffinity.' + key +
        '\\n').join('') + ('requiredDuringSchedulingIgnoredDuringExecution' in one.spec['affinity']['podAffinity'] ?
        one.spec['affinity']['podAffinity']['requiredDuringSchedulingIgnoredDuringExecution'].map(item1,
        item1.filter(key, !(key in ['topologyKey', 'labelSelector', 'namespaces', 'namespaceSelector', 'matchLabelKeys',
        'mismatchLabelKeys'])).map(key, 'spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[].' +
        key + '\\n').join('') + ('labelSelector' in item1 ? item1['labelSelector'].filter(key, !(key in ['matchLabels',
        'matchExpressions'])).map(key,
        'spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[].labelSelector.' + key +
        '\\n').join('') + ('matchExpressions' in item1['labelSelector'] ?
        item1['labelSelector']['matchExpressions'].map(item2, item2.filter(key, !(key in ['key', 'operator',
        'values'])).map(key,
        'spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[].labelSelector.matchExpressions[].' +
        key + '\\n').join('')).join('') : '') : '') + ('namespaceSelector' in item1 ?
        item1['namespaceSelector'].filter(key, !(key in ['matchLabels', 'matchExpressions'])).map(key,
        'spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[].namespaceSelector.' + key +
        '\\n').join('') + ('matchExpressions' in item1['namespaceSelector'] ?
        item1['namespaceSelector']['matchExpressions'].map(item2, item2.filter(key, !(key in ['key', 'operator',
        'values'])).map(key,
        'spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[].namespaceSelector.matchExpressions[\
        ].' + key + '\\n').join('')).join('') : '') : '')).join('') : '') +
        ('preferredDuringSchedulingIgnoredDuringExecution' in one.spec['affinity']['podAffinity'] ?
        one.spec['affinity']['podAffinity']['preferredDuringSchedulingIgnoredDuringExecution'].map(item1,
        item1.filter(key, !(key in ['weight', 'podAffinityTerm'])).map(key,
        'spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution[].' + key + '\\n').join('') +
        ('podAffinityTerm' in item1 ? item1['podAffinityTerm'].filter(key, !(key in ['topologyKey', 'labelSelector',
        'namespaces', 'namespaceSelector', 'matchLabelKeys', 'mismatchLabelKeys'])).map(key,
        'spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.' + key +
        '\\n').join('') + ('labelSelector' in item1['podAffinityTerm'] ?
        item1['podAffinityTerm']['labelSelector'].filter(key, !(key in ['matchLabels', 'matchExpressions'])).map(key,
        'spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.labelSelector.' +
        key + '\\n').join('') + ('matchExpressions' in item1['podAffinityTerm']['labelSelector'] ?
        item1['podAffinityTerm']['labelSelector']['matchExpressions'].map(item2, item2.filter(key, !(key in ['key',
        'operator', 'values'])).map(key,
        'spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.labelSelector.matc\
        hExpressions[].' + key + '\\n').join('')).join('') : '') : '') + ('namespaceSelector' in
        item1['podAffinityTerm'] ? item1['podAffinityTerm']['namespaceSelector'].filter(key, !(key in ['matchLabels',
        'matchExpressions'])).map(key,
        'spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.namespaceSelector.'
        + key + '\\n').join('') + ('matchExpressions' in item1['podAffinityTerm']['namespaceSelector'] ?
        item1['podAffinityTerm']['namespaceSelector']['matchExpressions'].map(item2, item2.filter(key, !(key in ['key',
        'operator', 'values'])).map(key,
        'spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.namespaceSelector.\
        matchExpressions[].' + key + '\\n').join('')).join('') : '') : '') : '')).join('') : '') : '') +
        ('podAntiAffinity' in one.spec['affinity'] ? one.spec['affinity']['podAntiAffinity'].filter(key, !(key in
        ['requiredDuringSchedulingIgnoredDuringExecution', 'preferredDuringSchedulingIgnoredDuringExecution'])).map(key,
        'spec.affinity.podAntiAffinity.' + key + '\\n').join('') + ('requiredDuringSchedulingIgnoredDuringExecution' in
        one.spec['affinity']['podAntiAffinity'] ?
        one.spec['affinity']['podAntiAffinity']['requiredDuringSchedulingIgnoredDuringExecution'].map(item1,
        item1.filter(key, !(key in ['topologyKey', 'labelSelector', 'namespaces', 'namespaceSelector', 'matchLabelKeys',
        'mismatchLabelKeys'])).map(key,
        'spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[].' + key + '\\n').join('') +
        ('labelSelector' in item1 ? item1['labelSelector'].filter(key, !(key in ['matchLabels',
        'matchExpressions'])).map(key,
        'spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[].labelSelector.' + key +
        '\\n').join('') + ('matchExpressions' in item1['labelSelector'] ?
        item1['labelSelector']['matchExpressions'].map(item2, item2.filter(key, !(key in ['key', 'operator',
        'values'])).map(key,
        'spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[].labelSelector.matchExpressions[\
        ].' + key + '\\n').join('')).join('') : '') : '') + ('namespaceSelector' in item1 ?
        item1['namespaceSelector'].filter(key, !(key in ['matchLabels', 'matchExpressions'])).map(key,
        'spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[].namespaceSelector.' + key +
        '\\n').join('') + ('matchExpressions' in item1['namespaceSelector'] ?
        item1['namespaceSelector']['matchExpressions'].map(item2, item2.filter(key, !(key in ['key', 'operator',
        'values'])).map(key,
        'spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[].namespaceSelector.matchExpressi\
        ons[].' + key + '\\n').join('')).join('') : '') : '')).join('') : '') +
        ('preferredDuringSchedulingIgnoredDuringExecution' in one.spec['affinity']['podAntiAffinity'] ?
        one.spec['affinity']['podAntiAffinity']['preferredDuringSchedulingIgnoredDuringExecution'].map(item1,
        item1.filter(key, !(key in ['weight', 'podAffinityTerm'])).map(key,
        'spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[].' + key + '\\n').join('') +
        ('podAffinityTerm' in item1 ? item1['podAffinityTerm'].filter(key, !(key in ['topologyKey', 'labelSelector',
        'namespaces', 'namespaceSelector', 'matchLabelKeys', 'mismatchLabelKeys'])).map(key,
        'spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.' + key +
        '\\n').join('') + ('labelSelector' in item1['podAffinityTerm'] ?
        item1['podAffinityTerm']['labelSelector'].filter(key, !(key in ['matchLabels', 'matchExpressions'])).map(key,
        'spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.labelSelector.'
        + key + '\\n').join('') + ('matchExpressions' in item1['podAffinityTerm']['labelSelector'] ?
        item1['podAffinityTerm']['labelSelector']['matchExpressions'].map(item2, item2.filter(key, !(key in ['key',
        'operator', 'values'])).map(key,
        'spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.labelSelector.\
        matchExpressions[].' + key + '\\n').join('')).join('') : '') : '') + ('namespaceSelector' in
        item1['podAffinityTerm'] ? item1['podAffinityTerm']['namespaceSelector'].filter(key, !(key in ['matchLabels',
        'matchExpressions'])).map(key,
        'spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.namespaceSelec\
        tor.' + key + '\\n').join('') + ('matchExpressions' in item1['podAffinityTerm']['namespaceSelector'] ?
        item1['podAffinityTerm']['namespaceSelector']['matchExpressions'].map(item2, item2.filter(key, !(key in ['key',
        'operator', 'values'])).map(key,
        'spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[].podAffinityTerm.namespaceSelec\
        tor.matchExpressions[].' + key + '\\n').join('')).join('') : '') : '') : '')).join('') : '') : '') : '') +
        ('tolerations' in one.spec ? one.spec['tolerations'].map(item1, item1.filter(key, !(key in ['key', 'operator',
        'value', 'effect', 'tolerationSeconds'])).map(key, 'spec.tolerations[].' + key + '\\n').join('')).join('') : '')
        + ('topologySpreadConstraints' in one.spec ? one.spec['topologySpreadConstraints'].map(item1, item1.filter(key,
        !(key in ['maxSkew', 'topologyKey', 'whenUnsatisfiable', 'labelSelector', 'matchLabelKeys', 'minDomains',
        'nodeAffinityPolicy', 'nodeTaintsPolicy'])).map(key, 'spec.topologySpreadConstraints[].' + key + '\\n').join('')
        + ('labelSelector' in item1 ? item1['labelSelector'].filter(key, !(key in ['matchLabels',
        'matchExpressions'])).map(key, 'spec.topologySpreadConstraints[].labelSelector.' + key + '\\n').join('') +
        ('matchExpressions' in item1['labelSelector'] ? item1['labelSelector']['matchExpressions'].map(item2,
        item2.filter(key, !(key in ['key', 'operator', 'values'])).map(key,
        'spec.topologySpreadConstraints[].labelSelector.matchExpressions[].' + key + '\\n').join('')).join('') : '') :
        '')).join('') : '') + ('podSecurityContext' in one.spec ? one.spec['podSecurityContext'].filter(key, !(key in
        ['runAsUser', 'runAsGroup', 'fsGroup', 'supplementalGroups'])).map(key, 'spec.podSecurityContext.' + key +
        '\\n').join('') : '') + ('podDisruptionBudget' in one.spec ? one.spec['podDisruptionBudget'].filter(key, !(key
        in ['enabled'])).map(key, 'spec.podDisruptionBudget.' + key + '\\n').join('') : '') + ('networkPolicy' in
        one.spec ? one.spec['networkPolicy'].filter(key, !(key in ['enabled'])).map(key, 'spec.networkPolicy.' + key +
        '\\n').join('') : '') + ('monitoring' in one.spec ? one.spec['monitoring'].filter(key, !(key in
        ['podMonitor'])).map(key, 'spec.monitoring.' + key + '\\n').join('') + ('podMonitor' in one.spec['monitoring'] ?
        one.spec['monitoring']['podMonitor'].filter(key, !(key in ['enabled', 'labels', 'annotations'])).map(key,
        'spec.monitoring.podMonitor.' + key + '\\n').join('') : '') : '') + ('allowedNamespaces' in one.spec ?
        one.spec['allowedNamespaces'].filter(key, !(key in ['from', 'names', 'access', 'adoption', 'limits'])).map(key,
        'spec.allowedNamespaces.' + key + '\\n').join('') + ('access' in one.spec['allowedNamespaces'] ?
        one.spec['allowedNamespaces']['access'].map(item1, item1.filter(key, !(key in ['namespaces', 'topics', 'groups',
        'transactionalIds', 'allow'])).map(key, 'spec.allowedNamespaces.access[].' + key + '\\n').join('')).join('') :
        '') + ('adoption' in one.spec['allowedNamespaces'] ? one.spec['allowedNamespaces']['adoption'].map(item1,
        item1.filter(key, !(key in ['namespaces', 'topics'])).map(key, 'spec.allowedNamespaces.adoption[].' + key +
        '\\n').join('')).join('') : '') + ('limits' in one.spec['allowedNamespaces'] ?
        one.spec['allowedNamespaces']['limits'].map(item1, item1.filter(key, !(key in ['namespaces', 'topicPrefixes',
        'maxPartitions', 'maxQuotas'])).map(key, 'spec.allowedNamespaces.limits[].' + key + '\\n').join('') +
        ('maxQuotas' in item1 ? item1['maxQuotas'].filter(key, !(key in ['producerByteRate', 'consumerByteRate',
        'requestPercentage', 'controllerMutationRate'])).map(key, 'spec.allowedNamespaces.limits[].maxQuotas.' + key +
        '\\n').join('') : '')).join('') : '') : '') : request.kind.kind == 'Topic' ? one.spec.filter(key, !(key in
        ['clusterRef', 'topicName', 'partitions', 'replicationFactor', 'config', 'unmanagedConfig',
        'deletionPolicy'])).map(key, 'spec.' + key + '\\n').join('') + ('clusterRef' in one.spec ?
        one.spec['clusterRef'].filter(key, !(key in ['name', 'namespace'])).map(key, 'spec.clusterRef.' + key +
        '\\n').join('') : '') : request.kind.kind == 'User' ? one.spec.filter(key, !(key in ['clusterRef', 'username',
        'authentication', 'access', 'acls', 'quotas', 'secretName', 'secretMetadata', 'passwordSecretRef',
        'passwordOverlapSeconds', 'listener', 'deletionPolicy'])).map(key, 'spec.' + key + '\\n').join('') +
        ('clusterRef' in one.spec ? one.spec['clusterRef'].filter(key, !(key in ['name', 'namespace'])).map(key,
        'spec.clusterRef.' + key + '\\n').join('') : '') + ('authentication' in one.spec ?
        one.spec['authentication'].filter(key, !(key in ['type'])).map(key, 'spec.authentication.' + key +
        '\\n').join('') : '') + ('access' in one.spec ? one.spec['access'].map(item1, item1.filter(key, !(key in
        ['topics', 'groups', 'transactionalIds', 'roles', 'allow'])).map(key, 'spec.access[].' + key +
        '\\n').join('')).join('') : '') + ('acls' in one.spec ? one.spec['acls'].map(item1, item1.filter(key, !(key in
        ['type', 'resource', 'operations', 'host'])).map(key, 'spec.acls[].' + key + '\\n').join('') + ('resource' in
        item1 ? item1['resource'].filter(key, !(key in ['type', 'name', 'patternType'])).map(key,
        'spec.acls[].resource.' + key + '\\n').join('') : '')).join('') : '') + ('quotas' in one.spec ?
        one.spec['quotas'].filter(key, !(key in ['producerByteRate', 'consumerByteRate', 'requestPercentage',
        'controllerMutationRate'])).map(key, 'spec.quotas.' + key + '\\n').join('') : '') + ('secretMetadata' in
        one.spec ? one.spec['secretMetadata'].filter(key, !(key in ['labels', 'annotations'])).map(key,
        'spec.secretMetadata.' + key + '\\n').join('') : '') + ('passwordSecretRef' in one.spec ?
        one.spec['passwordSecretRef'].filter(key, !(key in ['name', 'key'])).map(key, 'spec.passwordSecretRef.' + key +
        '\\n').join('') : '') : '').split('\\n'))"
    - name: added
      expression: variables.unknown[0].filter(path, !(path in variables.unknown[1]))
  validations:
    - expression: size(variables.added) == 0
      message: spec has an unknown field
      messageExpression: "'unknown field \"' + variables.added[0] + '\"; kubectl explain lists the known fields'"
---
apiVersion: admissionregistration.k8s.io/v1
metadata:
  name: unknown-fields.tidemark.dev
kind: ValidatingAdmissionPolicyBinding
spec:
  policyName: unknown-fields.tidemark.dev
  validationActions:
    - Deny
