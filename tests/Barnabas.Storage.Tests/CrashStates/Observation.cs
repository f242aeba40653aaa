using System.Buffers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>What readers find in a log. Its indexes and producers are compared with its batches here; the <see cref="Ledger"/> judges the rest.</summary>
internal sealed class Observation
{
    public static Observation Absent { get; } = new();

    /// <summary>See <see cref="StorageProcess.GenerationOf"/>.</summary>
    public int Generation { get; private init; }

    public long Start { get; private init; }

    public long LocalStart { get; private init; }

    public IReadOnlyList<EpochEntry> Epochs { get; private init; } = [];

    public long End { get; private init; }

    public long HighWatermark { get; private init; }

    public long CleanedUpTo { get; private init; }

    /// <summary>Those with records that end at or after the start.</summary>
    public List<StoredBatch> Batches { get; } = [];

    /// <summary>The batches in strays that do not expire.</summary>
    public List<StoredBatch> SetAside { get; } = [];

    /// <summary>The last offset whose leader epoch the log has wrong, or -1.</summary>
    public long LastWrongEpoch { get; private set; } = -1;

    /// <summary>What is wrong whatever was written.</summary>
    public Violation? Violation { get; private set; }

    private IReadOnlyList<ActiveProducer> Producers { get; init; } = [];

    public static Observation Of(Violation violation) => new() { Violation = violation };

    public static Observation Of(PartitionLog log, Scenario scenario, IDisk disk)
    {
        var seen = new Observation
        {
            Generation = StorageProcess.GenerationOf(log),
            Start = log.LogStartOffset,
            LocalStart = log.LocalLogStartOffset,
            Epochs = log.Epochs.Entries,
            Producers = log.ActiveProducers(),
            End = log.LogEndOffset,
            HighWatermark = log.HighWatermark,
            CleanedUpTo = log.CleanedUpTo,
        };
        seen.ReadStrays(scenario, disk);
        seen.Violation = seen.Read(log) ?? seen.CheckIndexes(log) ?? seen.CheckProducers() ?? seen.CheckAborted(log);

        // Neither a resume point, a cut in a gap nor a torn round of the journal may raise a false alarm.
        bool isDamaged = log.Damage.From is not null || log.WasDamaged || (scenario.HasJournal && log.IsLost);
        bool isChecked = scenario.HasJournal || scenario.Setup.Contains(Operation.SavePoint);
        seen.Violation ??= isDamaged && isChecked ? new Violation("a crash counts as damage", seen.ToString()) : null;
        seen.Violation ??= scenario.HasJournal && scenario.Directories.SelectMany(disk.Files).FirstOrDefault(IsKeptJournal) is { } kept
            ? new Violation("a start keeps a journal that nobody has touched", kept)
            : null;
        return seen;

        static bool IsKeptJournal(string name) => name.EndsWith(".skipped", StringComparison.Ordinal);
    }

    public override string ToString() => Violation?.ToString()
        ?? $"topic {Generation}, offsets {Start}..{End}, committed {HighWatermark}, compacted {CleanedUpTo}, wrong epoch at {LastWrongEpoch}: {string.Join(' ', Batches)}"
        + (LocalStart > Start ? $"; local from {LocalStart}, {string.Join(' ', Epochs)} {string.Join(' ', Producers)}" : "")
        + (SetAside.Count > 0 ? $"; set aside {string.Join(' ', SetAside)}" : "");

    /// <summary>Whether the log's state of a producer is that after its last batch.</summary>
    public bool Knows(StoredBatch last)
    {
        ActiveProducer? known = Producers.FirstOrDefault(producer => producer.ProducerId == last.Producer);
        bool isOpen = known?.CurrentTransactionStartOffset >= 0;
        bool hasSequence = last.Kind == StoredBatch.Kinds.Abort || known?.LastSequence == last.Last;
        return hasSequence && isOpen == (last.Kind == StoredBatch.Kinds.Transactional);
    }

    private void ReadStrays(Scenario scenario, IDisk disk)
    {
        IEnumerable<string> files =
            from directory in scenario.Directories
            from name in disk.Directories(directory)
            let stray = Path.Combine(directory, name)
            where disk.FileExists(Path.Combine(stray, "committed"))
            from file in disk.Files(stray)
            where file.EndsWith(".log", StringComparison.Ordinal)
            select Path.Combine(stray, file);
        foreach (string file in files)
        {
            for (ReadOnlySpan<byte> rest = disk.ReadFile(file); RecordBatchValidator.Check(rest, out int size) == RecordBatchFault.None; rest = rest[size..])
            {
                SetAside.Add(StoredBatch.Of(new RecordBatchHeader(rest)));
            }
        }
    }

    private Violation? Read(PartitionLog log)
    {
        for (long offset = LocalStart; offset < End;)
        {
            (ErrorCode error, IMemoryOwner<byte>? memory, int length) = log.ReadToMemory(offset, 1, minOneMessage: true, End);
            using (memory)
            {
                if (error == ErrorCode.None && length == 0)
                {
                    break;
                }

                if (error != ErrorCode.None || RecordBatchValidator.Check(memory!.Memory.Span[..length], out _) != RecordBatchFault.None)
                {
                    return new Violation("a batch cannot be read", $"offset {offset}: {error}");
                }

                var header = new RecordBatchHeader(memory.Memory.Span[..length]);
                if (header.NextOffset <= offset || header.NextOffset > End)
                {
                    return new Violation("a read returns the wrong batch", $"offset {offset}: {StoredBatch.Of(header)}");
                }

                if (header.RecordCount > 0)
                {
                    Batches.Add(StoredBatch.Of(header));
                }

                offset = header.NextOffset;
            }
        }

        return null;
    }

    private Violation? CheckIndexes(PartitionLog log)
    {
        foreach (StoredBatch batch in Batches)
        {
            if (log.Epochs.EpochOf(batch.Last) != batch.Epoch)
            {
                LastWrongEpoch = batch.Last;
            }

            long found = log.FetchOffsetByTimestamp(batch.Timestamp).Offset;
            if ((found < batch.First || found > batch.Last) && batch.First >= LocalStart && batch.Kind != StoredBatch.Kinds.Abort)
            {
                return new Violation("the time index is wrong", $"offset {found} for the timestamp of {batch}");
            }
        }

        return log.Epochs.Entries.Any(entry => entry.StartOffset > End) ? new Violation("an epoch begins beyond the end", ToString()) : null;
    }

    private Violation? CheckProducers()
    {
        if (Producers.FirstOrDefault(producer => producer.LastSequence >= End || producer.CurrentTransactionStartOffset >= End) is { } ahead)
        {
            return new Violation("a producer is ahead of the log", $"{ahead} in {this}");
        }

        foreach (StoredBatch last in Batches.Where(static batch => batch.Producer >= 0).Reverse().DistinctBy(static batch => batch.Producer))
        {
            if (!Knows(last))
            {
                return new Violation("a producer differs from its batches", $"[{string.Join(", ", Producers)}] in {this}");
            }
        }

        return null;
    }

    private Violation? CheckAborted(PartitionLog log)
    {
        foreach (StoredBatch batch in Batches.Where(static batch => batch.Kind == StoredBatch.Kinds.Transactional))
        {
            long offset = Math.Max(batch.First, LocalStart);
            using FileRecords records = log.Read(offset, 1, minOneMessage: true, End).Records!;
            IEnumerable<AbortedTransaction> aborted = log.AbortedTransactions(offset, records)!.Where(found => found.FirstOffset <= batch.Last);
            IEnumerable<long> marker = Batches.Where(later => later.Kind == StoredBatch.Kinds.Abort && later.First > offset).Select(static later => later.First).Take(1);
            if (!aborted.Select(static found => found.LastOffset).SequenceEqual(marker))
            {
                return new Violation("the transaction index is wrong", $"[{string.Join(", ", aborted)}] for {batch} in {this}");
            }
        }

        return null;
    }
}
