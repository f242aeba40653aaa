using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming;

/// <summary>
/// Commits the first position in each partition in which the group has no offset. The partition's next reader would otherwise
/// start at a later end, and skip the records in between. For the application's thread.
/// </summary>
/// <remarks>
/// A member commits a position before it returns a record of that partition. Two kinds of consumers may never want to commit,
/// so their first positions wait for a commit of their own: those with assigned partitions, and those that have both set
/// <c>auto.offset.reset</c> and turned automatic commits off.
/// </remarks>
internal sealed class FirstCommits(
    ConsumerOptions options, Assignment assignment, BackgroundCommits commits, Func<MemberIdentity> member, ILogger logger)
{
    /// <summary>A coordinator writes each commit as one batch, whose size is limited.</summary>
    private const int MaxPartitionsPerCommit = 1000;

    private readonly HashSet<PartitionState> _inFlight = [];
    private long? _retryAtMs;
    private KafkaException? _refusal;

    /// <summary>Set by an error that may concern only one topic, which must not hold up the others.</summary>
    private bool _commitsByTopic;

    /// <summary>False if the consumer's owner commits the first positions, as a hosted service does.</summary>
    public required bool IsWanted { get; init; }

    /// <summary>Milliseconds until a failed commit is repeated.</summary>
    public long DueInMs => _retryAtMs - options.Time.MonotonicMs ?? long.MaxValue;

    /// <summary>With <c>earliest</c>, the next reader skips nothing. With <c>none</c>, the application chooses each start.</summary>
    private bool IsOn =>
        IsWanted && options.GroupId is not null && options.ChosenReset != AutoOffsetReset.Earliest && !options.AutoOffsetReset.IsNone;

    /// <summary>Call when the consumer subscribes, or is assigned partitions by the application.</summary>
    public void SetMembership(bool isMember)
    {
        lock (assignment.Gate)
        {
            assignment.WaitsForFirstCommits = IsOn && isMember && (options.ChosenReset is null || options.EnableAutoCommit);
        }
    }

    /// <exception cref="KafkaException">The coordinator has refused a commit, which a later poll repeats.</exception>
    public void OnPoll()
    {
        if (_refusal is { } refusal)
        {
            _refusal = null;
            throw refusal;
        }

        if (DueInMs <= 0)
        {
            _retryAtMs = null;
        }

        if (assignment.WaitsForFirstCommits && _retryAtMs is null)
        {
            Begin();
        }
    }

    /// <summary>Call before the consumer unsubscribes or closes.</summary>
    public void OnLeaving()
    {
        if (assignment.WaitsForFirstCommits)
        {
            Begin();
        }
    }

    /// <summary>Call before the application's own offsets for these partitions are committed.</summary>
    public void OnCommit(IReadOnlyCollection<TopicPartition> partitions)
    {
        if (!IsOn || partitions.Count == 0)
        {
            return;
        }

        lock (assignment.Gate)
        {
            if (assignment.Uncommitted.Count == 0)
            {
                return;
            }

            assignment.Uncommitted.ExceptWith(partitions.Select(assignment.Find).OfType<PartitionState>());
        }

        Begin();
    }

    private void Begin()
    {
        List<FirstPosition> due;
        lock (assignment.Gate)
        {
            if (assignment.Uncommitted.Count == 0)
            {
                _commitsByTopic = false;
                return;
            }

            due = [.. assignment.Uncommitted.Where(state => state.HasPosition && !_inFlight.Contains(state)).Select(FirstPositionOf)];
        }

        var groups = due.GroupBy(first => _commitsByTopic ? first.State.Partition.Topic : "");
        foreach (FirstPosition[] some in groups.SelectMany(static group => group.Chunk(MaxPartitionsPerCommit)))
        {
            _inFlight.UnionWith(some.Select(static first => first.State));
            var offsets = some.ToDictionary(static first => first.State.Partition, static first => first.Offset);
            _ = commits.Begin(offsets, member, (_, failure) => OnEnded(some, failure), waitsForTopics: false, isFirst: true);
        }
    }

    private FirstPosition FirstPositionOf(PartitionState state)
    {
        Position lowest = state.LowestPosition ?? state.Position;
        var offset = new OffsetAndMetadata(lowest.Offset, "", lowest.LeaderEpoch) { TopicId = assignment.TopicIdOf(state) };
        return new FirstPosition(state, state.Version, offset);
    }

    private void OnEnded(FirstPosition[] sent, KafkaException? failure)
    {
        _inFlight.ExceptWith(sent.Select(static first => first.State));
        if (failure is not null)
        {
            OnFailed(failure);
            return;
        }

        lock (assignment.Gate)
        {
            // A position that has been set again may belong to a new topic of the same name, so it gets another commit.
            assignment.Uncommitted.ExceptWith(
                sent.Where(static first => first.Version == first.State.Version).Select(static first => first.State));
        }
    }

    private void OnFailed(KafkaException failure)
    {
        bool concernsAllTopics = failure is CommitFailedException || failure.Code == ErrorCode.RequestTimedOut;
        _commitsByTopic |= !concernsAllTopics;
        _retryAtMs = options.Time.MonotonicMs + options.RetryBackoffMaxMs;
        if (concernsAllTopics || failure.IsRetriable || !assignment.WaitsForFirstCommits)
        {
            ConsumerLog.FirstCommitFailed(logger, options.GroupId, failure.Message);
            return;
        }

        _refusal = new KafkaException(
            failure.Code,
            $"Group {options.GroupId} cannot record where it starts, so the partition is not read yet. {failure.Message}",
            failure);
    }

    private readonly record struct FirstPosition(PartitionState State, int Version, OffsetAndMetadata Offset);
}
