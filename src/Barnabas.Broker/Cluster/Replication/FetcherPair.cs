using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Client.Clusters;
using Barnabas.Network.Brokers;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Replicates partitions from one leader over two connections. A fetcher has one request in flight, so the large responses
/// of a backlog would delay the commits of all partitions beside it. Those with a backlog therefore go to a second
/// fetcher, which starts when it is first needed. Thread-safe.
/// </summary>
internal sealed class FetcherPair : IFetcherOwner, IAsyncDisposable
{
    /// <summary>
    /// A partition that has caught up waits for the main fetcher's next request before it can join the ISR. The limit does
    /// not apply while a throttle suspends the catch-up, which may then take hours.
    /// </summary>
    private const int MaxWaitDuringCatchUpMs = 50;

    /// <summary>Taken before the lock of either fetcher, so that a partition is never seen between the two.</summary>
    private readonly Lock _gate = new();

    private readonly Func<ReplicaFetcher> _startCatchUp;
    private readonly ReplicaFetcher _main;
    private ReplicaFetcher? _catchUp;
    private bool _isDisposed;

    /// <param name="leader">Whom it fetches from.</param>
    /// <param name="options">The settings of its connections and requests.</param>
    /// <param name="predecessors">Completes when the fetchers that had its partitions before no longer write to them.</param>
    /// <param name="seed">For the jitter of its connections.</param>
    /// <param name="tasks">Owns its loops.</param>
    /// <param name="logger">For truncations and errors.</param>
    public FetcherPair(BrokerNode leader, ReplicaFetchersOptions options, Task predecessors, int seed, NodeTasks tasks, ILogger logger)
    {
        _startCatchUp = () => Start(after: Task.CompletedTask);
        _main = Start(after: predecessors);

        ReplicaFetcher Start(Task after) => new(new BrokerLink(leader, options.Link, new Random(seed)), options, this, after, tasks, logger);
    }

    public BrokerNode Leader => _main.Leader;

    public bool IsIdle
    {
        get
        {
            lock (_gate)
            {
                return _main.IsIdle && _catchUp?.IsIdle != false;
            }
        }
    }

    public void Follow(Partition partition, int leaderEpoch)
    {
        lock (_gate)
        {
            _catchUp?.Unfollow(partition);
            _main.Follow(partition, leaderEpoch);
        }
    }

    public void Unfollow(Partition partition)
    {
        lock (_gate)
        {
            _catchUp?.Unfollow(partition);
            _main.Unfollow(partition);
        }
    }

    public int MaxWaitMsOf(ReplicaFetcher fetcher)
    {
        lock (_gate)
        {
            return _catchUp is { IsActive: true } && fetcher != _catchUp ? MaxWaitDuringCatchUpMs : int.MaxValue;
        }
    }

    public void HandOver(ReplicaFetcher from, Partition partition, FollowedPartition followed)
    {
        lock (_gate)
        {
            if (!_isDisposed && from.TryRelease(followed))
            {
                _catchUp ??= _startCatchUp();
                (followed.Backlog == Backlog.Apart ? _catchUp : _main).Adopt(partition, followed);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        // Both stop at once, because either may be waiting for the disk.
        ValueTask catchUp = _catchUp?.DisposeAsync() ?? ValueTask.CompletedTask;
        await _main.DisposeAsync().ConfigureAwait(false);
        await catchUp.ConfigureAwait(false);
    }
}
