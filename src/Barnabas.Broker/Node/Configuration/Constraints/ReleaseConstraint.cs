namespace Barnabas.Broker.Configuration.Constraints;

/// <summary>A Kafka release by any of its names: "3.6-IV2" for one metadata version, "3.6" or "3.6.1" for the last metadata version of that release.</summary>
internal sealed record ReleaseConstraint(IReadOnlyList<string> Versions) : ConfigConstraint
{
    public override string Description => $"[{string.Join(", ", Versions)}]";

    public override string? Violation(string key, object? value) =>
        value is string text && IsRelease(text) ? null : Invalid(key, value, $"Version {value} is not a valid version");

    private bool IsRelease(string text)
    {
        string[] parts = text.Split('.');
        string release = string.Join('.', parts.Take(parts[0] == "0" ? 3 : 2));
        return Versions.Any(version => version == release || version.StartsWith($"{release}-IV", StringComparison.Ordinal));
    }
}
