using Barnabas.Broker.Fetching;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// What a fetcher requests from one partition and, in a session, the state that it was last sent. Owned by the request that created it, or by its
/// <see cref="FetchSession"/> (under the session's lock) once it is in one.
/// </summary>
internal sealed class FetchedPartition(FetchKey key)
{
    private const long NeverTold = -1;

    private long _toldHighWatermark = NeverTold;
    private long _toldLogStartOffset = NeverTold;

    public FetchKey Key { get; } = key;

    public int CurrentLeaderEpoch { get; set; } = -1;

    public long FetchOffset { get; set; }

    public int LastFetchedEpoch { get; set; } = -1;

    public int MaxBytes { get; set; }

    /// <summary>The follower's log start offset; -1 for consumers.</summary>
    internal long LogStartOffset { get; set; } = -1;

    /// <summary>A deletion that the follower knows of, and that this leader may have missed.</summary>
    internal RecordDeletion? Deletion { get; set; }

    /// <inheritdoc cref="FollowerFetch.Stored"/>
    internal StoredEnd? Stored { get; set; }

    /// <summary>Knows whether the partition has to be read. Set when a request or a session takes it.</summary>
    internal PartitionWatch? Watch { get; set; }

    /// <summary>Whether the session's last response had a lower high watermark.</summary>
    internal bool WasToldLessThan(long highWatermark) => _toldHighWatermark != NeverTold && _toldHighWatermark < highWatermark;

    /// <summary>Updates the partition from a later request of the session.</summary>
    public void UpdateFrom(FetchedPartition request)
    {
        if (request.CurrentLeaderEpoch != CurrentLeaderEpoch)
        {
            // The fetcher drops a response to a request of its previous epoch.
            _toldHighWatermark = NeverTold;
        }

        CurrentLeaderEpoch = request.CurrentLeaderEpoch;
        FetchOffset = request.FetchOffset;
        LastFetchedEpoch = request.LastFetchedEpoch;
        MaxBytes = request.MaxBytes;
        LogStartOffset = request.LogStartOffset;
        Deletion = request.Deletion;
        Stored = request.Stored;
    }

    /// <summary>
    /// Whether an incremental response must include this partition (KIP-227), because it has records, an error, a divergence, or a new high watermark or log start
    /// offset. If <paramref name="remember"/> is set, the next response is compared with this result.
    /// </summary>
    public bool HasNews(FetchPartitionResult result, bool remember)
    {
        bool news = result.Records.Length > 0
            || result.HighWatermark != _toldHighWatermark
            || result.LogStartOffset != _toldLogStartOffset
            || result.DivergingEpoch is not null
            || result.PreferredReplica is not null
            || result.Error != Protocol.Errors.ErrorCode.None;
        if (remember && news)
        {
            // After an error or a divergence, the next response must include the partition in any case.
            bool tellAgain = result.Error != Protocol.Errors.ErrorCode.None || result.DivergingEpoch is not null;
            _toldHighWatermark = tellAgain ? NeverTold : result.HighWatermark;
            _toldLogStartOffset = result.LogStartOffset;
        }

        return news;
    }
}
