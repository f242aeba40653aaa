using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.History;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Operations.Topics;

/// <summary>The attempt to save a restore point just before a topic's records are deleted. Immutable.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="Ends">The partitions' ends before the attempt; empty if a leader has not told them.</param>
/// <param name="Result">Its outcome is saved, or not in time.</param>
internal sealed record LastPoint(string Topic, IReadOnlyList<long> Ends, PointResult Result)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SaveTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Whether no point was saved, but an earlier one reaches the topic's ends. Nobody knows whether the store still has it.</summary>
    public bool HasOnlyEarlierPoint =>
        !Result.IsSaved && Ends.Count > 0 && Ends.Count == Result.Ends.Count && Ends.Zip(Result.Ends).All(static one => one.First <= one.Second);

    /// <summary>Returns null if the topic has no backup, or the cluster cannot save a point on demand for this user.</summary>
    public static async Task<LastPoint?> SaveAsync(AdminClient admin, string topic, TimeProvider time, CancellationToken cancellation)
    {
        // A broker that is slow to respond may still have a backup.
        if (await RestorePoints.CanSaveAsync(admin, topic, LookupTimeout, time, cancellation).ConfigureAwait(false) == false)
        {
            return null;
        }

        PointQuery query = await QueryForAsync(admin, topic, cancellation).ConfigureAwait(false);
        PointResult result = await RestorePoints.SaveAsync(admin, query, SaveTimeout, time, cancellation).ConfigureAwait(false);
        return result.Outcome is PointOutcome.Saved or PointOutcome.NotInTime ? new LastPoint(topic, query.Ends, result) : null;
    }

    /// <summary>The flags lead the recommended command to the same cluster. Each follows a space.</summary>
    public string? AdviceAfterDeletion(string flags) => AdviceFor(Result.DeletedMs, "The backup keeps no deleted topics", flags);

    /// <inheritdoc cref="AdviceAfterDeletion"/>
    public string? AdviceAfterEmptying(string flags) => AdviceFor(Result.HistoryMs, "The backup keeps no history", flags);

    /// <summary>Returns an offset below which the point has all records; null if no point was saved.</summary>
    public long? SavedEndOf(int partition)
    {
        IReadOnlyList<long> ends = Ends.Count > 0 ? Ends : Result.Ends;
        return Result.IsSaved && partition < ends.Count ? ends[partition] : null;
    }

    /// <summary>Leaves out the ends if they cannot be read now. The deletion reports the cause, if it fails too.</summary>
    private static async Task<PointQuery> QueryForAsync(AdminClient admin, string topic, CancellationToken cancellation)
    {
        var query = new PointQuery { Topic = topic };
        var briefly = new DescribeTopicsOptions { Timeout = LookupTimeout };
        var described = (await admin.DescribeTopicsAsync([topic], briefly, cancellation).ConfigureAwait(false))[topic];
        if (!described.IsSuccess || described.Value.Partitions.Any(static partition => partition.Leader is null))
        {
            return query;
        }

        int count = described.Value.Partitions.Length;
        TopicPartition[] partitions = [.. Enumerable.Range(0, count).Select(index => new TopicPartition(topic, index))];
        var wanted = partitions.ToDictionary(static id => id, static _ => OffsetSpec.Latest);
        var ends = await admin.ListOffsetsAsync(wanted, new ListOffsetsOptions { Timeout = LookupTimeout }, cancellation)
            .ConfigureAwait(false);
        if (!ends.Failures.Any())
        {
            query.TopicId = described.Value.Id;
            query.Ends = [.. partitions.Select(id => ends[id].Value.Offset)];
        }

        return query;
    }

    private string? AdviceFor(long keptMs, string keepsNothing, string flags)
    {
        // The cluster's own topics come back only with the whole cluster.
        if (InternalTopic.WarningFor(Topic) is not null)
        {
            return null;
        }

        if (keptMs == 0)
        {
            return $"{keepsNothing}, so this cannot be undone.";
        }

        string within = keptMs > 0 ? $" within {Wording.Duration(Math.Min(keptMs / 1000, 36_500 * TimeSpan.SecondsPerDay))}" : "";
        string command = $"run this with a broker's configuration file: barnabas undo {Topic} --config server.properties{flags}";
        if (Result.IsSaved)
        {
            return $"A restore point was saved first. To undo the deletion{within}, {command}";
        }

        if (HasOnlyEarlierPoint)
        {
            return $"No restore point was saved first. {Result.Reason} An earlier one had all records. "
                + $"If the store still has that point, you can undo the deletion{within}. To try, {command}";
        }

        long unsaved = Ends.Count == Result.Ends.Count ? Ends.Zip(Result.Ends, static (end, saved) => Math.Max(0, end - saved)).Sum() : 0;
        string count = unsaved > 0 ? $" (about {Wording.Count(unsaved, "record")})" : "";
        return $"No restore point was saved first, so what was written since the last one may be lost{count}. {Result.Reason} "
            + $"To bring back the rest{within}, {command}";
    }
}
