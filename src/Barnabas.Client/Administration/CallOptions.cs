namespace Barnabas.Client.Administration;

/// <summary>Options of a single call. Immutable.</summary>
public record CallOptions
{
    /// <summary>The timeout for the call with all its attempts, or null for <c>default.api.timeout.ms</c>.</summary>
    public TimeSpan? Timeout { get; init; }
}
