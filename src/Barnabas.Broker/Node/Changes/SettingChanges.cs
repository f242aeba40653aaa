using Barnabas.Broker.Configuration;
using Barnabas.Broker.History;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Network.Security;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using static Barnabas.Broker.Changes.Change;

namespace Barnabas.Broker.Changes;

/// <summary>Describes changes of settings and quotas, without secrets. Stateless.</summary>
internal static class SettingChanges
{
    private const string NotSet = "not set";

    public static IEnumerable<Change> Of(AlterConfigsRequest request, AlterConfigsResponse response, MetadataImage before)
    {
        foreach (var (resource, result) in request.Resources.Zip(response.Responses))
        {
            if (request.ValidateOnly || IsRefusal(result.ErrorCode))
            {
                continue;
            }

            var type = (ConfigResourceType)resource.ResourceType;
            var owner = new ConfigResource(type, resource.ResourceName);
            yield return Of(owner, result.ErrorCode, $"replaced all settings of {Owner(type, owner.Name)}");
            var omitted = before.Configurations.Of(owner).Keys.Except(resource.Configs.Select(static config => config.Name));
            foreach (string key in omitted.Where(key => !OwnKey.Survives(type, key)))
            {
                yield return OfKey(owner, result.ErrorCode, $"removed {Key(type, key, SecretText.Hidden)}", key, before);
            }

            foreach (var config in resource.Configs)
            {
                yield return OfKey(owner, result.ErrorCode, $"set {Pair(type, config.Name, config.Value)}", config.Name, before);
            }
        }
    }

    public static IEnumerable<Change> Of(
        IncrementalAlterConfigsRequest request, IncrementalAlterConfigsResponse response, MetadataImage before)
    {
        foreach (var (resource, result) in request.Resources.Zip(response.Responses))
        {
            var type = (ConfigResourceType)resource.ResourceType;
            foreach (var config in request.ValidateOnly || IsRefusal(result.ErrorCode) ? [] : resource.Configs)
            {
                string action = (ConfigOperation)config.ConfigOperation switch
                {
                    ConfigOperation.Delete => $"removed {Key(type, config.Name, SecretText.Hidden)}",
                    ConfigOperation.Append => $"appended {Pair(type, config.Name, config.Value)}",
                    ConfigOperation.Subtract => $"subtracted {Pair(type, config.Name, config.Value)}",
                    _ => $"set {Pair(type, config.Name, config.Value)}",
                };
                var owner = new ConfigResource(type, resource.ResourceName);
                yield return RestoreStep(owner, config.Name, (ConfigOperation)config.ConfigOperation, config.Value, before) is { } step
                    ? Of(owner, result.ErrorCode, $"{step} of {Owner(type, owner.Name)}")
                    : OfKey(owner, result.ErrorCode, action, config.Name, before);
            }
        }
    }

    public static IEnumerable<Change> Of(
        AlterClientQuotasRequest request, AlterClientQuotasResponse response, MetadataImage before)
    {
        var outcomes = new Outcomes<string>(response.Entries.Select(static entry =>
            (Entity(entry.Entity.Select(static part => (part.EntityType, part.EntityName))), entry.ErrorCode)));
        foreach (var entry in request.ValidateOnly ? [] : request.Entries)
        {
            string entity = Entity(entry.Entity.Select(static part => (part.EntityType, part.EntityName)));
            ErrorCode outcome = outcomes[entity];
            var parts = entry.Entity.Select(static part => KeyValuePair.Create(part.EntityType, part.EntityName));
            before.ClientQuotas.Entities.TryGetValue(new ClientQuotaEntity(parts), out var quotas);
            foreach (var quota in IsRefusal(outcome) ? [] : entry.Ops)
            {
                string action = quota.Remove
                    ? $"removed the quota {Quote(quota.Key)}"
                    : FormattableString.Invariant($"set the quota {Quote(quota.Key)}={quota.Value}");
                string old = quotas is not null && quotas.TryGetValue(quota.Key, out double value) ? Was(value) : Was(NotSet);
                yield return new Change(outcome, $"{action} for {entity}{old}").Needs(Right.DescribeClusterConfigs, Acl.ClusterName);
            }
        }
    }

    public static string Pair(ConfigResourceType type, string key, string? value) => $"{Key(type, key, value)}={Value(type, key, value)}";

    private static Change Of(ConfigResource owner, ErrorCode outcome, string text) => owner.Type switch
    {
        ConfigResourceType.Topic => new Change(outcome, text).Needs(Right.DescribeTopicConfigs, owner.Name),
        ConfigResourceType.Group => new Change(outcome, text).Needs(Right.DescribeGroupConfigs, owner.Name),
        _ => new Change(outcome, text).Needs(Right.DescribeClusterConfigs, Acl.ClusterName),
    };

    /// <summary>Null unless the change is that of the setting with which a restore holds a topic.</summary>
    private static string? RestoreStep(ConfigResource owner, string key, ConfigOperation operation, string? value, MetadataImage before) =>
        operation switch
        {
            _ when owner.Type != ConfigResourceType.Topic || key != MirrorSetting.Key => null,
            ConfigOperation.Set when TopicEvents.RestoreOf(value) is not null => "started a restore",
            ConfigOperation.Delete when TopicEvents.RestoreOf(before, owner.Name) is not null => "ended the restore",
            _ => null,
        };

    /// <summary>The metadata has no log levels, so their old values are unknown.</summary>
    private static Change OfKey(ConfigResource owner, ErrorCode outcome, string action, string key, MetadataImage before)
    {
        string old = before.Configurations.Of(owner).GetValueOrDefault(key) is { } value ? Value(owner.Type, key, value) : NotSet;
        string text = $"{action} for {Owner(owner.Type, owner.Name)}";
        return Of(owner, outcome, owner.Type == ConfigResourceType.BrokerLogger ? text : text + Was(old));
    }

    /// <summary>As in DescribeConfigs, the value of an unknown key counts as a secret.</summary>
    private static string Value(ConfigResourceType type, string key, string? value)
    {
        bool isPublic = type switch
        {
            ConfigResourceType.Broker => ConfigTable.Broker.TryFindWithListenerPrefix(key, out var known) && !known.IsSensitive,
            ConfigResourceType.Topic => ConfigTable.Topic.TryFind(key, out _),
            ConfigResourceType.Group => ConfigTable.Group.TryFind(key, out _),
            _ => true,
        };
        return isPublic ? Quote(SecretText.Redact(value ?? "")) : SecretText.Hidden;
    }

    /// <summary>Only brokers accept unknown keys, which may be the lines of a secret that lacks its backslashes.</summary>
    private static string Key(ConfigResourceType type, string key, string? value) =>
        type != ConfigResourceType.Broker
        || ConfigTable.Broker.TryFindWithListenerPrefix(key, out _)
        || UnknownKeys.MayShow(key, value ?? "", [])
            ? Quote(key)
            : SecretText.Hidden;

    private static string Owner(ConfigResourceType type, string name) => type switch
    {
        ConfigResourceType.Topic => $"topic {Quote(name)}",
        ConfigResourceType.Group => $"group {Quote(name)}",
        ConfigResourceType.ClientMetrics => $"the metrics subscription {Quote(name)}",
        ConfigResourceType.BrokerLogger => $"the loggers of broker {Quote(name)}",
        _ => name.Length == 0 ? "all brokers" : $"broker {Quote(name)}",
    };

    private static string Entity(IEnumerable<(string Type, string? Name)> parts) => string.Join(", ", parts
        .Select(static part => $"{Quote(part.Type)}={(part.Name is null ? "default" : Quote(part.Name))}")
        .Order(StringComparer.Ordinal));
}
