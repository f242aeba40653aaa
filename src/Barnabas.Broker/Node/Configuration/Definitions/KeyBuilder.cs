using System.Globalization;
using Barnabas.Broker.Configuration.Constraints;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>The declaration of one key, which <see cref="Doc"/> completes. Each method returns a changed copy.</summary>
internal readonly struct KeyBuilder(ConfigDefinition definition, List<ConfigDefinition> theme)
{
    public KeyBuilder Default(long number) => Default(number.ToString(CultureInfo.InvariantCulture));

    public KeyBuilder Default(double number) => Default(ConfigValue.Format(number));

    public KeyBuilder Default(bool flag) => Default(flag ? "true" : "false");

    public KeyBuilder Default(string text) =>
        ConfigValue.TryParse(definition with { Constraint = null }, text, out object? value, out string? error)
            ? With(definition with { DefaultText = text, DefaultValue = value })
            : throw new ArgumentException(error, nameof(text));

    public KeyBuilder AtLeast(long minimum) => Must(new RangeConstraint(minimum));

    public KeyBuilder Between(decimal minimum, decimal maximum) => Must(new RangeConstraint(minimum, maximum));

    public KeyBuilder OneOf(params string[] allowed) => Must(new OneOfConstraint(allowed));

    public KeyBuilder OneOfIgnoringCase(params string[] allowed) => Must(new OneOfConstraint(allowed, IgnoreCase: true));

    /// <summary>A list that may be empty. Duplicates are dropped. If allowed words are given, only these are accepted.</summary>
    public KeyBuilder Distinct(params string[] allowed) =>
        Must(new ListConstraint(allowed, EmptyAllowed: true, NullAllowed: true));

    /// <summary>Like <see cref="Distinct"/>, with at least one element.</summary>
    public KeyBuilder DistinctNonEmpty(params string[] allowed) =>
        Must(new ListConstraint(allowed, EmptyAllowed: false, NullAllowed: true));

    public KeyBuilder Must(ConfigConstraint constraint) => With(definition with { Constraint = constraint });

    /// <inheritdoc cref="ConfigDefinition.BrokerKey"/>
    public KeyBuilder From(ConfigKey brokerKey) => With(definition with { BrokerKey = brokerKey.Name });

    /// <inheritdoc cref="ConfigDefinition.MinKey"/>
    public KeyBuilder NotBelow(ConfigKey<int> brokerKey) => With(definition with { MinKey = brokerKey });

    /// <inheritdoc cref="ConfigDefinition.MaxKey"/>
    public KeyBuilder NotAbove(ConfigKey<int> brokerKey) => With(definition with { MaxKey = brokerKey });

    public KeyBuilder Required() => With(definition with { IsRequired = true });

    /// <summary>DescribeConfigs lists the key only where it is set. Every key of our own needs this.</summary>
    public KeyBuilder Internal() => With(definition with { IsInternal = true });

    public KeyBuilder ActedOn() => With(definition with { Status = ConfigStatus.ActedOn });

    public KeyBuilder NotNeeded(string reason) =>
        With(definition with { Status = ConfigStatus.NotNeeded, WhyNotNeeded = reason });

    /// <inheritdoc cref="ConfigDefinition.IsOfZooKeeperMode"/>
    public KeyBuilder WithZooKeeper() => With(definition with { Status = ConfigStatus.Only39, IsOfZooKeeperMode = true });

    public KeyBuilder Only39() => With(definition with { Status = ConfigStatus.Only39 });

    /// <summary>Ends the declaration, and adds the key to its theme.</summary>
    public ConfigDefinition Doc(string documentation)
    {
        theme.Add(definition with { Documentation = documentation });
        return theme[^1];
    }

    private KeyBuilder With(ConfigDefinition changed) => new(changed, theme);
}
