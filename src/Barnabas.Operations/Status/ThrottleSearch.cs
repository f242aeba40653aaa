using System.Globalization;
using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Status;

/// <summary>
/// Finds the replication throttles that hold back running followers. A throttle only explains a problem that is reported
/// anyway, so a setting that cannot be read leaves no gap in the status. Used once.
/// </summary>
internal sealed class ThrottleSearch(StatusCalls calls, IReadOnlyDictionary<int, BrokerState> brokers)
{
    private static readonly Side Leader = new("leader.replication.throttled.replicas", "leader.replication.throttled.rate");
    private static readonly Side Follower = new("follower.replication.throttled.replicas", "follower.replication.throttled.rate");

    public async Task<List<PartitionFact>> MarkAsync(List<PartitionFact> partitions, int source)
    {
        string[] topics = [.. partitions.Where(one => ReplicasOf(one).Any()).Select(static one => one.Id.Topic).Distinct()];
        if (topics is [])
        {
            return partitions;
        }

        var lists = await ReadAsync(source, ConfigResourceType.Topic, topics, [Leader.Replicas, Follower.Replicas]).ConfigureAwait(false);
        var listed = partitions.ConvertAll(partition => ReplicasOf(partition).Where(replica => IsListed(partition.Id, replica)).ToList());
        int[] ids = [.. listed.SelectMany(static replicas => replicas).Select(static replica => replica.Broker).Distinct()];
        var found = await Task.WhenAll(ids.Select(id => ReadAsync(id, ConfigResourceType.Broker, [$"{id}"], [Leader.Rate, Follower.Rate])))
            .ConfigureAwait(false);
        var rates = ids.Zip(found).ToDictionary();
        return [.. partitions.Zip(listed, (one, replicas) => one with { Throttles = [.. replicas.Select(ThrottleOf).OfType<ThrottleFact>()] })];

        bool IsListed(PartitionName id, (int Broker, Side Side) replica) =>
            lists[(id.Topic, replica.Side.Replicas)].SelectMany(static list => list.Value?.Split(',', StringSplitOptions.TrimEntries) ?? [])
                .Any(entry => entry == "*" || entry == $"{id.Index}:{replica.Broker}");

        ThrottleFact? ThrottleOf((int Broker, Side Side) replica) =>
            rates[replica.Broker][($"{replica.Broker}", replica.Side.Rate)].FirstOrDefault() is { } setting
            && long.TryParse(setting.Value, CultureInfo.InvariantCulture, out long rate) && rate < long.MaxValue
                ? new ThrottleFact(replica.Broker, setting.Name, rate, (ConfigSource)setting.ConfigSource == ConfigSource.DynamicDefaultBroker)
                : null;
    }

    /// <summary>The running followers that are out of sync, and their leader. A reassignment's new replicas are throttled on purpose.</summary>
    private IEnumerable<(int Broker, Side Side)> ReplicasOf(PartitionFact partition)
    {
        int[] behind =
        [
            .. partition.Replicas.Where(
                id => IsUp(id) && !partition.Isr.Contains(id) && !partition.Adding.Contains(id) && !partition.Offline.Contains(id)),
        ];
        return behind is [] || !IsUp(partition.Leader) ? [] : [.. behind.Select(static id => (id, Follower)), (partition.Leader, Leader)];
    }

    private bool IsUp(int broker) => brokers.GetValueOrDefault(broker, BrokerState.Down) == BrokerState.Up;

    private async Task<ILookup<(string Resource, string Key), DescribeConfigsResponse.DescribeConfigsResourceResult>> ReadAsync(
        int broker, ConfigResourceType type, string[] names, List<string> keys)
    {
        var request = new DescribeConfigsRequest();
        request.Resources.AddRange(names.Select(name => new DescribeConfigsRequest.DescribeConfigsResource
        {
            ResourceType = (sbyte)type,
            ResourceName = name,
            ConfigurationKeys = keys,
        }));
        var results = (await calls.AskAsync(broker, request).ConfigureAwait(false)).Value?.Results ?? [];
        return results.SelectMany(static result => result.Configs, static (result, setting) => (result.ResourceName, Setting: setting))
            .ToLookup(static one => (one.ResourceName, one.Setting.Name), static one => one.Setting);
    }

    /// <summary>The names of the topic's list of replicas and of the broker's rate.</summary>
    private sealed record Side(string Replicas, string Rate);
}
