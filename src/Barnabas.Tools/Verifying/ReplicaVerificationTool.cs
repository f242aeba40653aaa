using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Verifying;

/// <summary><c>kafka-replica-verification</c>: checks that all replicas of partitions have the same records.</summary>
internal sealed class ReplicaVerificationTool : Tool
{
    // kafka-run-class.sh passes --broker-list on under its newer name.
    public ReplicaVerificationTool() => Connection.BootstrapServer.Aliases.Add("--bootstrap-server");

    internal override string Name => "replica-verification";

    internal override string Summary => "Checks that all replicas of partitions have the same records, until it is stopped.";

    internal override string[] Examples => ["--broker-list localhost:9092 --topics-include orders --time -2 --report-interval-ms 5000"];

    internal override IEnumerable<Option> Options => [.. Connection.All, TopicsInclude, Time, FetchSize, MaxWait, ReportInterval];

    private Connection Connection { get; } = new() { BootstrapServer = Flags.Text("--broker-list", "host:port", "The brokers to connect to, separated by commas.") };

    private Option<string?> TopicsInclude { get; } = Flags.Text("--topics-include", "topics", "The topics, as a regular expression (default: all).");

    private Option<long?> Time { get; } = Flags.LongNumber("--time", "time", "Where to begin: at the end (-1, the default), at the start (-2), or at a time in ms since 1970.");

    private Option<int?> FetchSize { get; } = Flags.Number("--fetch-size", "bytes", "How much to fetch of each partition at a time (default: 1048576).");

    private Option<int?> MaxWait { get; } = Flags.Number("--max-wait-ms", "ms", "How long brokers wait for new records (default: 1000).");

    private Option<long?> ReportInterval { get; } = Flags.LongNumber("--report-interval-ms", "ms", "The interval between progress reports (default: 30000).");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.Require(run.Has(Connection.Profile) ? Connection.Profile : Connection.BootstrapServer);
        var topics = TopicSelection.Expression(TopicsInclude.Name, run.Get(TopicsInclude) ?? ".*");
        long time = run.Get(Time) ?? -1;
        var spec = time switch
        {
            -1 => OffsetSpec.Latest,
            -2 => OffsetSpec.Earliest,
            >= 0 => OffsetSpec.ForTimestamp(time),
            _ => throw new UsageException($"{Time.Name} is {time}; it is -1, -2, or a time in ms since 1970."),
        };
        VerifiedPartition[] partitions;
        var options = await Connection.AdminOptionsAsync(run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        await using (var admin = new AdminClient(options))
        {
            var names = (await admin.ListTopicsAsync(null, run.Cancellation).ConfigureAwait(false)).Select(static topic => topic.Name).Where(name => topics.IsMatch(name)).ToArray();
            if (names.Length == 0)
            {
                throw new ToolException($"There is no topic, or {TopicsInclude.Name} leaves all of them out.");
            }

            var described = (await admin.DescribeTopicsAsync(names, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
            var found = described.Values.SelectMany(static topic => topic.Partitions.Select(partition => (Topic: topic, Partition: partition, Id: new TopicPartition(topic.Name, partition.Partition)))).ToArray();
            var offsets = (await admin.ListOffsetsAsync(found.ToDictionary(static partition => partition.Id, _ => spec), null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
            partitions = [.. found.Select(partition => new VerifiedPartition(partition.Id, partition.Topic.Id, partition.Partition.Replicas, Math.Max(offsets[partition.Id].Offset, 0)))];
        }

        await using var cluster = new ClusterClient(options, run.Context.Random);
        return await new ReplicaVerificationRun(run, cluster, partitions, run.Get(FetchSize) ?? 1_048_576, run.Get(MaxWait) ?? 1000)
            .RunAsync(TimeSpan.FromMilliseconds(run.Get(ReportInterval) ?? 30_000)).ConfigureAwait(false);
    }
}
