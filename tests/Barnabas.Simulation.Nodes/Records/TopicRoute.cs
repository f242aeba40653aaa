using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>Creates and deletes a topic, and knows where its replicas are.</summary>
internal sealed class TopicRoute(Client client, TopicPlan topic)
{
    /// <summary>The last version of Metadata, Produce and Fetch that names topics.</summary>
    public const short LastVersionWithNames = 12;

    private readonly HashSet<Guid> _deleted = [];
    private MetadataResponse.MetadataResponsePartition[] _partitions = [];

    /// <summary>Empty while the topic is not known to exist.</summary>
    public Guid Id { get; private set; }

    public int LeaderOf(int partition) => _partitions[partition].LeaderId;

    public List<int> ReplicasOf(int partition) => _partitions[partition].ReplicaNodes;

    public async Task CreateAsync()
    {
        var creation = new CreateTopicsRequest
        {
            Topics =
            [
                new()
                {
                    Name = topic.Name,
                    NumPartitions = topic.Partitions,
                    ReplicationFactor = topic.Replicas,
                    Configs = [.. topic.Configs.Select(static config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Key, Value = config.Value })],
                },
            ],
            TimeoutMs = Client.TimeoutMs,
        };
        while (Id == Guid.Empty)
        {
            var created = (await client.AskAsync(client.AnyNode(), ApiKey.CreateTopics, creation))?.Topics.SingleOrDefault();
            client.Log($"asks to create {topic.Name}: {created?.ErrorCode} {created?.TopicId}");
            await client.PauseAsync(TimeSpan.FromMilliseconds(500));
            await RefreshAsync();
        }
    }

    /// <summary>Deletes by id, so that a late request cannot hit the next topic of this name.</summary>
    public async Task DeleteAsync()
    {
        var deletion = new DeleteTopicsRequest { TimeoutMs = Client.TimeoutMs, Topics = [new() { Name = null, TopicId = Id }] };
        while (await TryDeleteAsync(deletion) is not (ErrorCode.None or ErrorCode.UnknownTopicId))
        {
            await client.PauseAsync(TimeSpan.FromSeconds(1));
        }

        client.Log($"has deleted {topic.Name} {Id}");
        _deleted.Add(Id);
        Id = Guid.Empty;
    }

    public async Task RefreshAsync()
    {
        var request = new MetadataRequest { Topics = [new() { Name = topic.Name }], AllowAutoTopicCreation = false };
        if (await client.AskAsync(client.AnyNode(), ApiKey.Metadata, request, LastVersionWithNames) is { Topics: [{ ErrorCode: ErrorCode.None } found] }
            && !_deleted.Contains(found.TopicId) && found.Partitions.Count == topic.Partitions)
        {
            // Like a real client, it never goes back to an earlier leader, which would judge sequence numbers by its old log.
            bool isKnown = Id == found.TopicId;
            foreach (var partition in found.Partitions.Where(told => !isKnown || _partitions[told.PartitionIndex].LeaderEpoch < told.LeaderEpoch))
            {
                client.OnNewLeader(partition.LeaderId);
            }

            _partitions = [.. found.Partitions.OrderBy(static partition => partition.PartitionIndex)
                .Select((partition, index) => isKnown && _partitions[index].LeaderEpoch > partition.LeaderEpoch ? _partitions[index] : partition)];
            Id = found.TopicId;
        }
    }

    private async Task<ErrorCode?> TryDeleteAsync(DeleteTopicsRequest deletion)
    {
        int node = client.AnyNode();
        var error = (await client.AskAsync(node, ApiKey.DeleteTopics, deletion))?.Responses.SingleOrDefault()?.ErrorCode;
        client.Log($"asks {Node.NameOf(node + 1)} to delete {topic.Name}: {error}");
        return error;
    }
}
