using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Topics;

/// <summary>Deletes all records of a topic, for the tools and the console. Stateless.</summary>
internal static class TopicEmptying
{
    private const long HighWatermark = -1;

    /// <summary>Returns the attempt to save a restore point first; null without a backup.</summary>
    /// <exception cref="OperationException">The topic's state has prevented it.</exception>
    public static async Task<LastPoint?> RunAsync(AdminClient admin, string topic, TimeProvider time, CancellationToken cancellation)
    {
        var partitions = (await admin.DescribeTopicsAsync([topic], null, cancellation).ConfigureAwait(false))[topic].EnsureSuccess().Partitions;
        if (partitions.FirstOrDefault(static partition => partition.Leader is null) is { } offline)
        {
            throw Conflict($"Partition {offline.Partition} is offline, so the topic cannot be emptied now. Nothing was deleted.");
        }

        // Records that arrive after the saved ends stay, so that an undo has no gap.
        LastPoint? point = await LastPoint.SaveAsync(admin, topic, time, cancellation).ConfigureAwait(false);
        var ends = partitions.ToDictionary(
            partition => new TopicPartition(topic, partition.Partition),
            partition => point?.SavedEndOf(partition.Partition) ?? HighWatermark);
        var outcomes = await admin.DeleteRecordsAsync(ends, null, cancellation).ConfigureAwait(false);
        if (outcomes.Failures.ToArray() is not [var first, ..] failed)
        {
            return point;
        }

        if (failed.Length < ends.Count)
        {
            throw Conflict($"Emptied {ends.Count - failed.Length} of {ends.Count} partitions. {first.Key}: {first.Value.Message}");
        }

        throw first.Value.Code == ErrorCode.PolicyViolation
            ? Conflict(await ExplainRefusalAsync(new RuleBook(admin, cancellation), topic).ConfigureAwait(false))
            : first.Value;
    }

    /// <summary>The response to DeleteRecords has no room for a message.</summary>
    private static async Task<string> ExplainRefusalAsync(RuleBook book, string topic)
    {
        const string Policy = "Brokers empty a topic only if its cleanup.policy includes delete";
        try
        {
            TopicRules rules = await book.ReadAsync().ConfigureAwait(false);
            var shape = new TopicShape(topic, Partitions: 0, Replicas: 0, ImmutableDictionary<string, string>.Empty);
            return rules.CheckRecordDeletion(shape).Message ?? $"{Policy}. Nothing was deleted.";
        }
        catch (Exception unreadable) when (unreadable is KafkaException or OperationException)
        {
            return $"{Policy}, and no rule protects it. Nothing was deleted.";
        }
    }

    private static OperationException Conflict(string message) => new(message) { IsConflict = true };
}
