using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;

namespace Barnabas.Tools.Dumping;

/// <summary>Compares a time index with its segment. Owned by one run.</summary>
internal sealed class TimeIndexDump(Dump dump, DumpOptions options)
{
    public void Run(string path)
    {
        var index = new IndexFile(path, IndexFile.TimeEntrySize);
        if (options.SanityOnly)
        {
            Check(index);
            return;
        }

        using var segment = new SegmentFile(index.Sibling(".log"));
        var offsets = File.Exists(index.Sibling(".index")) ? new IndexFile(index.Sibling(".index"), IndexFile.OffsetEntrySize) : null;
        long previous = -1;
        for (int i = 0; i < index.Count; i++)
        {
            var (timestamp, offset) = index.TimeEntry(i);
            if (offset == index.BaseOffset && i > 0)
            {
                // The rest is zeros: space that the broker preallocated.
                return;
            }

            Verify(index, segment, offsets?.PositionBefore(offset) ?? 0, timestamp, offset, previous);
            if (!options.VerifyOnly)
            {
                dump.Add("time index entry", [new("timestamp", timestamp), new("offset", offset)]);
            }

            previous = timestamp;
        }
    }

    private void Verify(IndexFile index, SegmentFile segment, int from, long timestamp, long offset, long previous)
    {
        segment.MoveTo(from);
        bool isFound;
        do
        {
            isFound = segment.MoveNext(segment.Length);
        }
        while (isFound && segment.LastOffset < offset);
        if (!isFound || segment.LastOffset != offset)
        {
            dump.ReportProblem("The following indexed offsets are not found in the log.", $"Indexed offset: {offset}, found log offset: {(isFound ? segment.LastOffset : -1)}");
            return;
        }

        long latest = LatestTimestamp(segment);
        if (latest != timestamp)
        {
            dump.ReportProblem($"Found timestamp mismatch in :{Path.GetFullPath(index.Path)}", $"Index timestamp: {timestamp}, log timestamp: {latest}");
        }

        if (previous >= timestamp)
        {
            dump.ReportProblem($"Found out of order timestamp in :{Path.GetFullPath(index.Path)}", $"Index timestamp: {timestamp}, Previously indexed timestamp: {previous}");
        }
    }

    private static long LatestTimestamp(SegmentFile segment)
    {
        if (!segment.IsLegacy)
        {
            return new RecordBatchHeader(segment.Batch.Span).MaxTimestamp;
        }

        long latest = -1;
        using var messages = new LegacyMessageSet(segment.Batch, int.MaxValue / 2);
        foreach (var record in messages)
        {
            latest = Math.Max(latest, record.Timestamp);
        }

        return latest;
    }

    private void Check(IndexFile index)
    {
        string? error = index.LengthError;
        if (error is null && index.Count > 0)
        {
            var (timestamp, offset) = index.TimeEntry(index.Count - 1);
            error = timestamp < index.TimeEntry(0).Timestamp ? $"Corrupt time index found, time index file ({index.Path}) has a last timestamp less than its first."
                : offset < index.BaseOffset ? $"Corrupt time index found, time index file ({index.Path}) has a last offset less than the base offset {index.BaseOffset}."
                : null;
        }

        if (error is null)
        {
            dump.WriteLine($"{index.Path} passed sanity check.");
            return;
        }

        dump.ReportProblem("Index sanity check failed:", error);
    }
}
