using Barnabas.Coordination.Groups;
using Barnabas.Metadata;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>
/// The leaders and coordinators, as all clients know them together. They never go back to an earlier leader: like Kafka's, a deposed coordinator that has not heard of
/// its successor answers from its old state.
/// </summary>
internal sealed class Routes
{
    public const string Topic = "payments";

    /// <summary>Of this topic and of the internal ones.</summary>
    public const int Partitions = 3;

    private const short LastVersionWithOneKey = 3;

    private readonly Dictionary<(string Topic, int Partition), (int Node, int Epoch)> _leaders = [];

    public static string[] Topics { get; } = [Topic, TopicName.TransactionState, TopicName.ConsumerOffsets];

    public bool AreKnown => _leaders.Count == Topics.Length * Partitions;

    public int LeaderOf(int partition) => _leaders[(Topic, partition)].Node;

    public int CoordinatorOf(string transactionalId) => _leaders[(TopicName.TransactionState, CoordinatorPartition.Of(transactionalId, Partitions))].Node;

    public int GroupCoordinatorOf(string group) => _leaders[(TopicName.ConsumerOffsets, CoordinatorPartition.Of(group, Partitions))].Node;

    /// <summary>Has the topics created, and then keeps asking each node for their leaders.</summary>
    public async Task FollowAsync(Client client, bool isCompacted)
    {
        // Each record has a key of its own, so compaction may remove only what was aborted.
        string policy = isCompacted ? "compact" : "delete";
        var creation = new CreateTopicsRequest
        {
            Topics =
            [
                new()
                {
                    Name = Topic,
                    NumPartitions = Partitions,
                    ReplicationFactor = Machines.Count,
                    Configs = [new() { Name = "segment.ms", Value = "2000" }, new() { Name = "cleanup.policy", Value = policy }],
                },
            ],
            TimeoutMs = Client.TimeoutMs,
        };
        while (!AreKnown)
        {
            await client.PauseAsync(TimeSpan.FromSeconds(1));
            await client.AskAsync(0, ApiKey.CreateTopics, creation);
            await client.AskAsync(0, ApiKey.FindCoordinator, new FindCoordinatorRequest { Key = "a group", KeyType = 0 }, LastVersionWithOneKey);
            await client.AskAsync(0, ApiKey.FindCoordinator, new FindCoordinatorRequest { Key = "a transaction", KeyType = 1 }, LastVersionWithOneKey);
            await RefreshAsync(client, 0);
        }

        foreach (int node in Enumerable.Range(0, Machines.Count))
        {
            client.Start(async () =>
            {
                while (true)
                {
                    await client.PauseAsync(TimeSpan.FromSeconds(1));
                    await RefreshAsync(client, node);
                }
            });
        }
    }

    private async Task RefreshAsync(Client client, int node)
    {
        var request = new MetadataRequest { Topics = [.. Topics.Select(static topic => new MetadataRequest.MetadataRequestTopic { Name = topic })], AllowAutoTopicCreation = false };
        var response = await client.AskAsync(node, ApiKey.Metadata, request);
        foreach (var topic in response?.Topics ?? [])
        {
            foreach (var partition in topic.Partitions.Where(static partition => partition.ErrorCode == ErrorCode.None))
            {
                var key = (topic.Name!, partition.PartitionIndex);
                if (!_leaders.TryGetValue(key, out var known) || known.Epoch < partition.LeaderEpoch)
                {
                    client.Log($"{Node.NameOf(partition.LeaderId)} leads {topic.Name}-{partition.PartitionIndex} in epoch {partition.LeaderEpoch}");
                    _leaders[key] = (partition.LeaderId - 1, partition.LeaderEpoch);
                    client.OnNewLeader(partition.LeaderId);
                }
            }
        }
    }
}
