namespace Barnabas.Broker.Configuration.Constraints;

/// <summary>A list whose elements are checked by the code that uses them. If the key is absent, its default applies.</summary>
internal sealed record AnyListConstraint : ConfigConstraint
{
    public override string Description => "non-empty list";

    public override string? Violation(string key, object? value) => value is null ? Invalid(key, null, "Value must be non-null") : null;
}
