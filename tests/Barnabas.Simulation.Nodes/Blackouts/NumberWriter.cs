using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Nodes.Records;

namespace Barnabas.Simulation.Nodes.Blackouts;

/// <summary>Writes rising numbers with acks=all. It ignores their offsets, which a blackout may give to other records.</summary>
internal sealed class NumberWriter(Client client, TopicPlan topic)
{
    private readonly TopicRoute _route = new(client, topic);

    public List<int> Acknowledged { get; } = [];

    public int LastSent { get; private set; }

    public void Start() => client.Start(async () =>
    {
        await _route.CreateAsync();
        while (true)
        {
            await client.PauseAsync(TimeSpan.FromMilliseconds(150));
            await WriteAsync(++LastSent);
        }
    });

    private async Task WriteAsync(int number)
    {
        int partition = number % topic.Partitions;
        var data = new ProduceRequest.PartitionProduceData { Index = partition, Records = new RecordData(BatchOf(number)) };
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 1000, TopicData = [new() { TopicId = _route.Id, PartitionData = [data] }] };
        var response = _route.LeaderOf(partition) is > 0 and var leader ? await client.AskAsync(leader - 1, ApiKey.Produce, request) : null;
        if (response?.Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None)
        {
            Acknowledged.Add(number);
        }
        else
        {
            await _route.RefreshAsync();
        }
    }

    private byte[] BatchOf(int number)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        batch.Append(client.NowMs, null, BitConverter.GetBytes(number));
        return batch.ToArray();
    }
}
