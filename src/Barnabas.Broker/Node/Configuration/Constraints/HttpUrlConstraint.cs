namespace Barnabas.Broker.Configuration.Constraints;

/// <summary>An http or https URL, or nothing.</summary>
internal sealed record HttpUrlConstraint : ConfigConstraint
{
    public override string Description => "http or https URL";

    public override string? Violation(string key, object? value) =>
        value is not string { Length: > 0 } text || (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https")
            ? null
            : Invalid(key, value, "It must be a URL that begins with http:// or https://");
}
