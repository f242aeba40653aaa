using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Offsets;

/// <summary><c>kafka-delete-records</c>: deletes the records before an offset in each partition.</summary>
internal sealed class DeleteRecordsTool : Tool
{
    internal override string Name => "delete-records";

    internal override string Summary => "Permanently deletes the records of partitions before an offset.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --offset-json-file before.json"];

    internal override IEnumerable<Option> Options => [File, .. Connection.All];

    private Connection Connection { get; } = new();

    private Option<string?> File { get; } = Flags.Text(
        "--offset-json-file", "file", """The offsets to delete up to, -1 for all: {"version":1, "partitions":[{"topic":"orders", "partition":0, "offset":42}]}.""");

    internal override async Task<int> RunAsync(Invocation run)
    {
        var offsets = OffsetsJson.Load(File.Name, run.Require(File));
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        Say(run, "Executing records delete operation");
        // For a partition that does not exist, the client would wait a minute, in case it is just being created.
        var absent = await AbsentAsync(admin, offsets.Keys, run.Cancellation).ConfigureAwait(false);
        var there = offsets.Where(pair => !absent.ContainsKey(pair.Key)).ToDictionary();
        var deleted = await admin.DeleteRecordsAsync(there, null, run.Cancellation).ConfigureAwait(false);
        Say(run, "Records delete operation completed:");
        var outcomes = new Outcomes<TopicPartition, long>(offsets.Keys.Select(partition =>
            KeyValuePair.Create(partition, absent.TryGetValue(partition, out var error) ? new Outcome<long>(error) : deleted[partition])));
        Show(run, outcomes);
        return outcomes.AllSucceeded ? 0 : ToolRunner.Failure;
    }

    private static async Task<Dictionary<TopicPartition, KafkaException>> AbsentAsync(AdminClient admin, IEnumerable<TopicPartition> partitions, CancellationToken cancellation)
    {
        var topics = await admin.DescribeTopicsAsync(partitions.Select(static partition => partition.Topic).Distinct(StringComparer.Ordinal), null, cancellation).ConfigureAwait(false);
        Dictionary<TopicPartition, KafkaException> absent = [];
        foreach (var partition in partitions)
        {
            if (topics[partition.Topic].Error is { } error)
            {
                absent[partition] = error;
            }
            else if (topics[partition.Topic].Value.Partitions.All(known => known.Partition != partition.Partition))
            {
                absent[partition] = new KafkaException(
                    ErrorCode.UnknownTopicOrPartition, $"The topic {partition.Topic} has no partition {partition.Partition}, only {topics[partition.Topic].Value.Partitions.Length}.");
            }
        }

        return absent;
    }

    private static void Say(Invocation run, string sentence)
    {
        if (run.Results.Form == OutputForm.Plain)
        {
            run.Out.WriteLine(sentence);
        }
    }

    private static void Show(Invocation run, Outcomes<TopicPartition, long> outcomes)
    {
        var listing = new Listing("Deletion of records", "Topic", "Partition", "Low Watermark", "Error");
        foreach (var (partition, outcome) in outcomes)
        {
            listing.Add(partition.Topic, partition.Partition, outcome.IsSuccess ? outcome.Value : null, outcome.Error?.Message);
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var (partition, outcome) in outcomes)
            {
                writer.WriteLine(outcome.IsSuccess ? $"partition: {partition}\tlow_watermark: {outcome.Value}" : $"partition: {partition}\terror: {outcome.Error.Message}");
            }
        });
    }
}
