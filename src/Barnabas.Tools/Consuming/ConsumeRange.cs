using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Offsets;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>The offsets between which <c>barnabas consume</c> reads each partition. Immutable.</summary>
internal sealed record ConsumeRange(IReadOnlyDictionary<TopicPartition, long> Starts, IReadOnlyDictionary<TopicPartition, long> Ends)
{
    private long? Since { get; init; }

    /// <summary>A partition begins at its first record from <paramref name="since"/> on, and ends before its first one after the other time.</summary>
    public static async Task<ConsumeRange> FindAsync(
        Invocation run, IAdminClient admin, TopicPartition[] partitions, IsolationLevel isolation, long? since, long? until,
        IReadOnlyDictionary<TopicPartition, int>? leaders = null)
    {
        var all = new OffsetLookup(admin, new ListOffsetsOptions { Leaders = leaders }, run.Cancellation);
        var visible = new OffsetLookup(admin, new ListOffsetsOptions { IsolationLevel = isolation, Leaders = leaders }, run.Cancellation);
        var written = await all.FindAsync(partitions, OffsetSpec.Latest).ConfigureAwait(false);
        var found = await Task.WhenAll(
            visible.FindAsync(partitions, OffsetSpec.Latest),
            FindOrEndAsync(since is { } first ? OffsetSpec.ForTimestamp(first) : OffsetSpec.Earliest)).ConfigureAwait(false);
        var stable = found[0];
        var starts = found[1];
        var ends = until is { } last ? await FindOrEndAsync(OffsetSpec.ForTimestamp(last + 1)).ConfigureAwait(false) : written;
        if (partitions.Any(id => ends[id] < written[id]))
        {
            // Brokers index only ascending times, so nothing but reading all the rest could tell.
            run.Context.Error.WriteLine("Each partition ends at its first later record. If timestamps are out of order, use --until end.");
        }

        foreach (TopicPartition held in partitions.Where(id => stable[id] < ends[id]))
        {
            ends[held] = stable[held];
            run.Context.Error.WriteLine($"An open transaction holds {held} back from offset {stable[held]} on; --uncommitted reads past it.");
        }

        return new ConsumeRange(starts, ends) { Since = since };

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

    /// <summary>Timestamps need not ascend. A record that arrives during the run is new, whatever its producer's clock says.</summary>
    public bool IsTooOld(ConsumerRecord<byte[]?, byte[]?> record) =>
        record.Timestamp < Since && record.Offset < Ends.GetValueOrDefault(record.TopicPartition);
}
