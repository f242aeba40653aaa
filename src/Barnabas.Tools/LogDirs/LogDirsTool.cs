using System.Collections.Immutable;
using System.CommandLine;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.LogDirs;

/// <summary><c>kafka-log-dirs</c>: shows the replicas in the brokers' log directories and their sizes.</summary>
internal sealed class LogDirsTool : Tool
{
    internal override string Name => "log-dirs";

    internal override string Summary => "Shows the replicas in the brokers' log directories, and their sizes.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --describe --topic-list orders"];

    internal override IEnumerable<Option> Options => [Describe, BrokerList, TopicList, .. Connection.All];

    private Connection Connection { get; } = new();

    private Option<bool> Describe { get; } = Flags.Switch("--describe", "Describes the log directories.");

    private Option<string?> BrokerList { get; } = Flags.Text("--broker-list", "1,2", "Only the directories of these brokers.");

    private Option<string?> TopicList { get; } = Flags.Text("--topic-list", "t1,t2", "Only partitions of these topics.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(Describe);
        int[] wanted = [.. Parts(run.Get(BrokerList)).Select(BrokerOf).Distinct()];
        HashSet<string> topics = [.. Parts(run.Get(TopicList))];
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        int[] present = [.. (await admin.DescribeClusterAsync(null, run.Cancellation).ConfigureAwait(false)).Nodes.Select(static node => node.Id)];
        int[] unknown = [.. wanted.Except(present)];
        if (unknown.Length > 0)
        {
            throw new ToolException($"ERROR: The given brokers do not exist from --broker-list: {string.Join(',', unknown)}. Current existent brokers: {string.Join(',', present)}");
        }

        int[] brokers = wanted.Length == 0 ? present : wanted;
        Say(run, "Querying brokers for log directories information");
        var described = (await admin.DescribeLogDirsAsync(brokers, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
        Say(run, $"Received log directory information from brokers {string.Join(',', brokers)}");
        Show(run, described, topics);
        return 0;
    }

    private static void Show(Invocation run, IReadOnlyDictionary<int, ImmutableArray<LogDirectory>> described, HashSet<string> topics)
    {
        var replicas = new Listing("Log directories", "Broker", "Log Dir", "Error", "Topic", "Partition", "Size", "Offset Lag", "Is Future");
        foreach (var (broker, directories) in described)
        {
            foreach (var directory in directories)
            {
                foreach (var (partition, replica) in Wanted(directory, topics))
                {
                    replicas.Add(broker, directory.Path, directory.Error?.Message, partition.Topic, partition.Partition, replica.Bytes, replica.OffsetLag, replica.IsFuture);
                }
            }
        }

        run.Results.Show(replicas, writer => writer.WriteLine(LogDirsJson.Text(described, directory => Wanted(directory, topics))));
    }

    private static IEnumerable<KeyValuePair<TopicPartition, LogReplica>> Wanted(LogDirectory directory, HashSet<string> topics) => directory.Replicas
        .Where(pair => topics.Count == 0 || topics.Contains(pair.Key.Topic))
        .OrderBy(static pair => pair.Key.Topic, StringComparer.Ordinal).ThenBy(static pair => pair.Key.Partition).ThenBy(static pair => pair.Value.IsFuture);

    private static void Say(Invocation run, string sentence)
    {
        if (run.Results.Form == OutputForm.Plain)
        {
            run.Out.WriteLine(sentence);
        }
    }

    private static string[] Parts(string? list) => (list ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private int BrokerOf(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int broker)
        ? broker
        : throw new UsageException($"{BrokerList.Name} has '{text}', which is not the id of a broker.");
}
