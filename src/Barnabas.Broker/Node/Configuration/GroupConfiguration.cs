using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Configuration;

/// <summary>The configuration of a group: its own values, then the broker's (<see cref="ConfigDefinition.BrokerKey"/>), then the defaults. Stateless.</summary>
internal static class GroupConfiguration
{
    /// <summary>
    /// Checks the values of a group. The broker's configuration limits many of them, for example <c>consumer.session.timeout.ms</c> by
    /// <c>group.consumer.min.session.timeout.ms</c> and <c>group.consumer.max.session.timeout.ms</c>.
    /// </summary>
    public static ApiError Validate(IReadOnlyDictionary<string, string> values, BrokerConfiguration broker)
    {
        foreach (string name in values.Keys)
        {
            if (!ConfigTable.Group.TryFind(name, out _))
            {
                return new(ErrorCode.InvalidConfig, $"Unknown group config name: {name}");
            }
        }

        foreach (var definition in ConfigTable.Group.Definitions)
        {
            if (values.TryGetValue(definition.Name, out string? text))
            {
                if (!ConfigValue.TryParse(definition, text, out object? value, out string? error))
                {
                    return new(ErrorCode.InvalidConfig, error);
                }

                if (value is int number && OutOfBounds(definition, number, broker) is { } reason)
                {
                    return new(ErrorCode.InvalidConfig, reason);
                }
            }
        }

        return values.GetValueOrDefault(GroupConfigs.ErrorsDeadLetterQueueTopicName.Name)?.Trim().StartsWith("__", StringComparison.Ordinal) == true
            ? new(
                ErrorCode.InvalidConfig,
                $"{GroupConfigs.ErrorsDeadLetterQueueTopicName}: DLQ topic name must not start with '__'")
            : ApiError.None;
    }

    public static IEnumerable<ConfigEntry> Describe(IReadOnlyDictionary<string, string> values, BrokerConfiguration broker)
    {
        foreach (var definition in ConfigTable.Group.Definitions.Where(key => IsListed(key, values, broker)))
        {
            bool isSet = values.TryGetValue(definition.Name, out string? text);
            List<ConfigSynonym> synonyms = [];
            if (isSet)
            {
                synonyms.Add(new(definition.Name, text, ConfigSource.Group));
            }

            // A group that chooses no assignor inherits the first one in the broker's list.
            bool isAssignor = definition.Name == GroupConfigs.StreamsAssignorName.Name;
            string? key = isAssignor ? StreamsConfigs.GroupStreamsAssignors.Name : definition.BrokerKey;
            synonyms.AddRange(key is not null ? broker.Synonyms(key) : [new(definition.Name, definition.DefaultText, ConfigSource.Default)]);
            object? inherited = key is null ? definition.DefaultValue : isAssignor ? ConfigValue.Format(broker.Value(key)!).Split(',')[0] : broker.Value(key);
            yield return new(
                definition.Name,
                isSet ? text : inherited is null ? null : ConfigValue.Format(inherited),
                synonyms[0].Source,
                definition.IsSensitive,
                IsReadOnly: false,
                definition.Type,
                definition.Documentation,
                synonyms);
        }
    }

    /// <summary>Values are checked before they enter the metadata, so one that does not parse counts as not set.</summary>
    public static T Get<T>(ConfigKey<T> key, IReadOnlyDictionary<string, string>? values, BrokerConfiguration broker)
    {
        if (values?.GetValueOrDefault(key.Name) is { } text
            && ConfigValue.TryParse(key.Definition, text, out object? value, out _))
        {
            return (T)value!;
        }

        return key.Definition.BrokerKey is { } inherited ? (T)broker.Value(inherited)! : key.Default;
    }

    /// <summary>An internal key is listed only where it is set. Queue services also need a back-off that the broker has set.</summary>
    private static bool IsListed(ConfigDefinition key, IReadOnlyDictionary<string, string> values, BrokerConfiguration broker) =>
        !key.IsInternal
        || values.ContainsKey(key.Name)
        || (key.Name == GroupConfigs.ShareReleaseBackoffMs.Name && broker.IsSet(SharingConfigs.ShareReleaseBackoffMs));

    private static string? OutOfBounds(ConfigDefinition definition, int value, BrokerConfiguration broker)
    {
        if (definition.MinKey is { } min && value < broker.Get(min))
        {
            return $"{definition.Name} must be greater than or equal to {min}";
        }

        return definition.MaxKey is { } max && value > broker.Get(max)
            ? $"{definition.Name} must be less than or equal to {max}"
            : null;
    }
}
