using Barnabas.Broker.Checks;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Coordinators;

/// <summary>
/// The coordinators of one kind on this broker: a shard for each partition of their internal topic that it leads. They are loaded and unloaded as the metadata
/// changes, after the partitions themselves. <c>configuredPartitions</c> is the topic's partition count until it exists. Thread-safe; lives as long as the
/// broker accepts requests.
/// </summary>
internal abstract class HostedCoordinator<TShard>(int brokerId, string topic, PartitionTable partitions, Func<int> configuredPartitions) : IMetadataPublisher
    where TShard : class, ICoordinatorShard
{
    private volatile int _partitionCount;
    private bool _hasMetadata;

    /// <summary>Set by the coordinator's part before the first request, if clients can make its state grow.</summary>
    public CoordinatorMemory<TShard>? Memory { get; set; }

    protected abstract CoordinatorRuntime<TShard> Runtime { get; }

    /// <summary>Returns the partition of the internal topic that a key, such as a group id, belongs to.</summary>
    public int PartitionOf(string key) => CoordinatorPartition.Of(key, _partitionCount > 0 ? _partitionCount : configuredPartitions());

    /// <summary>Sends a request to the coordinator of a key.</summary>
    public Task<CoordinatorAnswer<TResponse>> AskAsync<TResponse>(string key, Action<TShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class => Runtime.AskAsync(PartitionOf(key), request);

    /// <summary>Sends a request to the coordinator of a key, and gives it a moment to load if it has just moved to this broker.</summary>
    public Task<CoordinatorAnswer<TResponse>> AskLoadedAsync<TResponse>(string key, Action<TShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class => Runtime.AskLoadedAsync(PartitionOf(key), request);

    /// <summary>Wraps a request, so that it runs only if there is memory for the bytes that it may add to its key.</summary>
    public Action<TShard, Decision, PendingReply<TResponse>> WithinBudget<TResponse>(
        string owner, string key, Func<TShard, long> growth, Action<TShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class => (shard, decision, reply) =>
        {
            if (Memory?.Admit(owner, key, growth(shard), reply) != false)
            {
                request(shard, decision, reply);
            }
        };

    /// <summary>
    /// Wraps a request whose reply copies stored state, so that it runs only if there is memory for the copy. Replies pile
    /// up while they wait for replication.
    /// </summary>
    public static Action<TShard, Decision, PendingReply<TResponse>> Copying<TResponse>(
        RequestMemory? memory, Func<TShard, long> bytes, Action<TShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class => (shard, decision, reply) =>
        {
            if (memory?.TryReserveConcurrently(bytes(shard)) == false)
            {
                reply.Fail(ErrorCode.CoordinatorLoadInProgress);
                return;
            }

            request(shard, decision, reply);
        };

    /// <summary>Sends a request about several keys to the coordinator that they share.</summary>
    public Task<CoordinatorAnswer<TResponse>> AskAsync<TResponse>(int partition, Action<TShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class => Runtime.AskAsync(partition, request);

    /// <summary>Sends a request to all coordinators of this broker, and skips those that have been unloaded in the meantime.</summary>
    public async Task<IReadOnlyList<CoordinatorAnswer<TResponse>>> AskAllAsync<TResponse>(Action<TShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class
    {
        var answers = await Task.WhenAll(Runtime.Partitions.Order().Select(partition => Runtime.AskAsync(partition, request))).ConfigureAwait(false);
        return [.. answers.Where(static answer => answer.Error != ErrorCode.NotCoordinator)];
    }

    /// <summary>Asks all shards for a client. Idle shards run on the caller's thread, which must not be one that serves connections.</summary>
    public async Task<IReadOnlyList<CoordinatorAnswer<TResponse>>> AskAllAsync<TResponse>(
        RequestContext context, Action<TShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class
    {
        var asked = await context.Offload(() => AskAllAsync(request)).ConfigureAwait(false);
        return await asked.ConfigureAwait(false);
    }

    /// <summary>
    /// Reads every loaded shard on its own thread. The samples are not returned as replies, because those wait for the shard's last write to be replicated.
    /// </summary>
    public async Task SampleAsync(Action<TShard, Decision> read, TimeSpan timeout, TimeProvider time)
    {
        Task replies = AskAllAsync<object>((shard, decision, reply) =>
        {
            read(shard, decision);
            decision.Reply(reply, this);
        });
        await replies.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The partition of a coordinator that serves nobody still looks healthy.</summary>
    public void Check(Inspection inspection)
    {
        if (Runtime.CountIn(ShardState.Failed) > 0)
        {
            inspection.Skip($"the state in {topic}", "a coordinator has failed and serves no clients; see the node's log");
        }
        else if (Runtime.CountIn(ShardState.Loading) > 0)
        {
            inspection.Skip($"the state in {topic}", "a coordinator is still loading");
        }
    }

    public void OnMetadataChange(MetadataChange change)
    {
        if (!_hasMetadata)
        {
            _hasMetadata = true;
            partitions.Deposed += OnDeposed;
        }

        if (change.Delta.Topics is not null)
        {
            _partitionCount = change.Image.Topics.Find(topic)?.Partitions.Length ?? 0;
        }

        Apply(change);
        if (change.Delta.Topics is { } topics && ConcernsOwnTopic(topics, change.Image.Topics))
        {
            Follow(topics.LocalChanges(brokerId));
        }
    }

    /// <summary>Fails all pending requests with an error that makes their clients look for a new coordinator. Nothing is appended after that.</summary>
    public Task StopAsync() => Runtime.StopAsync();

    /// <summary>Extracts what the shards need from a metadata change, before any of them is loaded or unloaded.</summary>
    protected abstract void Apply(MetadataChange change);

    private bool ConcernsOwnTopic(TopicsDelta delta, TopicsImage after) =>
        delta.DeletedTopics.Count > 0 || (after.Find(topic) is { } own && delta.ChangedTopics.ContainsKey(own.Id));

    private void Follow(LocalReplicaChanges changes)
    {
        foreach (var removed in changes.Removed.Where(removed => removed.Topic == topic))
        {
            Runtime.Unload(removed.Partition, leaderEpoch: null);
        }

        foreach (var follower in changes.Followers.Where(follower => follower.Topic == topic))
        {
            Runtime.Unload(follower.Partition, follower.New.LeaderEpoch);
        }

        foreach (var led in changes.Leaders.Where(led => led.Topic == topic))
        {
            // If the partition's log could not be opened, there is no coordinator either.
            if (partitions.Find(led.TopicId, led.Partition, out var partition) == ErrorCode.None)
            {
                Runtime.Load(led.Partition, led.New.LeaderEpoch, new PartitionCoordinatorLog(partition!));
            }
        }
    }

    /// <summary>Requests that write nothing would go on succeeding here, and their clients would not look for the new coordinator.</summary>
    private void OnDeposed(Partition partition, int successorEpoch)
    {
        if (partition.Id.Topic == topic)
        {
            Runtime.Unload(partition.Id.Partition, successorEpoch);
        }
    }
}
