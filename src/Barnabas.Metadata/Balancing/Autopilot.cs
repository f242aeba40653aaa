using System.Collections.Immutable;

namespace Barnabas.Metadata.Balancing;

/// <summary>Decides what a cluster does without a command. Pure, and owned by one loop.</summary>
internal sealed class Autopilot
{
    private const long UnevenMs = 600_000;
    private const long AbandonedMs = 600_000;

    /// <summary>The metadata does not say since when a replica is offline, so this counts from the first sight.</summary>
    private Dictionary<(int Broker, bool IsUp), long> _offlineSinceMs = [];
    private (CommandEntry? Command, long AtMs) _lastSign;

    /// <summary>Why it holds back, according to the last call of <see cref="GoalsFor"/>.</summary>
    public Remark? Refusal { get; private set; }

    /// <param name="cluster">The cluster now.</param>
    /// <param name="settings">What the mode and the other settings ask for.</param>
    /// <param name="healAfterMs">How long a broker or a disk must be down, or -1 for ever.</param>
    /// <param name="nowMs">A monotonic time.</param>
    public Goals GoalsFor(ClusterSnapshot cluster, Goals settings, long healAfterMs, long nowMs)
    {
        int[] missing = cluster.MissingBrokers();
        Refusal = healAfterMs < 0 ? null : Outage(cluster, missing);

        // After an outage the time starts anew, because the brokers do not all return at once.
        _offlineSinceMs = cluster.Partitions.Values.SelectMany(static partition => partition.Offline).Union(missing)
            .Where(_ => Refusal is null).Select(id => (id, cluster.IsUp(id)))
            .ToDictionary(static key => key, key => _offlineSinceMs.GetValueOrDefault(key, nowMs));
        var lost = _offlineSinceMs.Where(pair => healAfterMs >= 0 && nowMs - pair.Value >= healAfterMs);
        Goals goals = settings with { Lost = [.. lost.Select(static pair => pair.Key.Broker).Order()] };
        if (cluster.Journal.OfType<CommandEntry>().Any())
        {
            return goals with { UpTo = Goal.Factor, Growth = ImmutableDictionary<string, int>.Empty };
        }

        if (Refusal is not null)
        {
            return goals with { UpTo = Goal.Factor };
        }

        return cluster.Journal.OfType<RequestEntry>().Any() ? goals with { UpTo = Goal.Leaders } : goals with { DelayMs = UnevenMs };
    }

    /// <summary>The mode <c>heal</c> evens nothing out, so a broker that returns after it was replaced stays empty.</summary>
    public static IEnumerable<Remark> Advice(Round round)
    {
        if (round.Goals.UpTo != Goal.Room || round.IsBusy)
        {
            return [];
        }

        var replicas = round.Cluster.Partitions.Values.SelectMany(static p => p.Replicas).CountBy(static id => id).ToDictionary();
        if (!replicas.Values.Any(static count => count > 1))
        {
            return [];
        }

        return
            from broker in round.Cluster.Brokers.Values
            where !replicas.ContainsKey(broker.Id) && broker.Disks.Any(static disk => !disk.IsCordoned && !disk.IsOffline)
            select new Remark(
                null, $"Broker {broker.Id} has no replicas, and the mode heal evens nothing out. Run 'barnabas balance --execute'");
    }

    /// <summary>The entries of work that is over, and those of a command that has moved nothing for a long time.</summary>
    public IEnumerable<JournalEntry> Obsolete(Round round)
    {
        CommandEntry? command = round.Cluster.Journal.OfType<CommandEntry>().FirstOrDefault();
        if (round.IsAdvancing || command != _lastSign.Command || round.Foreign.Keys.Any(round.IsMovedByOthers))
        {
            _lastSign = (command, round.NowMs);
        }

        if (command is not null)
        {
            return round.NowMs - _lastSign.AtMs >= AbandonedMs ? [command] : [];
        }

        return round.IsBusy || round.Waits.Count > 0 ? [] : round.Cluster.Journal.Where(static e => e is RequestEntry or ThrottleEntry);
    }

    /// <summary>So large a loss is probably the network, and copying would fill the survivors.</summary>
    private static Remark? Outage(ClusterSnapshot cluster, int[] missing)
    {
        BrokerSnapshot[] up = [.. cluster.Brokers.Values.Where(static broker => broker.IsUp)];
        int all = up.Length + missing.Length;
        if (missing.Length > 0 && missing.Length * 3 >= all)
        {
            return new Remark(null, $"Nothing is healed while a third of the brokers or more are down ({missing.Length} of {all})");
        }

        string? rack = missing.Select(id => cluster.Brokers[id].Rack).Except(up.Select(static broker => broker.Rack))
            .FirstOrDefault(static name => name is not null);
        return rack is null ? null : new Remark(null, $"Nothing is healed while the whole rack {rack} is down");
    }
}
