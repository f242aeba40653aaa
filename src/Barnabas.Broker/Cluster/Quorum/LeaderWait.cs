using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Quorum;

/// <summary>
/// Makes a starting node wait for the leader of its quorum. It warns once, and a broker gives up after <c>initial.broker.registration.timeout.ms</c>. The time
/// counts only while no leader responds, so that loading or fetching a large metadata log does not run into the limit.
/// </summary>
internal sealed partial class LeaderWait(BrokerConfiguration configuration, QuorumMember member, Action<Action> post, Threads threads, TimeProvider time, ILogger logger)
{
    private const int StepMs = 500, WarningMs = 5000;

    private readonly Completion _givenUp = new(threads);
    private long _fetches;
    private long _silentMs;
    private bool _hasWarned;

    private string Diagnosis => $"{string.Join("; ", member.Problems.DefaultIfEmpty("the controllers have elected none"))}. " + (configuration.QuorumVoters.Count > 0
        ? "A majority of the nodes in controller.quorum.voters must be running"
        : "A majority of the controllers must be running, and controller.quorum.bootstrap.servers must name one. To create a new cluster, set controller.quorum.voters "
            + "on every node, or format its first controllers with --standalone or --initial-controllers")
        + ". If that majority is lost for good, see barnabas storage recover-quorum --help";

    /// <exception cref="BrokerStartException">No leader responded in time.</exception>
    public async Task UntilAsync(Task started)
    {
        ITimer? timer = null;
        // Counted on the controller loop, and only one step at a time, so that no steps pile up behind the replay of the log.
        timer = time.CreateTimer(_ => post(() => Count(started, timer!)), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        using (timer)
        {
            timer.Change(TimeSpan.FromMilliseconds(StepMs), Timeout.InfiniteTimeSpan);
            await Task.WhenAny(started, _givenUp.Task).Unwrap().ConfigureAwait(false);
        }
    }

    private void Count(Task started, ITimer timer)
    {
        if (started.IsCompleted)
        {
            return;
        }

        long fetches = member.Fetches;
        (_silentMs, _fetches) = (fetches == _fetches ? _silentMs + StepMs : 0, fetches);
        if (configuration.IsBroker && _silentMs >= configuration.InitialBrokerRegistrationTimeoutMs && !member.IsOnlyVoter)
        {
            _givenUp.Fail(new BrokerStartException(
                $"Node {configuration.NodeId} found no active controller within initial.broker.registration.timeout.ms ({_silentMs / 1000.0} s): {Diagnosis}."));
            return;
        }

        if (_silentMs >= WarningMs && !_hasWarned)
        {
            _hasWarned = true;
            LogWaiting(configuration.NodeId, Diagnosis);
        }

        timer.Change(TimeSpan.FromMilliseconds(StepMs), Timeout.InfiniteTimeSpan);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Node {NodeId} is waiting for an active controller: {Diagnosis}")]
    private partial void LogWaiting(int nodeId, string diagnosis);
}
