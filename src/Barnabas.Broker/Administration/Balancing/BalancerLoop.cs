using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Balancing;

/// <summary>
/// Balances and heals the cluster, if no running broker with a lower id does. Two loops may overlap for a while, which
/// the journal allows for. Owned by one task.
/// </summary>
internal sealed class BalancerLoop(NodeContext node, INodeMetadata metadata, IBrokerRequests brokers, BalancerReport report)
{
    private const long BusyIntervalMs = 2000;
    private const long IdleIntervalMs = 30_000;

    private readonly long _startedAt = node.Time.GetTimestamp();
    private (Balancer Balancer, Autopilot Pilot)? _active;
    private (BrokerConfiguration? Configuration, ClusterImage? Cluster) _seen;
    private long _dueMs;

    private long NowMs => (long)node.Time.GetElapsedTime(_startedAt).TotalMilliseconds;

    /// <summary>Makes a round if one is due, or if the settings or the brokers have changed.</summary>
    public async Task TickAsync()
    {
        BrokerConfiguration configuration = node.Current.Value;
        ClusterImage cluster = metadata.Image.Cluster;
        if (NowMs < _dueMs && ReferenceEquals(configuration, _seen.Configuration) && ReferenceEquals(cluster, _seen.Cluster))
        {
            return;
        }

        _seen = (configuration, cluster);
        long intervalMs = IdleIntervalMs;
        try
        {
            if (await IsInChargeAsync(cluster).ConfigureAwait(false))
            {
                intervalMs = await StepAsync(configuration).ConfigureAwait(false);
            }
            else
            {
                _active = null;
                report.StandBy();
            }
        }
        catch (BalancingException failure)
        {
            report.OnFailure(failure);
            intervalMs = failure.IsRetriable ? BusyIntervalMs : IdleIntervalMs;
        }

        _dueMs = NowMs + intervalMs;
    }

    /// <summary>Apache Kafka's brokers, and ours without a loop, respond with no status.</summary>
    private async Task<bool> IsInChargeAsync(ClusterImage cluster)
    {
        var query = new HistoryQuery(HistoryKind.Balancer, "status") { IsLocal = true };
        foreach (int id in cluster.Brokers.Keys.Where(id => id < node.Id && cluster.IsActive(id)).Order())
        {
            if (HistoryReport.Of(await brokers.SendAsync(id, query.ToRequest()).ConfigureAwait(false)) is { Events.Count: > 0 })
            {
                return false;
            }
        }

        return cluster.IsActive(node.Id);
    }

    /// <summary>Returns the time until the next round.</summary>
    private async Task<long> StepAsync(BrokerConfiguration configuration)
    {
        bool isFirst = _active is null;
        _active ??= (new Balancer(brokers, () => NowMs), new Autopilot());
        var (balancer, pilot) = _active.Value;
        ClusterSnapshot cluster = await balancer.Reader.ReadAsync().ConfigureAwait(false);
        if (isFirst)
        {
            // Write rates need a second snapshot.
            return ClusterReader.SampleMs;
        }

        string mode = configuration.Get(BalancerConfigs.BalancerMode);
        long healAfterMs = mode == BalancerConfigs.Off ? -1 : configuration.Get(BalancerConfigs.BalancerHealAfterMs);
        Goals settings = SettingsIn(cluster, configuration) with { UpTo = LastGoalOf(mode) };
        Round round = await balancer.StepAsync(cluster, pilot.GoalsFor(cluster, settings, healAfterMs, NowMs)).ConfigureAwait(false);
        round.Refusals.InsertRange(0, pilot.Refusal is { } refusal ? [refusal] : []);
        round.Notes = [.. Autopilot.Advice(round), .. round.Notes];
        report.OnRound(mode, round);
        await new SettingChanges().Erase(pilot.Obsolete(round)).SendAsync(brokers, cluster.Controller).ConfigureAwait(false);
        if (round.IsBusy || cluster.Journal.OfType<RequestEntry>().Any())
        {
            return BusyIntervalMs;
        }

        return healAfterMs < 0 ? IdleIntervalMs : Math.Clamp(healAfterMs, BusyIntervalMs, IdleIntervalMs);
    }

    /// <summary>The throttle and the exclusions come from the snapshot, as they do for every preview.</summary>
    private Goals SettingsIn(ClusterSnapshot cluster, BrokerConfiguration configuration)
    {
        // The snapshot lacks the settings of a broker that has not responded, which may be this one.
        Func<string, bool> isExcludedHere = Goals.Exclusion(configuration.Get(BalancerConfigs.BalancerExcludeTopics));
        Func<string, bool> isExcluded = Goals.ExclusionOf(cluster) ?? isExcludedHere;
        return Goals.Of(cluster) with
        {
            IsExcluded = topic => isExcluded(topic) || isExcludedHere(topic),
            Growth = GrowingTopics.Factors(metadata, configuration).Where(topic => !isExcluded(topic.Key)).ToDictionary(),
        };
    }

    private static Goal LastGoalOf(string mode) => mode switch
    {
        BalancerConfigs.Auto => Goal.Leaders,
        BalancerConfigs.Heal => Goal.Room,
        _ => Goal.Factor,
    };
}
