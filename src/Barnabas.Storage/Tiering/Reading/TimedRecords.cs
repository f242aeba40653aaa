using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Protocol.Records.Walking;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>What a search by time needs of a record.</summary>
internal readonly record struct TimedRecord(long Offset, long Timestamp)
{
    /// <summary>Only a record with a timestamp beats it.</summary>
    public static TimedRecord None => new(-1, TimeIndex.NoTimestamp);

    /// <summary>The larger timestamp wins, and in a tie the lower offset.</summary>
    public bool Beats(TimedRecord other) => Timestamp == other.Timestamp ? Offset < other.Offset : Timestamp > other.Timestamp;
}

/// <summary>Decodes a remote batch for a search by time, off the network thread. Stateless.</summary>
internal static class TimedRecords
{
    /// <summary>Returns the first wanted record of the batch at a place.</summary>
    public static async Task<TimedRecord?> FindAsync(
        ReadContext context, string key, BatchRun run, BatchPlace place, Func<TimedRecord, bool> isWanted)
    {
        BatchFrame batch = run.FrameAt(place);
        ReadOnlyMemory<byte> bytes = run.From(place)[..(int)batch.Size];
        try
        {
            return await context.Decoding.Run(() => batch.IsLegacy ? InMessages(bytes, isWanted) : InRecords(bytes, isWanted))
                .ConfigureAwait(false);
        }
        catch (InvalidRecordsException failure)
        {
            string reason = $"the batch at offset {batch.BaseOffset} is invalid ({failure.Message})";
            throw context.Segments.Unreadable(key, reason, failure);
        }
    }

    private static TimedRecord? InRecords(ReadOnlyMemory<byte> batch, Func<TimedRecord, bool> isWanted)
    {
        foreach (Record record in new RecordWalk(batch, new WalkOptions(BatchOpener.MaxBytes)))
        {
            var timed = new TimedRecord(record.Offset, record.Timestamp);
            if (isWanted(timed))
            {
                return timed;
            }
        }

        return null;
    }

    private static TimedRecord? InMessages(ReadOnlyMemory<byte> messages, Func<TimedRecord, bool> isWanted)
    {
        using var set = new LegacyMessageSet(messages, BatchOpener.MaxBytes);
        while (set.MoveNext())
        {
            var timed = new TimedRecord(set.Current.Offset, set.Current.Timestamp);
            if (isWanted(timed))
            {
                return timed;
            }
        }

        return null;
    }
}
