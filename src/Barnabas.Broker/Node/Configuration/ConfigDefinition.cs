using Barnabas.Broker.Configuration.Constraints;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Everything that is known about one configuration key. This one declaration drives parsing, DescribeConfigs, dynamic updates and the documentation.
/// Immutable.
/// </summary>
internal sealed record ConfigDefinition(string Name, ConfigType Type, ConfigImportance Importance, ConfigUpdateMode UpdateMode)
{
    /// <summary>The default as Kafka prints it; null if the key has no default, or null is the default.</summary>
    public string? DefaultText { get; internal init; }

    /// <summary>The parsed <see cref="DefaultText"/>.</summary>
    public object? DefaultValue { get; internal init; }

    public ConfigConstraint? Constraint { get; internal init; }
    public ConfigStatus Status { get; internal init; } = ConfigStatus.NotActedOn;

    /// <summary>One line that says what the key does.</summary>
    public string Documentation { get; internal init; } = "";

    /// <summary>The broker key that provides the value of a topic or group key that is not set itself.</summary>
    public string? BrokerKey { get; internal init; }

    /// <summary>The broker key that holds the lowest value of a group key.</summary>
    internal ConfigKey<int>? MinKey { get; init; }

    /// <summary>The broker key that holds the highest value of a group key.</summary>
    internal ConfigKey<int>? MaxKey { get; init; }

    /// <summary>Whether Apache Kafka refuses to start without the key. Here, a single node starts without it.</summary>
    public bool IsRequired { get; internal init; }

    /// <summary>Whether the key is hidden from descriptions unless it is set, and from Kafka's own documentation.</summary>
    public bool IsInternal { get; internal init; }

    /// <summary>A key of ZooKeeper mode: Kafka 4 does not know it, but it takes effect here.</summary>
    internal bool IsOfZooKeeperMode { get; init; }

    /// <summary>Why a key is <see cref="ConfigStatus.NotNeeded"/>.</summary>
    internal string? WhyNotNeeded { get; init; }

    /// <summary>Whether the key's value is never shown.</summary>
    public bool IsSensitive => Type == ConfigType.Password;

    public bool IsDynamic => UpdateMode != ConfigUpdateMode.ReadOnly;

    /// <summary>The allowed values in words; empty if any value of the type is allowed.</summary>
    public string Allowed => Constraint?.Description ?? "";
}
