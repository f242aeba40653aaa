using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;

namespace Barnabas.Broker.Backups;

/// <summary>Collects what the brokers report in one round, and makes the point from it. No I/O; owned by the round.</summary>
/// <param name="brokers">The brokers that are asked.</param>
/// <param name="atStart">The metadata from before the marks.</param>
internal sealed class RoundReports(IEnumerable<int> brokers, MetadataImage atStart)
{
    private const string SlowBroker = "The restore point may contain partial transactions, because a broker responded too slowly.";

    private readonly Dictionary<int, string> _errors = [];
    private readonly Dictionary<int, IReadOnlyList<LedLog>> _led = [];
    private readonly HashSet<LedLog> _coordinators = [];
    private readonly List<OpenCommit> _commits = [];
    private readonly List<LogOutcome> _outcomes = [];
    private bool _hasNewRoles;

    /// <summary>The brokers that have done every step so far.</summary>
    public List<int> Members { get; } = [.. brokers.Order()];

    /// <summary>Whether a controller has confirmed, after the marks, the metadata that the point is made from.</summary>
    public bool IsConfirmed { get; set; }

    public List<Pack> Packs { get; } = [];

    /// <summary>The topics that <see cref="ToPoint"/> has found incomplete, each with a sentence that says why.</summary>
    public Dictionary<Guid, string> Shortfalls { get; } = [];

    public bool HasTimedOut { get; private set; }

    public bool HasMore { get; private set; }

    public bool HasLost => _outcomes.Exists(static outcome => outcome.HasLost);

    /// <summary>Returns the logs that a broker has marked, although newer metadata has another leader epoch.</summary>
    public IEnumerable<LedLog> OutdatedOf(int broker, TopicsImage topics) =>
        _led[broker].Where(log => IsOutdated(log, topics));

    public IEnumerable<(Guid TopicId, int Partition)> LedBy(int broker) => _led[broker].Select(static log => (log.TopicId, log.Partition));

    public void Add(int broker, RoundStep step, RoundReply reply)
    {
        if (reply.Error is not null)
        {
            _errors[broker] = reply.Error;
            Members.Remove(broker);
        }
        else if (step == RoundStep.Prepare)
        {
            _led[broker] = reply.Led ?? [];
        }
        else
        {
            _coordinators.UnionWith(reply.Led ?? []);
            _commits.AddRange(reply.Commits ?? []);
            _outcomes.AddRange(reply.Outcomes ?? []);
            Packs.AddRange(reply.Packs ?? []);
            HasTimedOut |= reply.HasTimedOut;
            HasMore |= reply.HasMore;
            _hasNewRoles |= reply.HasNewRoles;
        }
    }

    /// <summary>A log that nobody has saved stays as it was.</summary>
    /// <param name="setup">The round.</param>
    /// <param name="before">The logs of the last point.</param>
    /// <param name="topics">From after the marks, so that equal epochs prove that those came from the leaders.</param>
    /// <param name="cluster">From the same metadata.</param>
    public RestorePoint ToPoint(
        RoundSetup setup, IReadOnlyDictionary<(Guid, int), SavedLog> before, TopicsImage topics, ClusterBackup cluster)
    {
        var outcomes = _outcomes.ToDictionary(static outcome => outcome.Log.Key);
        var commits = _commits.ToLookup(static open => (open.Topic, open.Partition), static open => open.ProducerId);
        string? flaw = HasTimedOut ? SlowBroker : FlawOfCoordinators(topics);
        string? doubt = IsConfirmed || HaveAllAgreed(topics) ? null : "The restore point may lack records, "
            + "because the partitions' leaders were confirmed neither by a controller nor by all brokers.";
        flaw ??= doubt;
        List<SavedLog> logs = [];
        List<OfflineLog> offline = [];
        string? firstOffline = null;
        var wanted = cluster.Topics.Where(static topic => SavedTopics.CanSave(topic.Name)).ExceptBy(setup.Excluded, static topic => topic.Id);
        foreach (SavedTopic topic in wanted)
        {
            if (doubt is not null)
            {
                Shortfalls[topic.Id] = doubt;
            }

            foreach (var (index, partition) in topics.Find(topic.Id)!.Partitions.Index())
            {
                LogOutcome? outcome = outcomes.GetValueOrDefault((topic.Id, index));
                if (outcome is { Shortfall: null })
                {
                    long[] producers = [.. commits[(topic.Name, index)].Order()];
                    logs.Add(outcome.Log with { Copy = outcome.Log.Copy with { Commits = producers is [] ? null : producers } });
                    continue;
                }

                string reason = Describe($"{topic.Name}-{index}", partition, outcome?.Shortfall ?? "its leader is new, "
                    + "or has too few in-sync replicas");
                Shortfalls.TryAdd(topic.Id, reason);
                if (partition.Leader == PartitionRegistration.NoLeader)
                {
                    offline.Add(new OfflineLog(topic.Id, index));
                    firstOffline ??= reason;
                }
                else
                {
                    flaw ??= reason;
                }

                if ((outcome?.Log ?? before.GetValueOrDefault((topic.Id, index))) is { } behind)
                {
                    logs.Add(behind);
                }
            }

            if (MayHaveBeenFilled(topic))
            {
                string reason = $"{topic.Name} may be behind, because it was created, or its restore or mirroring ended, during the backup.";
                Shortfalls.TryAdd(topic.Id, reason);
                flaw ??= reason;
            }
        }

        return new RestorePoint
        {
            WriterEpoch = cluster.WriterEpoch,
            Round = setup.Round,
            TakenAtMs = setup.TakenAtMs,
            Cluster = cluster,
            Logs = logs,
            Excluded = setup.Excluded,
            Flaw = flaw ?? firstOffline,
            Offline = flaw is null && offline.Count > 0 ? offline : null,
        };
    }

    private static bool IsOutdated(LedLog log, TopicsImage topics) =>
        topics.Partition(log.TopicId, log.Partition)?.LeaderEpoch != log.LeaderEpoch;

    /// <summary>
    /// The settings are newer than the marks. They may say that a copy is complete, although its last records followed the marks.
    /// A topic that was unknown at the start may have been a copy too.
    /// </summary>
    private bool MayHaveBeenFilled(SavedTopic topic) =>
        MirrorSetting.Of(topic.Settings) is null
        && (atStart.Topics.Find(topic.Id) is null || MirrorSetting.Of(atStart.Configurations.OfTopic(topic.Name)) is not null);

    /// <summary>A controller that this broker cannot reach may have elected others, but then one of them knows.</summary>
    private bool HaveAllAgreed(TopicsImage topics) => _errors.Count == 0 && !_hasNewRoles
        && !_led.Values.SelectMany(static logs => logs).Concat(_coordinators).Any(log => IsOutdated(log, topics));

    private string? FlawOfCoordinators(TopicsImage topics) => topics.Find(TopicName.TransactionState) is { } topic
        ? topic.Partitions.Index()
            .Where(one => !_coordinators.Contains(new LedLog(topic.Id, one.Index, one.Item.LeaderEpoch)))
            .Select(one => Describe($"{topic.Name}-{one.Index}", one.Item, "its coordinator is loading, or has too few in-sync replicas"))
            .FirstOrDefault()
        : null;

    private string Describe(string name, PartitionRegistration partition, string otherwise)
    {
        if (partition.Leader == PartitionRegistration.NoLeader)
        {
            return $"{name} has no leader.";
        }

        return _errors.TryGetValue(partition.Leader, out string? error)
            ? $"Broker {partition.Leader}, which leads {name}, has saved nothing. {error}"
            : $"{name} is behind, because {otherwise}.";
    }
}
