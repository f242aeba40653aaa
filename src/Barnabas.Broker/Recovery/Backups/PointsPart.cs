using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Modes;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Tiering;
using Barnabas.Broker.Transactions;
using Barnabas.Protocol.History;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Backups;

/// <summary>Saves the records of all topics in the remote store, as one restore point in each interval. No write waits for it.</summary>
internal sealed class PointsPart : BackgroundPart
{
    /// <summary>A leader may be changing, so this many rounds in a row are repeated early, and not reported.</summary>
    private const int QuickRetries = 5;

    private static readonly TimeSpan MaxTick = TimeSpan.FromSeconds(5);

    private readonly NodeContext _node;
    private readonly RemoteTier _tier;
    private readonly QuorumMetadata _cluster;
    private readonly CommitGate _commits;
    private readonly TimeSpan _interval;
    private readonly PeerLinks _peers;
    private readonly RoundMember _member;
    private readonly RoundLeader _leader;
    private readonly StoreComparison _comparison;
    private readonly RoundLinks _members;
    private readonly PointDemands _demands;
    private readonly ILogger _logger;
    private long? _loggedHistoryMs;
    private int _failures;
    private long _failedAt;

    public PointsPart(
        NodeContext node,
        NodeLinks links,
        QuorumMetadata cluster,
        RemoteTier tier,
        PartitionTable partitions,
        CommitGate commits,
        FindShard shards,
        DiskThreads disk)
        : base(node.NewTasks(node.Logging.CreateLogger<BackupPart>()))
    {
        _node = node;
        _tier = tier;
        _cluster = cluster;
        _commits = commits;
        _interval = TimeSpan.FromMilliseconds(node.Configuration.Get(TieredStorageConfigs.RemoteStorageBackupIntervalMs));
        ILogger logger = node.Logging.CreateLogger<BackupPart>();
        string listener = node.Configuration.InterBrokerListenerName;
        var options = links.To(listener, $"broker-{node.Id}-backup", logger) with
        {
            FailureLevel = LogLevel.Debug,
            Connection = links.Connection with { RequestTimeout = RoundLinks.SaveTimeout },
        };
        _peers = new PeerLinks(listener, options, Tasks, node.NewRandom());
        _member = new RoundMember(partitions, commits, shards, tier.Store, disk, Tasks, node.NewRandom());
        _members = new RoundLinks(node.Id, _member, _peers, () => cluster.Image, Tasks);
        var metadata = new MetadataBarrier(cluster, Tasks);
        _leader = new RoundLeader(node, _members, metadata, new StoredList(Tasks, logger), tier.Problems, _interval, Tasks);
        _comparison = new StoreComparison(node, tier, _members, () => cluster.Image, Tasks, logger);
        Consent = new BackupConsent(node, logger);
        _demands = new PointDemands(node, tier, Consent, _member, Tasks);
        _logger = logger;
        var holds = new SegmentHolds(node, tier, Consent, _interval, Tasks);
        tier.KeepsDeletedAsync = holds.KeepsDeletedAsync;
        tier.FindHeldAsync = holds.FindHeldAsync;
        node.History.BackupStatus = EventsOf;
        node.Checks.AddInstant("the backup", new BackupHealth(tier, Consent, () => AgeSeconds, _interval, node.Time).Check);
    }

    public BackupConsent Consent { get; }

    /// <summary>Whether recent points have taken in this broker's logs, and with them its offsets and schemas.</summary>
    public bool IsSaving => Consent.Configured != false
        && _member.Latest?.SavedAt is { } at
        && _node.Time.GetElapsedTime(at) < (2 * _interval) + MaxTick;

    private long NowMs => _node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private long AgeSeconds => _member.Latest?.Consistent is var (point, receivedAt)
        ? (point.AgeMs + (long)_node.Time.GetElapsedTime(receivedAt).TotalMilliseconds) / 1000
        : -1;

    private TimeSpan Tick => _interval < MaxTick ? _interval : MaxTick;

    public override IEnumerable<TaggedQuery> QueriesFor(HandlerSite site) =>
        [new RoundQueryHandler(_member, _node.Threads), new PointQueryHandler(_demands)];

    public override Task StartAsync(CancellationToken cancellation)
    {
        BackupLog.Started(_logger, _tier.Store.Location, _interval.TotalSeconds, Consent.Configured == false ? ", without records" : "");
        Tasks.StartLoop("making restore points", LeadAsync);
        Tasks.StartLoop("comparing the remote store with that of the other brokers", _comparison.RunAsync);
        Tasks.Every("ending abandoned rounds of the backup", RoundLinks.SaveTimeout / 3, _member.EndAbandoned);
        return Task.CompletedTask;
    }

    public override void DeclareMetrics(Instruments instruments)
    {
        instruments.Gauge(
            "barnabas.backup.age.seconds", "Age of the newest consistent restore point; -1 if this broker knows none.", () => AgeSeconds);
        instruments.Gauge(
            "barnabas.backup.size.bytes",
            "Size of the whole cluster's backup with its history, without tiered segments; -1 if this broker does not know it.",
            () => _member.Latest?.Bytes ?? -1);
        instruments.Gauge(
            "barnabas.backup.pause.microseconds",
            "How long the last round of the backup held commit markers.",
            () => (long)_commits.LastPause.TotalMicroseconds);
    }

    /// <summary>Requests a last restore point, while this broker still leads its partitions.</summary>
    public override async Task StopAsync()
    {
        var key = TieredStorageConfigs.RemoteStorageBackupShutdownTimeoutMs;
        var timeout = TimeSpan.FromMilliseconds(_node.Current.Value.Get(key));
        if (timeout == TimeSpan.Zero || Consent.Configured == false || _tier.Metadata.Image is null)
        {
            return;
        }

        string? error = $"Saving took longer than {key.Name}.";
        Task saving = Tasks.RunAsync("requesting a last restore point", async () => error = await RequestRoundAsync().ConfigureAwait(false));
        await saving.WaitAsync(timeout, _node.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (error is { } reason && _member.Latest is not null)
        {
            BackupLog.NotSavedAtShutdown(_logger, reason);
        }
    }

    public override ValueTask DisposeAsync() => _peers.DisposeAsync();

    /// <summary>Returns null after a success, and otherwise the reason.</summary>
    private async Task<string?> RequestRoundAsync()
    {
        while (_tier.Metadata.Image?.Partitions[0].Leader is >= 0 and int leader)
        {
            RoundReply reply = await _members.AskAsync(leader, new RoundQuery(RoundStep.Request, Token: 0)).ConfigureAwait(false);
            if (!reply.HasMore && _tier.Metadata.Image?.Partitions[0].Leader == leader)
            {
                return reply.Error is null ? null : $"Broker {leader} leads the backup. {reply.Error}";
            }
        }

        return "No broker leads the backup.";
    }

    private async Task LeadAsync()
    {
        TimeSpan wait = Tick;
        while (true)
        {
            Completion<RoundResult?> ended = await _member.Requests.NextAsync(wait).ConfigureAwait(false);
            long began = _node.Time.GetTimestamp();
            BackupStore? backup = null;
            RoundResult? result = null;
            try
            {
                backup = await FindLedAsync().ConfigureAwait(false);
                result = backup is null ? null : await _leader.RunAsync(backup).ConfigureAwait(false);
                _demands.OnEnded(result);
                ended.Complete(result);
                wait = OnEnded(result, began);
            }
            catch (ObjectStoreException failure)
            {
                var failed = new RoundResult(failure.Message);
                _demands.OnEnded(failed);
                ended.Complete(failed);
                wait = OnFailed(failure);
            }

            if (backup is not null && _failures > QuickRetries && result is null or { IsUsable: false, HasMore: false })
            {
                await _leader.RecoverSpaceAsync(backup).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns the time until the next round. The result is null if this broker does not lead the rounds.</summary>
    private TimeSpan OnEnded(RoundResult? result, long began)
    {
        if (result is not var (flaw, damage, hasMore))
        {
            _failures = 0;
            _tier.Problems.Forget(TieringWork.Points, partition: null);
            _tier.Problems.Forget(TieringWork.BackupSweep, partition: null);
            return Tick;
        }

        if (result.List is { } list && list.HistoryMs != _loggedHistoryMs)
        {
            _loggedHistoryMs = list.HistoryMs;
            BackupLog.DescribeHistory(_logger, list, _node.Current.Value);
        }

        // A partition that stays offline is not a failure of the backup, but its election may be only seconds away.
        TimeSpan wait = _interval - _node.Time.GetElapsedTime(began);
        if (flaw is not null && (!result.IsUsable || _failures < QuickRetries))
        {
            wait = OnFailed(new ObjectStoreException(StoreFault.Unavailable, flaw));
            return hasMore ? TimeSpan.Zero : wait;
        }

        _failures = flaw is null ? 0 : QuickRetries;
        if (damage is null)
        {
            _tier.Problems.OnSucceeded(TieringWork.Points, partition: null);
        }
        else
        {
            _tier.Problems.OnFailed(TieringWork.Points, partition: null, new ObjectStoreException(StoreFault.Unreadable, damage));
        }

        return hasMore ? TimeSpan.Zero : wait;
    }

    /// <summary>Returns null unless this broker has to lead the rounds.</summary>
    private async Task<BackupStore?> FindLedAsync()
    {
        if (Consent.Configured == false || _tier.Metadata.Image is not { } topic || topic.Partitions[0].Leader != _node.Id)
        {
            return null;
        }

        await _tier.Claim.RequireAsync(Tasks.Stopping).ConfigureAwait(false);
        var backup = new BackupStore(_tier.Store, topic.Id);
        return await Consent.IsGivenAsync(backup, topic.Partitions[0].LeaderEpoch, Tasks.Stopping).ConfigureAwait(false) ? backup : null;
    }

    private TimeSpan OnFailed(ObjectStoreException failure)
    {
        // Rounds on demand must not use up the retries before a new leader has had its time.
        if (_failures == 0 || _node.Time.GetElapsedTime(_failedAt) >= Tick / 2)
        {
            _failures++;
            _failedAt = _node.Time.GetTimestamp();
        }

        if (_failures <= QuickRetries || Tasks.IsStopping)
        {
            return Tick;
        }

        _tier.Problems.OnFailed(TieringWork.Points, partition: null, failure);

        // A whole interval would let the last point outgrow the bound after an outage of half a minute.
        return ExponentialBackoff.After(_failures - QuickRetries, 2 * Tick, _interval);
    }

    /// <summary>Only the leader of the rounds answers, so that the sentence comes once.</summary>
    private IEnumerable<HistoryEvent> EventsOf(HistoryQuery query)
    {
        if (_tier.Metadata.Image?.Partitions[0].Leader != _node.Id || _cluster.Image.Topics.Find(query.Name) is not { } topic)
        {
            return [];
        }

        string text = AgeSeconds switch
        {
            < 0 => "the store has no consistent restore point, so what a restore would lose is unknown",
            _ when !SavedTopics.CanSave(topic.Name) || _member.Latest!.Excluded.Contains(topic.Id) => "the topic is excluded",
            _ when topic.Partitions.Any(static one => one.Leader < 0) => "the last records of the offline partitions may not be saved",
            long age => $"the newest restore point is {age} s old, and later records are not saved yet",
        };
        return [new HistoryEvent(NowMs, _node.Id, $"backup: {text}") { Topic = topic.Name }];
    }
}
