using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Barnabas.Raft.Wire;

namespace Barnabas.Simulation;

/// <summary>What a node has on disk. A crash loses any part of what was not synced.</summary>
internal sealed class SimulatedDisk
{
    private Image _current;
    private Image _synced;

    /// <param name="directory">The id of the directory that holds the log.</param>
    /// <param name="formatted">The voters that the node was formatted with, or the configured ones.</param>
    public SimulatedDisk(Guid directory, VoterState formatted)
    {
        Directory = directory;
        _current = _synced = new Image(default, [], formatted);
    }

    public Guid Directory { get; }

    /// <summary>Whether the next write fails.</summary>
    public bool IsFull { get; set; }

    /// <summary>What the node wrote about elections last. It is synced at once.</summary>
    public QuorumState? Election { get; private set; }

    /// <summary>The highest offset that the node has known to be committed.</summary>
    public long Committed { get; set; }

    /// <summary>What the mark of --replace says.</summary>
    public Replacement Replacement { get; set; }

    public Membership? Membership { get; set; }

    public SortedDictionary<OffsetAndEpoch, byte[]> Snapshots { get; private set; } = [];

    /// <summary>The snapshot that the log goes on from, or zeros.</summary>
    public OffsetAndEpoch Start => _current.Start;

    public long EndOffset => _current.EndOffset;

    public OffsetAndEpoch End => _current.Batches is [.., var last] ? new(last.EndOffset, last.Epoch) : Start;

    /// <summary>The voters after everything in the log, whether it is committed or not.</summary>
    public VoterState Voters => _current.Voters;

    /// <summary>The voters after a crash that loses everything that was not synced, truncations included.</summary>
    public VoterState SyncedVoters => _synced.Voters;

    /// <summary>Null if the log has none after its start.</summary>
    public ReplicatedBatch? LastVoterChange => _current.Batches.LastOrDefault(batch => batch.Voters is not null);

    /// <summary>Returns a snapshot of the volume.</summary>
    public SimulatedDisk Copy()
    {
        var copy = (SimulatedDisk)MemberwiseClone();
        copy.Snapshots = new SortedDictionary<OffsetAndEpoch, byte[]>(Snapshots);
        return copy;
    }

    public void Save(QuorumState election)
    {
        RequireSpace();
        Election = election;
    }

    /// <exception cref="DiskFullException">There is no space. What was written of a batch is cut off at the next start.</exception>
    public void RequireSpace()
    {
        if (IsFull)
        {
            throw new DiskFullException();
        }
    }

    public void Append(ReplicatedBatch batch)
    {
        RequireSpace();
        if (batch.BaseOffset != EndOffset)
        {
            throw new InvariantException($"a batch with offset {batch.BaseOffset} was appended to a log that ends at {EndOffset}");
        }

        _current = _current.With([.. _current.Batches, batch]);
    }

    public void Truncate(long endOffset) => _current = _current.With([.. _current.Batches.TakeWhile(b => b.EndOffset <= endOffset)]);

    public void Sync() => _synced = _current;

    /// <summary>Replaces the log with a snapshot, which is synced first.</summary>
    public void RestartAfter(OffsetAndEpoch snapshot, byte[] content, VoterState voters)
    {
        Snapshots[snapshot] = content;
        _current = new Image(snapshot, [], voters);
        Sync();
    }

    /// <summary>Deletes the log before a snapshot, and all older snapshots.</summary>
    public void Clean(OffsetAndEpoch start)
    {
        foreach (OffsetAndEpoch old in Snapshots.Keys.Where(s => s.Offset < start.Offset).ToList())
        {
            Snapshots.Remove(old);
        }

        bool isSynced = ReferenceEquals(_current, _synced);
        _current = _current.From(start);
        _synced = isSynced ? _current : _synced.From(start);
    }

    /// <summary>Returns the batches from an offset on, a few at a time.</summary>
    public IReadOnlyList<ReplicatedBatch> Read(long offset, int count) => [.. _current.Batches.SkipWhile(b => b.EndOffset <= offset).Take(count)];

    /// <summary>Finds the batch that contains an offset. Returns null if there is none, or only in a snapshot.</summary>
    public ReplicatedBatch? Find(long offset) => _current.Find(offset);

    /// <summary>The end of what a crash would leave in place.</summary>
    public long SyncedEndOffset => _synced.EndOffset;

    /// <summary>Whether a crash would leave this record in place.</summary>
    public bool HasSynced(long offset, ReplicatedBatch batch) => offset < _synced.Start.Offset || _synced.Find(offset) == batch;

    public LogOutline Outline()
    {
        var outline = new LogOutline(Start, Start.Offset, [], Snapshots.Count == 0 ? null : Snapshots.Keys.Last())
        {
            EarlierCommit = Committed,
        };
        foreach (ReplicatedBatch batch in _current.Batches)
        {
            outline.Append(batch.Epoch, batch.Count);
        }

        return outline;
    }

    /// <summary>What the log says about the voters, as a node reads it at its start.</summary>
    public VoterHistory History()
    {
        var history = new VoterHistory(VoterSet.Empty);
        history.RestartAfter(Start, _current.VotersAtStart);
        foreach (ReplicatedBatch batch in _current.Batches)
        {
            if (batch.Voters is { } change)
            {
                history.Append(batch.BaseOffset, change);
            }
        }

        return history;
    }

    /// <summary>
    /// The power fails. New batches that were not synced survive up to any byte, and the next start drops the one that is torn. Other changes survive as a whole or not at
    /// all.
    /// </summary>
    public void Crash(Random random)
    {
        int common = _synced.Batches.Length;
        if (_current.Start == _synced.Start && _current.Batches.Length > common && _current.Batches.AsSpan(0, common).SequenceEqual(_synced.Batches))
        {
            _current = _current.With([.. _synced.Batches, .. Recover(_current.Batches[common..], random)]);
        }
        else if (random.Next(2) == 0)
        {
            _current = _synced;
        }

        Committed = Math.Min(Committed, EndOffset);
        Sync();
    }

    /// <summary>Reads what is left of the end of the log, with the checks of the product.</summary>
    private IEnumerable<ReplicatedBatch> Recover(ReplicatedBatch[] written, Random random)
    {
        byte[] bytes = [.. written.SelectMany(batch => batch.Bytes.ToArray())];
        ReadOnlyMemory<byte> left = bytes.AsMemory(0, random.Next(bytes.Length + 1));
        int whole = FetchedBatches.Read(left, new OffsetAndEpoch(written[0].BaseOffset, written[0].Epoch), int.MaxValue).Count;
        return written.Take(whole);
    }

    private sealed record Image(OffsetAndEpoch Start, ReplicatedBatch[] Batches, VoterState VotersAtStart)
    {
        public VoterState Voters { get; } = After(VotersAtStart, Batches);

        public long EndOffset => Batches.Length == 0 ? Start.Offset : Batches[^1].EndOffset;

        public Image With(ReplicatedBatch[] batches) => new(Start, batches, VotersAtStart);

        public Image From(OffsetAndEpoch start) => new(
            start, [.. Batches.SkipWhile(b => b.EndOffset <= start.Offset)], After(VotersAtStart, Batches.TakeWhile(b => b.EndOffset <= start.Offset)));

        private static VoterState After(VoterState state, IEnumerable<ReplicatedBatch> batches) =>
            batches.Where(batch => batch.Voters is not null).Aggregate(state, (voters, batch) => voters.After(batch.Voters!));

        public ReplicatedBatch? Find(long offset)
        {
            int low = 0;
            int high = Batches.Length - 1;
            while (low <= high)
            {
                int middle = (low + high) / 2;
                ReplicatedBatch batch = Batches[middle];
                if (offset < batch.BaseOffset)
                {
                    high = middle - 1;
                }
                else if (offset >= batch.EndOffset)
                {
                    low = middle + 1;
                }
                else
                {
                    return batch;
                }
            }

            return null;
        }
    }
}
