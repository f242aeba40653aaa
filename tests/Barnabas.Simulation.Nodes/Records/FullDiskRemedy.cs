using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>
/// Fills the disks of all replicas of a topic for good, the leader's last, so that its log ends with uncommitted records.
/// Then it takes one of the manual's remedies. The brokers have to free space without having any.
/// </summary>
internal sealed class FullDiskRemedy(Client client, Machines machines, short replicas, bool isTiered = false)
{
    private const sbyte TopicResource = 2;

    /// <summary>Enough that the other logs on the disk cannot use up all the space that is freed.</summary>
    private const int BallastBytes = 200_000;

    private const string Topic = "ballast";

    private const long FollowsTotalRetention = -2;

    private static readonly TimeSpan OperatorDelay = TimeSpan.FromSeconds(10);

    private readonly TopicRoute _route = new(
        client,
        new TopicPlan(Topic, Partitions: 1)
        {
            Replicas = replicas,
            LocalRetentionMs = isTiered ? FollowsTotalRetention : null,
            OptsOutOfCommit = true,
        });

    public bool IsDone { get; private set; }

    /// <summary>What it waits for.</summary>
    public string Step { get; private set; } = "a topic cannot be created and written";

    public void Start() => client.Start(RunAsync);

    private async Task RunAsync()
    {
        await _route.CreateAsync();
        await UntilAsync(async () => await WriteAsync(BallastBytes, acks: -1) == ErrorCode.None);
        Node[] nodes = [.. _route.ReplicasOf(0).OrderBy(id => id == _route.LeaderOf(0)).Select(id => machines[id])];
        await UntilAsync(() => Task.FromResult(nodes.All(static node => node.DirectoryOf(Topic, 0) is not null)));
        foreach (Node node in nodes)
        {
            node.Disks.Size = 2 * BallastBytes;
            node.Disks.FillForGood(node.DirectoryOf(Topic, 0)!);
            await WriteAsync(BallastBytes / 10);
        }

        Step = "full disks do not refuse records";

        // A full directory takes records again when the refused ones would fit.
        await UntilAsync(async () => await WriteAsync(BallastBytes / 4) == ErrorCode.KafkaStorageError);

        (string Name, Func<Task> RunAsync)[] remedies =
        [
            ("a shorter retention", () => SetAsync("retention.ms", "1")),
            ("deleting the records", DeleteRecordsAsync),
            ("deleting the topic", () => ReplaceTopicAsync(nodes)),
        ];
        var remedy = remedies[client.Random.Next(remedies.Length)];
        Step = $"{remedy.Name} does not free the full disks of {replicas} replicas";
        await remedy.RunAsync();
        await UntilAsync(async () => await WriteAsync(BallastBytes / 100, acks: -1) == ErrorCode.None);
        IsDone = true;
    }

    /// <summary>Once the full followers have left the ISR, the first request that succeeds has to be enough.</summary>
    private async Task DeleteRecordsAsync()
    {
        const long AllRecords = -1;
        await client.DelayAsync(OperatorDelay);
        var request = new DeleteRecordsRequest
        {
            TimeoutMs = Client.TimeoutMs,
            Topics = [new() { Name = Topic, Partitions = [new() { Offset = AllRecords }] }],
        };
        await UntilAsync(async () =>
        {
            await _route.RefreshAsync();
            return _route.LeaderOf(0) >= 0
                && await client.AskAsync(_route.LeaderOf(0) - 1, ApiKey.DeleteRecords, request) is { Topics: [{ Partitions: [{ ErrorCode: ErrorCode.None }] }] };
        });
    }

    /// <summary>The new topic may be on other disks, so its writes alone would prove nothing.</summary>
    private async Task ReplaceTopicAsync(Node[] nodes)
    {
        await _route.DeleteAsync();
        await UntilAsync(() => Task.FromResult(nodes.All(static node => node.Disks.Room >= BallastBytes / 2)));
        await _route.CreateAsync();
    }

    private Task SetAsync(string key, string value)
    {
        var change = new IncrementalAlterConfigsRequest
        {
            Resources = [new() { ResourceType = TopicResource, ResourceName = Topic, Configs = [new() { Name = key, Value = value }] }],
        };
        return UntilAsync(async () =>
            await client.AskAsync(client.AnyNode(), ApiKey.IncrementalAlterConfigs, change) is { Responses: [{ ErrorCode: ErrorCode.None }] });
    }

    private async Task UntilAsync(Func<Task<bool>> reached)
    {
        while (!await reached())
        {
            await client.PauseAsync(TimeSpan.FromSeconds(2));
        }
    }

    private async Task<ErrorCode?> WriteAsync(int bytes, short acks = 1)
    {
        await _route.RefreshAsync();
        if (_route.LeaderOf(0) < 0)
        {
            return ErrorCode.LeaderNotAvailable;
        }

        // The oldest timestamp there is, so that the records expire whatever the broker's clock shows.
        using var batch = new RecordBatchBuilder(new());
        batch.Append(1, default(ReadOnlyMemory<byte>?), new byte[bytes]);
        var request = new ProduceRequest
        {
            Acks = acks,
            TimeoutMs = Client.TimeoutMs,
            TopicData = [new() { Name = Topic, TopicId = _route.Id, PartitionData = [new() { Records = new RecordData(batch.ToArray()) }] }],
        };
        return (await client.AskAsync(_route.LeaderOf(0) - 1, ApiKey.Produce, request))?.Responses[0].PartitionResponses[0].ErrorCode;
    }
}
