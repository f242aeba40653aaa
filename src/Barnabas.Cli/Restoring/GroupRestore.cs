using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>Gives groups their offsets in a restored topic, and prints those that it cannot set. Used once.</summary>
internal sealed class GroupRestore(Invocation run, AdminClient admin, string topic, Guid topicId)
{
    /// <summary>A coordinator may learn of the new topic later than its leaders.</summary>
    private const int MaxAttempts = 20;

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);

    public static void Preview(Invocation run, TopicGroups groups)
    {
        WarnOfDamage(run, groups);
        run.Results.Tell(ByGroup(groups.Consumers.Concat(groups.Queues))
            .Select(static offsets => $"Group {offsets.Key} would continue at {Describe(offsets)}."));
    }

    public async Task RunAsync(TopicGroups groups)
    {
        WarnOfDamage(run, groups);
        foreach (var offsets in ByGroup(groups.Consumers))
        {
            await RestoreAsync(offsets, "consumer-groups", SetConsumerAsync).ConfigureAwait(false);
        }

        foreach (var offsets in ByGroup(groups.Queues))
        {
            await RestoreAsync(offsets, "share-groups", SetQueueAsync).ConfigureAwait(false);
        }

        if (groups is { Consumers: [], Queues: [] })
        {
            run.Results.Tell("The restore point has no group's offsets for this topic.");
        }
    }

    private static IEnumerable<IGrouping<string, OffsetOfGroup>> ByGroup(IEnumerable<OffsetOfGroup> offsets) =>
        offsets.Where(static offset => offset.Group != MirrorProgress.Group).GroupBy(static offset => offset.Group);

    private static string Describe(IEnumerable<OffsetOfGroup> offsets) =>
        string.Join(", ", offsets.Select(static one => $"offset {one.Offset} of partition {one.Partition}"));

    private static void WarnOfDamage(Invocation run, TopicGroups groups)
    {
        if (groups.Damage is [var first, ..])
        {
            run.Context.Error.WriteLine($"Some groups' offsets may be old or missing, so check them before you start consumers. {first}");
        }
    }

    private async Task RestoreAsync(IGrouping<string, OffsetOfGroup> offsets, string tool, Func<IGrouping<string, OffsetOfGroup>, Task> set)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await set(offsets).ConfigureAwait(false);
                run.Results.Tell($"Group {offsets.Key} continues at {Describe(offsets)} in {topic}.");
                return;
            }
            catch (KafkaException failure) when (failure.Code is ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId
                && attempt < MaxAttempts)
            {
                await Task.Delay(Backoff, run.Context.Time, run.Cancellation).ConfigureAwait(false);
            }
            catch (KafkaException failure)
            {
                run.Context.Error.WriteLine(
                    $"The offsets of group {offsets.Key} were not restored, so the group may skip or repeat records. {failure.Message} "
                    + $"Stop its consumers, save these lines, and pass the file to barnabas {tool} --group GROUP --reset-offsets --execute --from-file:");
                foreach (OffsetOfGroup offset in offsets)
                {
                    run.Context.Error.WriteLine($"{topic},{offset.Partition},{offset.Offset}");
                }

                return;
            }
        }
    }

    /// <summary>The coordinator refuses this for a group with members, so no running consumer is moved.</summary>
    private async Task SetConsumerAsync(IGrouping<string, OffsetOfGroup> offsets)
    {
        var wanted = offsets.ToDictionary(PartitionOf, static one => new OffsetAndMetadata(one.Offset, one.Metadata));

        // A coordinator that lags would set the offsets of the replaced topic, and then delete them.
        var options = new CallOptions { Condition = new TopicCondition { TopicId = topicId } };
        (await admin.AlterConsumerGroupOffsetsAsync(offsets.Key, wanted, options, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    private async Task SetQueueAsync(IGrouping<string, OffsetOfGroup> offsets)
    {
        var wanted = offsets.ToDictionary(PartitionOf, static one => one.Offset);
        (await admin.AlterShareGroupOffsetsAsync(offsets.Key, wanted, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    private TopicPartition PartitionOf(OffsetOfGroup offset) => new(topic, offset.Partition);
}
