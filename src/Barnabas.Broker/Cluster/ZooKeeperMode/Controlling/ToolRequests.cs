using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Controlling;

/// <summary>
/// Serves the requests that tools and other brokers make by creating a znode, and deletes the znode when the controller is done. Owned by a
/// <see cref="ZnodeTerm"/>.
/// </summary>
internal sealed class ToolRequests(ZnodeController control, ZnodeStore store, int election, ILogger logger)
{
    private const long RetryMs = 10_000;

    /// <summary>The failed requests, and when to retry each.</summary>
    private readonly Dictionary<string, long> _postponed = new(StringComparer.Ordinal);

    /// <summary>The content of <c>/admin/reassign_partitions</c> whose reassignments have been started.</summary>
    private (KnownZnode Node, AlterPartitionReassignmentsRequest Request)? _moving;

    /// <summary>
    /// Serves the first request that can be served, and returns whether there was one. Only one, because reading a write back may reveal changes that must be
    /// applied to the partitions first.
    /// </summary>
    public async Task<bool> ServeAsync(BrokerUpdaters updaters, long nowMs)
    {
        if (Pending(updaters).FirstOrDefault(request => _postponed.GetValueOrDefault(request.Path) <= nowMs) is not ({ } path, var serve))
        {
            return false;
        }

        try
        {
            await serve().ConfigureAwait(false);
            _postponed.Remove(path);
        }
        catch (ZooKeeperException failure) when (!failure.IsDisconnection)
        {
            // A znode that cannot be written must not hold up the rest of the controller's work.
            if (!_postponed.TryAdd(path, nowMs))
            {
                _postponed[path] = nowMs + RetryMs;
                logger.RequestRefused(path, failure.Message);
            }

            throw;
        }

        return true;
    }

    private IEnumerable<(string Path, Func<Task> Serve)> Pending(BrokerUpdaters updaters)
    {
        foreach (string path in store.Znodes.Children(KafkaPaths.DirectoryEvents).Select(static name => KafkaPaths.Join(KafkaPaths.DirectoryEvents, name)))
        {
            yield return (path, () => AskForLostReplicasAsync(path, updaters));
        }

        if (store.Znodes[KafkaPaths.Elections] is { Data.Length: > 0 })
        {
            yield return (KafkaPaths.Elections, ElectAsync);
        }

        if (store.Znodes[KafkaPaths.Reassignments] is { Data.Length: > 0 } node && (node != _moving?.Node || !IsUnderWay(_moving.Value.Request)))
        {
            yield return (KafkaPaths.Reassignments, () => node == _moving?.Node ? DeleteAsync(KafkaPaths.Reassignments) : BeginMovesAsync(node));
        }

        TopicReader topics = store.Reader.Topics;
        foreach (TopicImage topic in topics.WithoutId.Values)
        {
            yield return (KafkaPaths.Topic(topic.Name), () => GiveIdAsync(topic));
        }

        foreach (string name in store.Znodes.Children(KafkaPaths.Deletions))
        {
            if (!topics.DeletesTopics || store.Znodes[KafkaPaths.Topic(name)] is null || (topics.Deleting.TryGetValue(name, out var topic) && updaters.HaveDeleted(topic)))
            {
                yield return (KafkaPaths.Deletion(name), () => topics.DeletesTopics ? store.WriteAsync(election, ZnodeWriter.Remove(name)) : DeleteAsync(KafkaPaths.Deletion(name)));
            }
        }

        if (store.Znodes[KafkaPaths.Features] is null)
        {
            yield return (KafkaPaths.Features, () => store.WriteAsync(election, [new(KafkaPaths.Features, ClusterZnodes.WriteFeatures())]));
        }

        if (!topics.WithoutIdCopy.IsEmpty)
        {
            yield return (KafkaPaths.Topics, () => store.WriteAsync(election, topics.WithoutIdCopy.Values.Select(TopicReader.CopyId)));
        }
    }

    private Task DeleteAsync(string path) => store.WriteAsync(election, [new(path, null)]);

    private async Task ElectAsync()
    {
        var request = Read(KafkaPaths.Elections, AdminZnodes.ReadElections, new() { TopicPartitions = [] });
        await control.DecideAsync((controller, _) => controller.ElectLeaders(request)).ConfigureAwait(false);
        await DeleteAsync(KafkaPaths.Elections).ConfigureAwait(false);
    }

    private async Task BeginMovesAsync(KnownZnode node)
    {
        var request = Read(KafkaPaths.Reassignments, AdminZnodes.ReadReassignments, new());
        var result = await control.DecideAsync((controller, _) => controller.AlterPartitionReassignments(request)).ConfigureAwait(false);
        _moving = (node, request);
        foreach (string refusal in result.Reply.Responses.SelectMany(static topic => topic.Partitions).Select(static partition => partition.ErrorMessage).OfType<string>().Distinct())
        {
            logger.RequestRefused(KafkaPaths.Reassignments, refusal);
        }
    }

    private bool IsUnderWay(AlterPartitionReassignmentsRequest request) => request.Topics.Exists(topic =>
        topic.Partitions.Exists(asked => store.Reader.Image.Topics.Partition(topic.Name, asked.PartitionIndex) is { } partition && Reassignment.Of(partition).IsUnderWay));

    private Task GiveIdAsync(TopicImage topic) =>
        store.WriteAsync(election, [new(KafkaPaths.Topic(topic.Name), TopicZnodes.WriteAssignment(topic.Id == Guid.Empty ? topic with { Id = control.NewTopicId() } : topic))]);

    /// <summary>A broker reports only that a disk has failed. Its response to a full LeaderAndIsr request shows which replicas are affected.</summary>
    private Task AskForLostReplicasAsync(string path, BrokerUpdaters updaters)
    {
        updaters.Repeat(Read(path, ClusterZnodes.ReadDirectoryFailure, -1));
        return DeleteAsync(path);
    }

    private T Read<T>(string path, Func<byte[], T> read, T nothing)
    {
        try
        {
            return read(store.Znodes[path]!.Data);
        }
        catch (Exception failure) when (ZnodeJson.IsMalformed(failure))
        {
            logger.RequestRefused(path, failure.Message);
            return nothing;
        }
    }
}
