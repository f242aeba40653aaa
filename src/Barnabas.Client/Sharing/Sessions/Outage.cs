namespace Barnabas.Client.Sharing.Sessions;

/// <summary>Something that keeps a consumer from getting records, and since when. Immutable.</summary>
/// <param name="Reason">Continues "The consumer".</param>
/// <param name="SinceMs">When it was first seen.</param>
/// <param name="LastMs">When it was last seen.</param>
internal sealed record Outage(string Reason, long SinceMs, long LastMs)
{
    /// <summary>Longer than an ordinary change of a leader or a coordinator.</summary>
    public const int MaxQuietMs = 10_000;

    /// <summary>A leader without its share coordinator fails a fetch every 20 s, and returns nothing in between.</summary>
    private const int MaxGapMs = 25_000;

    public static Outage Continue(Outage? earlier, string reason, long nowMs) => new(reason, earlier?.SinceMs ?? nowMs, nowMs);

    public bool IsRecent(long nowMs) => nowMs - LastMs < MaxGapMs;

    /// <summary>Returns the reason if the outage has lasted long enough by then to be reported.</summary>
    public string? ReasonAt(long timeMs) => timeMs - SinceMs >= MaxQuietMs ? Reason : null;
}
