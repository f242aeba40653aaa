namespace Barnabas.Operations.Settings;

/// <summary>What a change of settings can delete. Immutable.</summary>
/// <param name="KeepsLess">Whether any topic keeps less afterwards, even one that does not exist yet.</param>
/// <param name="Topics">How many of the present topics keep less.</param>
/// <param name="Records">An estimate of the records with a value that can go now; null if it is unknown.</param>
internal sealed record Stake(bool KeepsLess, int Topics, long? Records)
{
    public static Stake None { get; } = new(KeepsLess: false, Topics: 0, Records: 0);

    /// <summary>Whether <see cref="Records"/> is an upper bound, because only compaction finds out which values are outdated.</summary>
    public bool IsUpperBound { get; init; }

    /// <summary>Whether tombstones go sooner. Brokers do not count them.</summary>
    public bool LosesTombstones { get; init; }

    /// <summary>A removed key whose default the user may not read. The figures assume the default that keeps least.</summary>
    public string? UnknownDefault { get; init; }
}
