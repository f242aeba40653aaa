using Barnabas.Client;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Simulation.Mirrors;

/// <summary>Makes the clusters differ in settings, rights and offsets, and finds what a consumer that moves over would miss.</summary>
internal sealed class Drift(Rules rules, Workload workload)
{
    private static readonly TopicPartition Orders = new("orders", 0);

    /// <summary>The operator's flags for <c>run</c>.</summary>
    public string Flags { get; private set; } = "";

    public async Task CauseAsync()
    {
        var (source, destination) = (rules.Source, rules.Destination);
        int choice = rules.World.Random.Next(12);
        rules.World.Trace($"drift {choice}");
        switch (choice)
        {
            case 0:
                workload.CreateWithRecords("hidden").HidesSettings = true;
                break;
            case 1:
                workload.CreateWithRecords("unreadable").HidesRecords = true;
                break;
            case 2 when destination.Find(Orders) is { } log:
                log.DeleteBefore(log.End);
                break;
            case 3:
                Flags = " --config retention.ms=1000";
                break;
            case 4:
                Flags = " --config retention.ms=1000 --config cleanup.policy=delete";
                break;
            case 5 when destination.Find(Orders) is { } log:
                source.Group("nightly")[Orders] = new GroupOffset(source.Find(Orders)!.Start);
                destination.Group("nightly")[Orders] = new GroupOffset(log.End);
                break;
            case 6:
                destination.Topics.GetValueOrDefault(Orders.Topic)?.Replicas = 1;
                break;
            case 7:
                workload.OpenTransaction();
                source.Group("late")[Orders] = new GroupOffset(source.Find(Orders)!.StableEnd);
                break;
            case 8:
                workload.CreateWithRecords("new");
                break;
            case 9:
                await workload.ExpireTombstonesAsync();
                break;
            case 10:
                workload.CutBackAndCompact();
                break;
            case 11:
                workload.CompactAndCutBack().Epoch++;
                break;
        }
    }

    /// <summary>Returns null if the consumers of the covered topics would miss nothing, also after the next retention check.</summary>
    /// <param name="onlyTopic">Null if the check covers all topics.</param>
    /// <param name="allowsShortRetention">Whether the check trusts the operator's <c>retention.ms</c>.</param>
    public string? FindMiss(string? onlyTopic, bool allowsShortRetention)
    {
        foreach (var (partition, topic, log) in rules.Source.Logs.Where(one => (onlyTopic ?? one.Partition.Topic) == one.Partition.Topic))
        {
            if (rules.Destination.Find(partition) is not { } copy)
            {
                return $"{partition} is missing";
            }

            // The models' timestamps are so old that any time limit deletes everything.
            ModelTopic here = rules.Destination.Topics[partition.Topic];
            bool expires = !here.IsCompacted && here.Settings["retention.ms"] != "-1";
            var differing = Visible(log).ToHashSet();
            differing.SymmetricExceptWith(expires ? [] : Visible(copy));
            if (differing.Count > 0 && !(expires && allowsShortRetention && !topic.IsCompacted))
            {
                return $"only one side of {partition} keeps {differing.First()}";
            }

            if (here.Replicas < topic.Replicas || here.Settings["min.insync.replicas"] != topic.Settings["min.insync.replicas"])
            {
                return $"{partition} is less durable";
            }

            foreach (var (group, offsets) in rules.Source.Groups.Where(group => group.Value.ContainsKey(partition)))
            {
                if (rules.Destination.Group(group).GetValueOrDefault(partition, new GroupOffset(-1)).Offset != offsets[partition].Offset)
                {
                    return $"{group} has another offset in {partition}";
                }
            }

            IEnumerable<Entry> Visible(ModelLog side) => side.Committed.Where(entry => entry.Offset >= log.Start && entry.Offset < log.StableEnd)
                .GroupBy(entry => topic.IsCompacted ? entry.Key : entry.Offset).Select(static key => key.Last()).Where(static entry => !entry.IsTombstone);
        }

        return null;
    }
}
