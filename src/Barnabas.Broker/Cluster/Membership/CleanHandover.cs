using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Membership;

/// <summary>
/// Hands the partitions of a stopping broker over without losing or doubling a record: holds new writes, lets the appended
/// ones commit, and only then asks the controller. Used once, by the part that stops.
/// </summary>
internal sealed partial class CleanHandover(PartitionTable partitions, WriteHold hold, NodeTasks tasks, ILogger logger)
{
    /// <summary>How long the writes wait for the next commit, and then for a sign of the controller.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    /// <summary>How long followers may work off a backlog. Docker kills a container 10 s after it has asked it to stop.</summary>
    private static readonly TimeSpan MaxDrainTime = TimeSpan.FromSeconds(5);

    /// <summary>A controller responds only when it has elected all successors.</summary>
    private static readonly TimeSpan MaxElectionTime = TimeSpan.FromMicroseconds(100);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>Completes the followers' fetches, which may be waiting for <c>replica.fetch.min.bytes</c>.</summary>
    public required Action HurryFollowers { get; init; }

    /// <summary>Returns how many heartbeats a controller has accepted; null in ZooKeeper mode.</summary>
    public required Func<long?> Heartbeats { get; init; }

    private IEnumerable<Partition> Remaining =>
        partitions.Topics.SelectMany(static topic => topic.Hosted).Where(static partition => partition.IsHandingOver);

    /// <param name="leave">Performs the controlled shutdown.</param>
    public async Task RunAsync(Func<Task> leave)
    {
        hold.Begin();
        try
        {
            await DrainAsync().ConfigureAwait(false);
            Task leaving = leave();
            if (!await TryAwaitControllerAsync(leaving).ConfigureAwait(false))
            {
                LogControllerSilent();
                hold.End();
            }

            await leaving.ConfigureAwait(false);
        }
        finally
        {
            // The controller's response can overtake the new roles, and the followers will soon find the listeners closed.
            foreach (Partition partition in Remaining)
            {
                partitions.Depose(partition.TopicId, partition.Id.Partition, partition.LeaderEpoch + 1);
            }

            hold.End();
        }
    }

    private async Task DrainAsync()
    {
        long began = tasks.Time.GetTimestamp();
        long progressed = began;
        bool HasTime() => tasks.Time.GetElapsedTime(progressed) < MaxWait && tasks.Time.GetElapsedTime(began) < MaxDrainTime;
        while (hold.HasSlowAppends && HasTime())
        {
            await tasks.DelayAsync(CheckInterval).ConfigureAwait(false);
        }

        // The ends are noted once, because the writes that are not held go on.
        List<Tail> tails = [.. Remaining.Select(static partition => new Tail(partition, partition.Log.LogEndOffset))];
        long backlog = Prune(tails);
        while (tails.Count > 0 && HasTime())
        {
            await tasks.DelayAsync(CheckInterval).ConfigureAwait(false);
            HurryFollowers();
            long rest = Prune(tails);
            if (rest < backlog)
            {
                backlog = rest;
                progressed = tasks.Time.GetTimestamp();
            }
        }

        if (tails.Count > 0)
        {
            LogUncommitted(tails[0].Partition.Id);
        }
    }

    /// <summary>Removes the tails that need no more waiting, and returns how many records of the others are not committed.</summary>
    private static long Prune(List<Tail> tails)
    {
        tails.RemoveAll(static tail => tail.Uncommitted <= 0 || !tail.Partition.IsHandingOver);
        return tails.Sum(static tail => tail.Uncommitted);
    }

    /// <summary>Returns false if the controller has neither responded nor moved a partition for too long.</summary>
    private async Task<bool> TryAwaitControllerAsync(Task leaving)
    {
        while (!leaving.IsCompleted)
        {
            long? heartbeats = Heartbeats();
            int remaining = Remaining.Count();
            TimeSpan limit = MaxWait + (remaining * MaxElectionTime);
            await leaving.WaitAsync(limit, tasks.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!leaving.IsCompleted && Heartbeats() == heartbeats && remaining > 0 && Remaining.Count() >= remaining)
            {
                return false;
            }
        }

        return true;
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The followers have not copied all records of {Partition} in time, so the handover may lose uncommitted records, "
            + "and double records without idempotence")]
    private partial void LogUncommitted(TopicPartition partition);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "No controller has moved this broker's partitions yet, so writes go on, and the handover may double records without idempotence")]
    private partial void LogControllerSilent();

    /// <summary>Where a partition's log ended when the hold began.</summary>
    private readonly record struct Tail(Partition Partition, long End)
    {
        public long Uncommitted => End - Partition.HighWatermark;
    }
}
