using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Offsets;
using Barnabas.Operations.Records;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>The offsets between which <c>barnabas consume</c> reads each partition. Immutable.</summary>
internal sealed record ConsumeRange(IReadOnlyDictionary<TopicPartition, long> Starts, IReadOnlyDictionary<TopicPartition, long> Ends)
{
    /// <summary>From this many offsets on, the user hears why the command goes on after its last record.</summary>
    private const int NotableOffsets = 1_000_000;

    private TimeSlice Times { get; init; }

    /// <summary>
    /// A partition begins at its first record from <paramref name="since"/> on. Brokers index only
    /// ascending times, so it is read to its end. Only a group stops at its first record from the other time on, because it would commit that record.
    /// </summary>
    public static async Task<ConsumeRange> FindAsync(
        Invocation run, IAdminClient admin, TopicPartition[] partitions, IsolationLevel isolation, long? since, long? until,
        bool isGroup, IReadOnlyDictionary<TopicPartition, int>? leaders = null)
    {
        var all = new OffsetLookup(admin, new ListOffsetsOptions { Leaders = leaders }, run.Cancellation);
        var visible = new OffsetLookup(admin, new ListOffsetsOptions { IsolationLevel = isolation, Leaders = leaders }, run.Cancellation);
        var written = await all.FindAsync(partitions, OffsetSpec.Latest).ConfigureAwait(false);
        var found = await Task.WhenAll(
            visible.FindAsync(partitions, OffsetSpec.Latest),
            FindOrEndAsync(since is { } first ? OffsetSpec.ForTimestamp(first) : OffsetSpec.Earliest)).ConfigureAwait(false);
        var stable = found[0];
        var starts = found[1];
        var cuts = until is { } later ? await FindOrEndAsync(OffsetSpec.ForTimestamp(later)).ConfigureAwait(false) : written;
        var ends = isGroup ? cuts : written;
        long behind = partitions.Sum(id => written[id] - cuts[id]);
        if (behind > (isGroup ? 0 : NotableOffsets))
        {
            run.Context.Error.WriteLine(isGroup
                ? "With a group, each partition ends at its first later record. Records with earlier timestamps behind it stay unread."
                : $"Timestamps may be out of order, so the {Wording.Count(behind, "offset")} from the first later record on are searched too.");
        }

        foreach (TopicPartition held in partitions.Where(id => stable[id] < ends[id]))
        {
            ends[held] = stable[held];
            run.Context.Error.WriteLine($"An open transaction holds {held} back from offset {stable[held]} on; --uncommitted reads past it.");
        }

        return new ConsumeRange(starts, ends) { Times = new TimeSlice(since, until) };

        async Task<Dictionary<TopicPartition, long>> FindOrEndAsync(OffsetSpec spec) =>
            (await all.FindAsync(partitions, spec).ConfigureAwait(false)).ToDictionary(
                static one => one.Key, one => one.Value < 0 ? written[one.Key] : Math.Min(one.Value, written[one.Key]));
    }

    /// <exception cref="ToolException">There are several partitions, or the offset lies outside the range.</exception>
    public ConsumeRange From(long offset)
    {
        if (Starts.Keys.ToArray() is not [var only])
        {
            throw new ToolException("Each partition has its own offsets: add --partition.");
        }

        return offset >= Starts[only] && offset <= Ends[only]
            ? this with { Starts = new Dictionary<TopicPartition, long> { [only] = offset } }
            : throw new ToolException($"{only} has no offset {offset}: it starts at {Starts[only]}, and ends at {Ends[only]}.");
    }

    public bool IsTooNew(ConsumerRecord<byte[]?, byte[]?> record) => Times.IsTooNew(record.Timestamp);

    /// <summary>Timestamps need not ascend. A record that arrives during the run is new, whatever its producer's clock says.</summary>
    public bool IsTooOld(ConsumerRecord<byte[]?, byte[]?> record) =>
        Times.IsTooOld(record.Timestamp) && record.Offset < Ends.GetValueOrDefault(record.TopicPartition);
}
