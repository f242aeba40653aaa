using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>
/// Plans fetches, handles the responses, and buffers their records. A pure state machine, called under the lock of the <see cref="Assignment"/>.
/// </summary>
internal sealed class FetchMachine
{
    private readonly Assignment _assignment;
    private readonly ConsumerOptions _options;
    private readonly FetchBudget _budget;
    private readonly PausedResponses _paused;
    private readonly FetchPlanner _planner;
    private readonly LinkedList<FetchedRecords> _buffer = new();
    private readonly PollFailures _failures;

    public FetchMachine(Assignment assignment, ConsumerOptions options)
    {
        _assignment = assignment;
        _options = options;
        _budget = new(options);
        _paused = new(assignment, _budget);
        _planner = new(assignment, options, _budget, _paused);
        _failures = new(assignment);
        OpenBatch = options.OpenBatch ?? BatchRecords.Open;
    }

    /// <summary>Decompresses batches. Tests replace it to fail in ways that no data can cause.</summary>
    public FetchedRecords.BatchOpener OpenBatch { get; init; }

    /// <summary>Whether a fetch waits for room that the next call of <see cref="Next"/> would make, so that the poll has to be woken.</summary>
    public bool NeedsPoll => _paused.IsDropDue;

    /// <inheritdoc cref="PausedResponses.Kept"/>
    public IReadOnlySet<TopicPartition> Kept { get => _paused.Kept; set => _paused.Kept = value; }

    /// <summary>The requests to send now. Each must be reported back by <see cref="OnResponse"/> or <see cref="OnFailure"/>.</summary>
    public List<PlannedFetch> Plan(ClusterView view, long nowMs) => _planner.Plan(view, nowMs);

    /// <summary>Handles a fetch response, and takes ownership of it.</summary>
    public FetchOutcome OnResponse(PlannedFetch planned, BrokerAnswer<FetchResponse> response, ClusterView view, long nowMs)
    {
        _budget.EndRequest(planned);
        var answer = new SharedFetchResponse(response, planned.Node, _budget);
        try
        {
            FetchSession session = _planner.SessionOf(planned);
            if (!session.OnResponse(answer.Response))
            {
                return answer.Response.ErrorCode.Facts.RefreshesMetadata ? FetchOutcome.RefreshMetadata : FetchOutcome.None;
            }

            session.Members.RespondedMs = nowMs;
            var outcome = FetchOutcome.None;
            foreach (var topic in answer.Response.Responses)
            {
                string? name = topic.Topic.Length > 0 ? topic.Topic : view.NameOf(topic.TopicId);
                foreach (var data in topic.Partitions)
                {
                    if (name is not null && session.Asked.TryGetValue(new(name, data.PartitionIndex), out RequestedPartition question))
                    {
                        outcome |= Take(answer, question, data, view, planned.Overtakes, nowMs);
                    }
                }
            }

            return outcome;
        }
        finally
        {
            answer.Release();
        }
    }

    /// <summary>The request failed. The next poll throws the reason, unless it is retriable.</summary>
    public FetchOutcome OnFailure(PlannedFetch planned, KafkaException? reason, long nowMs)
    {
        FetchSession session = _planner.SessionOf(planned);
        session.OnFailure();
        _budget.EndRequest(planned);
        bool passes = reason?.IsRetriable != false;
        foreach (RequestedPartition asked in session.Asked.Values)
        {
            if (Current(asked) is { } state)
            {
                state.NotBeforeMs = nowMs + (passes ? _options.RetryBackoffMs : _options.RetryBackoffMaxMs);
                state.PreferLeader();
                _assignment.Activate(state);
            }
        }

        if (passes)
        {
            return FetchOutcome.None;
        }

        _failures.Add(reason!);
        return FetchOutcome.WakePoll;
    }

    /// <summary>
    /// The oldest buffered records of a partition that is not paused; null if there are none. They stay in the buffer until <see cref="Drop"/>.
    /// </summary>
    /// <param name="onRoom">Called if records were dropped, so that more can be fetched.</param>
    public FetchedRecords? Next(Action onRoom)
    {
        bool dropsPaused = _paused.IsDropDue;
        if (dropsPaused)
        {
            _paused.DropDue();
        }

        int count = _buffer.Count;
        FetchedRecords? readable = null;
        for (var node = _buffer.First; node is not null && (readable is null || dropsPaused);)
        {
            var next = node.Next;
            FetchedRecords records = node.Value;
            if (_assignment.Find(records.Asked.Partition) is not { } state || state.Version != records.Asked.Version)
            {
                // Since the fetch, the application has called Seek, the partition was revoked, or its records had to make room.
                _buffer.Remove(node);
                records.Release();
            }
            else if (!state.IsSuspended && !_assignment.AwaitsFirstCommit(state))
            {
                readable ??= records;
            }

            node = next;
        }

        if (_buffer.Count < count)
        {
            onRoom();
        }

        readable?.Response.BlockingSinceMs = null;
        return readable;
    }

    /// <summary>Removes records from the buffer, once they are consumed or stale.</summary>
    public void Drop(FetchedRecords records)
    {
        if (_buffer.Remove(records))
        {
            records.Release();
            if (_assignment.Find(records.Asked.Partition) is { } state && state.Version == records.Asked.Version)
            {
                state.BufferedFetches--;
                state.RaiseFetchLimit();
            }
        }
    }

    /// <summary>The error that a poll has to throw before it returns records fetched after it; null if there is none.</summary>
    public KafkaException? TakeFailure() => _failures.Take();

    public void Clear()
    {
        foreach (FetchedRecords records in _buffer)
        {
            records.Release();
        }

        _buffer.Clear();
    }

    /// <summary>
    /// When the first back-off of a failed partition ends, paused partitions have to make room, or quiet ones are due. All other partitions wait for a
    /// response, for room in the buffer, or for a leader.
    /// </summary>
    public long NextLookMs(long nowMs) => Math.Min(_planner.NextLookMs(nowMs), _paused.NextDueMs);

    /// <summary>The state of a requested partition; null if it has moved on since the request.</summary>
    private PartitionState? Current(RequestedPartition asked) =>
        _assignment.Find(asked.Partition) is { } state && state.Version == asked.Version && state.FetchPosition.Offset == asked.Offset ? state : null;

    private FetchOutcome Take(SharedFetchResponse answer, RequestedPartition asked, FetchResponse.PartitionData data, ClusterView view, bool overtakes, long nowMs)
    {
        if (Current(asked) is not { } state)
        {
            return FetchOutcome.None;
        }

        _assignment.Activate(state);
        state.RespondedMs = nowMs;
        state.IsRefused = data.ErrorCode != ErrorCode.None;
        if (state.IsRefused)
        {
            return Refused(state, asked, data.ErrorCode, view, nowMs);
        }

        if (data.DivergingEpoch.EndOffset >= 0)
        {
            return Diverged(state, asked, data.DivergingEpoch, nowMs);
        }

        if (data.PreferredReadReplica >= 0)
        {
            state.Prefer(data.PreferredReadReplica, nowMs + _options.MetadataMaxAgeMs);
            if (!view.Brokers.ContainsKey(data.PreferredReadReplica))
            {
                // Until the metadata has that broker, the leader would only repeat its advice, immediately and without records.
                state.NotBeforeMs = nowMs + _options.RetryBackoffMs;
                return FetchOutcome.RefreshMetadata;
            }
        }

        try
        {
            var fetched = FetchedRecords.Of(answer, asked, data, _options, OpenBatch);
            state.Fetched(fetched?.End ?? state.FetchPosition, data.HighWatermark, data.LastStableOffset, data.LogStartOffset);
            state.EndsWithBuffer = false;
            if (fetched is not { } some)
            {
                if (data.Records is { IsNull: false, Length: > 0 })
                {
                    // The next batch may be larger than a lowered limit.
                    state.RaiseFetchLimit();
                }

                return FetchOutcome.None;
            }

            // As long as a sought partition has records, it need not wait for the held fetch.
            state.MayOvertake = overtakes;
            state.BufferedFetches++;
            _buffer.AddLast(some.Records);
            _assignment.MoveToEnd(state);
            return FetchOutcome.WakePoll;
        }
        catch (InvalidRecordsException e)
        {
            return Report(state, new RecordDeserializationException(asked.Partition, asked.Offset, "record batch", e), nowMs);
        }
        catch (Exception e)
        {
            // For example, out of memory. The data may be intact, so the error does not advise skipping it.
            string message = $"The records of {asked.Partition} at offset {asked.Offset} could not be opened, and will be fetched again: {e.Message}";
            return Report(state, new KafkaException(ErrorCode.UnknownServerError, message, e), nowMs);
        }
    }

    private FetchOutcome Refused(PartitionState state, RequestedPartition asked, ErrorCode error, ClusterView view, long nowMs)
    {
        state.NotBeforeMs = nowMs + _options.RetryBackoffMs;

        // The replica may have lost the partition. The leader names another one if there is any.
        bool wasRedirected = state.PreferLeader();
        switch (error)
        {
            case ErrorCode.OffsetOutOfRange when wasRedirected:
                // The replica lags behind the leader, so fetch from the leader.
                return FetchOutcome.None;
            case ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch when view.FindPartition(asked.Partition) is { } known && known.LeaderEpoch > asked.LeaderEpoch:
                // The metadata already has a newer leader, perhaps from this very response: no need to back off.
                state.NotBeforeMs = nowMs;
                return FetchOutcome.RefreshMetadata;
            case ErrorCode.OffsetOutOfRange:
                return OutOfRange(state, asked.Offset, nowMs);
            case ErrorCode.UnknownLeaderEpoch or ErrorCode.OffsetNotAvailable or ErrorCode.UnknownServerError:
                return FetchOutcome.None;
            case ErrorCode.CorruptMessage:
                return Report(state, new RecordDeserializationException(asked.Partition, asked.Offset, "record batch", new KafkaException(error)), nowMs);
            default:
                return error.IsRetriable || error.Facts.RefreshesMetadata
                    ? FetchOutcome.RefreshMetadata
                    : Report(state, new KafkaException(error, $"{asked.Partition}: {error.Facts.Message}"), nowMs);
        }
    }

    private FetchOutcome OutOfRange(PartitionState state, long offset, long nowMs)
    {
        if (_options.ResetOf(state.Partition, ResetCause.OutOfRange).IsNone)
        {
            return Report(state, new NoOffsetException(new Dictionary<TopicPartition, long?> { [state.Partition] = offset }), nowMs);
        }

        if (!GivesBufferFirst(state, nowMs))
        {
            state.Reset(_options.ResetOf(state.Partition, ResetCause.OutOfRange), ResetCause.OutOfRange);
        }

        return FetchOutcome.WakePoll;
    }

    /// <summary>
    /// The log was truncated below the position (KIP-320). Fetching resumes from the last offset that both sides agree on; if <c>auto.offset.reset</c> is none,
    /// the application decides.
    /// </summary>
    private FetchOutcome Diverged(PartitionState state, RequestedPartition asked, FetchResponse.EpochEndOffset diverging, long nowMs)
    {
        if (_options.ResetOf(state.Partition, ResetCause.OutOfRange).IsNone)
        {
            return Report(state, new NoOffsetException(new Dictionary<TopicPartition, long?> { [state.Partition] = asked.Offset }), nowMs);
        }

        if (!GivesBufferFirst(state, nowMs))
        {
            state.Seek(new(diverging.EndOffset, diverging.Epoch));
        }

        return FetchOutcome.WakePoll;
    }

    /// <summary>
    /// Whether the buffer still has records of the partition. Until the application has them, the position must not move, and a failure after them must not be
    /// reported: the application would seek past it and never see those records.
    /// </summary>
    private static bool GivesBufferFirst(PartitionState state, long nowMs)
    {
        if (state.BufferedFetches == 0)
        {
            return false;
        }

        state.EndsWithBuffer = true;
        state.NotBeforeMs = nowMs;
        return true;
    }

    /// <summary>Makes the next poll throw the failure. Meanwhile the partition is fetched again after the longest back-off.</summary>
    private FetchOutcome Report(PartitionState state, KafkaException failure, long nowMs)
    {
        if (GivesBufferFirst(state, nowMs))
        {
            return FetchOutcome.None;
        }

        state.NotBeforeMs = nowMs + _options.RetryBackoffMaxMs;
        _failures.Add(state, failure);
        return FetchOutcome.WakePoll;
    }
}
