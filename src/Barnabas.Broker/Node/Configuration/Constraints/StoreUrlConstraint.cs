using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Configuration.Constraints;

/// <summary>The URL of an object store, or nothing. The message does not quote the value, which may contain a secret by mistake.</summary>
internal sealed record StoreUrlConstraint : ConfigConstraint
{
    public override string Description => "a directory, or a file, s3 or azure URL";

    public override string? Violation(string key, object? value) => value is string { Length: > 0 } url ? ErrorOf(key, url) : null;

    private static string? ErrorOf(string key, string url)
    {
        try
        {
            StoreAddress.Parse(url);
            return null;
        }
        catch (FormatException failure)
        {
            return $"Invalid value for configuration {key}: {failure.Message}";
        }
    }
}
