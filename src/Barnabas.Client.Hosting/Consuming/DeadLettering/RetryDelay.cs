namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>The wait of a record in a retry topic. It also ends if the date stands still, as that of a test's clock does.</summary>
/// <param name="Due">The date at which it ends.</param>
/// <param name="ReadAt">The timestamp at which the record was read.</param>
/// <param name="Left">What was left of it then.</param>
internal sealed record RetryDelay(DateTimeOffset Due, long ReadAt, TimeSpan Left)
{
    public bool IsOver(TimeProvider time) => time.GetElapsedTime(ReadAt) >= Left || time.GetUtcNow() >= Due;
}
