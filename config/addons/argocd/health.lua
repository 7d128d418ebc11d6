-- The Argo CD health check. It agrees with kstatus and adds the state Suspended. A backlog or an outage appears
-- in the message but does not change the health.

-- Conditions that are not listed here are healthy when True.
local badWhenTrue = { BacklogOverLimit = true, FailedEvents = true }
-- These reasons are a warning although their condition is True.
local warnings = {
  RivalWaiting = true, DestinationUnprotected = true, TopicUnavailable = true, VersionNotPinned = true, NewConnectionsFail = true,
  RelaysMissing = true, IndexesMissing = true, MarkUnconfirmed = true, RowsUnclaimable = true,
  DatabaseCredentialsRefused = true, BrokerCredentialsRefused = true, RegistryCredentialsRefused = true, CollectorCredentialsRefused = true,
}
local ignored = { Ready = true, Reconciling = true, Stalled = true, ScalingLimited = true }

local function health(status, message)
  return { status = status, message = message }
end

local function isBad(condition)
  if ignored[condition.type] then
    return false
  end
  if badWhenTrue[condition.type] then
    return condition.status == "True"
  end
  return condition.status == "False" or warnings[condition.reason] == true
end

local function problems(conditions, mainMessage)
  local list = {}
  for _, condition in ipairs(conditions) do
    if isBad(condition) and condition.message ~= mainMessage then
      list[#list + 1] = condition.type .. "=" .. condition.status .. ": " .. (condition.message or "")
    end
  end
  return list
end

if obj.metadata.deletionTimestamp ~= nil then
  return health("Progressing", "it is being deleted")
end

local status = obj.status or {}
local conditions = status.conditions or {}
if status.observedGeneration ~= obj.metadata.generation then
  return health("Progressing", "the operator has not seen the newest spec yet")
end

local found = {}
for _, condition in ipairs(conditions) do
  found[condition.type] = condition
end

local function healthFrom(state, condition)
  local sentences = problems(conditions, condition.message)
  if condition.message ~= nil then
    table.insert(sentences, 1, condition.message)
  end
  return health(state, table.concat(sentences, "; "))
end

local function isTrue(condition)
  return condition ~= nil and condition.status == "True"
end

if isTrue(found.Stalled) then
  return health("Degraded", found.Stalled.message) -- The other conditions only show its effects.
end
if isTrue(found.Reconciling) then
  return healthFrom("Progressing", found.Reconciling)
end
if not isTrue(found.Ready) then
  return healthFrom("Progressing", found.Ready or { message = "the operator has not reported readiness yet" })
end
if obj.spec ~= nil and obj.spec.suspend then
  return healthFrom("Suspended", found.Ready)
end
return healthFrom("Healthy", found.Ready)
