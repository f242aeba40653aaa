using Barnabas.Client.Errors;
using Barnabas.Operations.Decoding;
using Barnabas.Operations.Filters;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Finds one page of the keys' latest values. It reads backwards and never skips an offset, so a search that
/// stops early lacks keys, but has no value that its own partition has replaced. Owned by one call.
/// </summary>
internal sealed class LatestSearch(RecordQuery query, RecordFilter filter, RecordView view, SeenKeys seen, ReadMemory memory, WaitingLetters? letters)
{
    public const int PageSize = 200;

    private const int MaxBytes = 4 << 20;

    private static readonly TimeSpan MaxCall = TimeSpan.FromSeconds(3);

    private long _bytes;

    public List<FoundRecord> Values { get; } = [];

    /// <summary>The <see cref="FoundRecord.KeyId"/> of values, also of earlier pages, whose keys have a newer record in another partition.</summary>
    public HashSet<string> Replaced { get; } = [];

    /// <summary>The latest records that the filter could not judge.</summary>
    public RecordPage.UnreadableRecords? Unreadable { get; private set; }

    public bool HasKeylessRecords { get; private set; }

    /// <summary>The ranges that this page has read to their ends.</summary>
    public List<OffsetRange> Finished { get; } = [];

    private bool IsFull => Values.Count >= PageSize || _bytes >= MaxBytes || seen.Room == 0;

    /// <summary>Returns what is left to read. A partition that cannot be read is added to <paramref name="gaps"/>, and stays unread.</summary>
    public OffsetRange[] Run(IEnumerable<(PartitionReader Reader, OffsetRange Unread)> partitions, ReadBudget budget, List<string> gaps)
    {
        var began = budget.Now;
        List<OffsetRange> failed = [];
        var waiting = new PriorityQueue<(PartitionReader Reader, OffsetRange Unread), double>();
        foreach (var (reader, unread) in partitions)
        {
            Enqueue(reader, unread);
        }

        while (!IsFull && budget.Now - began <= MaxCall && waiting.TryDequeue(out var next, out _))
        {
            try
            {
                Enqueue(next.Reader, Step(next.Reader, next.Unread).After(next.Reader));
            }
            catch (Exception e) when (e is InvalidRecordsException or KafkaException { Code: not ErrorCode.TopicAuthorizationFailed })
            {
                gaps.Add($"Partition {next.Unread.Partition} cannot be read. {e.Message}");
                failed.Add(next.Unread);
            }
        }

        Values.RemoveAll(value => Replaced.Contains(value.KeyId!));
        return [.. waiting.UnorderedItems.Select(static item => item.Element.Unread), .. failed];

        // The partition with the newest unread records goes next.
        void Enqueue(PartitionReader reader, OffsetRange unread)
        {
            if (unread.Low < unread.High)
            {
                waiting.Enqueue((reader, unread), -unread.Time ?? double.MinValue);
            }
            else
            {
                Finished.Add(unread);
            }
        }
    }

    /// <summary>A window counts only once it has been read to its end, because any of its records may be replaced by a later one.</summary>
    private OffsetRange Step(PartitionReader reader, OffsetRange unread)
    {
        int partition = unread.Partition;
        double? time = null;
        var window = new LatestWindow(seen.Room, PageSize - Values.Count, MaxBytes - _bytes, memory);
        try
        {
            if (!BackwardStep.TryRead(reader, ref unread, Visit, () => window.KeptFrom))
            {
                return unread;
            }

            Keep(partition, window);
            return unread with { Time = time ?? unread.Time };
        }
        finally
        {
            window.Clear();
        }

        bool Visit(in Record record, string? transaction)
        {
            time ??= record.Timestamp;
            if (transaction is PartitionReader.Undecided)
            {
                // The search ends at the last stable offset, but a new leader may not have reached that yet.
                throw new KafkaException(ErrorCode.OffsetNotAvailable, $"The transaction at offset {record.Offset} is undecided. Try again.");
            }

            if (transaction is null && query.Covers(record.Timestamp))
            {
                Consider(partition, record, window);
            }

            return true;
        }
    }

    private void Consider(int partition, in Record record, LatestWindow window)
    {
        if (record.Key is null)
        {
            HasKeylessRecords = true;
            return;
        }

        // A key that cannot match must not use up the limit.
        view.MoveTo(record);
        UInt128 key = SeenKeys.IdOf(partition, record.KeySpan);
        if (seen.Contains(key) || filter.ExcludesKey(view))
        {
            return;
        }

        bool isInScope = record.HasValue && letters?.Contains(partition, record, transaction: null) != false;
        Verdict verdict = isInScope ? filter.Judge(view) : Verdict.No;
        FoundRecord? value = verdict == Verdict.Yes ? FoundRecord.Of(partition, view, transaction: null, query) with { KeyId = $"{key:x}" } : null;
        window.Add(new LatestWindow.Entry(key, record.Offset, record.Timestamp, value, verdict == Verdict.Unknown ? $"{view.WhyUnreadable}" : null));
    }

    private void Keep(int partition, LatestWindow window)
    {
        long before = _bytes;
        int room = seen.Room;
        foreach (LatestWindow.Entry entry in window.Entries.Reverse())
        {
            if (seen.Add(entry.Key, entry.Timestamp) is { } outdated)
            {
                Replaced.Add($"{outdated:x}");
            }

            if (entry.Value is { } value)
            {
                Values.Add(value);
                _bytes += value.Weight;
            }
            else if (entry.WhyUnreadable is { } reason)
            {
                Unreadable = new RecordPage.UnreadableRecords(
                    (Unreadable?.Records ?? 0) + 1, Unreadable?.Example ?? $"Offset {entry.Offset} of partition {partition}: {reason}");
            }
        }

        memory.Keep(_bytes - before + ((long)SeenKeys.BytesPerKey * (room - seen.Room)));
    }
}
