using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Clusters;
using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Java;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Balancing;

/// <summary>A client's use of the balancer: reading the cluster, and following goals to their end. One call at a time.</summary>
internal class BalanceWork : IAsyncDisposable
{
    private const int MinIntervalMs = 100;
    private const int MaxIntervalMs = 2000;

    /// <summary>A refusal may pass, such as one that is due to a burst of writes or to an election.</summary>
    private const int MaxRefusedMs = 30_000;

    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly ClusterClient _cluster;
    private readonly IBrokerRequests _requests;
    private readonly Balancer _balancer;
    private readonly long _timeoutMs;
    private readonly long _startedAt;

    public BalanceWork(AdminOptions options, TimeProvider time, Random random, CancellationToken cancellation)
    {
        _time = time;
        _random = random;
        Cancellation = cancellation;
        _timeoutMs = options.DefaultApiTimeoutMs;
        _startedAt = time.GetTimestamp();
        _cluster = new ClusterClient(options, new Random(random.Next()));
        _requests = new ClientRequests(_cluster, time, cancellation);
        _balancer = new Balancer(_requests, () => ElapsedMs);
        Admin = new AdminClient(options);
    }

    public AdminClient Admin { get; }

    public long ElapsedMs => (long)_time.GetElapsedTime(_startedAt).TotalMilliseconds;

    public CancellationToken Cancellation { get; }

    /// <summary>Reads the cluster also for a user who may not see all settings. Not for work that sets throttles.</summary>
    public Task<ClusterSnapshot> ReadVisibleAsync() =>
        RetryAsync(new ClusterReader(_requests, () => ElapsedMs) { SkipsForbiddenSettings = true }.ReadAsync);

    public Task<ClusterSnapshot> ReadAsync() => RetryAsync(_balancer.Reader.ReadAsync);

    /// <summary>Reads the cluster twice, to know how fast its partitions are written.</summary>
    public async Task<ClusterSnapshot> MeasureAsync()
    {
        await ReadAsync().ConfigureAwait(false);
        await DelayAsync(ClusterReader.SampleMs + MinIntervalMs).ConfigureAwait(false);
        return await ReadAsync().ConfigureAwait(false);
    }

    public Task ChangeAsync(SettingChanges changes) => RetryAsync(async () =>
    {
        await changes.SendAsync(_requests, IBrokerRequests.AnyBroker).ConfigureAwait(false);
        return true;
    });

    /// <exception cref="OperationException">The user may not carry out the plan.</exception>
    public Task RequireRightsAsync(BalancePlan plan) => RetryAsync(async () =>
    {
        await _balancer.RequireRightsAsync(plan).ConfigureAwait(false);
        return true;
    });

    /// <summary>Keeps topics from growing with the cluster.</summary>
    public Task PinAsync(IReadOnlySet<string> topics) => RetryAsync(async () =>
    {
        ClusterSnapshot cluster = await _balancer.Reader.ReadAsync().ConfigureAwait(false);
        var chosen = cluster.Partitions.Values.Where(p => topics.Contains(p.Topic.Name))
            .OrderBy(static p => p.IsMoving)
            .DistinctBy(static p => p.Topic.Name);
        await _balancer.PinAsync(cluster.Controller, chosen).ConfigureAwait(false);
        return true;
    });

    public Task DelayAsync(long milliseconds) =>
        Task.Delay(TimeSpan.FromMilliseconds(milliseconds), _time, Cancellation);

    /// <summary>Asks the brokers to balance once by themselves.</summary>
    public async Task RequestAsync(ClusterSnapshot cluster)
    {
        // The brokers move with their own rights, so an empty request checks that this user may move too.
        var trial = await RetryAsync(() => _requests.SendAsync(cluster.Controller, new AlterPartitionReassignmentsRequest())).ConfigureAwait(false);
        Failure.ThrowIf(trial.ErrorCode);
        await ChangeAsync(new SettingChanges().Record(new RequestEntry())).ConfigureAwait(false);
    }

    /// <summary>Takes over from any other command, and from a request to the brokers.</summary>
    public async Task<CommandEntry> BeginAsync(ClusterSnapshot cluster, Goals goals)
    {
        var command = new CommandEntry((_time.GetUtcNow().ToUnixTimeMilliseconds() * 1000) + _random.Next(1000));
        await ChangeAsync(new SettingChanges()
            .Erase(cluster.Journal.Where(static entry => entry is CommandEntry or RequestEntry or ThrottleEntry))
            .Record(command, new ThrottleEntry(goals.Throttle))).ConfigureAwait(false);
        return command;
    }

    /// <summary>Returns when the goals are reached and the throttles are gone.</summary>
    /// <exception cref="OperationException">The goals cannot be reached, or another command has taken over.</exception>
    public async Task<Round> FinishAsync(CommandEntry command, Goals goals, Action<Round> onRound)
    {
        Round last = await FollowAsync(command, goals, onRound).ConfigureAwait(false);

        // The brokers would otherwise begin the same moves again as soon as the command's entry is gone.
        if (goals.IsCancelling && last.Cluster.GrowingTopics() is { Count: > 0 } growing)
        {
            await PinAsync(growing).ConfigureAwait(false);
            last.Notes = [.. growing.Order(StringComparer.Ordinal).Select(static topic => new Remark(null, BalanceText.GrowthEnded(topic)))];
        }

        // Moves that have stalled keep the rate that the operator has chosen.
        var rates = last.IsBusy ? [] : last.Cluster.Journal.OfType<ThrottleEntry>();
        await ChangeAsync(new SettingChanges().Erase(command).Erase(rates)).ConfigureAwait(false);
        if (last.Refusals.Count > 0)
        {
            string[] lines = ["Not everything could be done:", .. BalanceText.Few([.. last.Refusals, .. last.Waits])];
            throw new OperationException(last.IsBusy ? [.. lines, BalanceText.MovesGoOn] : lines);
        }

        return last;
    }

    public async ValueTask DisposeAsync()
    {
        await Admin.DisposeAsync().ConfigureAwait(false);
        await _cluster.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<Round> FollowAsync(CommandEntry command, Goals goals, Action<Round> onRound)
    {
        long seenMs = ElapsedMs;
        long activeMs = ElapsedMs;
        bool wasSeen = false;
        bool wasAtRest = false;
        for (int intervalMs = MinIntervalMs; ; await DelayAsync(intervalMs).ConfigureAwait(false))
        {
            if (await RetryAsync(StepAsync).ConfigureAwait(false) is not { } round)
            {
                continue;
            }

            onRound(round);
            activeMs = round.IsAdvancing || round.AwaitsOthers || round.Refusals.Count == 0 ? ElapsedMs : activeMs;

            // The second look finds what a command that this one has replaced has started last.
            if ((round.IsAtRest && wasAtRest) || ElapsedMs - activeMs >= MaxRefusedMs)
            {
                return round;
            }

            wasAtRest = round.IsAtRest;
            intervalMs = round.Events.Count > 0 || wasAtRest ? MinIntervalMs : Math.Min(intervalMs * 2, MaxIntervalMs);
        }

        async Task<Round?> StepAsync()
        {
            ClusterSnapshot cluster = await _balancer.Reader.ReadAsync().ConfigureAwait(false);
            if (!cluster.Journal.Contains(command))
            {
                // The broker may not have the entry yet.
                return ElapsedMs - seenMs < (wasSeen ? MaxIntervalMs : _timeoutMs) ? null : throw new OperationException(
                    "Stopped: the work was cancelled, or taken over by another command or by the brokers. See 'barnabas balance --status'.");
            }

            wasSeen = true;
            seenMs = ElapsedMs;

            // Commands that start together have not seen each other, and could undo each other's moves for ever.
            CommandEntry[] earlier = [.. cluster.Journal.OfType<CommandEntry>().OrderBy(static entry => entry.Id).SkipLast(1)];
            if (earlier.Length > 0)
            {
                await new SettingChanges().Erase(earlier).SendAsync(_requests, cluster.Controller).ConfigureAwait(false);
                return null;
            }

            return await _balancer.StepAsync(cluster, goals).ConfigureAwait(false);
        }
    }

    private async Task<T> RetryAsync<T>(Func<Task<T>> call)
    {
        long deadlineMs = ElapsedMs + _timeoutMs;
        while (true)
        {
            try
            {
                return await call().ConfigureAwait(false);
            }
            catch (BalancingException failure) when (failure.IsRetriable && ElapsedMs < deadlineMs)
            {
                await DelayAsync(5 * MinIntervalMs).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is BalancingException or JavaMatchException)
            {
                throw new OperationException(failure.Message, failure);
            }
        }
    }
}
