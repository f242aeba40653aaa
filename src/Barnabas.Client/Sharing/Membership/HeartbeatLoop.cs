using System.Diagnostics;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing.Sessions;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Sharing.Membership;

/// <summary>
/// Sends the heartbeats of a <see cref="ShareMembership"/>. It never gives up, so a consumer recovers once the cause of a
/// refusal is fixed. Starts with the first subscription. Thread-safe.
/// </summary>
internal sealed class HeartbeatLoop(
    ShareConsumerOptions options,
    ClusterClient cluster,
    ShareMembership membership,
    Action onBeat,
    Action<KafkaException> onRefused,
    ILogger logger) : BackgroundLoop(options.Time, "Kafka group")
{
    /// <summary>Leaving only saves the group a session timeout, so it is not worth a long wait.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);

    private readonly string _group = options.GroupId!;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private volatile KafkaException? _failure;
    private volatile IReadOnlyList<PartitionId> _assignment = [];

    /// <summary>Why the last heartbeat failed; null if it did not.</summary>
    public KafkaException? Failure => _failure;

    public IReadOnlyList<PartitionId> Assignment => _assignment;

    public void Subscribe(IEnumerable<string> topics)
    {
        lock (_gate)
        {
            membership.Subscribe(topics);
            Start();
        }

        Wakeup.Signal();
    }

    /// <summary>Leaves the group, and stops the loop.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            membership.Subscribe([]);
        }

        await _closing.CancelAsync().ConfigureAwait(false);
        Wakeup.Signal();
        await Running.WaitAsync(LeaveTimeout, options.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await StopAsync().ConfigureAwait(false);
    }

    /// <summary>For after <see cref="CloseAsync"/>.</summary>
    public override ValueTask DisposeAsync()
    {
        _closing.Dispose();
        return base.DisposeAsync();
    }

    protected override async Task RunAsync()
    {
        Activity.Current = null;
        while (!IsStopping)
        {
            bool isClosing = _closing.IsCancellationRequested;
            long due;
            lock (_gate)
            {
                due = membership.DueMs;
            }

            long now = Now;
            if (due <= now)
            {
                await BeatAsync().ConfigureAwait(false);
            }
            else if (isClosing)
            {
                return;
            }
            else
            {
                await Wakeup.WaitAsync(due == long.MaxValue ? due : due - now).ConfigureAwait(false);
            }
        }
    }

    private async Task BeatAsync()
    {
        ShareGroupHeartbeatRequest request;
        lock (_gate)
        {
            request = membership.Request();
        }

        KafkaException? failure;
        try
        {
            ShareGroupHeartbeatResponse response = await SendAsync(request).ConfigureAwait(false);
            lock (_gate)
            {
                failure = membership.OnResponse(request, response, Now);
            }
        }
        catch (Exception e)
        {
            // Catch everything: if this loop died, the member would silently drop out of its group.
            failure = e is KafkaException known ? ShareErrors.Explained(_group, known) : new(ErrorCode.UnknownServerError, e.Message, e);
            lock (_gate)
            {
                membership.OnFailure(Now);
            }
        }

        _failure = failure;
        if (failure is not null)
        {
            OnFailure(failure);
        }

        if (!ReferenceEquals(_assignment, membership.Assignment))
        {
            _assignment = membership.Assignment;
            ShareLog.Assigned(logger, membership.MemberId, _group, _assignment.Count);
        }

        onBeat();
    }

    private async Task<ShareGroupHeartbeatResponse> SendAsync(ShareGroupHeartbeatRequest request)
    {
        // A close does not wait for a cluster that has never answered.
        await cluster.RequireBrokersAsync(_closing.Token).ConfigureAwait(false);
        int coordinator = await cluster.FindCoordinatorAsync(CoordinatorType.Group, _group, Stopping).ConfigureAwait(false);
        using IDisposable? watch = cluster.WatchCoordinator(CoordinatorType.Group, _group, coordinator);
        using var answer = await cluster
            .AskAsync<ShareGroupHeartbeatResponse>(coordinator, ApiKey.ShareGroupHeartbeat, _ => request, Stopping, isCoordination: true)
            .ConfigureAwait(false);
        return answer.Response;
    }

    private void OnFailure(KafkaException failure)
    {
        ShareLog.HeartbeatFailed(logger, _group, failure.Message);
        if (failure.Code is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.NetworkException)
        {
            cluster.ForgetCoordinator(CoordinatorType.Group, _group);
        }
        else if (ShareErrors.NeedsAttention(failure) && !ShareMembership.IsFenced(failure.Code))
        {
            onRefused(failure);
        }
    }
}
