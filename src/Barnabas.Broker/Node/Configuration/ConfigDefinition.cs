using System.ComponentModel;
using System.Globalization;
using Barnabas.Broker.Configuration.Constraints;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Everything that is known about one configuration key. This one declaration drives parsing, DescribeConfigs, dynamic updates and the documentation.
/// Immutable: the methods that set a property return a changed copy.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConfigDefinition(string Name, ConfigType Type, ConfigImportance Importance, ConfigUpdateMode UpdateMode)
{
    /// <summary>The default as Kafka prints it; null if the key has no default, or null is the default.</summary>
    public string? DefaultText { get; private init; }

    /// <summary>The parsed <see cref="DefaultText"/>.</summary>
    public object? DefaultValue { get; private init; }

    public ConfigConstraint? Constraint { get; private init; }
    public ConfigStatus Status { get; private init; } = ConfigStatus.NotActedOn;

    /// <summary>One line that says what the key does.</summary>
    public string Documentation { get; private init; } = "";

    /// <summary>The broker key that provides the value of a topic or group key that is not set itself.</summary>
    public string? BrokerKey { get; private init; }

    /// <summary>Whether Apache Kafka refuses to start without the key. Here, a single node starts without it.</summary>
    public bool IsRequired { get; private init; }

    /// <summary>Whether the key is hidden from descriptions unless it is set, and from Kafka's own documentation.</summary>
    public bool IsInternal { get; private init; }

    /// <inheritdoc cref="WithZooKeeper"/>
    internal bool IsOfZooKeeperMode { get; private init; }

    /// <summary>Why a key is <see cref="ConfigStatus.NotNeeded"/>.</summary>
    internal string? WhyNotNeeded { get; private init; }

    /// <summary>Whether the key's value is never shown.</summary>
    public bool IsSensitive => Type == ConfigType.Password;

    public bool IsDynamic => UpdateMode != ConfigUpdateMode.ReadOnly;

    /// <summary>The allowed values in words; empty if any value of the type is allowed.</summary>
    public string Allowed => Constraint?.Description ?? "";

    internal ConfigDefinition Default(long number) => Default(number.ToString(CultureInfo.InvariantCulture));

    internal ConfigDefinition Default(double number) => Default(ConfigValue.Format(number));

    internal ConfigDefinition Default(bool flag) => Default(flag ? "true" : "false");

    internal ConfigDefinition Default(string text) =>
        ConfigValue.TryParse(this with { Constraint = null }, text, out object? value, out string? error)
            ? this with { DefaultText = text, DefaultValue = value }
            : throw new ArgumentException(error, nameof(text));

    internal ConfigDefinition AtLeast(long minimum) => this with { Constraint = new RangeConstraint(minimum) };

    internal ConfigDefinition Between(decimal minimum, decimal maximum) => this with { Constraint = new RangeConstraint(minimum, maximum) };

    internal ConfigDefinition OneOf(params string[] allowed) => this with { Constraint = new OneOfConstraint(allowed) };

    internal ConfigDefinition OneOfIgnoringCase(params string[] allowed) => this with { Constraint = new OneOfConstraint(allowed, IgnoreCase: true) };

    /// <summary>A list that may be empty. Duplicates are dropped. If allowed words are given, only these are accepted.</summary>
    internal ConfigDefinition Distinct(params string[] allowed) => this with { Constraint = new ListConstraint(allowed, EmptyAllowed: true, NullAllowed: true) };

    /// <summary>A list with at least one element. Duplicates are dropped. If allowed words are given, only these are accepted.</summary>
    internal ConfigDefinition DistinctNonEmpty(params string[] allowed) => this with { Constraint = new ListConstraint(allowed, EmptyAllowed: false, NullAllowed: true) };

    internal ConfigDefinition Must(ConfigConstraint constraint) => this with { Constraint = constraint };

    internal ConfigDefinition From(string brokerKey) => this with { BrokerKey = brokerKey };

    internal ConfigDefinition Required() => this with { IsRequired = true };

    internal ConfigDefinition Internal() => this with { IsInternal = true };

    internal ConfigDefinition ActedOn() => this with { Status = ConfigStatus.ActedOn };

    internal ConfigDefinition NotNeeded(string reason) => this with { Status = ConfigStatus.NotNeeded, WhyNotNeeded = reason };

    /// <summary>A key of ZooKeeper mode: Kafka 4 does not know it, but it takes effect here.</summary>
    internal ConfigDefinition WithZooKeeper() => Only39() with { IsOfZooKeeperMode = true };

    internal ConfigDefinition Only39() => this with { Status = ConfigStatus.Only39 };

    internal ConfigDefinition Doc(string documentation) => this with { Documentation = documentation };
}
