using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// Decides which lookups a partition needs before it can be fetched, and handles their responses. A pure state machine, called under the lock of the
/// <see cref="Assignment"/>.
/// </summary>
internal sealed class PositionMachine(Assignment assignment, ConsumerOptions options)
{
    private readonly PollFailures _failures = new(assignment);

    /// <summary>Partitions whose committed offset has to be looked up.</summary>
    public List<PartitionState> WithoutPosition(long nowMs)
    {
        List<PartitionState> unknown = Due(PositionPhase.Unknown, nowMs);
        if (options.GroupId is not null)
        {
            return Begin(unknown);
        }

        ResetByPolicy(unknown, nowMs);
        return [];
    }

    /// <summary>
    /// Partitions whose offset has to be looked up by timestamp, grouped by the id of their leader. Those without a leader are left out, so that they do not
    /// delay the others. Includes partitions whose topic was deleted and created again.
    /// </summary>
    public IEnumerable<IGrouping<int, PartitionState>> ToReset(ClusterView view, long nowMs)
    {
        assignment.See(view);
        foreach (PartitionState state in assignment.Active)
        {
            if (view.FindTopic(state.Partition.Topic) is { } topic && state.IsInAnotherTopic(topic.Id))
            {
                LeaveOldTopic(state, nowMs);
            }
            else if (state is { IsInFlight: false, PendingReset: { Cause: ResetCause.NoOffset } reset }
                && reset.Place != AutoOffsetReset.Earliest && options.ResetOf(state.Partition, reset.Cause) == AutoOffsetReset.Earliest)
            {
                // The place was chosen before the metadata showed that the partition is new.
                state.Reset(AutoOffsetReset.Earliest, reset.Cause);
            }
        }

        return Begin(PositionPhase.Resetting, view, nowMs);
    }

    /// <summary>Partitions whose leader has changed since their position was validated, grouped by the id of the new leader.</summary>
    public IEnumerable<IGrouping<int, PartitionState>> ToValidate(ClusterView view, long nowMs)
    {
        assignment.See(view);
        foreach (PartitionState state in assignment.Active)
        {
            if (view.FindPartition(state.Partition) is { } partition)
            {
                state.SeeLeader(partition.LeaderEpoch);
            }
        }

        return Begin(PositionPhase.Validating, view, nowMs);
    }

    /// <summary>When the first back-off of a failed partition ends; all other partitions wait for a response or a leader.</summary>
    public long NextLookMs(long nowMs) => assignment.Active
        .Where(state => state.Phase != PositionPhase.Fetching && !state.IsInFlight && state.NotBeforeMs > nowMs)
        .Select(static state => state.NotBeforeMs).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>
    /// Applies the offsets that the group has committed. Partitions missing from <paramref name="committed"/> have none, and are reset by
    /// <c>auto.offset.reset</c>.
    /// </summary>
    public void OnCommitted(IReadOnlyList<(PartitionState State, int Version)> asked, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> committed, long nowMs)
    {
        List<PartitionState> without = [];
        foreach (PartitionState state in Ended(asked))
        {
            if (committed.TryGetValue(state.Partition, out OffsetAndMetadata? offset))
            {
                state.Seek(new(offset.Offset, offset.LeaderEpoch));
                assignment.Uncommitted.Remove(state);
            }
            else
            {
                without.Add(state);
            }
        }

        ResetByPolicy(without, nowMs);
    }

    /// <summary>
    /// Applies the offsets that a leader has looked up. <paramref name="view"/> is the metadata that the request was made with: the offsets come from that
    /// leader's own log, so they need no validation until there is a newer one.
    /// </summary>
    /// <returns>The automatic resets that have ended.</returns>
    public List<PositionReset> OnFound(
        IReadOnlyList<(PartitionState State, int Version)> asked, IReadOnlyDictionary<TopicPartition, FoundOffset> found, long nowMs, ClusterView? view = null)
    {
        List<PositionReset> ended = [];
        foreach (PartitionState state in Ended(asked))
        {
            PositionReset? pending = state.PendingReset;
            if (!found.TryGetValue(state.Partition, out FoundOffset offset) || offset.Error.IsRetriable)
            {
                state.NotBeforeMs = nowMs + options.RetryBackoffMs;
            }
            else if (offset.Error != ErrorCode.None)
            {
                Report(state, new KafkaException(offset.Error, $"{state.Partition}: {offset.Error.Facts.Message}"), nowMs);
            }
            else if (offset.Offset < 0)
            {
                // No record is that recent, so reading starts with the next one produced.
                state.Reset(AutoOffsetReset.Latest);
                state.PendingReset = pending;
            }
            else
            {
                state.Seek(new(offset.Offset, offset.LeaderEpoch));
                state.Validated(view?.FindPartition(state.Partition)?.LeaderEpoch ?? -1);
                if (pending is not null)
                {
                    ended.Add(pending with { To = offset.Offset });
                }
            }
        }

        return ended;
    }

    /// <summary>
    /// Applies the end offsets of the positions' leader epochs in the leaders' logs. A position beyond its end has been truncated away (KIP-320).
    /// <paramref name="view"/> is the metadata that the request was made with: if there is a newer leader, it has to be asked too.
    /// </summary>
    public void OnEpochEnds(IReadOnlyList<(PartitionState State, int Version)> asked, IReadOnlyDictionary<TopicPartition, FoundOffset> ends, ClusterView view, long nowMs)
    {
        foreach (PartitionState state in Ended(asked))
        {
            if (ends.TryGetValue(state.Partition, out FoundOffset end) && end.Error == ErrorCode.TopicAuthorizationFailed)
            {
                Report(state, new KafkaException(end.Error, $"{state.Partition}: {end.Error.Facts.Message}"), nowMs);
                continue;
            }

            if (end == default || end.Error is not (ErrorCode.None or ErrorCode.UnsupportedVersion))
            {
                state.NotBeforeMs = nowMs + options.RetryBackoffMs;
                continue;
            }

            bool isTruncated = end.Error == ErrorCode.None && (end.LeaderEpoch is null || end.Offset < state.FetchPosition.Offset || end.LeaderEpoch < state.FetchPosition.LeaderEpoch);
            if (!isTruncated)
            {
                state.Validated(view.FindPartition(state.Partition)?.LeaderEpoch ?? state.CheckedLeaderEpoch);
            }
            else if (options.ResetOf(state.Partition, ResetCause.OutOfRange).IsNone)
            {
                Report(state, new NoOffsetException(new Dictionary<TopicPartition, long?> { [state.Partition] = state.FetchPosition.Offset }), nowMs);
            }
            else if (end.LeaderEpoch is null)
            {
                // The leader has neither this epoch nor an earlier one, so the logs have no common offset to go back to.
                state.Reset(options.ResetOf(state.Partition, ResetCause.OutOfRange), ResetCause.OutOfRange);
            }
            else
            {
                state.Seek(new(Math.Min(end.Offset, state.FetchPosition.Offset), end.LeaderEpoch));
            }
        }
    }

    /// <summary>The lookup has no result yet, and is repeated after a back-off.</summary>
    public void OnUnanswered(IReadOnlyList<(PartitionState State, int Version)> asked, long nowMs)
    {
        foreach (PartitionState state in Ended(asked))
        {
            state.NotBeforeMs = nowMs + options.RetryBackoffMs;
        }
    }

    /// <summary>The lookup failed, and is retried after a back-off. If the failure is not retriable, the next poll throws it.</summary>
    public void OnFailure(IReadOnlyList<(PartitionState State, int Version)> asked, KafkaException failure, long nowMs)
    {
        OnUnanswered(asked, nowMs);
        if (!failure.IsRetriable)
        {
            _failures.Add(failure);
        }
    }

    public KafkaException? TakeFailure() => _failures.Take();

    private static List<PartitionState> Begin(List<PartitionState> states)
    {
        foreach (PartitionState state in states)
        {
            state.IsLookingUp = true;
        }

        return states;
    }

    private List<IGrouping<int, PartitionState>> Begin(PositionPhase phase, ClusterView view, long nowMs)
    {
        List<PartitionState> due = Due(phase, nowMs);
        foreach (PartitionState state in due)
        {
            if (view.FindTopic(state.Partition.Topic) is { Error: not ErrorCode.None and var error } && !error.IsRetriable)
            {
                Report(state, new KafkaException(error, $"{state.Partition}: {error.Facts.Message}"), nowMs);
            }
        }

        return [.. Begin([.. due.Where(state => state.NotBeforeMs <= nowMs && view.LeaderOf(state.Partition) is not null)]).GroupBy(state => view.LeaderOf(state.Partition)!.Id)];
    }

    private List<PartitionState> Due(PositionPhase phase, long nowMs) =>
        [.. assignment.Active.Where(state => state.Phase == phase && !state.IsInFlight && !(state.IsHeldBack && phase != PositionPhase.Validating) && state.NotBeforeMs <= nowMs)];

    private List<PartitionState> Ended(IReadOnlyList<(PartitionState State, int Version)> asked)
    {
        List<PartitionState> current = [.. asked.Where(question => assignment.Find(question.State.Partition) == question.State && question.State.Version == question.Version).Select(static question => question.State)];
        foreach (PartitionState state in current)
        {
            state.IsLookingUp = false;
        }

        return current;
    }

    private void ResetByPolicy(List<PartitionState> states, long nowMs)
    {
        List<PartitionState> stuck = [];
        foreach (PartitionState state in states)
        {
            if (options.ResetOf(state.Partition, ResetCause.NoOffset) is { IsNone: false } place)
            {
                state.Reset(place, ResetCause.NoOffset);
            }
            else
            {
                state.NotBeforeMs = nowMs + options.RetryBackoffMaxMs;
                stuck.Add(state);
            }
        }

        if (stuck.Count > 0)
        {
            _failures.Add(stuck[0], new NoOffsetException(stuck.ToDictionary(static state => state.Partition, static _ => (long?)null)));
        }
    }

    /// <summary>
    /// Treats the position as out of range, even if the new topic's log is long enough to contain it: carrying on at the old offset would silently skip
    /// records.
    /// </summary>
    private void LeaveOldTopic(PartitionState state, long nowMs)
    {
        AutoOffsetReset place = options.ResetOf(state.Partition, ResetCause.TopicRecreated);
        if (place.IsNone)
        {
            Report(state, new NoOffsetException(new Dictionary<TopicPartition, long?> { [state.Partition] = state.FetchPosition.Offset }), nowMs);
        }
        else
        {
            state.Reset(place, ResetCause.TopicRecreated);
        }
    }

    private void Report(PartitionState state, KafkaException failure, long nowMs)
    {
        state.NotBeforeMs = nowMs + options.RetryBackoffMaxMs;
        _failures.Add(state, failure);
    }
}
