using Barnabas.Operations.Decoding;
using Barnabas.Operations.Filters;
using Barnabas.Operations.Surveys;
using Barnabas.WebConsole.Serving;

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
        SearchScope scope = await PrepareAsync(call, query, budget);
        PartitionFacts[] all = scope.Topic.Partitions;
        OffsetRange[] ranges = query.Rest is { } rest ? scope.Continue(rest, maxPerPartition: 2) : await scope.BeginAsync(call, query);
        WaitingLetters? waiting = await WaitingLetters.ForAsync(call, query, all.Length);
        var view = new RecordView(schemas) { PartitionCount = all.Length };

        // The previous page of a tail has been sent.
        call.Memory.ForceResize(0);
        var memory = new ReadMemory(call.Memory, call.Aborted);
        PartitionScan[] scans =
        [
            .. from range in ranges
               let partition = Pick(all, range.Partition)
               let reader = new PartitionReader(call, partition, LocalLog.Of(call.Node, partition, budget), schemas, budget, memory)
               select new PartitionScan(reader, waiting?.Narrow(range) ?? range, filter, view, query, memory, waiting),
        ];
        var records = scans.All(static scan => scan.IsDone)
            ? []
            : await budget.RunAsync(call.Owner, () => RecordSearch.Run(scans, budget, scope.Gaps, query.PageSize, isTail), call.Aborted);
        call.Memory.ForceResize(records.Sum(static record => record.Weight));
        var rests = scans.ToLookup(static scan => scan.IsDone, static scan => scan.Rest);
        return new(
            records,
            [.. rests[false], .. await scope.ReadOnAsync(call, rests[true], isCommitted: false)],
            scope.Reached.ToDictionary(static partition => partition.Index, static partition => partition.End!.Value),
            scans.Sum(static scan => scan.BytesRead),
            scope.Gaps)
        {
            Lost = scope.Lost is [] ? null : scope.Lost,
            TopicId = isTail ? scope.Topic.Id : null,
            Meaning = filter.Meaning,
            Unreadable = Array.Find(scans, static scan => scan.Unreadable > 0) is { UnreadableExample: { } example }
                ? new(scans.Sum(static scan => scan.Unreadable), example)
                : null,
        };
    }

    /// <summary>Parses the query's schemas, and finds the offsets between which it reads each of its partitions.</summary>
    public static async Task<SearchScope> PrepareAsync(ApiCall call, RecordQuery query, ReadBudget budget)
    {
        SearchScope scope = await SearchScope.FindAsync(call, query);
        await ParseAsync(query.PastedKeySchema, "key", budget, call);
        await ParseAsync(query.PastedValueSchema, "value", budget, call);
        return scope;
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
