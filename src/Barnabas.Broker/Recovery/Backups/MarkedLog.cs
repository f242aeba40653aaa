using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Copying;
using Barnabas.Storage;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.Backups;

/// <summary>A log that this broker leads, and the offsets between which one round saves it. Owned by that round.</summary>
internal sealed class MarkedLog(Partition replica, PartitionRole role)
{
    private readonly long _start = replica.Log.LogStartOffset;
    private long _heldSince;
    private Arrival[]? _arrivals;

    public LedLog Id { get; } = new(replica.TopicId, replica.Id.Partition, role.LeaderEpoch);

    public string Topic => replica.Id.Topic;

    public PartitionLog Log { get; } = replica.Log;

    /// <summary>The high watermark at the mark.</summary>
    public long End { get; private set; }

    /// <summary>False for a new leader that does not know yet what is committed, and for a log that may have been truncated.</summary>
    public bool IsReliable => End >= role.EpochStart && replica.Role == role && replica.Log == Log && !Log.IsFailed;

    public void Mark(long heldSince)
    {
        _heldSince = heldSince;
        Log.Hold.Take();
        End = replica.HighWatermark;
        _arrivals = Log.Arrivals.ToArray() is [_, ..] arrivals ? arrivals : null;
    }

    public LogCopy NewCopy(RoundSetup setup) => new(setup.Round, _start, _start, _start) { Round = setup.Round, AsOfMs = setup.TakenAtMs };

    /// <summary>Whether the copy has records that the log has lost.</summary>
    public bool HasLost(LogCopy copy) => copy.End > Log.LogEndOffset
        || (copy.LastEpoch >= 0 && EpochBefore(copy.End) is >= 0 and int epoch && epoch != copy.LastEpoch);

    /// <summary>A log that is no longer tiered needs all its records in packs.</summary>
    public bool CanContinue(LogCopy copy) =>
        !copy.IsDamaged && !HasLost(copy) && (Log.Config.Tiering is not null || copy.From <= Math.Max(copy.Start, _start));

    /// <summary>Only a new copy is without the records that compaction has removed, so an old copy is replaced for even one.</summary>
    public bool IsBloated(LogCopy copy, RoundSetup setup) =>
        Log.Config.IsCompacted && (copy.Bytes > 2 * Log.Size || (copy.Generation < setup.RenewsBefore && copy.Bytes != Log.Size));

    /// <summary>Estimates what the copy lacks, from the average size of the local records.</summary>
    public double BytesAfter(LogCopy copy) =>
        Log.Size * Math.Clamp((double)(End - copy.End) / Math.Max(1, Log.LogEndOffset - Log.LocalLogStartOffset), 0, 1);

    /// <summary>
    /// Whether compaction may have removed a tombstone or a marker whose records are in the copy. As for a consumer,
    /// <c>delete.retention.ms</c> rules that out. Half of it allows for clocks that differ.
    /// </summary>
    public bool MayHaveExpired(LogCopy copy, long nowMs) =>
        Log.Config.IsCompacted && _heldSince > copy.Round && nowMs - copy.AsOfMs >= Log.Config.DeleteRetentionMs / 2;

    public int EpochBefore(long offset) => offset > Log.LogStartOffset ? Log.Epochs.EpochOf(offset - 1) : -1;

    /// <summary>Returns the mark, or the start of an earlier hole that another replica may still fill.</summary>
    public long ReadableEnd(long offset) => (Log.Damage.HolesAfter(offset) ?? [])
        .Where(hole => replica.Repair.Withholds(hole.End - 1))
        .Aggregate(End, static (end, hole) => Math.Min(end, hole.From));

    /// <summary>Makes the broker check the records, and hand the partition to a replica that has them intact.</summary>
    public void AskForRepair(long offset, int bytes) => replica.Repair.Verify(offset, bytes);

    /// <summary>Returns the copy without what has been deleted, or is in tiered segments that end below the mark.</summary>
    public LogCopy Trim(LogCopy copy)
    {
        copy = _start > copy.From ? StartingAt(copy, _start, after: null) : copy;
        var remote = Log.Tiering.Remote;
        long localStart = Log.LocalLogStartOffset;
        long start = Log.LogStartOffset;

        // Records that were deleted during the round may be in no segment. They stay in the packs, unless it is too late for that.
        if (remote is not null && (start <= _start || (copy.End < localStart && start <= End)))
        {
            copy = start > copy.From ? StartingAt(copy, start, after: null) : copy;
            copy = copy with { Start = Math.Max(copy.Start, start) };
            var history = new EpochHistory(Log.Epochs.Entries, Log.LogEndOffset);
            bool lacksRemote = copy.End < localStart;
            if (lacksRemote && localStart <= End && remote.Find(localStart - 1, history) is null)
            {
                // Neither tier has those records, which must not keep the later ones out of the backup.
                copy = StartingAt(copy, localStart, after: null);
            }

            foreach (RemoteRange range in remote.From(Math.Max(copy.From, localStart - 1), history).TakeWhile(range => range.End <= End))
            {
                copy = range.IsExact ? StartingAt(copy, range.End, range.Segment.Id) : copy;
            }
        }

        return copy with { Start = Math.Max(copy.Start, _start), Gap = copy.Gap?.End > copy.From ? copy.Gap : null, Arrivals = _arrivals };
    }

    private LogCopy StartingAt(LogCopy copy, long offset, Guid? after) => offset > copy.End
        ? copy with { From = offset, After = after, End = offset, LastEpoch = EpochBefore(offset), Commits = null }
        : copy with { From = offset, After = after };
}
