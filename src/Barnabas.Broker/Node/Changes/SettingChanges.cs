using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Network.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using static Barnabas.Broker.Changes.Change;

namespace Barnabas.Broker.Changes;

/// <summary>Describes changes of settings and quotas, without secrets. Stateless.</summary>
internal static class SettingChanges
{
    public static IEnumerable<Change> Of(AlterConfigsRequest request, AlterConfigsResponse response)
    {
        foreach (var (resource, result) in request.Resources.Zip(response.Responses))
        {
            if (request.ValidateOnly || IsRefusal(result.ErrorCode))
            {
                continue;
            }

            var type = (ConfigResourceType)resource.ResourceType;
            string owner = Owner(type, resource.ResourceName);
            yield return new(result.ErrorCode, $"replaced all settings of {owner}");
            foreach (var config in resource.Configs)
            {
                yield return new(result.ErrorCode, $"set {Pair(type, config.Name, config.Value)} for {owner}");
            }
        }
    }

    public static IEnumerable<Change> Of(IncrementalAlterConfigsRequest request, IncrementalAlterConfigsResponse response)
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
                yield return new(result.ErrorCode, $"{action} for {Owner(type, resource.ResourceName)}");
            }
        }
    }

    public static IEnumerable<Change> Of(AlterClientQuotasRequest request, AlterClientQuotasResponse response)
    {
        var outcomes = new Outcomes<string>(response.Entries.Select(static entry =>
            (Entity(entry.Entity.Select(static part => (part.EntityType, part.EntityName))), entry.ErrorCode)));
        foreach (var entry in request.ValidateOnly ? [] : request.Entries)
        {
            string entity = Entity(entry.Entity.Select(static part => (part.EntityType, part.EntityName)));
            ErrorCode outcome = outcomes[entity];
            foreach (var quota in IsRefusal(outcome) ? [] : entry.Ops)
            {
                string action = quota.Remove
                    ? $"removed the quota {Quote(quota.Key)}"
                    : FormattableString.Invariant($"set the quota {Quote(quota.Key)}={quota.Value}");
                yield return new(outcome, $"{action} for {entity}");
            }
        }
    }

    /// <summary>As in DescribeConfigs, the value of an unknown key counts as a secret.</summary>
    public static string Pair(ConfigResourceType type, string key, string? value)
    {
        bool isPublic = type switch
        {
            ConfigResourceType.Broker => ConfigTable.Broker.TryFindWithListenerPrefix(key, out var known) && !known.IsSensitive,
            ConfigResourceType.Topic => ConfigTable.Topic.TryFind(key, out _),
            ConfigResourceType.Group => ConfigTable.Group.TryFind(key, out _),
            _ => true,
        };
        return $"{Key(type, key, value)}={(isPublic ? Quote(SecretText.Redact(value ?? "")) : SecretText.Hidden)}";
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
