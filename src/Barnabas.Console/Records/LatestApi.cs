using Barnabas.Operations.Decoding;
using Barnabas.Operations.Filters;
using Barnabas.Operations.Surveys;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>The call that reads the latest value of each key, page by page. Stateless.</summary>
internal static class LatestApi
{
    public static async Task<object> SearchAsync(ApiCall call, ReadBudget budget)
    {
        var query = await call.ReadAsync<RecordQuery>() with { From = RecordQuery.Origin.Newest, After = null };
        if ((query.Rest is null) != (query.Seen is null))
        {
            throw new Refusal("A further page needs both rest and seen of the previous page, or it would have outdated values.");
        }

        var filter = new RecordFilter(query.Filter);
        SearchScope scope = await RecordApi.PrepareAsync(call, query, budget);
        PartitionFacts[] all = scope.Topic.Partitions;
        List<string> notes = [];
        var ranges = query.Rest is { } unread ? scope.Continue(unread, maxPerPartition: 1) : await StableRangesAsync(call, query, scope, notes);

        await call.Memory.GrowAsync((long)SeenKeys.BytesPerKey * SeenKeys.CountIn(query.Seen), call.Aborted);
        var memory = new ReadMemory(call.Memory, call.Aborted);
        TopicSchemas schemas = RecordApi.SchemasOf(call);
        (PartitionReader Reader, OffsetRange Unread)[] partitions =
        [
            .. from range in ranges
               let partition = RecordApi.Pick(all, range.Partition)
               let reader = new PartitionReader(call, partition, LocalLog.Of(call.Node, partition, budget), schemas, budget, memory)
               select (reader, range),
        ];
        WaitingLetters? waiting = await WaitingLetters.ForAsync(call, query, all.Length);
        var (search, seen, rest, saved) = await budget.RunAsync(call.Owner, ReadPage, call.Aborted);
        rest = [.. rest, .. await scope.ReadOnAsync(call, search.Finished, isCommitted: true)];
        call.Memory.ForceResize(saved.Length + search.Values.Sum(static record => record.Weight));
        return new Fields
        {
            ["records"] = search.Values,
            ["rest"] = rest,
            ["seen"] = saved,
            ["bytesRead"] = partitions.Sum(static one => one.Reader.BytesRead),
            ["gaps"] = scope.Gaps,
            ["lost"] = scope.Lost,
            ["replaced"] = search.Replaced,
            ["notes"] = notes.Concat(NotesOf(search, seen)),
            ["meaning"] = filter.Meaning,
            ["unreadable"] = search.Unreadable,
            ["keyLimit"] = seen.Room == 0 ? SeenKeys.MaxKeys : null,
        };

        (LatestSearch, SeenKeys, OffsetRange[], byte[]) ReadPage()
        {
            var keys = new SeenKeys(query.Seen);
            var page = new LatestSearch(query, filter, new RecordView(schemas) { PartitionCount = all.Length }, keys, memory, waiting);
            return (page, keys, page.Run(partitions, budget, scope.Gaps), keys.Save());
        }
    }

    /// <summary>Ends each partition where a consumer with read_committed would wait.</summary>
    private static async Task<IEnumerable<OffsetRange>> StableRangesAsync(ApiCall call, RecordQuery query, SearchScope scope, List<string> notes)
    {
        PartitionFacts[] partitions = scope.Reached;

        // The leaders' responses arrive on several threads.
        long?[] stableOffsets = new long?[partitions.Select(static partition => partition.Index + 1).DefaultIfEmpty().Max()];
        await call.Session.Brokers.ListOffsetsAsync(
            partitions, BrokerCalls.Latest, (partition, offset) => stableOffsets[partition.Index] = offset, isCommitted: true);
        List<OffsetRange> ranges = [];
        foreach (PartitionFacts partition in partitions)
        {
            if (stableOffsets[partition.Index] is not { } stable)
            {
                scope.Gaps.Add($"The records of partition {partition.Index} are unknown: its leader cannot be reached.");
                continue;
            }

            if (stable < partition.End)
            {
                notes.Add($"Partition {partition.Index} has an open transaction, so its records from offset {stable} on do not count yet. "
                    + "Its keys may have newer values there.");
            }

            ranges.Add(SearchScope.AsFirstPass(scope.From(partition, 0) with { High = Math.Min(stable, partition.End!.Value) }, query));
        }

        return ranges;
    }

    /// <summary>What the values alone would hide.</summary>
    private static IEnumerable<string> NotesOf(LatestSearch search, SeenKeys seen)
    {
        if (search.HasKeylessRecords)
        {
            yield return "Records without a key are left out.";
        }

        if (seen.HasSplitKeys)
        {
            yield return "Some keys are in several partitions. The record with the newest timestamp counts. "
                + "Choose a partition to see its own values.";
        }
    }
}
