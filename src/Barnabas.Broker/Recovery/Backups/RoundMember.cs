using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata;
using Barnabas.Storage;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Backups;

/// <summary>Does this broker's part of each round. Thread-safe: it runs one step at a time, and refuses others meanwhile.</summary>
internal sealed class RoundMember(
    PartitionTable partitions, CommitGate commits, FindShard shards, IObjectStore store, DiskThreads disk, NodeTasks tasks, Random random)
{
    public static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan CoordinatorTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The logs that are held, each with the round since which it has been.</summary>
    private readonly Dictionary<PartitionLog, long> _held = [];
    private Attempt? _attempt;
    private Guid _series;
    private bool _isBusy;
    private long _lastStep;
    private volatile News? _news;

    /// <summary>What the leader of the last round has said; null if there was none since the start.</summary>
    public News? Latest => _news;

    public RoundRequests Requests { get; } = new(tasks);

    public async Task<RoundReply> AnswerAsync(RoundQuery query)
    {
        if (query.Step == RoundStep.IdentifyStore)
        {
            return await RunAsync(IdentifyStoreAsync).ConfigureAwait(false);
        }

        if (query.Step == RoundStep.Request)
        {
            return await RunAsync(RequestRoundAsync).ConfigureAwait(false);
        }

        if (Interlocked.Exchange(ref _isBusy, true))
        {
            return new RoundReply { Error = "The broker is still saving an earlier restore point." };
        }

        RoundReply reply = await RunAsync(() => StepAsync(query)).ConfigureAwait(false);
        Volatile.Write(ref _lastStep, tasks.Time.GetTimestamp());
        Volatile.Write(ref _isBusy, false);
        return reply;
    }

    /// <summary>Frees the logs if the round's leader is gone.</summary>
    public void EndAbandoned()
    {
        bool isSilent = tasks.Time.GetElapsedTime(Volatile.Read(ref _lastStep)) > RoundLinks.SaveTimeout;
        if (isSilent && !Interlocked.Exchange(ref _isBusy, true))
        {
            End(keep: []);
            Volatile.Write(ref _isBusy, false);
        }
    }

    private async Task<RoundReply> RunAsync(Func<Task<RoundReply>> step)
    {
        var reply = new RoundReply { Error = "Unless the broker is stopping, see its log for the cause." };
        await tasks.RunAsync("saving records to the remote store", async () =>
        {
            await tasks.Threads.Yield().ConfigureAwait(false);
            tasks.Stopping.ThrowIfCancellationRequested();
            try
            {
                reply = await step().ConfigureAwait(false);
            }
            catch (ObjectStoreException failure)
            {
                reply = new RoundReply { Error = failure.Message };
            }
        }).ConfigureAwait(false);
        return reply;
    }

    private async Task<RoundReply> RequestRoundAsync()
    {
        RoundResult? result = await Requests.RequestAsync().ConfigureAwait(false);
        string? error = result is { IsUsable: true } ? null : result?.Flaw ?? "That broker is not making restore "
            + "points at the moment.";
        return new RoundReply { Error = error, HasMore = result?.HasMore == true };
    }

    private async Task<RoundReply> IdentifyStoreAsync() =>
        new() { StoreId = await StoreIdentity.ReadAsync(store, tasks.Stopping).ConfigureAwait(false) };

    /// <summary>A point ages by this broker's own timer, so that no wall clock can make it look younger.</summary>
    private KnownPoint? PointOf(RoundQuery query)
    {
        if (query.Consistent is not { } point)
        {
            return null;
        }

        return _news?.Consistent is { } known && known.Point.TakenAtMs == point.TakenAtMs
            ? known
            : new KnownPoint(point, tasks.Time.GetTimestamp());
    }

    private async Task<RoundReply> StepAsync(RoundQuery query)
    {
        if (query is { Step: RoundStep.Prepare, Setup: { } setup })
        {
            _news = new News(PointOf(query), setup.Excluded, _news?.SavedAt, _news?.Bytes);
            return await PrepareAsync(query.Token, setup).ConfigureAwait(false);
        }

        if (query.Step == RoundStep.Finish)
        {
            _news = new News(PointOf(query), _news?.Excluded ?? [], tasks.Time.GetTimestamp(), query.Bytes);
            return new RoundReply();
        }

        if (_attempt is not { } attempt || attempt.Token != query.Token || attempt.Step + 1 != query.Step)
        {
            return new RoundReply { Error = "The broker has restarted, or has begun another restore point." };
        }

        attempt.Step = query.Step;
        var limit = TimeSpan.FromMilliseconds(Math.Max(query.LimitMs, 0));
        switch (query.Step)
        {
            case RoundStep.HoldCommits:
                attempt.Closure = commits.Close(limit < MaxPause ? limit : MaxPause);
                return new RoundReply();
            case RoundStep.MarkGroups or RoundStep.MarkOthers:
                Mark(attempt, ofGroups: query.Step == RoundStep.MarkGroups);
                return new RoundReply();
            case RoundStep.ReleaseCommits:
                return await ReleaseAsync(attempt).ConfigureAwait(false);
            default:
                return await SaveAsync(attempt, query, limit).ConfigureAwait(false);
        }
    }

    private async Task<RoundReply> PrepareAsync(long token, RoundSetup setup)
    {
        // The rounds of another series say nothing about how long a log has been held.
        End(keep: _attempt is null && setup.Series == _series ? _held.Keys : []);
        _series = setup.Series;
        HashSet<LedLog> roles = [.. Roles()];
        HashSet<Guid> excluded = [.. setup.Excluded];
        MarkedLog[] logs =
        [
            .. from topic in partitions.Topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
               where SavedTopics.CanSave(topic.Name) && !excluded.Contains(topic.Id)
               from replica in topic.Hosted
               let role = replica.Role
               where role.IsLeader
               select new MarkedLog(replica, role),
        ];
        _attempt = new Attempt(token, setup, logs, roles, await CoordinatorsAsync().ConfigureAwait(false));
        return new RoundReply { Led = [.. logs.Select(static log => log.Id)] };
    }

    private IEnumerable<LedLog> Roles() =>
        from topic in partitions.Topics
        from replica in topic.Hosted
        let role = replica.Role
        where role.IsLeader
        select new LedLog(replica.TopicId, replica.Id.Partition, role.LeaderEpoch);

    private void Mark(Attempt attempt, bool ofGroups)
    {
        foreach (MarkedLog log in attempt.Logs)
        {
            if (SavedTopics.HasPositions(log.Topic) == ofGroups)
            {
                _held.TryAdd(log.Log, attempt.Setup.Round);
                log.Mark(heldSince: _held[log.Log]);
            }
        }
    }

    private async Task<RoundReply> ReleaseAsync(Attempt attempt)
    {
        bool hasHeld = commits.TryOpen(attempt.Closure!);
        OpenCommit[] open =
        [
            .. from commit in attempt.Closure!.Commits
               where commit.Marker is not null
               from to in commit.Transaction.Partitions
               select new OpenCommit(to.Topic, to.Index, commit.Transaction.ProducerId),
        ];

        // A coordinator that was loaded meanwhile may have commits that the gate did not know yet.
        var steady = attempt.Coordinators.Intersect(await CoordinatorsAsync().ConfigureAwait(false));
        return new RoundReply
        {
            HasTimedOut = !hasHeld,
            HasNewRoles = !attempt.Roles.IsSupersetOf(Roles()),

            // In a fixed order, for the simulations.
            Commits = [.. open.OrderBy(static one => one.Topic, StringComparer.Ordinal).ThenBy(static one => (one.Partition, one.ProducerId))],
            Led = [.. steady.Select(static one => one.Id)],
        };
    }

    private async Task<RoundReply> SaveAsync(Attempt attempt, RoundQuery query, TimeSpan limit)
    {
        RoundSetup setup = attempt.Setup;
        IEnumerable<PartitionLog> unfinished = [];
        try
        {
            var folder = new PackStore(new BackupStore(store, setup.Backup), setup.Series, tasks.Stopping);
            await using var packs = new PackWriter(folder, setup.Round, random);
            var copier = new LogCopier(setup, packs, limit, disk, tasks);
            var logs = attempt.Logs.ExceptBy(query.Outdated ?? [], static log => log.Id);
            List<LogOutcome> outcomes = await copier.RunAsync(logs, query.Logs ?? []).ConfigureAwait(false);
            List<Pack> written = await packs.FinishAsync().ConfigureAwait(false);
            unfinished = copier.Unfinished.Where(static log => log.Config.IsCompacted && !log.Hold.IsOverdue);
            return new RoundReply { Outcomes = outcomes, Packs = written, HasMore = copier.Unfinished.Count > 0 };
        }
        finally
        {
            End(keep: unfinished);
            await tasks.Threads.Yield().ConfigureAwait(false);
        }
    }

    /// <summary>A compacted log whose copy takes several rounds stays held for a limited time, so that it keeps its tombstones.</summary>
    private void End(IEnumerable<PartitionLog> keep)
    {
        if (_attempt?.Closure is { } closure)
        {
            commits.TryOpen(closure);
        }

        _attempt = null;
        foreach (PartitionLog log in _held.Keys.Except(keep).ToList())
        {
            log.Hold.Release();
            _held.Remove(log);
        }
    }

    /// <summary>Leaves out those that are loading, or cannot commit.</summary>
    private async Task<List<Coordinator>> CoordinatorsAsync()
    {
        var asked = (from replica in partitions.FindTopic(TopicName.TransactionState, Guid.Empty)?.Hosted ?? []
                     let role = replica.Role
                     where role.IsLeader
                     let id = new LedLog(replica.TopicId, replica.Id.Partition, role.LeaderEpoch)
                     select (Id: id, Answer: shards(id.Partition))).ToList();
        Task all = Task.WhenAll(asked.Select(static one => one.Answer)).WaitAsync(CoordinatorTimeout, tasks.Time, tasks.Stopping);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await tasks.Threads.Yield().ConfigureAwait(false);
        List<Coordinator> found = [];
        foreach (var (id, answer) in asked.Where(static one => one.Answer.IsCompleted))
        {
            if ((await answer.ConfigureAwait(false)).Response is { } shard)
            {
                found.Add(new Coordinator(id, shard));
            }
        }

        return found;
    }

    /// <summary><paramref name="SavedAt"/> is the timestamp at which a point last took in this broker's logs.</summary>
    internal sealed record News(KnownPoint? Consistent, IReadOnlyList<Guid> Excluded, long? SavedAt, long? Bytes);

    /// <summary><paramref name="ReceivedAt"/> is the timestamp at which the point had its age.</summary>
    internal sealed record KnownPoint(PointAge Point, long ReceivedAt);

    private sealed record Coordinator(LedLog Id, TransactionShard Shard);

    private sealed record Attempt(long Token, RoundSetup Setup, MarkedLog[] Logs, HashSet<LedLog> Roles, List<Coordinator> Coordinators)
    {
        public RoundStep Step { get; set; }

        public CommitGate.Closure? Closure { get; set; }
    }
}
