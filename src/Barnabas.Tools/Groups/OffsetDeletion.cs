using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary>Deletes a group's offsets for topics that no member reads. Owned by one run.</summary>
internal sealed class OffsetDeletion(GroupAdminTool flags, Invocation run, IAdminClient admin)
{
    private const int NarrowestColumn = 15;

    private readonly CallOptions _call = flags.CallOf(run);

    /// <param name="chosen">The partitions, or null for those that the flags name.</param>
    public async Task<int> RunAsync(IEnumerable<TopicPartition>? chosen = null)
    {
        string group = run.All(flags.Group)[0];
        SortedDictionary<string, (string Topic, int? Partition, KafkaException? Error)> results = new(StringComparer.Ordinal);
        TopicPartition[] partitions = chosen?.ToArray() ?? await PartitionsAsync(results).ConfigureAwait(false);
        KafkaException? failure = results.Values.Select(static result => result.Error).FirstOrDefault();
        if (partitions.Length > 0)
        {
            var outcomes = await admin.DeleteConsumerGroupOffsetsAsync(group, partitions, _call, run.Cancellation).ConfigureAwait(false);
            foreach (var (partition, outcome) in outcomes)
            {
                failure ??= outcome.Error;
                results[string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}{partition.Partition}")] =
                    (partition.Topic, partition.Partition, outcome.Error);
            }
        }

        var listing = new Listing("Deletion of offsets", "Topic", "Partition", "Error");
        foreach (var (topic, partition, error) in results.Values)
        {
            listing.Add(topic, partition, error?.Message);
        }

        run.Results.Show(listing, writer =>
        {
            writer.WriteLines(failure is null
                ? [$"Request succeeded for deleting offsets from group {group}."]
                : ["", $"Error: {Sentence(failure)}"]);
            int width = results.Values.Select(static result => result.Topic.Length).Append(NarrowestColumn).Max();
            writer.WriteOnNewLine($"{"TOPIC".PadRight(width)} {"PARTITION",-10} {"STATUS",-15}");
            foreach (var (topic, partition, error) in results.Values)
            {
                string number = partition?.ToString(CultureInfo.InvariantCulture) ?? "Not Provided";
                writer.WriteOnNewLine($"{topic.PadRight(width)} {number,-10} {(error is null ? "Successful" : $"Error: {error.Message}"),-15}");
            }

            writer.WriteLine();
        });
        return failure is null || GroupDeletion.IsUnknownGroup(failure) ? 0 : ToolRunner.Failure;
    }

    private static string Sentence(KafkaException failure) => failure.Code switch
    {
        ErrorCode.GroupSubscribedToTopic or ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition =>
            "Encountered some partition-level error, see the follow-up details.",
        _ => failure.Message,
    };

    private async Task<TopicPartition[]> PartitionsAsync(SortedDictionary<string, (string Topic, int? Partition, KafkaException? Error)> results)
    {
        string[] arguments = run.All(flags.Topic);
        string[] topics = [.. arguments.Where(static argument => !argument.Contains(':'))];
        List<TopicPartition> partitions = [.. arguments.Except(topics).SelectMany(PartitionArguments.Parse)];
        if (topics.Length > 0)
        {
            var described = await admin.DescribeTopicsAsync(topics, new DescribeTopicsOptions { Timeout = _call.Timeout }, run.Cancellation)
                .ConfigureAwait(false);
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
