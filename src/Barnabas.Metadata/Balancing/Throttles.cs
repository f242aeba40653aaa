namespace Barnabas.Metadata.Balancing;

/// <summary>
/// Decides about the settings that throttle moves (KIP-73). The balancer sets only what is not set, and removes only
/// what the journal shows to be its own. Stateless.
/// </summary>
internal static class Throttles
{
    public const string LeaderRate = "leader.replication.throttled.rate";
    public const string FollowerRate = "follower.replication.throttled.rate";
    public const string DirectoryRate = "replica.alter.log.dirs.io.max.bytes.per.second";
    public const string LeaderReplicas = "leader.replication.throttled.replicas";
    public const string FollowerReplicas = "follower.replication.throttled.replicas";

    public static IReadOnlyList<string> Rates { get; } = [LeaderRate, FollowerRate, DirectoryRate];

    public static string Item(MoveEntry move, int broker) => $"{move.Partition.Index}:{broker}";

    /// <summary>Notes in the step which replicas it has to add to the topic's lists.</summary>
    public static MoveEntry Claim(MoveEntry step, TopicSnapshot topic)
    {
        if (step.Disk is not null || step.Receivers.Length == 0)
        {
            return step;
        }

        return step with
        {
            Leaders = Missing(step.From, topic.ThrottledLeaders),
            Followers = Missing(step.Receivers, topic.ThrottledFollowers),
        };

        int[] Missing(int[] brokers, string[] listed) =>
            listed is ["*"] ? [] : Array.FindAll(brokers, broker => !listed.Contains(Item(step, broker)));
    }

    /// <summary>Rates are set for the whole cluster, because a broker's own cannot be removed while it is down.</summary>
    public static void DecideRates(Round round, long rate)
    {
        MoveEntry[] copying = [.. round.Running.Concat(round.Starts).Where(static move => move.Receivers.Length > 0)];
        foreach (string setting in Rates)
        {
            long? wanted = Array.Exists(copying, move => (move.Disk is not null) == (setting == DirectoryRate)) ? rate : null;
            Decide(round, "", round.Cluster.Settings, setting, wanted);
            foreach (BrokerSnapshot broker in round.Cluster.Brokers.Values)
            {
                if (broker.OwnRates is { } rates)
                {
                    Decide(round, $"{broker.Id}", rates, setting, wanted);
                }
                else if (wanted is not null && broker.Overrides.Contains(setting))
                {
                    round.Waits.Add(Foreign(setting, $"{broker.Id}"));
                }
            }
        }
    }

    private static Remark Foreign(string setting, string broker)
    {
        string owner = broker.Length == 0 ? "the cluster" : $"broker {broker}";
        return new Remark(null, $"Somebody else has set {setting} for {owner}, which applies instead of the throttle");
    }

    private static void Decide(
        Round round, string broker, IReadOnlyDictionary<string, string?> settings, string setting, long? wanted)
    {
        RateEntry[] entries = [.. round.Cluster.Journal.OfType<RateEntry>().Where(e => e.Broker == broker && e.Setting == setting)];
        bool isSet = settings.TryGetValue(setting, out string? value);

        // Older releases of Apache Kafka hide the value.
        RateEntry? own = Array.Find(entries, entry => value is null || value == $"{entry.Value}");
        bool isForeign = isSet && own is null;
        round.RatesToForget.AddRange(entries.Where(entry => isForeign || entry.Value != wanted));
        if (wanted is not { } rate)
        {
            round.RatesToDelete.AddRange(own is null ? [] : [own]);
        }
        else if (isForeign)
        {
            round.Waits.Add(Foreign(setting, broker));
        }
        else if (!isSet || own!.Value != rate || entries.Length > 1)
        {
            round.RatesToSet.Add(new RateEntry(broker, setting, rate));
        }
    }
}
