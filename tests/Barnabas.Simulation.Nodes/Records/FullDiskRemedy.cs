using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>
/// Fills the disk of a topic's only replica for good, and then follows the manual: it shortens the retention. The broker has to free space without having any.
/// </summary>
internal sealed class FullDiskRemedy(Client client, Machines machines)
{
    private const sbyte TopicResource = 2;

    /// <summary>Enough that the other logs on the disk cannot use up all the space that is freed.</summary>
    private const int BallastBytes = 200_000;

    private static readonly TopicPlan Topic = new("ballast", Partitions: 1) { Replicas = 1 };

    private readonly TopicRoute _route = new(client, Topic);

    public bool IsDone { get; private set; }

    /// <summary>What it waits for.</summary>
    public string Step { get; private set; } = "a topic cannot be created and written";

    public void Start() => client.Start(RunAsync);

    private async Task RunAsync()
    {
        await _route.CreateAsync();
        await UntilAsync(async () => await WriteAsync(BallastBytes) == ErrorCode.None);
        Node node = machines[_route.ReplicasOf(0)[0]];
        await UntilAsync(() => Task.FromResult(node.DirectoryOf(Topic.Name, 0) is not null));
        node.Disks.FillForGood(node.DirectoryOf(Topic.Name, 0)!);

        Step = $"the full disk of {node.Name} does not refuse records";

        // A full directory takes records again when the refused ones would fit.
        await UntilAsync(async () => await WriteAsync(BallastBytes / 4) == ErrorCode.KafkaStorageError);

        Step = $"a shorter retention does not free the full disk of {node.Name}";
        var change = new IncrementalAlterConfigsRequest
        {
            Resources = [new() { ResourceType = TopicResource, ResourceName = Topic.Name, Configs = [new() { Name = "retention.ms", Value = "1" }] }],
        };
        await UntilAsync(async () => await client.AskAsync(client.AnyNode(), ApiKey.IncrementalAlterConfigs, change) is { Responses: [{ ErrorCode: ErrorCode.None }] });
        await UntilAsync(async () => await WriteAsync(BallastBytes / 100) == ErrorCode.None);
        IsDone = true;
    }

    private async Task UntilAsync(Func<Task<bool>> reached)
    {
        while (!await reached())
        {
            await client.PauseAsync(TimeSpan.FromSeconds(2));
        }
    }

    private async Task<ErrorCode?> WriteAsync(int bytes)
    {
        // The oldest timestamp there is, so that the records expire whatever the broker's clock shows.
        using var batch = new RecordBatchBuilder(new());
        batch.Append(1, default(ReadOnlyMemory<byte>?), new byte[bytes]);
        var request = new ProduceRequest
        {
            Acks = 1,
            TimeoutMs = Client.TimeoutMs,
            TopicData = [new() { Name = Topic.Name, TopicId = _route.Id, PartitionData = [new() { Records = new RecordData(batch.ToArray()) }] }],
        };
        return (await client.AskAsync(_route.ReplicasOf(0)[0] - 1, ApiKey.Produce, request))?.Responses[0].PartitionResponses[0].ErrorCode;
    }
}
