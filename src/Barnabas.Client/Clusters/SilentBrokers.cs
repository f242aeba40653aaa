using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Ends the wait for a broker that has stopped responding and has been replaced. A frozen machine does not close its
/// connections, so its requests would wait for <c>request.timeout.ms</c>. Silence alone ends nothing: the connections
/// are closed only if another broker confirms the change. The requests then fail as after a timeout. Thread-safe.
/// </summary>
internal sealed class SilentBrokers(ClientOptions options, BrokerLinks links, MetadataLoop metadata, ILogger logger)
{
    /// <summary>The shortest time between two questions about one silence.</summary>
    public const long AskAgainMs = 250;

    private const long MaxAskAgainMs = 5_000;

    /// <summary>The time between two questions grows to this fraction of the silence so far.</summary>
    private const int SilenceDivisor = 10;

    private readonly int _suspectAfterMs = options.SuspectAfterMs;

    private long Now => options.Time.MonotonicMs;

    /// <summary>Watches a request about a broker's partitions until the result is disposed.</summary>
    /// <param name="broker">The broker's id.</param>
    /// <param name="view">The view in which the broker was chosen.</param>
    /// <param name="heldMs">How long the request allows the broker to hold the response.</param>
    public IDisposable? WatchLeader(int broker, ClusterView view, long heldMs) => Watch(
        broker,
        view,
        heldMs,
        async () => HasLostPartitions(broker, view, metadata.View)
            || HasLostPartitions(broker, view, await metadata.RefreshAsync(CancellationToken.None).ConfigureAwait(false)));

    /// <summary>Like <see cref="WatchLeader"/>, but waits until all partitions have moved, because a share session's locks end with it.</summary>
    public IDisposable? WatchSession(int broker, ClusterView view, long heldMs) => Watch(
        broker,
        view,
        heldMs,
        async () => HasLostAll(broker, view, metadata.View)
            || HasLostAll(broker, view, await metadata.RefreshAsync(CancellationToken.None).ConfigureAwait(false)));

    /// <summary>
    /// Like <see cref="WatchLeader"/>, but <paramref name="isReplaced"/> asks the cluster. Returns null if there is no
    /// other broker to ask.
    /// </summary>
    public IDisposable? Watch(int broker, ClusterView view, long heldMs, Func<Task<bool>> isReplaced) =>
        view.Brokers.Count > 1 ? new Wait(this, options.Time, broker, heldMs + _suspectAfterMs, isReplaced) : null;

    private static bool HasLostAll(int broker, ClusterView before, ClusterView now) => HasLostPartitions(broker, before, now)
        && !now.Topics.Values.Any(topic => topic.Partitions.Any(partition => partition.LeaderId == broker));

    /// <summary>Whether a partition has moved to another leader, or the broker has left the ISR of one that it follows.</summary>
    private static bool HasLostPartitions(int broker, ClusterView before, ClusterView now)
    {
        foreach (TopicView topic in before.Topics.Values)
        {
            TopicView? current = now.FindTopic(topic.Name);
            foreach (PartitionView old in topic.Partitions)
            {
                if (current?.Find(old.Partition) is { LeaderId: >= 0 } partition && partition.LeaderId != broker
                    && (old.LeaderId == broker || (old.InSyncReplicas.Contains(broker) && !partition.InSyncReplicas.Contains(broker))))
                {
                    return true;
                }
            }
        }

        return false;
    }

    private async Task CheckAsync(Wait wait)
    {
        long dueMs = Math.Max(wait.BegunMs, links.ThrottledUntilMs(wait.Broker)) + wait.GraceMs;
        long overdueMs = Now - dueMs;
        if (overdueMs < 0)
        {
            wait.CheckAfter(-overdueMs);
            return;
        }

        links.MarkSilent(wait.Broker);
        try
        {
            if (await wait.IsReplaced().ConfigureAwait(false) && !wait.IsOver)
            {
                ClusterLog.Replaced(logger, wait.Broker, Now - wait.BegunMs);
                links.AbandonAll(wait.Broker);
                return;
            }
        }
        catch (Exception e) when (e is KafkaException or ProtocolException or ObjectDisposedException)
        {
            ClusterLog.NoWordOnSilence(logger, wait.Broker, e.Message);
        }

        wait.CheckAfter(Math.Clamp(overdueMs / SilenceDivisor, AskAgainMs, MaxAskAgainMs));
    }

    /// <summary>The wait for one response.</summary>
    private sealed class Wait : IDisposable
    {
        private readonly SilentBrokers _owner;
        private readonly ITimer _timer;
        private volatile bool _isOver;

        public Wait(SilentBrokers owner, TimeProvider time, int broker, long graceMs, Func<Task<bool>> isReplaced)
        {
            _owner = owner;
            Broker = broker;
            GraceMs = graceMs;
            IsReplaced = isReplaced;
            BegunMs = time.MonotonicMs;
            _timer = OwnContext.CreateTimer(time, static wait => ((Wait)wait!).Check(), this);
            CheckAfter(graceMs);
        }

        public int Broker { get; }

        public long BegunMs { get; }

        public long GraceMs { get; }

        public Func<Task<bool>> IsReplaced { get; }

        public bool IsOver => _isOver;

        /// <summary>Does nothing after the disposal.</summary>
        public void CheckAfter(long ms) => _timer.Change(TimeSpan.FromMilliseconds(ms), Timeout.InfiniteTimeSpan);

        public void Dispose()
        {
            _isOver = true;
            _timer.Dispose();
        }

        private void Check()
        {
            if (!_isOver)
            {
                _ = _owner.CheckAsync(this);
            }
        }
    }
}
