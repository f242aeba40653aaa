using System.Security.Cryptography;
using Barnabas.Client.Administration.Calls;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Records;

/// <summary>The calls that read and write records. Keys and values travel as Base64, and the browser decodes them. Stateless.</summary>
internal static class RecordApi
{
    public static async Task<object> SearchAsync(ApiCall call, ReadBudget budget) => await ReadPageAsync(call, await call.ReadAsync<RecordQuery>(), budget);

    public static async Task<RecordPage> ReadPageAsync(ApiCall call, RecordQuery query, ReadBudget budget, bool isTail = false)
    {
        var filter = new RecordFilter(query.Filter);
        var brokers = call.Session.Brokers;
        var all = await brokers.PartitionsAsync(call["topic"]);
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

        var reached = Array.FindAll(chosen, static partition => partition is { Start: not null, End: not null });
        List<string> gaps = [.. chosen.Except(reached).Select(static partition => $"The records of partition {partition.Index} are unknown: its leader cannot be reached.")];
        var ranges = query.Rest?.DistinctBy(static range => range.Partition) ?? reached.Select(partition => new OffsetRange(
            partition.Index, query.After?.GetValueOrDefault(partition.Index) ?? (query.From == RecordQuery.Origin.Offset ? query.At : 0), partition.End!.Value));
        PartitionScan[] scans =
        [
            .. from range in ranges
               let partition = Pick(all, range.Partition)
               let retained = range with { Low = Math.Max(range.Low, partition.Start ?? 0) }
               let reader = new PartitionReader(brokers, partition, LocalLog.Of(call.Node, partition, budget), budget, call.Aborted)
               select new PartitionScan(reader, retained, filter, query.From == RecordQuery.Origin.Newest),
        ];
        return new(
            scans.All(static scan => scan.IsDone) ? [] : await budget.RunAsync(() => RecordSearch.Run(scans, budget, gaps, isTail), call.Aborted),
            [.. scans.Where(static scan => !scan.IsDone).Select(static scan => scan.Rest)],
            reached.ToDictionary(static partition => partition.Index, static partition => partition.End!.Value),
            scans.Sum(static scan => scan.BytesRead),
            gaps);
    }

    /// <summary>Sends once, with acks=all. A key chooses the same partition as in Kafka's Java client.</summary>
    public static async Task<object> ProduceAsync(ApiCall call, TimeProvider time)
    {
        var record = await call.ReadAsync<NewRecord>();
        var all = await call.Session.Brokers.PartitionsAsync(call["topic"]);
        var partition = Pick(all, record.Partition ?? (record.Key is { } key ? Murmur2.Partition(key, all.Length) : RandomNumberGenerator.GetInt32(all.Length)));
        var headers = Array.ConvertAll(record.Headers ?? [], static header => header is null ? throw new Refusal("A header must not be null.") : new RecordHeader(header.Key, header.Value));
        using var batch = new RecordBatchBuilder();
        batch.Append(time.GetUtcNow().ToUnixTimeMilliseconds(), record.Key, record.Value, headers);
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = (int)BrokerCalls.RequestTimeout.TotalMilliseconds,
            TopicData = [new() { Name = partition.Topic, PartitionData = [new() { Index = partition.Index, Records = new(batch.ToArray()) }] }],
        };
        var result = (await call.Session.Brokers.SendAsync(partition.Leader, request, PartitionReader.VersionWithNames)).Responses[0].PartitionResponses[0];
        Failure.ThrowIf(result.ErrorCode, result.RecordErrors.FirstOrDefault()?.BatchIndexErrorMessage ?? result.ErrorMessage);
        call.Session.Surveys.Outdate();
        return new { partition = partition.Index, offset = result.BaseOffset };
    }

    private static PartitionFacts Pick(PartitionFacts[] all, int index) =>
        all.ElementAtOrDefault(index) ?? throw new Refusal($"There is no partition {index}: the topic has 0 to {all.Length - 1}.");

    private sealed record NewRecord(byte[]? Value, byte[]? Key = null, int? Partition = null, FoundRecord.Header[]? Headers = null);
}
