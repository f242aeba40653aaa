using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Reads the records that a topic has lost during its history, because only their age tells retention from a mistake.
/// Stateless.
/// </summary>
internal static class DeletedRecords
{
    /// <summary>A read leaves out the batch or the segment that spans its end, and a deletion may end within one.</summary>
    private const long Overhang = 100_000;

    /// <param name="segments">The store.</param>
    /// <param name="history">Has the points.</param>
    /// <param name="states">Those of one topic. The last may be the cluster's.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public static async Task<List<Deletion>> ReadAsync(
        RemoteSegments segments, TopicHistory history, TopicState[] states, CancellationToken cancellation)
    {
        Deletion[] all =
        [
            .. from step in states.Zip(states.Skip(1))
               from copy in step.First.Copies
               where step.Second.Copies.GetValueOrDefault(copy.Key)?.Start > copy.Value.Start
               select new Deletion(step.First, step.Second, copy.Key),
        ];
        if (all is [])
        {
            return [];
        }

        var indexes = Enumerable.Range(0, all.Length).ToLookup(index => all[index].Partition);
        TopicHistory deleted = history with
        {
            States = [.. states[..^1].Select(state => state with { Copies = state.Copies.ToDictionary(static one => one.Key, Clip) })],
        };
        TopicCopy saved = await TopicCopy.JoinAsync(segments, deleted, undoesCompaction: false, cancellation)
            .ConfigureAwait(false);
        var sums = new (long NewestMs, long Bytes, long Offsets)[all.Length];
        Hole[] ranges = [.. all.Select(static deletion => deletion.Offsets)];
        await foreach (var (partition, batch) in saved.ReadCommittedAsync(static (_, _) => { }).ConfigureAwait(false))
        {
            var header = new RecordBatchHeader(batch.Span);
            foreach (int index in indexes[partition])
            {
                if (header.NextOffset > ranges[index].Start && header.BaseOffset < ranges[index].End)
                {
                    var (newestMs, bytes, offsets) = sums[index];
                    sums[index] = (Math.Max(newestMs, header.MaxTimestamp), bytes + batch.Length, offsets + header.LastOffsetDelta + 1);
                }
            }
        }

        return
        [
            .. all.Zip(sums, static (one, sum) =>
                one with { NewestMs = sum.NewestMs, BytesPerOffset = sum.Bytes / Math.Max(1.0, sum.Offsets) }),
        ];

        LogCopy Clip(KeyValuePair<int, LogCopy> one)
        {
            long end = indexes[one.Key].Select(index => all[index].Offsets.End + Overhang).Append(one.Value.Start).Max();
            return one.Value with { From = Math.Min(one.Value.From, end), End = Math.Min(one.Value.End, end) };
        }
    }
}
