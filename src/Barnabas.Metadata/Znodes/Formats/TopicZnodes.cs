using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Znodes.Formats;

/// <summary><c>/brokers/topics/T</c>, which has the replicas of all partitions, and the <c>state</c> of each partition below it. Stateless.</summary>
internal static class TopicZnodes
{
    /// <summary>The leader epoch and partition epoch of a partition that the controller has not given a state yet.</summary>
    public const int NoEpoch = -1;

    /// <summary>Apache Kafka ignores this key of a state, and drops it with its next write.</summary>
    private const string UncleanKey = "barnabas_unclean_election";

    /// <summary>The same holds for this key of an assignment.</summary>
    private const string DefaultFactorKey = "barnabas_default_factor";

    public static byte[] WriteAssignment(TopicImage topic)
    {
        var json = new JsonObject
        {
            ["partitions"] = ByPartition(static partition => partition.Replicas),
            ["topic_id"] = KafkaUuid.ToText(topic.Id),
            ["adding_replicas"] = ByPartition(static partition => partition.AddingReplicas),
            ["removing_replicas"] = ByPartition(static partition => partition.RemovingReplicas),
            ["version"] = 3,
        };
        if (topic.HasDefaultFactor)
        {
            json[DefaultFactorKey] = true;
        }

        return ZnodeJson.ToBytes(json);

        JsonObject ByPartition(Func<PartitionRegistration, ImmutableArray<int>> brokers) => ZnodeJson.MapOf(
            topic.Partitions.Select(brokers).Index().Where(static entry => !entry.Item.IsEmpty),
            static entry => $"{entry.Index}",
            static entry => ZnodeJson.ListOf(entry.Item, static id => id));
    }

    /// <summary>Returns the topic without leaders. Its id is zero if an old tool has created it.</summary>
    public static TopicImage ReadAssignment(string name, byte[] data)
    {
        JsonObject json = ZnodeJson.Parse(data);
        JsonObject partitions = json.Need("partitions").AsObject();
        if ((partitions.Count == 0 ? "The topic has no partitions." : TopicName.Fault(name)) is { } error)
        {
            throw new FormatException(error);
        }

        Guid id = json["topic_id"] is { } text ? KafkaUuid.Parse(text.ToString()) : Guid.Empty;
        return new(name, id, [.. Enumerable.Range(0, partitions.Count).Select(index => ReadReplicas(json, $"{index}"))])
        {
            HasDefaultFactor = json.ContainsKey(DefaultFactorKey),
        };
    }

    public static byte[] WriteState(PartitionRegistration partition, int controllerEpoch)
    {
        var json = new JsonObject
        {
            ["controller_epoch"] = controllerEpoch,
            ["leader"] = partition.Leader,
            ["version"] = 1,
            ["leader_epoch"] = partition.LeaderEpoch,
            ["isr"] = ZnodeJson.ListOf(partition.Isr, static id => id),
        };
        if (partition.LeaderRecoveryState != PartitionRegistration.Recovered)
        {
            json["leader_recovery_state"] = partition.LeaderRecoveryState;
        }

        if (partition.StoresUnclean)
        {
            json[UncleanKey] = new JsonObject
            {
                ["leader_epoch"] = partition.Unclean.Epoch,
                ["passed_over"] = ZnodeJson.ListOf(partition.Unclean.PassedOver, static id => id),
            };
        }

        return ZnodeJson.ToBytes(json);
    }

    public static PartitionRegistration ReadState(PartitionRegistration assigned, KnownZnode node)
    {
        JsonObject json = ZnodeJson.Parse(node.Data);
        PartitionRegistration partition = assigned with
        {
            Leader = Math.Max(json.Int("leader"), PartitionRegistration.NoLeader),
            LeaderEpoch = json.Int("leader_epoch"),
            Isr = ZnodeJson.Ids(json.Need("isr")),
            LeaderRecoveryState = json.ContainsKey("leader_recovery_state") ? (sbyte)json.Int("leader_recovery_state") : PartitionRegistration.Recovered,
            PartitionEpoch = node.Version,
            Unclean = UncleanElection.None,
        };
        return partition.WithStored(
            json[UncleanKey] is { } unclean ? UncleanElection.Of(unclean.Int("leader_epoch"), ZnodeJson.Ids(unclean["passed_over"])) : null);
    }

    private static PartitionRegistration ReadReplicas(JsonObject json, string index)
    {
        ImmutableArray<int> replicas = [.. ZnodeJson.Ids(json.Need("partitions")[index]).Distinct()];
        return replicas.IsEmpty ? throw new FormatException($"Partition {index} has no replicas.") : new()
        {
            Replicas = replicas,
            Directories = [.. replicas.Select(static _ => KafkaUuid.MigratingDirectory)],
            AddingReplicas = ZnodeJson.Ids(json["adding_replicas"]?[index]),
            RemovingReplicas = ZnodeJson.Ids(json["removing_replicas"]?[index]),
            Isr = [],
            Leader = PartitionRegistration.NoLeader,
            LeaderEpoch = NoEpoch,
            PartitionEpoch = NoEpoch,
        };
    }
}
