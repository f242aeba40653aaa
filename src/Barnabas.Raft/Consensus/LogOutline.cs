namespace Barnabas.Raft.Consensus;

/// <summary>
/// What the quorum needs to know about a metadata log: where it starts and ends, where each epoch starts, and how much of it is committed. Owned by
/// <see cref="QuorumMachine"/>.
/// </summary>
internal sealed class LogOutline
{
    private readonly List<(int Epoch, long Start)> _epochs;
    private bool _hasCommitted;

    /// <param name="start">The start of the log, and the epoch of the record before it: the snapshot that the log continues from, or zeros.</param>
    /// <param name="endOffset">The offset after the last record.</param>
    /// <param name="epochs">Each epoch with its first offset, in order.</param>
    /// <param name="latestSnapshot">The newest snapshot, which may be anywhere in the log.</param>
    public LogOutline(OffsetAndEpoch start, long endOffset, IEnumerable<(int Epoch, long Start)> epochs, OffsetAndEpoch? latestSnapshot)
    {
        Start = start;
        EndOffset = endOffset;
        _epochs = [.. epochs];
        LatestSnapshot = latestSnapshot;
        HighWatermark = start.Offset;
    }

    /// <summary>The offset below which this node knows everything to be committed. It never decreases.</summary>
    public long HighWatermark { get; private set; }

    /// <summary>The high watermark before this start. It only guards the log: nothing is applied until a leader confirms it.</summary>
    public long EarlierCommit { get; init; }

    /// <summary>False for a log from Apache Kafka or a release up to 0.5.0, which may be committed up to its end.</summary>
    public bool KnowsCommit
    {
        get => field || _hasCommitted;
        init;
    } = true;

    /// <summary>The records below this offset must never be given up.</summary>
    public long KnownCommit => Math.Max(Math.Max(HighWatermark, EarlierCommit), LatestSnapshot?.Offset ?? 0);

    public OffsetAndEpoch Start { get; private set; }

    public long EndOffset { get; private set; }

    public OffsetAndEpoch? LatestSnapshot { get; private set; }

    /// <summary>The end offset, and the epoch of the last record.</summary>
    public OffsetAndEpoch End => new(EndOffset, _epochs.Count > 0 ? _epochs[^1].Epoch : Start.Epoch);

    public void Append(int epoch, int count)
    {
        if (_epochs.Count == 0 || epoch > _epochs[^1].Epoch)
        {
            _epochs.Add((epoch, EndOffset));
        }

        EndOffset += count;
    }

    /// <summary>
    /// Raises the high watermark, or returns false if it is known to be there already. The first confirmation of the log's start counts as news: a node whose
    /// snapshot has everything would otherwise wait for a record that an idle cluster never writes.
    /// </summary>
    public bool TryCommit(long highWatermark)
    {
        bool isNews = highWatermark > HighWatermark || (highWatermark == HighWatermark && highWatermark > 0 && !_hasCommitted);
        HighWatermark = Math.Max(HighWatermark, highWatermark);
        _hasCommitted |= isNews;
        return isNews;
    }

    public void Truncate(long endOffset)
    {
        EndOffset = endOffset;
        _epochs.RemoveAll(e => e.Start >= endOffset);
    }

    /// <summary>Empties the log; it continues after the snapshot.</summary>
    public void RestartAfter(OffsetAndEpoch snapshot)
    {
        _epochs.Clear();
        EndOffset = snapshot.Offset;
        Start = snapshot;
        LatestSnapshot = snapshot;
    }

    /// <summary>A snapshot was written; the log before <paramref name="start"/>, which is another snapshot or the same, was deleted.</summary>
    public void AddSnapshot(OffsetAndEpoch snapshot, OffsetAndEpoch start)
    {
        LatestSnapshot = snapshot;
        Start = start;
        int covered = _epochs.FindLastIndex(e => e.Start <= start.Offset);
        if (covered > 0)
        {
            _epochs.RemoveRange(0, covered);
        }
    }

    /// <summary>The epoch of a record in the log, or of the last record before the log's start.</summary>
    public int EpochAt(long offset) => offset < Start.Offset ? Start.Epoch : _epochs.FindLast(e => e.Start <= offset).Epoch;

    /// <summary>The last epoch up to <paramref name="epoch"/> that the log has, and where it ends.</summary>
    public OffsetAndEpoch EndOf(int epoch)
    {
        int index = _epochs.FindLastIndex(e => e.Epoch <= epoch);
        if (index < 0)
        {
            return Start;
        }

        return new OffsetAndEpoch(index + 1 < _epochs.Count ? _epochs[index + 1].Start : EndOffset, _epochs[index].Epoch);
    }

    /// <summary>The offset to truncate this log to, given the diverging epoch that the leader reported.</summary>
    public long CommonEnd(OffsetAndEpoch diverging)
    {
        OffsetAndEpoch own = EndOf(diverging.Epoch);
        return own.Epoch == diverging.Epoch ? Math.Min(own.Offset, diverging.Offset) : own.Offset;
    }
}
