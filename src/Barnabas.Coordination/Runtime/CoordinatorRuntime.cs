using System.Collections.Concurrent;
using Barnabas.Coordination.Catalog;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// The coordinators for the partitions of one internal topic that this broker leads. Each has a shard and a loop, but no thread of its own. They
/// start and end with the leadership, and requests find them by partition. Thread-safe.
/// </summary>
internal sealed class CoordinatorRuntime<TShard>(
    Func<int, TShard> createShard,
    CoordinatorRecordCodec codec,
    CoordinatorRuntimeOptions options,
    TimeProvider time,
    ILogger logger)
    where TShard : class, ICoordinatorShard
{
    private readonly ConcurrentDictionary<int, ShardLoop<TShard>> _loops = new();
    private readonly Lock _leadership = new();
    private readonly List<Task> _ending = [];
    private volatile ITopicCatalog _topics = EmptyCatalog.Instance;
    private bool _stopped;

    /// <summary>The partitions that have a coordinator here or are about to get one.</summary>
    public ICollection<int> Partitions => _loops.Keys;

    internal int CountIn(ShardState state) => _loops.Count(loop => loop.Value.State == state);

    /// <summary>Returns the leader epoch of a shard, or null if it no longer coordinates its partition.</summary>
    internal int? EpochOf(int partition, TShard shard) =>
        _loops.TryGetValue(partition, out var loop) && loop.Shard == shard && loop.State == ShardState.Active ? loop.Epoch : null;

    /// <summary>Starts the coordinator of a partition that this broker now leads. An epoch that is not newer than the known one is ignored.</summary>
    public void Load(int partition, int leaderEpoch, ICoordinatorLog log)
    {
        lock (_leadership)
        {
            if (_stopped)
            {
                return;
            }

            if (_loops.TryGetValue(partition, out var known))
            {
                if (known.Epoch >= leaderEpoch)
                {
                    return;
                }

                if (known.State != ShardState.Failed)
                {
                    known.RaiseEpoch(leaderEpoch);
                    return;
                }
            }

            var loop = new ShardLoop<TShard>(leaderEpoch, createShard(partition), log, codec, options, time, logger, () => _topics);
            _loops[partition] = loop;
            loop.StartLoading();
        }
    }

    /// <summary>
    /// Ends the coordinator of a partition that this broker no longer leads, either as of an epoch, which is ignored if it is not newer than the known one, or
    /// permanently (null).
    /// </summary>
    public void Unload(int partition, int? leaderEpoch)
    {
        lock (_leadership)
        {
            if (_loops.TryGetValue(partition, out var loop) && !(leaderEpoch <= loop.Epoch))
            {
                _loops.TryRemove(partition, out _);
                Close(loop);
            }
        }
    }

    /// <summary>
    /// Sends a request to the coordinator of a partition. The response comes once everything that it depends on is committed. It is <c>NOT_COORDINATOR</c> if
    /// there is no coordinator here, or <c>COORDINATOR_LOAD_IN_PROGRESS</c> if it is still loading.
    /// </summary>
    public Task<CoordinatorAnswer<TResponse>> AskAsync<TResponse>(int partition, Action<TShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class =>
        _loops.TryGetValue(partition, out var loop)
            ? loop.Ask(request)
            : Task.FromResult(new CoordinatorAnswer<TResponse>(ErrorCode.NotCoordinator, null));

    /// <summary>
    /// Like <see cref="AskAsync"/>, but waits briefly for a loading coordinator. For requests whose errors some clients report to the application instead of
    /// retrying.
    /// </summary>
    internal Task<CoordinatorAnswer<TResponse>> AskLoadedAsync<TResponse>(int partition, Action<TShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class =>
        _loops.TryGetValue(partition, out var loop)
            ? loop.Ask(request, awaitsLoad: true)
            : Task.FromResult(new CoordinatorAnswer<TResponse>(ErrorCode.NotCoordinator, null));

    /// <summary>Notifies every shard of changed topics. Must be called from one thread, in order.</summary>
    public void ChangeTopics(CatalogChange change)
    {
        _topics = change.Catalog;
        foreach (var (_, loop) in _loops)
        {
            loop.ChangeTopics(change);
        }
    }

    /// <summary>Stops all shards and responds to all waiting requests. Once this completes, nothing more is appended.</summary>
    public async Task StopAsync()
    {
        Task[] ending;
        lock (_leadership)
        {
            _stopped = true;
            foreach (var (_, loop) in _loops)
            {
                Close(loop);
            }

            _loops.Clear();
            ending = [.. _ending];
        }

        await Task.WhenAll(ending).ConfigureAwait(false);
    }

    private void Close(ShardLoop<TShard> loop)
    {
        _ending.RemoveAll(static ended => ended.IsCompleted);
        _ending.Add(loop.Ended);
        loop.Close();
    }

    private sealed class EmptyCatalog : ITopicCatalog
    {
        public static EmptyCatalog Instance { get; } = new();

        public long Offset => -1;

        public IEnumerable<string> Names => [];

        public CatalogTopic? Find(string name) => null;

        public CatalogTopic? Find(Guid id) => null;
    }
}
