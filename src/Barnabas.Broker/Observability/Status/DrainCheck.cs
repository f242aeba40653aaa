using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Status;

/// <summary>Reports what a drain or a balance has left behind: a cordon that blocks new topics, and unfinished work. Thread-safe.</summary>
internal sealed class DrainCheck(TimeProvider time)
{
    /// <summary>A command that is running starts its next move, or cleans up, within a few seconds.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(10);

    private long _lastActive = time.GetTimestamp();

    public void OnChange(MetadataChange change)
    {
        var changed = change.Delta.Topics?.ChangedTopics.Values ?? [];
        if (change.Delta.Configurations is not null
            || changed.Any(static topic => topic.PartitionChanges.Keys.Any(index => IsMoving(topic.Image?.Partition(index)))))
        {
            Volatile.Write(ref _lastActive, time.GetTimestamp());
        }
    }

    /// <summary>No restart makes these problems worse, so tools that do not know their codes must not wait for them.</summary>
    public void Run(Inspection inspection, MetadataImage image, BrokerConfiguration configuration)
    {
        foreach (Problem problem in new[] { OfCordons(image, configuration), OfJournal(image) }.OfType<Problem>())
        {
            inspection.Report(problem with { AllowsRestarts = true });
        }
    }

    private static bool IsMoving(PartitionRegistration? partition) => partition?.AddingReplicas.Length + partition?.RemovingReplicas.Length > 0;

    private static Problem? OfCordons(MetadataImage image, BrokerConfiguration configuration)
    {
        int all = image.Cluster.Brokers.Count;
        int[] cordoned = [.. image.Cluster.Brokers.Values.Where(static one => !one.TakesNewReplicas).Select(static one => one.Id).Order()];
        int wanted = Math.Min(all, Math.Max(configuration.GetIfSet(ServerConfigs.DefaultReplicationFactor) ?? 1, DefaultReplicas.MaxFactor));
        if (all - cordoned.Length >= wanted)
        {
            return null;
        }

        Problem problem = ProblemKind.BrokersCordoned.Of(
            $"No topic with a replication factor of {wanted} can be created, because too many brokers are cordoned.",
            $"Lift the cordon with `barnabas configs --bootstrap-server HOST:PORT --alter --entity-type brokers --entity-name {cordoned[0]} "
            + "--delete-config cordoned.log.dirs`. If the broker is to leave, add another one, or unregister it.");
        return problem with { Nodes = cordoned };
    }

    private Problem? OfJournal(MetadataImage image)
    {
        JournalEntry[] journal = [.. image.Configurations.Of(ConfigResource.ClusterDefault).Keys.Select(JournalEntry.Parse).OfType<JournalEntry>()];

        // The brokers finish a request by themselves. The metadata does not show a move between two disks.
        bool isUnfinished = journal.Any(static entry => entry is CommandEntry or ThrottleEntry or RateEntry { Broker: "" })
            && !journal.Any(static entry => entry is RequestEntry or MoveEntry { Disk: not null })
            && time.GetElapsedTime(Volatile.Read(ref _lastActive)) > MaxPause
            && !image.Topics.ById.Values.SelectMany(static topic => topic.Partitions).Any(IsMoving);
        return !isUnfinished ? null : ProblemKind.BalancingUnfinished.Of(
            "A drain or a balance has not finished, and nothing is moving. Its throttle stays in place, and it keeps others from balancing.",
            "If its command or its console has stopped, start it again, choose Finish on the console's Cluster page, "
            + "or end it with `barnabas balance --bootstrap-server HOST:PORT --cancel`.");
    }
}
