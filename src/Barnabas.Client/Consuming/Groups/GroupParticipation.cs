using System.Runtime.ExceptionServices;
using System.Text.RegularExpressions;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// Manages a subscription's whole lifetime: chooses the group protocol, keeps a client-side pattern up to date, and applies each rebalance. For the
/// application's thread, except for its background loop.
/// </summary>
internal sealed class GroupParticipation(ConsumerOptions options, ClusterClient cluster, WantedTopics wantedTopics, Backoff backoff, LoopSignal poll, ILogger logger)
    : IAsyncDisposable
{
    private readonly ProtocolChoice _choice = new(options, cluster, poll);
    private IConsumerRebalanceListener? _listener;
    private IGroupMembership? _membership;
    private GroupLoop? _loop;
    private GroupSubscription? _wanted;
    private Regex? _pattern;
    private long _patternSeenVersion = -1;

    public IReadOnlySet<string> Topics => (_wanted?.Topics ?? []).ToHashSet(StringComparer.Ordinal);

    public bool IsActive => _wanted is not null;

    /// <summary>Whether the consumer is a member, and the group has said so within a session timeout. Thread-safe.</summary>
    public bool IsConfirmed
    {
        get
        {
            if (_loop is not { } loop)
            {
                return false;
            }

            lock (loop.Gate)
            {
                return !_membership!.Identity.IsOutside && Now - loop.ConfirmedMs < options.SessionTimeoutMs;
            }
        }
    }

    public MemberIdentity Identity
    {
        get
        {
            if (_wanted is null)
            {
                return MemberIdentity.Nobody;
            }

            if (_loop is null)
            {
                return MemberIdentity.Outside;
            }

            lock (_loop.Gate)
            {
                return _membership!.Identity;
            }
        }
    }

    /// <exception cref="InvalidOperationException"><c>group.id</c> is not set.</exception>
    public ConsumerGroupMetadata Metadata
    {
        get
        {
            string group = options.GroupId ?? throw new InvalidOperationException("group.id is not set, so the consumer has no group metadata.");
            if (_loop is null)
            {
                return new(group, GroupInstanceId: options.GroupInstanceId);
            }

            lock (_loop.Gate)
            {
                MemberIdentity member = _membership!.Latest;
                return new(group, member.Epoch, member.MemberId, options.GroupInstanceId);
            }
        }
    }

    /// <summary>Whether this client chose the consumer protocol by itself, and could use the classic one instead.</summary>
    private bool IsProtocolOurChoice => _membership is ConsumerProtocolMembership && _wanted is { Pattern: null } && _choice.Wanted(_wanted) == GroupProtocol.Auto;

    private long Now => options.Time.MonotonicMs;

    /// <summary>Whether the subscription covers a topic. Only the broker can tell that for its patterns, so they cover every topic that it assigns.</summary>
    public bool Accepts(string topic) => _wanted is not { Pattern: null } subscription || subscription.Accepts(topic);

    public void Subscribe(IReadOnlyCollection<string> topics, IConsumerRebalanceListener? listener)
    {
        _listener = listener;
        _pattern = null;
        Want(new([.. topics.Distinct().Order(StringComparer.Ordinal)], null));
    }

    /// <summary>Subscribes to matching topics. The client evaluates the pattern again whenever its metadata changes.</summary>
    public void Subscribe(Regex pattern, IConsumerRebalanceListener? listener)
    {
        _listener = listener;
        _pattern = pattern;
        _patternSeenVersion = -1;
        Want(new([], null) { Matcher = pattern });
    }

    /// <summary>Subscribes by a pattern (RE2) that the broker evaluates; only in the consumer protocol.</summary>
    public void SubscribeByBroker(string pattern, IConsumerRebalanceListener? listener)
    {
        var subscription = new GroupSubscription([], pattern);
        if (_membership is ClassicMembership || _choice.Wanted(subscription) == GroupProtocol.Classic)
        {
            throw new InvalidOperationException("The consumer uses the classic group protocol, in which brokers do not evaluate patterns. Set group.protocol to consumer, or subscribe with a Regex.");
        }

        _listener = listener;
        _pattern = null;
        Want(subscription);
    }

    /// <summary>Called by every poll. Joins the group if necessary, and returns the rebalance that the consumer has to apply; null if there is none.</summary>
    /// <exception cref="KafkaException">The group refuses this consumer.</exception>
    public async ValueTask<Rebalance?> OnPollAsync()
    {
        if (_wanted is null)
        {
            return null;
        }

        if (_membership is null)
        {
            if (_choice.IsConsumerProtocol(_wanted) is not { } isConsumerProtocol)
            {
                return null;
            }

            Begin(isConsumerProtocol);
        }

        FollowPattern();
        _loop!.ThrowIfFailed();
        KafkaException? failure;
        Rebalance? pending;
        bool isBack;
        lock (_loop.Gate)
        {
            isBack = _membership!.OnPoll(Now);
            // If a failure cost the consumer its partitions, the application gives them up before it gets the error.
            pending = _membership.Pending;
            failure = pending is null ? _membership.TakeFailure() : null;
        }

        if (isBack || failure is not null)
        {
            // Only if the loop has something new to do. The loop wakes the poll in turn, so the two would otherwise spin.
            _loop.Wake();
        }

        if (failure?.Code is ErrorCode.UnsupportedVersion or ErrorCode.GroupIdNotFound && IsProtocolOurChoice)
        {
            // The cluster does not offer the consumer protocol (group.version, group.coordinator.rebalance.protocols), or does not convert this group to it
            // (group.consumer.migration.policy).
            GroupLog.FallsBack(logger, options.GroupId!, failure.Message);
            await _loop.DisposeAsync().ConfigureAwait(false);
            Begin(isConsumerProtocol: false);
            return null;
        }

        return failure is null ? pending : throw failure;
    }

    /// <summary>Requests a rebalance. A consumer that is not in the group yet joins anyway, which causes one.</summary>
    /// <exception cref="InvalidOperationException"><c>group.id</c> is not set.</exception>
    public void Rejoin(string reason)
    {
        if (options.GroupId is null)
        {
            throw new InvalidOperationException("group.id is not set, so there is no group to rebalance.");
        }

        bool can = options.ChosenProtocol != GroupProtocol.Consumer;
        if (_loop is not null)
        {
            lock (_loop.Gate)
            {
                can = _membership!.Rejoin(reason);
            }

            _loop.Wake();
        }

        if (!can)
        {
            GroupLog.NoRejoin(logger, options.GroupId);
        }
    }

    /// <summary>
    /// Applies a rebalance: calls the listener for the revoked or lost partitions, then <paramref name="change"/> to change the assignment, then the listener
    /// for the new ones. The first exception of the listener is rethrown at the end.
    /// </summary>
    /// <param name="rebalance">The pending change.</param>
    /// <param name="afterRevoked">Awaited after the listener has given up partitions, before the group learns of it.</param>
    /// <param name="change">Changes the consumer's assignment.</param>
    public async Task TakeOverAsync(Rebalance rebalance, Func<Task> afterRevoked, Action<Rebalance> change)
    {
        GroupLog.Rebalanced(logger, options.GroupId!, string.Join(", ", rebalance.Revoked), string.Join(", ", rebalance.Lost), string.Join(", ", rebalance.Assigned ?? []));
        IConsumerRebalanceListener? listener = _listener;
        ExceptionDispatchInfo? failure = null;
        if (listener is not null && rebalance.Lost.Count > 0)
        {
            failure = await RunAsync(() => listener.OnPartitionsLostAsync(rebalance.Lost), failure).ConfigureAwait(false);
        }

        if (listener is not null && rebalance.Revoked.Count > 0)
        {
            failure = await RunAsync(() => listener.OnPartitionsRevokedAsync(rebalance.Revoked), failure).ConfigureAwait(false);
        }

        if (rebalance.Revoked.Count > 0)
        {
            await afterRevoked().ConfigureAwait(false);
        }

        bool isAssigned;
        lock (_loop!.Gate)
        {
            // Meanwhile the group may have removed this consumer, or the listener may have ended the subscription: then there are no new partitions.
            isAssigned = rebalance.Assigned is not null && ReferenceEquals(_membership!.Pending, rebalance);
            change(isAssigned ? rebalance : rebalance with { Assigned = null });
            _membership!.OnRebalanced(rebalance, Now);
        }

        _loop.Wake();
        if (listener is not null && isAssigned)
        {
            failure = await RunAsync(() => listener.OnPartitionsAssignedAsync(rebalance.Assigned!), failure).ConfigureAwait(false);
        }

        failure?.Throw();
    }

    /// <summary>Leaves the group. The caller has already given up the partitions.</summary>
    public async Task LeaveAsync(GroupMembershipOperation operation, string reason, CancellationToken cancellation)
    {
        _wanted = null;
        _pattern = null;
        wantedTopics.SetSubscribed([]);
        cluster.WantAllTopics(false);
        if (_loop is not null)
        {
            await _loop.LeaveAsync(operation, reason, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Reports the partitions that the consumer gives up on leaving, as lost if it was already out of the group.</summary>
    public Task NotifyLeavingAsync(IReadOnlyCollection<TopicPartition> partitions) => _listener is null || partitions.Count == 0
        ? Task.CompletedTask
        : Identity.IsOutside ? _listener.OnPartitionsLostAsync(partitions) : _listener.OnPartitionsRevokedAsync(partitions);

    public async ValueTask DisposeAsync()
    {
        await _choice.DisposeAsync().ConfigureAwait(false);
        if (_loop is not null)
        {
            await _loop.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static async Task<ExceptionDispatchInfo?> RunAsync(Func<Task> callback, ExceptionDispatchInfo? before)
    {
        try
        {
            await callback().ConfigureAwait(false);
            return before;
        }
        catch (Exception e)
        {
            // An exception of the application's listener must not keep the consumer from completing the rebalance. The poll throws it afterwards.
            return before ?? ExceptionDispatchInfo.Capture(e);
        }
    }

    private void Want(GroupSubscription subscription)
    {
        if (options.GroupId is null)
        {
            throw new InvalidOperationException("group.id is not set, and a subscription needs a group. To read partitions without a group, use Assign.");
        }

        if (subscription.Equals(_wanted) && subscription.Matcher == _wanted!.Matcher)
        {
            return;
        }

        _wanted = subscription;
        // The metadata needs these topics, because assignments identify topics by id, and a leader has to know their partitions.
        wantedTopics.SetSubscribed(subscription.Topics);
        cluster.AddTopics(subscription.Topics);
        cluster.WantAllTopics(_pattern is not null || subscription.Pattern is not null);
        if (_loop is not null)
        {
            Tell();
        }
    }

    private void Tell()
    {
        lock (_loop!.Gate)
        {
            _membership!.Subscribe(_wanted!, Now);
        }

        _loop.Wake();
    }

    private void FollowPattern()
    {
        ClusterView view = cluster.View;
        if (_pattern is null || view.Version == _patternSeenVersion)
        {
            return;
        }

        _patternSeenVersion = view.Version;
        IEnumerable<string> topics = view.Topics.Values
            .Where(topic => !(topic.IsInternal && options.ExcludeInternalTopics))
            .Select(static topic => topic.Name)
            .Where(name => _pattern.IsMatch(name) && options.TopicFilter?.Invoke(name) != false);
        Want(new GroupSubscription([.. topics.Order(StringComparer.Ordinal)], null) { Matcher = _pattern });
    }

    private void Begin(bool isConsumerProtocol)
    {
        if (!isConsumerProtocol && options.PartitionAssignmentStrategy.Count == 0)
        {
            throw new ClientConfigurationException("partition.assignment.strategy is empty, but a subscription in the classic protocol needs an assignor.");
        }

        if (!isConsumerProtocol && _wanted is { Pattern: { } pattern })
        {
            throw new KafkaException(ErrorCode.UnsupportedVersion, $"The cluster does not offer the consumer group protocol, which a broker needs to evaluate the pattern {pattern}. Subscribe with a Regex instead.");
        }

        if (isConsumerProtocol && Ignored() is { Length: > 0 } ignored)
        {
            GroupLog.WithoutEffect(logger, options.GroupId!, ignored);
        }

        _membership = isConsumerProtocol
            ? new ConsumerProtocolMembership(options, KafkaUuid.ToText(RandomIds.Next()), backoff)
            : new ClassicMembership(options, options.PartitionAssignmentStrategy, backoff);
        _loop = new(options, cluster, wantedTopics, _membership, backoff, poll, logger);
        Tell();
    }

    /// <summary>Names of the settings that only the classic protocol uses and that differ from their defaults.</summary>
    private string Ignored() => string.Join(", ", ConsumerTable.Table.ToProperties(options).Keys.Where(static key => key is "session.timeout.ms" or "heartbeat.interval.ms" or "partition.assignment.strategy"));
}
