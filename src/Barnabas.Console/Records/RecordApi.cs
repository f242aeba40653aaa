using Barnabas.Operations.Decoding;
using Barnabas.Operations.Filters;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Records;

/// <summary>The calls that read records. Keys and values travel as Base64, and also as JSON if a schema decodes them. Stateless.</summary>
internal static class RecordApi
{
    public static async Task<object> SearchAsync(ApiCall call, ReadBudget budget) =>
        await ReadPageAsync(call, await call.ReadAsync<RecordQuery>(), SchemasOf(call), budget);

    public static TopicSchemas SchemasOf(ApiCall call) =>
        new(call.Registry, call["topic"], call.Session.Options.Time, call.Aborted) { Memory = call.SchemaMemory };

    public static async Task<RecordPage> ReadPageAsync(ApiCall call, RecordQuery query, TopicSchemas schemas, ReadBudget budget, bool isTail = false)
    {
        var filter = new RecordFilter(query.Filter);
        var (all, reached, gaps) = await PrepareAsync(call, query, budget);
        var ranges = query.Rest?.DistinctBy(static range => range.Partition) ?? reached.Select(partition => new OffsetRange(
            partition.Index, query.After?.GetValueOrDefault(partition.Index) ?? (query.From == RecordQuery.Origin.Offset ? query.At : 0), partition.End!.Value));
        var view = new RecordView(schemas) { PartitionCount = all.Length };

        // The previous page of a tail has been sent.
        call.Memory.ForceResize(0);
        var memory = new ReadMemory(call.Memory, call.Aborted);
        PartitionScan[] scans =
        [
            .. from range in ranges
               let partition = Pick(all, range.Partition)
               let retained = range with { Low = Math.Max(range.Low, partition.Start ?? 0) }
               let reader = new PartitionReader(call, partition, LocalLog.Of(call.Node, partition, budget), schemas, budget, memory)
               select new PartitionScan(reader, retained, filter, view, query, memory),
        ];
        var records = scans.All(static scan => scan.IsDone)
            ? []
            : await budget.RunAsync(call.Owner, () => RecordSearch.Run(scans, budget, gaps, isTail), call.Aborted);
        call.Memory.ForceResize(records.Sum(static record => record.Weight));
        return new(
            records,
            [.. scans.Where(static scan => !scan.IsDone).Select(static scan => scan.Rest)],
            reached.ToDictionary(static partition => partition.Index, static partition => partition.End!.Value),
            scans.Sum(static scan => scan.BytesRead),
            gaps)
        {
            Meaning = filter.Meaning,
            Unreadable = Array.Find(scans, static scan => scan.Unreadable > 0) is { UnreadableExample: { } example }
                ? new(scans.Sum(static scan => scan.Unreadable), example)
                : null,
        };
    }

    /// <summary>Parses the query's schemas, and finds the offsets between which it reads each of its partitions.</summary>
    public static async Task<(PartitionFacts[] All, PartitionFacts[] Reached, List<string> Gaps)> PrepareAsync(
        ApiCall call, RecordQuery query, ReadBudget budget)
    {
        var brokers = call.Session.Brokers;
        var all = await brokers.PartitionsAsync(call["topic"]);
        await ParseAsync(query.PastedKeySchema, "key", budget, call);
        await ParseAsync(query.PastedValueSchema, "value", budget, call);
        var chosen = query.Partition is { } only ? [Pick(all, only)] : all;
        await brokers.FindBoundsAsync(chosen);
        if (query.After?.Count > all.Length)
        {
            throw new Refusal("The topic has fewer partitions than before, so it was created again. Start a new search.");
        }

        if (query is { From: RecordQuery.Origin.Time, Rest: null })
        {
            await brokers.ListOffsetsAsync(chosen, Math.Max(query.At, 0), static (partition, offset) => partition.Start = offset < 0 ? partition.End : offset);
        }

        if (query is { Until: { } until, Rest: null })
        {
            if (query.From == RecordQuery.Origin.Time && until < query.At)
            {
                throw new Refusal("The end time is before the start time.");
            }

            long firstLeftOut = Math.Clamp(until, -1, long.MaxValue - 1) + 1;
            await brokers.ListOffsetsAsync(chosen, firstLeftOut, static (partition, offset) => partition.End = offset < 0 ? partition.End : offset);
        }

        var reached = Array.FindAll(chosen, static partition => partition is { Start: not null, End: not null });
        string cause = query is { From: RecordQuery.Origin.Time } or { Until: not null }
            ? "its leader cannot be reached, or cannot search by time"
            : "its leader cannot be reached";
        List<string> gaps = [.. chosen.Except(reached).Select(partition => $"The records of partition {partition.Index} are unknown: {cause}.")];
        return (all, reached, gaps);
    }

    /// <summary>Takes the turn of a search, so that large schemas cannot occupy the node's threads.</summary>
    private static async Task ParseAsync(PastedSchema? schema, string part, ReadBudget budget, ApiCall call)
    {
        if (schema is { IsParsed: false })
        {
            await call.SchemaMemory.GrowAsync(schema.EstimateBytes(), call.Aborted);
            await budget.RunAsync(call.Owner, () => schema.Parse(part), call.Aborted);
        }
    }

    public static PartitionFacts Pick(PartitionFacts[] all, int index) =>
        all.ElementAtOrDefault(index) ?? throw new Refusal($"There is no partition {index}: the topic has 0 to {all.Length - 1}.");
}
