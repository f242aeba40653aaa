using System.CommandLine;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Offsets;

/// <summary><c>kafka-get-offsets</c>: shows the first and last offsets of partitions, or the offset at a given time.</summary>
internal sealed class GetOffsetsTool : Tool
{
    internal override string Name => "get-offsets";

    internal override string Summary => "Shows the start and end offsets of partitions, or the offset for a timestamp.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic orders",
        "--bootstrap-server localhost:9092 --topic-partitions orders:0-2 --time earliest",
    ];

    internal override IEnumerable<Option> Options => [Topic, Partitions, TopicPartitions, Time, ExcludeInternal, .. Connection.All];

    private Connection Connection { get; } = new() { OnlyReads = static _ => true };

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "The topics, as a regular expression (default: all).");

    private Option<string?> Partitions { get; } = Flags.Text("--partitions", "0,1", "Only these partitions.");

    private Option<string?> TopicPartitions { get; } = Flags.Text("--topic-partitions", "orders:1,.*:0-2", "Topics, as regular expressions, each with a partition or a range of them (the end is exclusive).");

    private Option<string?> Time { get; } = Flags.Text(
        "--time", "time", "Which offset: latest (-1, the default), earliest (-2), max-timestamp (-3), earliest-local (-4), latest-tiered (-5), earliest-pending-upload (-6), or the first at or after a time in ms since 1970.");

    private Option<bool> ExcludeInternal { get; } = Flags.Switch("--exclude-internal-topics", "Excludes internal topics.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        if (run.Has(TopicPartitions))
        {
            run.Refuse(TopicPartitions.Name, Topic, Partitions);
        }

        var spec = SpecOf(run.Get(Time) ?? "latest");
        PartitionPattern[] patterns = run.Get(TopicPartitions) is { } text ? PartitionPattern.ParseAll(TopicPartitions.Name, text) : [PartitionPattern.Of(run.Get(Topic), run.Get(Partitions))];
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        TopicPartition[] partitions = await FindAsync(run, admin, patterns).ConfigureAwait(false);
        if (partitions.Length == 0)
        {
            throw new ToolException("Error occurred: Could not match any topic-partitions with the specified filters");
        }

        var found = await admin.ListOffsetsAsync(partitions.ToDictionary(static partition => partition, _ => spec), null, run.Cancellation).ConfigureAwait(false);
        foreach (var (partition, error) in found.Failures)
        {
            run.Context.Error.WriteLine($"Skip getting offsets for topic-partition {partition} due to error: {error.Message}");
        }

        Show(run, found);
        return found.AllSucceeded ? 0 : ToolRunner.Failure;
    }

    private static void Show(Invocation run, Outcomes<TopicPartition, ListedOffset> found)
    {
        // Kafka's tool leaves out partitions without such a record, and sorts partitions as text.
        var offsets = found.Where(static pair => pair.Value.IsSuccess && pair.Value.Value.Offset >= 0)
            .Select(static pair => (Partition: pair.Key, pair.Value.Value.Offset)).OrderBy(static pair => pair.Partition.ToString(), StringComparer.Ordinal).ToArray();
        var listing = new Listing("Offsets", "Topic", "Partition", "Offset");
        foreach (var (partition, offset) in offsets)
        {
            listing.Add(partition.Topic, partition.Partition, offset);
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var (partition, offset) in offsets)
            {
                writer.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}:{partition.Partition}:{offset}"));
            }
        });
    }

    private async Task<TopicPartition[]> FindAsync(Invocation run, AdminClient admin, PartitionPattern[] patterns)
    {
        var topics = await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = !run.Has(ExcludeInternal) }, run.Cancellation).ConfigureAwait(false);
        string[] wanted = [.. topics.Select(static topic => topic.Name).Where(topic => patterns.Any(pattern => pattern.IsTopic(topic)))];
        if (wanted.Length == 0)
        {
            return [];
        }

        var described = (await admin.DescribeTopicsAsync(wanted, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
        return
        [
            .. described.SelectMany(static topic => topic.Value.Partitions.Select(partition => new TopicPartition(topic.Key, partition.Partition)))
                .Where(partition => patterns.Any(pattern => pattern.Contains(partition))),
        ];
    }

    private static OffsetSpec SpecOf(string text) => text switch
    {
        "latest" or "-1" => OffsetSpec.Latest,
        "earliest" or "-2" => OffsetSpec.Earliest,
        "max-timestamp" or "-3" => OffsetSpec.MaxTimestamp,
        "earliest-local" or "-4" => OffsetSpec.EarliestLocal,
        "latest-tiered" or "-5" => OffsetSpec.LatestTiered,
        "earliest-pending-upload" or "-6" => OffsetSpec.EarliestPendingUpload,
        _ when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long timestamp) => OffsetSpec.ForTimestamp(timestamp),
        _ => throw new ToolException(
            $"Error occurred: Malformed time argument {text}. Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or earliest-local / -5 or latest-tiered / -6 or earliest-pending-upload, or a specified long format timestamp"),
    };
}
