using Barnabas.Broker.Background;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Sickness;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Membership;

/// <summary>
/// Keeps this broker a member of its cluster: sends the requests that <see cref="MembershipMachine"/> asks for, one at a time, until the broker leaves.
/// Thread-safe; the machine belongs to the loop.
/// </summary>
internal sealed partial class BrokerMembership : IDisposable
{
    private readonly IClusterController _controller;
    private readonly BrokerRegistrationRequest _registration;
    private readonly Func<long> _metadataOffset;
    private readonly MembershipMachine _machine;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly long _began;
    private readonly ITimer _timer;
    private readonly NodeTasks _tasks;
    private readonly Completion _registered;
    private readonly Completion _unfenced;
    private readonly Completion _left;
    private readonly Lock _gate = new();
    private Completion _wake;
    private bool _isReady;
    private bool _isLeaving;
    private volatile bool _isDisposed;
    private bool _isStarted;
    private bool _hasWarned;
    private bool _hasAmended;
    private long _brokerEpoch = -1;
    private long _heartbeats;

    public BrokerMembership(
        IClusterController controller,
        BrokerRegistrationRequest registration,
        Func<long> metadataOffset,
        MembershipOptions options,
        NodeTasks tasks,
        ILogger logger)
    {
        _controller = controller;
        _registration = registration;
        _metadataOffset = metadataOffset;
        _machine = new(options);
        _tasks = tasks;
        _registered = new(tasks.Threads);
        _unfenced = new(tasks.Threads);
        _left = new(tasks.Threads);
        _wake = new(tasks.Threads);
        _time = tasks.Time;
        _logger = logger;
        _began = _time.GetTimestamp();
        _timer = _time.CreateTimer(_ => Post(static () => { }), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The ids of the log directories that have failed since the start.</summary>
    public required Func<IEnumerable<Guid>> LostDirectories { get; init; }

    /// <summary>The ids of the log directories that are to get no new replicas.</summary>
    public required Func<IEnumerable<Guid>> CordonedDirectories { get; init; }

    /// <summary>Whether this broker's metadata has a registration under its id, of this process or of another.</summary>
    public required Func<bool> IsIdRegistered { get; init; }

    /// <summary>Whether the metadata could hold this broker's log directories, but its registration dates from before that upgrade.</summary>
    public required Func<bool> LacksDirectories { get; init; }

    /// <summary>Whether this node's own controller is the only one.</summary>
    public required Func<bool> IsOnlyController { get; init; }

    /// <summary>Whether the broker has to be fenced because it cannot apply the metadata.</summary>
    public Func<bool> IsStuck { get; init; } = static () => false;

    /// <summary>Null if this broker reports no logs.</summary>
    public SurveyMailbox? Survey { get; init; }

    /// <summary>Returns null while this broker is not to be judged.</summary>
    public Func<Vitals?> Vitals { get; init; } = static () => null;

    public Action<SicknessNews> OnSicknessNews { get; init; } = static _ => { };

    /// <summary>Called after <see cref="OnSicknessNews"/> if the broker is not fenced, with the time at which its vitals were sent.</summary>
    public Action<long> OnVitalsAccepted { get; init; } = static _ => { };

    /// <summary>The epoch of the latest registration; -1 before the first.</summary>
    public long BrokerEpoch => Volatile.Read(ref _brokerEpoch);

    /// <summary>How many heartbeats a controller has accepted.</summary>
    public long Heartbeats => Volatile.Read(ref _heartbeats);

    private TimeSpan Now => _time.GetElapsedTime(_began);

    /// <summary>Registers the broker as fenced: the cluster knows it, but it does not lead any partitions yet.</summary>
    /// <exception cref="BrokerStartException">The controller refused the broker, or there was none for too long.</exception>
    public Task RegisterAsync()
    {
        bool isFirst;
        lock (_gate)
        {
            isFirst = !_isStarted;
            _isStarted = true;
        }

        if (isFirst)
        {
            _tasks.Start("sending heartbeats", RunAsync);
        }

        return _registered.Task;
    }

    /// <summary>Unfences the registered broker, so that it can lead partitions. When this returns, the metadata shows the partitions that it leads.</summary>
    /// <exception cref="BrokerStartException">The controller keeps the broker fenced, or there was none for too long.</exception>
    public Task UnfenceAsync()
    {
        Post(() => _isReady = true);
        return _unfenced.Task;
    }

    /// <summary>Sends the next heartbeat at once, because the controller is waiting for something in it, such as a failed log directory.</summary>
    public void SendHeartbeat() => Post(static () => { });

    /// <summary>Performs a controlled shutdown: hands over leadership of as many partitions as possible.</summary>
    /// <exception cref="ControllerUnavailableException">The handover is incomplete.</exception>
    public Task LeaveAsync()
    {
        Post(() => _isLeaving = true);
        return _isStarted ? _left.Task : Task.CompletedTask;
    }

    /// <summary>Stops the heartbeats without a controlled shutdown, like a crash. The controller fences the broker when its session expires.</summary>
    public void Dispose() => Post(() => _isDisposed = true);

    private static string GoalOf(MembershipState state) => state switch
    {
        MembershipState.Unregistered => "register",
        MembershipState.Fenced => "be unfenced",
        MembershipState.Leaving => "hand over its partitions",
        _ => "send its heartbeats",
    };

    private static void Fail(Completion source, Exception reason)
    {
        source.Fail(reason);
        // There may be no waiter, and that must not be reported as an unobserved exception.
        _ = source.Task.Exception;
    }

    private void Post(Action change)
    {
        lock (_gate)
        {
            change();
            _wake.Complete();
        }
    }

    private async Task RunAsync()
    {
        try
        {
            await SendAllAsync().ConfigureAwait(false);
        }
        finally
        {
            End(_machine.State == MembershipState.Left ? _machine.Problem : "The broker has been stopped.");
            await _timer.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task SendAllAsync()
    {
        _machine.Start(Now);
        while (_machine.State != MembershipState.Left)
        {
            TimeSpan backoff = await AskAsync().ConfigureAwait(false);
            Report(backoff);
            if (backoff != TimeSpan.Zero)
            {
                _timer.Change(backoff, Timeout.InfiniteTimeSpan);
                await _wake.Task.WaitAsync(_tasks.Stopping).ConfigureAwait(false);
            }

            if (!ApplyPosted())
            {
                return;
            }
        }
    }

    private async Task<TimeSpan> AskAsync()
    {
        try
        {
            if (_machine.State == MembershipState.Unregistered)
            {
                var response = await _tasks.UntilStopping(_controller.RegisterBrokerAsync(_registration)).ConfigureAwait(false);
                return _machine.OnRegistration(response, Now);
            }

            _machine.IsStuck = IsStuck();
            var heartbeat = new BrokerHeartbeatRequest
            {
                BrokerId = _registration.BrokerId,
                BrokerEpoch = _machine.BrokerEpoch,
                CurrentMetadataOffset = _metadataOffset(),
                WantFence = _machine.WantsFence || _machine.IsStuck,
                WantShutDown = _machine.State == MembershipState.Leaving,
                OfflineLogDirs = [.. LostDirectories()],
                CordonedLogDirs = [.. CordonedDirectories()],
                UnknownTaggedFields = Survey?.Take() is { } reports ? SurveyField.Of(reports) : null,
            };
            Vitals? vitals = Vitals();
            if (vitals is not null)
            {
                heartbeat.UnknownTaggedFields = SicknessField.With(heartbeat.UnknownTaggedFields, vitals.Value);
            }

            long sentMs = _time.MonotonicMs;
            var answer = await _tasks.UntilStopping(_controller.HeartbeatAsync(heartbeat)).ConfigureAwait(false);
            Interlocked.Add(ref _heartbeats, answer.ErrorCode == ErrorCode.None ? 1 : 0);
            Survey?.Ask(SurveyField.QuestionsIn(answer.UnknownTaggedFields));
            if (SicknessField.NewsIn(answer.UnknownTaggedFields) is { } news)
            {
                OnSicknessNews(news);
            }

            if (vitals is not null && answer is { ErrorCode: ErrorCode.None, IsFenced: false })
            {
                OnVitalsAccepted(sentMs);
            }

            TimeSpan backoff = _machine.OnHeartbeat(answer, Now, IsIdRegistered());

            // Only right after an accepted heartbeat, which shows that no other process has taken the id.
            return answer.ErrorCode == ErrorCode.None && _machine.State == MembershipState.Active && !_hasAmended && LacksDirectories()
                ? await AmendAsync(backoff).ConfigureAwait(false)
                : backoff;
        }
        catch (Exception failure) when (!_tasks.IsStop(failure))
        {
            return _machine.OnSilence(failure.Message, Now, IsOnlyController());
        }
    }

    /// <summary>Registers the same incarnation again, which keeps its epoch and its partitions. After a refusal, the next heartbeat tries again.</summary>
    private async Task<TimeSpan> AmendAsync(TimeSpan backoff)
    {
        _registration.LogDirs = [.. _registration.LogDirs.Except(LostDirectories())];
        var response = await _tasks.UntilStopping(_controller.RegisterBrokerAsync(_registration)).ConfigureAwait(false);
        _hasAmended = response.ErrorCode == ErrorCode.None;
        return _hasAmended && response.BrokerEpoch != _machine.BrokerEpoch ? _machine.OnRegistration(response, Now) : backoff;
    }

    /// <summary>Passes on the changes that other threads have requested meanwhile. Returns false if the loop has to stop.</summary>
    private bool ApplyPosted()
    {
        bool isReady, isLeaving;
        lock (_gate)
        {
            if (_isDisposed)
            {
                return false;
            }

            (_wake, isReady, isLeaving) = (new(_tasks.Threads), _isReady, _isLeaving);
        }

        if (isReady && _machine.WantsFence)
        {
            _machine.Unfence(Now);
        }

        if (isLeaving && _machine.State is not (MembershipState.Leaving or MembershipState.Left))
        {
            _machine.Leave(Now);
        }

        return true;
    }

    private void Report(TimeSpan backoff)
    {
        if (_machine.BrokerEpoch != _brokerEpoch)
        {
            LogRegistered(_registration.BrokerId, _machine.BrokerEpoch);
            Volatile.Write(ref _brokerEpoch, _machine.BrokerEpoch);
            _registered.Complete();
        }

        if (_machine.State == MembershipState.Active)
        {
            _unfenced.Complete();
        }

        // A problem that the first retry solves is not worth a warning, and one warning is enough for the rest.
        bool isStuck = _machine.Problem is not null && backoff != TimeSpan.Zero && !_isDisposed;
        if (isStuck && !_hasWarned)
        {
            LogProblem(_registration.BrokerId, GoalOf(_machine.State), _machine.Problem!);
        }

        _hasWarned = isStuck || (_hasWarned && _machine.Problem is not null);
    }

    private void End(string? problem)
    {
        var reason = new BrokerStartException(problem ?? "The broker is stopping.");
        Fail(_registered, reason);
        Fail(_unfenced, reason);
        if (problem is null)
        {
            _left.Complete();
        }
        else
        {
            Fail(_left, new ControllerUnavailableException(problem));
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Broker {BrokerId} is registered with epoch {BrokerEpoch}")]
    private partial void LogRegistered(int brokerId, long brokerEpoch);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Broker {BrokerId} cannot {Goal} and is retrying: {Problem}")]
    private partial void LogProblem(int brokerId, string goal, string problem);
}
