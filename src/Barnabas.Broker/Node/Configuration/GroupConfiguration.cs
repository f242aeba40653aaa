using Barnabas.Metadata.Control;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Configuration;

/// <summary>The configuration of a group: its own values, then the broker's (<see cref="ConfigDefinition.BrokerKey"/>), then the defaults. Stateless.</summary>
internal static class GroupConfiguration
{
    private const string DeadLetterTopic = "errors.deadletterqueue.topic.name";

    /// <summary>A group that chooses no assignor inherits the first one in the broker's list.</summary>
    private const string StreamsAssignor = "streams.assignor.name", StreamsAssignors = "group.streams.assignors";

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

                if (value is int number && OutOfBounds(definition, number, broker) is { } fault)
                {
                    return new(ErrorCode.InvalidConfig, fault);
                }
            }
        }

        return values.GetValueOrDefault(DeadLetterTopic)?.Trim().StartsWith("__", StringComparison.Ordinal) == true
            ? new(ErrorCode.InvalidConfig, $"{DeadLetterTopic}: DLQ topic name must not start with '__'")
            : ApiError.None;
    }

    public static IEnumerable<ConfigEntry> Describe(IReadOnlyDictionary<string, string> values, BrokerConfiguration broker)
    {
        foreach (var definition in ConfigTable.Group.Definitions.Where(key => !key.IsInternal || values.ContainsKey(key.Name)))
        {
            bool isSet = values.TryGetValue(definition.Name, out string? text);
            List<ConfigSynonym> synonyms = [];
            if (isSet)
            {
                synonyms.Add(new(definition.Name, text, ConfigSource.Group));
            }

            bool isAssignor = definition.Name == StreamsAssignor;
            string? key = isAssignor ? StreamsAssignors : definition.BrokerKey;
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

    private static string? OutOfBounds(ConfigDefinition definition, int value, BrokerConfiguration broker)
    {
        int dot = definition.Name.IndexOf('.');
        string kind = definition.Name[..dot];
        string rest = definition.Name[(dot + 1)..];
        if (rest.StartsWith("num.", StringComparison.Ordinal))
        {
            rest = rest["num.".Length..];
        }

        string lowest = $"group.{kind}.min.{rest}";
        string highest = $"group.{kind}.max.{rest}";
        if (Bound(lowest) is { } least && value < least)
        {
            return $"{definition.Name} must be greater than or equal to {lowest}";
        }

        return Bound(highest) is { } most && value > most ? $"{definition.Name} must be less than or equal to {highest}" : null;

        int? Bound(string name) => ConfigTable.Broker.TryFind(name, out _) ? (int?)broker.Value(name) : null;
    }
}
