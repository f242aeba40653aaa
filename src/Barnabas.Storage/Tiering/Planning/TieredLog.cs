using Barnabas.Storage.Configuration;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Planning;

/// <summary>Both tiers of a leader's log at one moment: all that the decisions about uploads and expiry need. Immutable.</summary>
internal sealed record TieredLog
{
    public required LogConfig Config { get; init; }

    public required RemoteLog Remote { get; init; }

    public required EpochHistory History { get; init; }

    /// <summary>Oldest first; the last one is the active segment.</summary>
    public required IReadOnlyList<LocalSegment> Local { get; init; }

    public required long LogStart { get; init; }

    public required long LocalStart { get; init; }

    /// <summary>The last stable offset, which is never above the high watermark.</summary>
    public required long StableEnd { get; init; }

    /// <summary>The offset up to which records may expire: the high watermark, unless a full disk keeps that from moving.</summary>
    public required long ExpiryLimit { get; init; }

    public required int LeaderEpoch { get; init; }

    /// <summary>The end of a gap that neither the latest catalog nor a search of the store could fill, or 0.</summary>
    public long LostEnd { get; init; }
}
