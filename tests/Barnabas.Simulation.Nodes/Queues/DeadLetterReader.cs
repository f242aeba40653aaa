using System.Globalization;
using System.Text;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Nodes.Records;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>Creates the dead-letter topic of all groups, and passes each of its records to the ledger of the group that it names.</summary>
internal sealed class DeadLetterReader(Client client, IReadOnlyList<QueueLedger> ledgers, IReadOnlyList<SourcePartition> partitions)
{
    private readonly TopicRoute _route = new(client, Topic);
    private readonly long[] _next = new long[Topic.Partitions];

    /// <summary>It has fewer partitions than the topic of the transactions, so two of those share one.</summary>
    public static TopicPlan Topic { get; } = new("dlq.jobs") { MoreConfigs = [new("errors.deadletterqueue.group.enable", "true")] };

    public bool HasTopic => _route.Id != Guid.Empty;

    public void Start() => client.Start(async () =>
    {
        await _route.CreateAsync();
        while (true)
        {
            await client.PauseAsync(TimeSpan.FromSeconds(1));
            await ReadAsync(client.Random.Next(Topic.Partitions));
        }
    });

    private async Task ReadAsync(int partition)
    {
        FetchRequest.FetchPartition wanted = new() { Partition = partition, FetchOffset = _next[partition], PartitionMaxBytes = 1 << 20 };
        var request = new FetchRequest { MaxBytes = 1 << 20, Topics = [new() { TopicId = _route.Id, Partitions = [wanted] }] };
        var response = _route.LeaderOf(partition) is > 0 and var leader ? await client.AskAsync(leader - 1, ApiKey.Fetch, request) : null;
        if (response is not { Responses: [{ Partitions: [{ ErrorCode: ErrorCode.None } read] }] })
        {
            await _route.RefreshAsync();
            return;
        }

        ReadOnlyMemory<byte> batches = read.Records.IsNull ? default : read.Records.Memory;
        for (; RecordBatchValidator.Check(batches.Span, out int size) == RecordBatchFault.None; batches = batches[size..])
        {
            using var records = BatchRecords.Open(batches[..size], 1 << 24);
            foreach (var record in records)
            {
                OnRecord(record);
            }

            _next[partition] = records.Header.NextOffset;
        }
    }

    private void OnRecord(Record record)
    {
        Dictionary<string, string> headers = [];
        foreach (RecordHeader header in record.Headers)
        {
            headers[header.Key] = Encoding.UTF8.GetString(header.Value.GetValueOrDefault().Span);
        }

        string Header(string name) => headers[$"__dlq.errors.{name}"];

        SourcePartition source = partitions.First(partition => $"{partition}" == $"{Header("topic")}-{Header("partition")}");
        long offset = long.Parse(Header("offset"), CultureInfo.InvariantCulture);
        client.Log($"reads the dead letter of {source}@{offset} in {Header("group")}");
        ledgers.First(ledger => ledger.Plan.Group == Header("group"))
            .OnDeadLetter(source, offset, record.HasValue ? BitConverter.ToInt32(record.ValueSpan) : null);
    }
}
