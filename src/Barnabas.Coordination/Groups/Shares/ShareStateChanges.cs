using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>
/// Initializes and deletes the share state of groups, in three steps: commit the intention, call the share coordinators, record the outcome. A group has one
/// change in flight at most, because calls are not ordered. Owned by the shard's loop.
/// </summary>
internal sealed class ShareStateChanges(GroupTable groups, IShareGroupHost host, GroupEvents events)
{
    private const int FirstRetryMs = 200;

    /// <summary>The start offset that leaves the choice to <c>share.auto.offset.reset</c>.</summary>
    private const long Unchosen = -1;

    /// <summary>The groups with a change in flight, and when it began.</summary>
    private readonly Dictionary<string, long> _busy = new(StringComparer.Ordinal);

    private volatile bool _isUnloaded;

    /// <summary>Receives the errors of a change by partition, once its outcome is committed.</summary>
    public delegate void Done(Decision decision, IReadOnlyDictionary<SharePartitionKey, ShareStateResult> failures);

    /// <summary>Ends the retries of deletions. No epoch fences them, so a late one would erase state that the next coordinator has initialized.</summary>
    public void OnUnloaded() => _isUnloaded = true;

    public bool IsBusy(string groupId) => _busy.ContainsKey(groupId);

    public bool CanInitialize(Decision decision, ShareGroup group) => !IsBusy(group.Id) && !(decision.ElapsedMs < group.Failure?.RetryAtMs);

    /// <summary>How long members should wait before they ask for missing partitions again. The longer a change has taken, the longer they wait.</summary>
    public long WaitMs(Decision decision, ShareGroup group) =>
        _busy.TryGetValue(group.Id, out long sinceMs) ? (decision.ElapsedMs - sinceMs) / 4 : (group.Failure?.RetryAtMs ?? 0) - decision.ElapsedMs;

    /// <summary>
    /// Notes which topics have come into being while a member subscribed to them. Call it before a change of the
    /// members is recorded: a topic that existed when they subscribed has been noted then, or has state.
    /// </summary>
    public static void NoteTopics(ShareGroup group, IEnumerable<CatalogTopic> subscribed, ITopicCatalog catalog)
    {
        foreach (Guid deleted in group.WasAwaited.Keys.Where(id => catalog.Find(id) is null))
        {
            group.WasAwaited.Remove(deleted);
        }

        foreach (CatalogTopic topic in subscribed)
        {
            group.WasAwaited.TryAdd(topic.Id, !group.State.Has(topic.Id) && group.IsSubscribedTo(topic.Name));
        }
    }

    /// <summary>Records the awaited topics that are not initialized now, so that the next coordinator knows them too.</summary>
    public static void RecordAwaited(Decision decision, ShareGroup group)
    {
        StatePartitions state = WithAwaited(group, decision.Topics);
        if (!state.Awaited.SetEquals(group.State.Awaited))
        {
            decision.Append(ShareRecords.State(group.Id, state));
        }
    }

    /// <summary>
    /// Initializes partitions that members have subscribed to. The epoch must be new, so that it fences any earlier attempt which is still under way and would
    /// otherwise erase the group's progress.
    /// </summary>
    public void Initialize(Decision decision, ShareGroup group, int epoch, Assignment partitions)
    {
        StatePartitions state = WithAwaited(group, decision.Topics);

        // A partition that is younger than the subscription starts at 0, or its first records would be skipped.
        bool IsNew(Guid topic) => !state.Initialized.Of(topic).IsEmpty || state.Awaited.Contains(topic);

        var starts = KeysOf(group.Id, partitions).ToDictionary(static key => key, key => IsNew(key.TopicId) ? 0 : Unchosen);
        decision.Append(ShareRecords.State(group.Id, state.BeginInitializing(partitions, decision.Topics)));
        Call(decision, group.Id, [.. starts.Keys], key => host.InitializeAsync(key, epoch, starts[key]), OnAnswered, static (_, _) => { });

        void OnAnswered(Decision next, ShareGroup current, Dictionary<SharePartitionKey, ShareStateResult> failures)
        {
            // A topic succeeds as a whole. Otherwise the retry would take its other partitions for added ones.
            HashSet<Guid> failed = [.. failures.Keys.Select(static key => key.TopicId)];
            var succeeded = PartitionsOf(starts.Keys.Where(key => !failed.Contains(key.TopicId)));
            if (!succeeded.IsEmpty)
            {
                next.Append(ShareRecords.State(current.Id, current.State.EndInitializing(succeeded)));
                events.Report(new ShareGroupEvent.Initialized(current.Id, succeeded.Count, epoch));
            }

            current.Failure = failures.Count == 0 ? null : Postpone(next, current, failures.Values, partitions.Count - succeeded.Count);
        }
    }

    /// <summary>Gives partitions new state with these start offsets, in a new epoch of the group, which fences their leaders.</summary>
    public void Alter(Decision decision, ShareGroup group, Dictionary<SharePartitionKey, long> starts, Done done, Action<Decision, ErrorCode> failed)
    {
        int epoch = group.NextEpoch;
        decision.Append(ShareRecords.Epoch(group.Id, epoch, group.MetadataHash));
        if (starts.Count > 0)
        {
            decision.Append(ShareRecords.State(group.Id, group.State.BeginInitializing(PartitionsOf(starts.Keys), decision.Topics)));
        }

        Call(decision, group.Id, [.. starts.Keys], key => host.InitializeAsync(key, epoch, starts[key]), OnAnswered, failed);

        void OnAnswered(Decision next, ShareGroup current, Dictionary<SharePartitionKey, ShareStateResult> failures)
        {
            if (starts.Count > 0)
            {
                next.Append(ShareRecords.State(current.Id, current.State.EndInitializing(PartitionsOf(starts.Keys.Except(failures.Keys)))));
                events.Report(new ShareGroupEvent.OffsetsAltered(current.Id, starts.Count - failures.Count));
            }

            // The next attempt has to pass the epoch of state that an earlier group with this id has left behind.
            if (failures.Values.Select(static result => result.StateEpoch).DefaultIfEmpty().Max() is var stored && stored > current.Epoch)
            {
                next.Append(ShareRecords.Epoch(current.Id, stored, current.MetadataHash));
            }

            next.OnCommitted(last => done(last, failures));
            next.OnFailed(failed);
        }
    }

    /// <summary>Deletes the state of whole topics. A topic that fails stays on the list of those being deleted, and can be deleted again.</summary>
    public void Delete(Decision decision, ShareGroup group, HashSet<Guid> topics, Done done, Action<Decision, ErrorCode> failed)
    {
        foreach (Guid topic in topics)
        {
            group.WasAwaited.Remove(topic);
        }

        // The record of a deletion names no partitions, so all that the topic has are deleted.
        var partitions = Assignment.Of(topics.Select(topic => (topic, group.State.Initialized.Of(topic).Concat(group.State.Initializing.Of(topic))
            .Concat(Enumerable.Range(0, decision.Topics.Find(topic)?.PartitionCount ?? 0)))));
        decision.Append(ShareRecords.State(group.Id, group.State.BeginDeleting(topics)));
        Call(decision, group.Id, [.. KeysOf(group.Id, partitions)], key => host.DeleteAsync(key, () => !_isUnloaded), OnAnswered, failed);

        void OnAnswered(Decision next, ShareGroup current, Dictionary<SharePartitionKey, ShareStateResult> failures)
        {
            // The share coordinators delete the state of a deleted topic by themselves.
            var left = failures.Where(failure => failure.Value.Error != ErrorCode.UnknownTopicOrPartition || next.Topics.Find(failure.Key.TopicId) is not null)
                .ToDictionary();
            HashSet<Guid> deleted = [.. topics.Except(left.Keys.Select(static key => key.TopicId))];
            if (deleted.Count > 0)
            {
                next.Append(ShareRecords.State(current.Id, current.State.Without(deleted)));
                events.Report(new ShareGroupEvent.StateDeleted(current.Id, deleted.Count));
            }

            next.OnCommitted(last => done(last, left));
            next.OnFailed(failed);
        }
    }

    /// <summary>Schedules the removal of deleted topics from a group's record. Each gets a decision of its own, so that no batch grows too large.</summary>
    public static void OnCatalog(CatalogChange change, Decision decision, ShareGroup group)
    {
        foreach (CatalogTopic topic in change.Deleted.Where(topic => group.State.Has(topic.Id)))
        {
            decision.SetTimer(new(GroupTimer.ShareTopicDeleted, group.Id, topic.Id.ToString()), 0);
        }
    }

    /// <summary>
    /// Handles <see cref="GroupTimer.ShareTopicDeleted"/>. If the append fails, the entry stays until the group is deleted, which does no harm.
    /// </summary>
    public static void OnTopicDeleted(Decision decision, ShareGroup group, TimerKey timer)
    {
        Guid topic = Guid.Parse(timer.Member);
        if (group.State.Has(topic))
        {
            decision.Append(ShareRecords.State(group.Id, group.State.Without(new HashSet<Guid> { topic })));
        }
    }

    private static StatePartitions WithAwaited(ShareGroup group, ITopicCatalog catalog)
    {
        IEnumerable<Guid> awaited = group.WasAwaited.Where(static topic => topic.Value).Select(static topic => topic.Key)
            .Concat(group.State.Awaited)
            .Where(id => catalog.Find(id) is not null && group.State.Initialized.Of(id).IsEmpty);
        return group.State with { Awaited = [.. awaited] };
    }

    private static IEnumerable<SharePartitionKey> KeysOf(string groupId, Assignment partitions) =>
        partitions.Topics.SelectMany(topic => topic.Partitions.Select(partition => new SharePartitionKey(groupId, topic.TopicId, partition)));

    private static Assignment PartitionsOf(IEnumerable<SharePartitionKey> keys) =>
        Assignment.Of(keys.GroupBy(static key => key.TopicId, static key => key.Partition).Select(static topic => (topic.Key, topic.AsEnumerable())));

    /// <summary>Once the decision is committed, makes one call per partition, and continues with those that failed.</summary>
    private void Call(
        Decision decision,
        string groupId,
        SharePartitionKey[] keys,
        Func<SharePartitionKey, Task<ShareStateResult>> call,
        Action<Decision, ShareGroup, Dictionary<SharePartitionKey, ShareStateResult>> answered,
        Action<Decision, ErrorCode> failed)
    {
        _busy.Add(groupId, decision.ElapsedMs);
        decision.OnFailed(Fail);
        decision.OnCommitted(next => next.Await(() => Task.WhenAll(keys.Select(call)), Continue, last => Fail(last, ErrorCode.UnknownServerError)));

        void Continue(Decision next, ShareStateResult[] results)
        {
            _busy.Remove(groupId);

            // A busy group is not deleted, and nothing else can take its id.
            answered(next, (ShareGroup)groups.Find(groupId)!, keys.Zip(results).Where(static pair => pair.Second.Error != ErrorCode.None).ToDictionary());
        }

        void Fail(Decision next, ErrorCode error)
        {
            _busy.Remove(groupId);
            failed(next, error);
        }
    }

    private InitializationFailure Postpone(Decision decision, ShareGroup group, IReadOnlyCollection<ShareStateResult> failures, int partitions)
    {
        int delayMs = (int)Math.Min(group.Failure is { } last ? 2L * last.DelayMs : FirstRetryMs, host.SettingsOf(group.Id).InitializeRetryIntervalMs);
        ErrorCode error = failures.First().Error;
        events.Report(new ShareGroupEvent.NotInitialized(group.Id, partitions, error, delayMs));
        return new(error, delayMs, decision.ElapsedMs + delayMs, failures.Max(static failure => failure.StateEpoch));
    }
}
