using System.Collections.Immutable;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>What a log was at one moment, as a list in memory. A crash may leave any beginning of it that has the durable records. Immutable.</summary>
internal sealed record History
{
    public ImmutableArray<Entry> Entries { get; init; } = [];

    public long End { get; init; }

    /// <summary>Every record below this offset must survive.</summary>
    public long Durable { get; init; }

    /// <summary>The records below this offset were deleted. They may come back, but only those from <see cref="DurableStart"/> on.</summary>
    public long Start { get; init; }

    public long DurableStart { get; init; }

    /// <summary>The records below this offset may be only in the remote store. The log must still know their epochs and producers.</summary>
    public long Uploaded { get; init; }

    public long Committed { get; init; }

    public long Compacted { get; init; }

    public static History EmptyAt(long offset) => new() { End = offset, Start = offset, DurableStart = offset };

    public History With(StoredBatch batch) => this with { Entries = Entries.Add(new Entry(batch, long.MaxValue)), End = batch.Last + 1 };

    public History BeingCutAt(long end) => this with { Entries = [.. Entries.Select(entry => entry.AfterCutAt(end))], Durable = Math.Min(Durable, end) };

    public History CutAt(long end) => this with
    {
        Entries = [.. Entries.Where(entry => entry.Batch.Last < end).Select(entry => entry.AfterCutAt(end))],
        End = end,
        Durable = Math.Min(Durable, end),
        Committed = Math.Min(Committed, end),
        Compacted = Math.Min(Compacted, end),
        Uploaded = Math.Min(Uploaded, end),
    };

    /// <summary>Allows the loss of the records that a compaction may remove now.</summary>
    public History Compacting() => this with { Entries = [.. Entries.Select(MarkedIfObsolete)], Compacted = End };

    public bool Allows(Observation seen) => BrokenRule(seen) is null;

    /// <summary>Returns null if a crash may leave this log.</summary>
    public Violation? Judge(Observation seen) =>
        BrokenRule(seen) is { } rule ? new Violation(rule, $"found {seen}\n  after {this}") : null;

    public override string ToString() =>
        $"offsets {DurableStart}/{Start}/{Uploaded}..{Durable}/{End}, committed {Committed}, compacted {Compacted}: {string.Join(' ', Entries)}";

    private Entry MarkedIfObsolete(Entry entry)
    {
        StoredBatch.Kinds? cause = entry.Batch.Kind switch
        {
            StoredBatch.Kinds.Plain => StoredBatch.Kinds.Plain,
            StoredBatch.Kinds.Transactional => StoredBatch.Kinds.Abort,
            _ => null,
        };
        Entry? later = Entries.FirstOrDefault(other => other.Batch.Kind == cause && other.Batch.First > entry.Batch.First);
        return later is null || entry.IsObsolete ? entry : entry with { ObsoleteBy = later.Batch.Last + 1 };
    }

    private string? BrokenRule(Observation seen) => BrokenRuleOfRecords(seen) ?? BrokenRuleOfOffsets(seen) ?? BrokenRuleOfRemoteRecords(seen);

    private string? BrokenRuleOfRemoteRecords(Observation seen)
    {
        if (seen.LocalStart > seen.Start && seen.LocalStart > Uploaded)
        {
            return "records are in neither tier";
        }

        StoredBatch[] remote = [.. Entries.Select(static entry => entry.Batch).Where(batch => batch.Last >= Start && batch.Last < seen.LocalStart)];
        if (Array.Exists(remote, batch => seen.Epochs.LastOrDefault(entry => entry.StartOffset <= batch.Last, new(-1, 0)).Epoch != batch.Epoch))
        {
            return "the epoch of a remote batch is lost";
        }

        IEnumerable<StoredBatch> lastOfProducers = remote.Concat(seen.Batches).Where(static batch => batch.Producer >= 0).Reverse().DistinctBy(static batch => batch.Producer);
        return lastOfProducers.Any(last => !seen.Knows(last)) ? "the producer of a remote batch is lost" : null;
    }

    private string? BrokenRuleOfRecords(Observation seen)
    {
        int found = 0;
        string? broken = null;
        foreach ((StoredBatch batch, long obsoleteBy) in Entries)
        {
            if (seen.Batches.Contains(batch))
            {
                found++;
            }
            else if (batch.Last >= seen.End && batch.Last < Durable && obsoleteBy == long.MaxValue)
            {
                broken ??= "flushed records are lost";
            }
            else if (batch.Last >= seen.LocalStart && Math.Max(batch.First, seen.LocalStart) < seen.End && obsoleteBy > seen.End)
            {
                broken ??= "the log has a hole";
            }
        }

        return found < seen.Batches.Count ? "removed records are back" : broken;
    }

    private string? BrokenRuleOfOffsets(Observation seen) => seen switch
    {
        _ when seen.Start > Start => "the log starts too late",
        _ when seen.End > End => "the log ends too late",
        _ when seen.Start < DurableStart && seen.Batches.Any(batch => batch.First < DurableStart) => "deleted records are back",
        _ when seen.LastWrongEpoch >= Start => "a leader epoch differs from its batches",
        _ when seen.HighWatermark > Math.Max(Committed, Start) => "uncommitted records count as committed",
        _ when seen.CleanedUpTo > Math.Max(Compacted, Start) => "new records count as compacted",
        _ => null,
    };

    /// <param name="Batch">The batch.</param>
    /// <param name="ObsoleteBy">Compaction may have removed it from a log that reaches this offset.</param>
    internal sealed record Entry(StoredBatch Batch, long ObsoleteBy)
    {
        public bool IsObsolete => ObsoleteBy != long.MaxValue;

        /// <summary>A cut does not undo a compaction, even if it removes the record that caused it.</summary>
        public Entry AfterCutAt(long end) => IsObsolete && ObsoleteBy > end ? this with { ObsoleteBy = 0 } : this;

        public override string ToString() => IsObsolete ? $"({Batch})" : Batch.ToString();
    }
}
