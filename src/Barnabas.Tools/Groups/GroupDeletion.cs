using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary>Deletes groups, or their offsets for topics that no member reads. Owned by one run.</summary>
internal sealed class GroupDeletion(ConsumerGroupsTool flags, Invocation run, IAdminClient admin)
{
    private const int NarrowestColumn = 15;

    private readonly CallOptions _call = new() { Timeout = flags.TimeoutOf(run) };

    public async Task<int> DeleteGroupsAsync()
    {
        string[] groups = await flags.GroupsAsync(run, admin).ConfigureAwait(false);
        var outcomes = await admin.DeleteConsumerGroupsAsync(groups, _call, run.Cancellation).ConfigureAwait(false);
        string[] deleted = [.. outcomes.Where(static pair => pair.Value.IsSuccess).Select(static pair => pair.Key)];
        var listing = new Listing("Deletion of groups", "Group", "Error");
        foreach (var (group, outcome) in outcomes)
        {
            listing.Add(group, outcome.Error?.Message);
        }

        run.Results.Show(listing, writer =>
        {
            if (outcomes.AllSucceeded)
            {
                writer.WriteLine($"Deletion of requested consumer groups ('{string.Join("', '", deleted)}') was successful.");
                return;
            }

            writer.WriteLine("\nError: Deletion of some consumer groups failed:");
            foreach (var (group, error) in outcomes.Failures)
            {
                writer.WriteLine($"* Group '{group}' could not be deleted due to: {error.Message}");
            }

            if (deleted.Length > 0)
            {
                writer.WriteLine($"\nThese consumer groups were deleted successfully: '{string.Join("', '", deleted)}'");
            }
        });
        return outcomes.Failures.All(static failed => IsUnknownGroup(failed.Value)) ? 0 : ToolRunner.Failure;
    }

    public async Task<int> DeleteOffsetsAsync()
    {
        string group = run.All(flags.Group)[0];
        SortedDictionary<string, (string Topic, int? Partition, KafkaException? Error)> results = new(StringComparer.Ordinal);
        TopicPartition[] partitions = await PartitionsAsync(results).ConfigureAwait(false);
        KafkaException? failure = results.Values.Select(static result => result.Error).FirstOrDefault();
        if (partitions.Length > 0)
        {
            var outcomes = await admin.DeleteConsumerGroupOffsetsAsync(group, partitions, _call, run.Cancellation).ConfigureAwait(false);
            foreach (var (partition, outcome) in outcomes)
            {
                failure ??= outcome.Error;
                results[string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}{partition.Partition}")] = (partition.Topic, partition.Partition, outcome.Error);
            }
        }

        var listing = new Listing("Deletion of offsets", "Topic", "Partition", "Error");
        foreach (var (topic, partition, error) in results.Values)
        {
            listing.Add(topic, partition, error?.Message);
        }

        run.Results.Show(listing, writer =>
        {
            writer.WriteLine(failure is null ? $"Request succeeded for deleting offsets from group {group}." : $"\nError: {Sentence(failure)}");
            int width = results.Values.Select(static result => result.Topic.Length).Append(NarrowestColumn).Max();
            writer.Write($"\n{"TOPIC".PadRight(width)} {"PARTITION",-10} {"STATUS",-15}");
            foreach (var (topic, partition, error) in results.Values)
            {
                string number = partition?.ToString(CultureInfo.InvariantCulture) ?? "Not Provided";
                writer.Write($"\n{topic.PadRight(width)} {number,-10} {(error is null ? "Successful" : $"Error: {error.Message}"),-15}");
            }

            writer.WriteLine();
        });
        return failure is null || IsUnknownGroup(failure) ? 0 : ToolRunner.Failure;
    }

    /// <summary>Scripts that clean up rely on Kafka's exit code for a group that does not exist, which is 0.</summary>
    private static bool IsUnknownGroup(KafkaException error) => error.Code == ErrorCode.GroupIdNotFound;

    private static string Sentence(KafkaException failure) => failure.Code switch
    {
        ErrorCode.GroupSubscribedToTopic or ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition => "Encountered some partition-level error, see the follow-up details.",
        _ => failure.Message,
    };

    private async Task<TopicPartition[]> PartitionsAsync(SortedDictionary<string, (string Topic, int? Partition, KafkaException? Error)> results)
    {
        string[] arguments = run.All(flags.Topic);
        string[] topics = [.. arguments.Where(static argument => !argument.Contains(':'))];
        List<TopicPartition> partitions = [.. arguments.Except(topics).SelectMany(PartitionArguments.Parse)];
        if (topics.Length > 0)
        {
            var described = await admin.DescribeTopicsAsync(topics, new DescribeTopicsOptions { Timeout = _call.Timeout }, run.Cancellation).ConfigureAwait(false);
            foreach (var (topic, outcome) in described)
            {
                if (outcome.IsSuccess)
                {
                    partitions.AddRange(outcome.Value.Partitions.Select(partition => new TopicPartition(topic, partition.Partition)));
                }
                else
                {
                    results[topic] = (topic, null, outcome.Error);
                }
            }
        }

        return [.. partitions];
    }
}
