namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>A failed attempt at a record. Immutable.</summary>
/// <param name="Exception">What was thrown.</param>
/// <param name="IsUnreadable">Whether a deserializer failed, so that no handler was called.</param>
internal sealed record RecordFailure(Exception Exception, bool IsUnreadable)
{
    /// <summary>As headers and metrics name it.</summary>
    public string Reason => IsUnreadable ? "deserialization" : "handler";
}
