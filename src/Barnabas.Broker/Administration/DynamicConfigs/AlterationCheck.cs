using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>
/// Checks alter requests before they go to the controller: the client's permissions, the request's form, and the values for a broker, which only that broker
/// can check. Thread-safe.
/// </summary>
internal sealed class AlterationCheck(BrokerIdentity identity, Func<MetadataImage> image, Func<BrokerConfiguration> configuration, LoggerConfigs loggers)
{
    /// <summary>Whether this is the controller's check, which leaves the validation of broker values to each broker.</summary>
    public bool IsOfController { get; init; }

    /// <inheritdoc cref="CurrentConfiguration.ErrorOf"/>
    public required Func<BrokerConfiguration, string?> ErrorOf { get; init; }

    public Func<IEnumerable<int>> Voters { get; init; } = static () => [];

    /// <summary>Returns an error for each alteration, or <see cref="ApiError.None"/> if the controller should get it.</summary>
    public ApiError[] Check(RequestContext context, IReadOnlyList<ConfigAlteration> alterations)
    {
        var times = alterations.CountBy(static alteration => alteration.Resource).ToDictionary();
        return [.. alterations.Select(alteration => times[alteration.Resource] > 1
            ? new(ErrorCode.InvalidRequest, "Each resource must appear at most once.")
            : Check(context, alteration))];
    }

    /// <summary>
    /// Judges a change of a protected topic by this broker's defaults, which a dedicated controller may not share. The controller
    /// judges the settings that the topic has both before and afterwards.
    /// </summary>
    public static ApiError CheckProtection(MetadataImage image, BrokerConfiguration broker, ConfigAlteration alteration)
    {
        TopicRules rules = TopicRules.Of(image);
        if (rules.ProtectorOf(alteration.Resource.Name) is null || image.Topics.Find(alteration.Resource.Name) is not { } topic)
        {
            return ApiError.None;
        }

        var own = image.Configurations.Of(alteration.Resource);
        var changed = (alteration.Replaces ? own.Clear() : own)
            .RemoveRange(alteration.Changes.Where(static change => change.Operation == ConfigOperation.Delete).Select(static change => change.Name))
            .SetItems(alteration.Changes.Where(static change => change.Operation == ConfigOperation.Set)
                .Select(static change => KeyValuePair.Create(change.Name, change.Value!)));
        var defaults = broker.TopicDefaults.Describe(defaultMinInSync: null).ToDictionary(static entry => entry.Name, static entry => entry.Value);
        TopicShape before = TopicShape.Of(image, topic) with { Defaults = defaults.GetValueOrDefault };
        TopicShape after = before with { Settings = changed };

        // The whole check names a broken bound first, as the controller would.
        return Retention.LossOf(before, after) is { } key && own.ContainsKey(key) != changed.ContainsKey(key) && rules.CheckKeeping(before, after).IsFailure
            ? rules.CheckChange(before, after)
            : ApiError.None;
    }

    private static ApiError CheckForm(ConfigAlteration alteration)
    {
        if (alteration.Changes.DistinctBy(static change => change.Name, StringComparer.Ordinal).Count() < alteration.Changes.Count)
        {
            return new(ErrorCode.InvalidRequest, "Error due to duplicate config keys");
        }

        string[] nulls = [.. alteration.Changes.Where(static change => change.Value is null && change.Operation != ConfigOperation.Delete).Select(static change => change.Name)];
        return nulls.Length > 0 ? new(ErrorCode.InvalidRequest, $"Null value not supported for : {string.Join(", ", nulls)}") : ApiError.None;
    }

    private static ApiError CheckPlugins(ConfigAlteration alteration) => alteration.Changes
        .Where(static change => change.Operation == ConfigOperation.Set)
        .Select(static change => ProtectiveSettings.ErrorOf(change.Name, change.Value!))
        .FirstOrDefault(static reason => reason is not null) is { } refusal ? new(ErrorCode.InvalidRequest, refusal) : ApiError.None;

    private ApiError Check(RequestContext context, ConfigAlteration alteration)
    {
        var operation = IsOfController && alteration.Resource.Type == ConfigResourceType.BrokerLogger ? AclOperation.ClusterAction : AclOperation.AlterConfigs;
        var error = ConfigRights.Check(context, operation, alteration.Resource) is { IsFailure: true } refusal ? refusal : CheckForm(alteration);
        return error.IsFailure ? error : alteration.Resource.Type switch
        {
            ConfigResourceType.Topic when !IsOfController => CheckProtection(image(), configuration(), alteration),
            ConfigResourceType.Topic or ConfigResourceType.ClientMetrics or ConfigResourceType.Group => ApiError.None,
            ConfigResourceType.Broker when ErrorOfRules(alteration) is { } reason => new(ErrorCode.InvalidRequest, reason),
            ConfigResourceType.Broker when ErrorOfSpelling(alteration) is { } reason => new(ErrorCode.InvalidRequest, reason),
            ConfigResourceType.Broker when IsOfController => CheckPlugins(alteration),
            ConfigResourceType.Broker => CheckBroker(alteration),
            ConfigResourceType.BrokerLogger when !alteration.Replaces => CheckBrokerLogger(alteration),
            _ => new(ErrorCode.InvalidRequest, $"Unknown resource type {(sbyte)alteration.Resource.Type}"),
        };
    }

    /// <summary>The broker checks too, because a controller of Apache Kafka would store a rule and ignore it.</summary>
    private string? ErrorOfRules(ConfigAlteration alteration)
    {
        MetadataImage current = image();
        var values = current.Configurations.Of(alteration.Resource);
        foreach (var change in alteration.Changes.Where(static change => TopicRuleSettings.IsOfFamily(change.Name)))
        {
            values = change.Operation == ConfigOperation.Delete ? values.Remove(change.Name) : values.SetItem(change.Name, change.Value!);
        }

        return TopicRuleSettings.ErrorOf(current, Voters(), alteration.Resource, values);
    }

    /// <summary>Judges only new values, so that a misspelt key that is already stored blocks no other change.</summary>
    private string? ErrorOfSpelling(ConfigAlteration alteration)
    {
        var stored = image().Configurations.Of(alteration.Resource);
        var set = alteration.Changes.Where(static change => change.Operation == ConfigOperation.Set)
            .ToDictionary(static change => change.Name, static change => change.Value!);
        var values = (alteration.Replaces ? stored.Clear() : stored).SetItems(set);
        return set.Except(stored)
            .Select(pair => MisspeltKeys.ErrorOf(pair.Key, pair.Value, values, configuration()))
            .FirstOrDefault(static error => error is not null);
    }

    private ApiError CheckBroker(ConfigAlteration alteration)
    {
        string name = alteration.Resource.Name;
        bool isPerBroker = name.Length > 0;
        if (isPerBroker)
        {
            if (!int.TryParse(name, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int id))
            {
                return new(ErrorCode.InvalidRequest, $"Node id must be an integer, but it is: {name}");
            }

            if (id != identity.NodeId)
            {
                return new(ErrorCode.InvalidRequest, $"Unexpected broker id, expected {identity.NodeId}, but received {name}");
            }
        }

        var dynamic = image().Configurations;
        var values = alteration.Replaces ? ConfigurationsImage.NoValues : dynamic.Of(alteration.Resource);
        foreach (var change in alteration.Changes)
        {
            var error = Apply(change with { Name = StringLimit.Resolve(change.Name, values.Keys) }, ref values);
            if (error.IsFailure)
            {
                return error;
            }
        }

        string? reason = DynamicBrokerRules.Validate(values, isPerBroker) ?? ErrorOfWhole(dynamic, values, isPerBroker);
        return reason is null ? ApiError.None : new(ErrorCode.InvalidRequest, reason);
    }

    private static ApiError Apply(ConfigChange change, ref ImmutableSortedDictionary<string, string> values)
    {
        switch (change.Operation)
        {
            case ConfigOperation.Set:
                values = values.SetItem(change.Name, change.Value!);
                return ApiError.None;
            case ConfigOperation.Delete:
                values = values.Remove(change.Name);
                return ApiError.None;
            case ConfigOperation.Append or ConfigOperation.Subtract:
                if (!ConfigTable.Broker.TryFindWithListenerPrefix(change.Name, out var definition))
                {
                    return new(ErrorCode.InvalidConfig, $"Unknown config name: {change.Name}");
                }

                bool isAppend = change.Operation == ConfigOperation.Append;
                if (definition.Type != ConfigType.List)
                {
                    return new(ErrorCode.InvalidConfig, $"Config value {(isAppend ? "append" : "subtract")} is not allowed for config key: {change.Name}");
                }

                string? before = values.GetValueOrDefault(change.Name);
                values = values.SetItem(change.Name, isAppend
                    ? ConfigListEdit.Append(definition, before, change.Value!)
                    : ConfigListEdit.Subtract(definition, before, change.Value!));
                return ApiError.None;
            default:
                return new(ErrorCode.InvalidRequest, $"Unknown operations type {(sbyte)change.Operation}");
        }
    }

    /// <summary>Finds conflicts between keys.</summary>
    private string? ErrorOfWhole(ConfigurationsImage dynamic, IReadOnlyDictionary<string, string> values, bool isPerBroker)
    {
        var current = configuration();
        var changed = isPerBroker
            ? current.WithDynamic(dynamic.Of(ConfigResource.ClusterDefault), values)
            : current.WithDynamic(values, dynamic.Of(ConfigResource.Broker(identity.NodeId)));
        return changed.Objections.Except(current.Objections).FirstOrDefault()
            ?? DynamicBrokerRules.FaultOfThreads(current, changed)
            ?? ProtectiveSettings.ErrorOfListeners(current, changed)
            ?? (isPerBroker ? ErrorOf(changed) : null);
    }

    private ApiError CheckBrokerLogger(ConfigAlteration alteration)
    {
        string name = alteration.Resource.Name;
        return name != identity.NodeId.ToString(CultureInfo.InvariantCulture)
            ? new(ErrorCode.InvalidRequest, $"Unexpected node id. Expected {identity.NodeId}, but received {name}")
            : loggers.Check(alteration.Changes);
    }
}
