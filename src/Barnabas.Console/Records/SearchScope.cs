using Barnabas.Operations.Records;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Diagnostics;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>The offsets that one call of a search has to read, and what the search lacks because it cannot read others. Owned by that call.</summary>
internal sealed class SearchScope(TopicFacts topic, PartitionFacts[] reached)
{
    /// <summary>A search backwards reads this many offsets after its end time at once, and more only when it has read all others.</summary>
    private const int MaxLeadingOffsets = 10_000;

    public TopicFacts Topic => topic;

    /// <summary>The chosen partitions whose offsets are known.</summary>
    public PartitionFacts[] Reached => reached;

    public List<string> Gaps { get; } = [];

    /// <summary>Those of the gaps that no later call can fill.</summary>
    public List<string> Lost { get; } = [];

    public static async Task<SearchScope> FindAsync(ApiCall call, RecordQuery query)
    {
        if (query.From == RecordQuery.Origin.Time && query.Until < query.At)
        {
            throw new Refusal("The end time is before the start time.");
        }

        var brokers = call.Session.Brokers;
        TopicFacts topic = await brokers.TopicAsync(call["topic"]);
        bool hasShrunk = query.TopicId is null && query.After?.Count > topic.Partitions.Length;
        if (hasShrunk || query.Rest?.Any(range => (range.TopicId ?? topic.Id) != topic.Id) == true)
        {
            throw new Refusal("The topic was deleted and created again. Start a new search.");
        }

        var chosen = query.Partition is { } only ? [RecordApi.Pick(topic.Partitions, only)] : topic.Partitions;
        await brokers.FindBoundsAsync(chosen);
        if (query is { From: RecordQuery.Origin.Time, Rest: null })
        {
            await brokers.ListOffsetsAsync(chosen, Math.Max(query.At, 0), static (partition, offset) => partition.Start = offset < 0 ? partition.End : offset);
        }

        var scope = new SearchScope(topic, Array.FindAll(chosen, static partition => partition is { Start: not null, End: not null }));
        string cause = query.From == RecordQuery.Origin.Time ? "its leader cannot be reached, or cannot search by time" : "its leader cannot be reached";
        scope.Gaps.AddRange(chosen.Except(scope.Reached).Select(partition => $"The records of partition {partition.Index} are unknown: {cause}."));
        return scope;
    }

    /// <summary>The ranges of a search's first page, or of a tail's next one.</summary>
    public async Task<OffsetRange[]> BeginAsync(ApiCall call, RecordQuery query)
    {
        // The leaders' responses arrive on several threads.
        long?[] cuts = new long?[topic.Partitions.Length];
        if (query is { From: RecordQuery.Origin.Newest, Until: { } until })
        {
            await call.Session.Brokers.ListOffsetsAsync(reached, Math.Max(until, 0), (partition, offset) => cuts[partition.Index] = offset);
        }

        var positions = (query.TopicId ?? topic.Id) == topic.Id ? query.After : null;
        List<OffsetRange> ranges = [];
        foreach (PartitionFacts partition in reached)
        {
            OffsetRange range = From(partition, query.FirstOffset);
            if (positions?.TryGetValue(partition.Index, out long position) == true)
            {
                ranges.Add(Retained(range with { Low = position }));
            }
            else if (cuts[partition.Index] is { } cut && cut >= range.Low && range.High - cut > MaxLeadingOffsets)
            {
                // Only records whose timestamps are out of order can match behind the cut. The earliest time puts that range last.
                ranges.AddRange(range with { High = cut }, range with { Low = cut, Time = long.MinValue });
            }
            else
            {
                ranges.Add(query.From == RecordQuery.Origin.Newest ? range : AsFirstPass(range, query));
            }
        }

        return [.. ranges];
    }

    /// <summary>Lets a range be read on, unless the query ends at a time: a record that has replaced another would be too new.</summary>
    public static OffsetRange AsFirstPass(OffsetRange range, RecordQuery query) =>
        query.Until is null ? range with { Pass = new ReadPass(range.High) } : range;

    /// <summary>The ranges that <see cref="ReadingOn"/> adds after those that have just been read to their ends.</summary>
    public async Task<List<OffsetRange>> ReadOnAsync(ApiCall call, IEnumerable<OffsetRange> finished, bool isCommitted)
    {
        OffsetRange[] compacted = [.. finished.Where(static range => range.Pass is { IsCompacted: true })];

        // The leaders' responses arrive on several threads.
        long?[] ends = new long?[topic.Partitions.Length];
        var partitions = compacted.Select(range => topic.Partitions[range.Partition]);
        await call.Session.Brokers.ListOffsetsAsync(partitions, BrokerCalls.Latest, (one, offset) => ends[one.Index] = offset, isCommitted);
        List<OffsetRange> further = [];
        foreach (OffsetRange range in compacted)
        {
            ReadPass pass = range.Pass!.Value;
            if (ends[range.Partition] is not { } end)
            {
                Lose($"Partition {range.Partition} is compacted, and its leader cannot be reached, so keys may be missing.");
            }
            else if (end > pass.End && pass.Number >= ReadingOn.MaxPasses)
            {
                Lose(ReadingOn.Overtaken(range.Partition));
            }
            else if (end > pass.End)
            {
                further.Add(new OffsetRange(range.Partition, pass.End, end, TopicId: topic.Id, Pass: new ReadPass(end, pass.Number + 1)));
            }
        }

        return further;
    }

    /// <summary>What is left of the ranges of the previous page.</summary>
    public OffsetRange[] Continue(OffsetRange[] rest, int maxPerPartition) =>
        [.. rest.GroupBy(static range => range.Partition).SelectMany(ranges => ranges.Take(maxPerPartition)).Select(Retained)];

    public OffsetRange From(PartitionFacts partition, long offset) =>
        new(partition.Index, Math.Max(offset, partition.Start!.Value), partition.End!.Value, TopicId: topic.Id);

    private OffsetRange Retained(OffsetRange range)
    {
        long start = Math.Min(RecordApi.Pick(topic.Partitions, range.Partition).Start ?? 0, range.High), low = Math.Max(range.Low, 0);
        if (start > low)
        {
            Lose($"Partition {range.Partition} has lost {Wording.Count(start - low, "offset")} from {low} on, deleted before the search got there.");
        }

        return range with { Low = Math.Max(low, start) };
    }

    private void Lose(string gap)
    {
        Lost.Add(gap);
        Gaps.Add(gap);
    }
}
