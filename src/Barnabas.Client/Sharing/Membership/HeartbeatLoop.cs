using System.Diagnostics;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing.Sessions;
using Barnabas.Network.Brokers;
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
    ILogger logger) : IAsyncDisposable
{
    /// <summary>Leaving only saves the group a session timeout, so it is not worth a long wait.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(5);

    private readonly string _group = options.GroupId!;
    private readonly Lock _gate = new();
    private readonly LoopSignal _wake = new(options.Time);
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _abort = new();
    private volatile KafkaException? _failure;
    private volatile IReadOnlyList<PartitionId> _assignment = [];
    private Task? _loop;

    /// <summary>Why the last heartbeat failed; null if it did not.</summary>
    public KafkaException? Failure => _failure;

    public IReadOnlyList<PartitionId> Assignment => _assignment;

    private long Now => options.Time.MonotonicMs;

    public void Subscribe(IEnumerable<string> topics)
    {
        lock (_gate)
        {
            membership.Subscribe(topics);
            _loop ??= Task.Run(RunAsync);
        }

        _wake.Signal();
    }

    /// <summary>Leaves the group, and stops the loop.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        Task? loop;
        lock (_gate)
        {
            membership.Subscribe([]);
            loop = _loop;
        }

        await _closing.CancelAsync().ConfigureAwait(false);
        _wake.Signal();
        if (loop is not null)
        {
            await loop.WaitAsync(LeaveTimeout, options.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _abort.CancelAsync().ConfigureAwait(false);
            await loop.ConfigureAwait(false);
        }
    }

    /// <summary>For after <see cref="CloseAsync"/>.</summary>
    public ValueTask DisposeAsync()
    {
        _wake.Dispose();
        _closing.Dispose();
        _abort.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task RunAsync()
    {
        Activity.Current = null;
        while (!_abort.IsCancellationRequested)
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
                await _wake.WaitAsync(due == long.MaxValue ? due : due - now).ConfigureAwait(false);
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
        int coordinator = await cluster.FindCoordinatorAsync(CoordinatorType.Group, _group, _abort.Token).ConfigureAwait(false);
        using var answer = await cluster
            .AskAsync<ShareGroupHeartbeatResponse>(coordinator, ApiKey.ShareGroupHeartbeat, _ => request, _abort.Token, isCoordination: true)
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
