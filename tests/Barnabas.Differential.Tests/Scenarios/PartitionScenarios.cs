using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>What the active controller makes of ISRs, moves and elections. The brokers of the partitions are ours: they register, and nothing more.</summary>
internal static class PartitionScenarios
{
    public static Scenario[] All { get; } =
    [
        Isr("AlterPartition", static (brokers, partition) => partition.NewIsrWithEpochs = [brokers[0], brokers[2]]),
        Isr("AlterPartition that changes nothing", static (_, _) => { }),
        Isr("AlterPartition without the leader", static (brokers, partition) => partition.NewIsrWithEpochs = [brokers[1]]),
        Isr("AlterPartition with another broker", static (_, partition) => partition.NewIsrWithEpochs.Add(new() { BrokerId = 1 })),
        Isr("AlterPartition with a replica twice", static (brokers, partition) => partition.NewIsrWithEpochs.Add(brokers[1])),
        Isr("AlterPartition of nobody", static (_, partition) => partition.NewIsrWithEpochs = []),
        Isr("AlterPartition with a replica of an earlier epoch", static (brokers, partition) => partition.NewIsrWithEpochs = [brokers[0], new() { BrokerId = brokers[1].BrokerId, BrokerEpoch = 0 }]),
        Isr("AlterPartition in a later leader epoch", static (_, partition) => partition.LeaderEpoch = 1),
        Isr("AlterPartition in an earlier leader epoch", static (_, partition) => partition.LeaderEpoch = -1),
        Isr("AlterPartition in a later partition epoch", static (_, partition) => partition.PartitionEpoch = 1),
        Isr("AlterPartition in an earlier partition epoch", static (_, partition) => partition.PartitionEpoch = -1),
        Isr("AlterPartition that recovers again", static (brokers, partition) => (partition.LeaderRecoveryState, partition.NewIsrWithEpochs) = (1, [brokers[0]])),
        Isr("AlterPartition of an unknown partition", static (_, partition) => partition.PartitionIndex = 9),
        Isr("AlterPartition by a follower", static (_, _) => { }, sender: 1),
        Move("AlterPartitionReassignments", static brokers => [brokers[2].BrokerId, brokers[0].BrokerId]),
        Move("AlterPartitionReassignments to fewer", static brokers => [brokers[1].BrokerId]),
        Move("AlterPartitionReassignments to others", static brokers => [brokers[3].BrokerId]),
        Move("AlterPartitionReassignments to an unknown broker", static _ => [999]),
        Move("AlterPartitionReassignments to a broker twice", static brokers => [brokers[0].BrokerId, brokers[0].BrokerId]),
        Move("AlterPartitionReassignments to nobody", static _ => []),
        Move("AlterPartitionReassignments cancels", static _ => null),
        new("ElectLeaders", ApiKey.ElectLeaders, static async (peer, version) =>
        {
            var (topic, brokers) = await ReplicatedAsync(peer);
            await ElectAsync(peer, version, 0);
            await peer.PrepareAsync(Alteration(topic, brokers, 0, [brokers[0], brokers[1]]), 3);
            await peer.PrepareAsync(
                new AlterPartitionReassignmentsRequest { Topics = [new() { Name = peer.Name(), Partitions = [new() { Replicas = [brokers[2].BrokerId, brokers[0].BrokerId, brokers[1].BrokerId] }] }] }, 0);
            await ElectAsync(peer, version, 0);
            await ElectAsync(peer, version, 1);
            await ElectAsync(peer, version, 7);
        }),
    ];

    /// <summary>The leader, or whoever <paramref name="sender"/> is among the replicas, reports the ISR, after a change of the right request.</summary>
    private static Scenario Isr(string name, Action<AlterPartitionRequest.BrokerState[], AlterPartitionRequest.PartitionData> change, int sender = 0) => new(name, ApiKey.AlterPartition, async (peer, version) =>
    {
        var (topic, brokers) = await ReplicatedAsync(peer);
        var request = Alteration(topic, brokers, sender, brokers[..3]);
        var partition = request.Topics[0].Partitions[0];
        change(brokers, partition);
        if (version == 2)
        {
            (partition.NewIsr, partition.NewIsrWithEpochs) = (partition.NewIsrWithEpochs.ConvertAll(static replica => replica.BrokerId), []);
        }

        await peer.AskAsync(request, version, reduce: response =>
        {
            foreach (var answer in response.Topics.SelectMany(static topic => topic.Partitions))
            {
                answer.LeaderId = Place(brokers, answer.LeaderId);
                answer.Isr = answer.Isr.ConvertAll(id => Place(brokers, id));
            }
        });
    });

    /// <summary>Moves the partition, lists the move, reports the new replicas in sync, and lists again.</summary>
    private static Scenario Move(string name, Func<AlterPartitionRequest.BrokerState[], List<int>?> target) => new(name, ApiKey.AlterPartitionReassignments, async (peer, version) =>
    {
        var (_, brokers) = await ReplicatedAsync(peer);
        await peer.AskAsync(new AlterPartitionReassignmentsRequest { Topics = [new() { Name = peer.Name(), Partitions = [new() { Replicas = target(brokers) }, new() { PartitionIndex = 9, Replicas = [1] }] }] }, version);
        await peer.AskAsync(new ListPartitionReassignmentsRequest { Topics = [new() { Name = peer.Name(), PartitionIndexes = [0, 9] }] }, 0, reduce: response =>
        {
            foreach (var moving in response.Topics.SelectMany(static topic => topic.Partitions))
            {
                moving.Replicas = moving.Replicas.ConvertAll(id => Place(brokers, id));
                moving.AddingReplicas = moving.AddingReplicas.ConvertAll(id => Place(brokers, id));
                moving.RemovingReplicas = moving.RemovingReplicas.ConvertAll(id => Place(brokers, id));
            }
        });
    });

    private static Task ElectAsync(Peer peer, short version, sbyte type) => peer.AskAsync(
        new ElectLeadersRequest { ElectionType = version == 0 ? (sbyte)0 : type, TopicPartitions = [new() { Topic = peer.Name(), Partitions = [0, 9] }] }, version);

    /// <summary>The ids differ from version to version.</summary>
    private static int Place(AlterPartitionRequest.BrokerState[] brokers, int id) => Array.FindIndex(brokers, broker => broker.BrokerId == id);

    private static AlterPartitionRequest Alteration(Guid topic, AlterPartitionRequest.BrokerState[] brokers, int sender, AlterPartitionRequest.BrokerState[] isr) => new()
    {
        BrokerId = brokers[sender].BrokerId,
        BrokerEpoch = brokers[sender].BrokerEpoch,
        Topics = [new() { TopicId = topic, Partitions = [new() { NewIsrWithEpochs = [.. isr] }] }],
    };

    /// <summary>A partition on three brokers of four.</summary>
    private static async Task<(Guid Topic, AlterPartitionRequest.BrokerState[] Brokers)> ReplicatedAsync(Peer peer)
    {
        var brokers = new AlterPartitionRequest.BrokerState[4];
        for (int i = 0; i < brokers.Length; i++)
        {
            var (id, epoch) = await ControllerScenarios.RegisterAsync(peer);
            brokers[i] = new() { BrokerId = id, BrokerEpoch = epoch };
            await peer.PrepareAsync(new BrokerHeartbeatRequest { BrokerId = id, BrokerEpoch = epoch, CurrentMetadataOffset = long.MaxValue }, 1);
        }

        var created = await peer.PrepareAsync(
            new CreateTopicsRequest
            {
                Topics =
                [
                    new()
                    {
                        Name = peer.Name(),
                        NumPartitions = -1,
                        ReplicationFactor = -1,
                        Assignments = [new() { PartitionIndex = 0, BrokerIds = [.. brokers[..3].Select(static broker => broker.BrokerId)] }],
                    },
                ],
                TimeoutMs = 30_000,
            },
            7);
        Assert.Equal(ErrorCode.None, created.Topics[0].ErrorCode);
        return (created.Topics[0].TopicId, brokers);
    }
}
