namespace Barnabas.Broker.Auditing;

/// <summary>The accesses with one key since its previous line. Times are Unix milliseconds. Immutable.</summary>
internal readonly record struct AuditLine(AuditKey Key, long Count, long FirstMs, AuditDetails Latest);

/// <summary>What may differ between the accesses of one line. Immutable.</summary>
/// <param name="TimeMs">Unix milliseconds.</param>
/// <param name="Request">The name of the API, or the mechanism of a login.</param>
/// <param name="ClientId">At most <see cref="MaxClientId"/> characters.</param>
internal readonly record struct AuditDetails(long TimeMs, string? Request, string? ClientId)
{
    public const int MaxClientId = 100;
}
