using System.Collections.Immutable;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>
/// Compares changes of partitions with those of Apache Kafka 4.3 for random partitions, which PartitionChanges.java wrote. A line of the file has, on the left, the partition's replicas,
/// ISR, ELR, last known ELR, adding and removing replicas, leader and recovery state, then the active brokers, the kind of metadata (<c>elr</c>, <c>new</c> without
/// ELR, <c>old</c> for 3.5), min.insync.replicas, the election, and the change; on the right Kafka's record: leader, ISR, ELR, last known ELR, recovery state,
/// replicas, adding, removing, and the brokers whose directories it names. A dot stands for an absent field, a dash for an empty list.
/// </summary>
public sealed class PartitionChangeTests
{
    private static readonly string Given = Path.Combine(AppContext.BaseDirectory, "Control", "partition-changes.txt");

    /// <summary>The lines, from 0, that differ on purpose. Each gives a running move another target: see decision 33.</summary>
    private static readonly int[] NewTargets = [0, 56, 126, 184, 215, 221, 232, 276, 303, 322, 345, 378];

    [Fact]
    public void Records_are_those_of_Apache_Kafka()
    {
        string[] lines = [.. File.ReadAllLines(Given).Where(static (_, index) => !NewTargets.Contains(index))];
        Assert.NotEmpty(lines);
        Assert.All(lines, static line =>
        {
            string[] sides = line.Split(" -> ");
            Assert.Equal(sides[1], Describe(Change(sides[0].Split(' ')).Build()?.Message as PartitionChangeRecord));
        });
    }

    private static PartitionChange Change(string[] words)
    {
        ImmutableArray<int> replicas = Ids(words[0]);
        var partition = new PartitionRegistration
        {
            Replicas = replicas,
            Directories = [.. replicas.Select(DirectoryOf)],
            Isr = Ids(words[1]),
            EligibleLeaderReplicas = Ids(words[2]),
            LastKnownElr = Ids(words[3]),
            AddingReplicas = Ids(words[4]),
            RemovingReplicas = Ids(words[5]),
            Leader = int.Parse(words[6]),
            LeaderRecoveryState = sbyte.Parse(words[7]),
            LeaderEpoch = 5,
            PartitionEpoch = 9,
        };
        ImmutableArray<int> active = Ids(words[8]);
        var change = new PartitionChange(Guid.Empty, 0, partition)
        {
            IsAcceptableLeader = broker => active.Contains(broker),
            DefaultDirectory = DirectoryOf,
            ElrEnabled = words[9] == "elr",
            MetadataVersion = words[9] == "old" ? MetadataVersion.FromName("3.5-IV2")! : MetadataVersion.Latest,
            ConfiguredMinInSync = int.Parse(words[10]),
            MinInSyncReplicas = int.Parse(words[10]),
            Election = Enum.Parse<Election>(words[11], ignoreCase: true),
        };
        ImmutableArray<int> brokers = Ids(words[13]);
        switch (words[12])
        {
            case "isr":
                change.Isr = brokers;
                break;
            case "unclean":
                change.Isr = partition.Isr.RemoveRange(brokers);
                change.UncleanShutdownReplica = brokers[0];
                break;
            case "move":
                change.Assignment = Reassignment.To(partition, brokers);
                break;
        }

        return change;
    }

    private static string Describe(PartitionChangeRecord? record) => record is null ? "none" : string.Join(
        ' ',
        record.Leader,
        Text(record.Isr),
        Text(record.EligibleLeaderReplicas),
        Text(record.LastKnownElr),
        record.LeaderRecoveryState,
        Text(record.Replicas),
        Text(record.AddingReplicas),
        Text(record.RemovingReplicas),
        Text(record.Directories?.ConvertAll(static directory => int.Parse(directory.ToString("N")))));

    private static Guid DirectoryOf(int broker) => Guid.ParseExact(broker.ToString("D32"), "N");

    private static ImmutableArray<int> Ids(string text) => text == "-" ? [] : [.. text.Split(',').Select(int.Parse)];

    private static string Text(List<int>? ids) => ids is null ? "." : ids.Count == 0 ? "-" : string.Join(',', ids);
}
