# Argo CD health checks for Clusters, Topics and Users, based on the Reconciled condition and its message.
#   kubectl patch configmap argocd-cm -n argocd --patch-file examples/argocd/health.yaml
# If you install Argo CD with its Helm chart, put these keys under configs.cm in the chart's values.
data:
  resource.customizations.health.tidemark.dev_Cluster: &health |
    local health = { status = "Progressing", message = "Waiting for the operator" }
    local status = obj.status
    if status == nil or status.conditions == nil or status.observedGeneration ~= obj.metadata.generation then
      return health
    end
    local by = {}
    for _, condition in ipairs(status.conditions) do by[condition.type] = condition end
    if by.Reconciled == nil then return health end
    health.message = by.Reconciled.message
    if by.Reconciled.status == "True" then
      health.status = "Healthy"
    elseif status.takesOverFrom ~= nil then
      -- A renamed Topic or User waits for the prune, and with PruneLast=true the prune waits until it is healthy.
      health.status = "Healthy"
    elseif by.ReconciliationPaused ~= nil and by.ReconciliationPaused.status == "True" then
      health.status = "Suspended"
    elseif by.Stalled ~= nil and by.Stalled.status == "True" then
      health.status = "Degraded"
    elseif by.Reconciled.reason == "PartitionsOffline" or by.Reconciled.reason == "BrokerUnreachable" then
      health.status = "Degraded"
    elseif by.Reconciled.reason == "BrokerDemoted" then
      health.status = "Degraded"
    end
    return health
  resource.customizations.health.tidemark.dev_Topic: *health
  resource.customizations.health.tidemark.dev_User: *health
  resource.customizations.health.tidemark.dev_Schema: *health
