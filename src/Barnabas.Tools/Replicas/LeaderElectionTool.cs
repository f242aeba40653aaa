using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Replicas;

/// <summary><c>kafka-leader-election</c>: elects preferred leaders, or any leader for partitions that have none.</summary>
internal sealed class LeaderElectionTool : Tool
{
    internal override string Name => "leader-election";

    internal override string Summary => "Elects leaders: the preferred replicas, or any replica for partitions without a leader.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --election-type preferred --all-topic-partitions"];

    internal override IEnumerable<Option> Options => [Type, Topic, Partition, All, File, .. Connection.All, FormerConfig];

    private Connection Connection { get; } = new();

    private Option<string?> FormerConfig { get; } = Flags.Text("--admin.config", "file", "The former name of --command-config.");

    private Option<string?> Type { get; } = Flags.Text(
        "--election-type", "type", "preferred: the first replica leads again, if it is in sync; unclean: partitions without a leader get one, even if records are lost.");

    private Option<string?> Topic { get; } = Flags.Text("--topic", "name", "The topic of the partition.");

    private Option<int?> Partition { get; } = Flags.Number("--partition", "id", "The partition of --topic.");

    private Option<bool> All { get; } = Flags.Switch("--all-topic-partitions", "All partitions that need an election.");

    private Option<string?> File { get; } = Flags.Text("--path-to-json-file", "file", """The partitions: {"partitions":[{"topic":"orders", "partition":0}]}.""");

    internal override async Task<int> RunAsync(Invocation run)
    {
        DeprecatedFlags.Warn(run, (FormerConfig, Connection.CommandConfig));
        var type = run.Require(Type).ToUpperInvariant() switch
        {
            "PREFERRED" => ElectionType.Preferred,
            "UNCLEAN" => ElectionType.Unclean,
            _ => throw new UsageException($"{Type.Name} is '{run.Get(Type)}'; it is preferred or unclean."),
        };
        run.RequireOneOf(Topic, All, File);
        if (run.Has(Topic) != run.Has(Partition))
        {
            throw new UsageException($"{Topic.Name} and {Partition.Name} are needed together.");
        }

        TopicPartition[]? partitions = run.Get(File) is { } file ? ReassignmentJson.LoadPartitions(File.Name, file)
            : run.Get(Topic) is { } topic ? [new(topic, run.Get(Partition)!.Value)]
            : null;
        var connection = run.Has(FormerConfig) ? Connection.WithCommandConfig(FormerConfig) : Connection;
        await using var admin = await run.OpenAdminAsync(connection).ConfigureAwait(false);
        var outcomes = await admin.ElectLeadersAsync(type, partitions, null, run.Cancellation).ConfigureAwait(false);
        return Show(run, run.Get(Type)!.ToUpperInvariant(), outcomes);
    }

    private static int Show(Invocation run, string type, Outcomes<TopicPartition, Done> outcomes)
    {
        var ordered = outcomes.OrderBy(static pair => pair.Key.Topic, StringComparer.Ordinal).ThenBy(static pair => pair.Key.Partition).ToArray();
        var elected = ordered.Where(static pair => pair.Value.IsSuccess).Select(static pair => pair.Key).ToArray();
        var unneeded = ordered.Where(static pair => pair.Value.Error?.Code == ErrorCode.ElectionNotNeeded).Select(static pair => pair.Key).ToArray();
        var failed = ordered.Where(static pair => pair.Value.Error is { Code: not ErrorCode.ElectionNotNeeded }).ToArray();
        var listing = new Listing("Elections", "Topic", "Partition", "Elected", "Error");
        foreach (var (partition, outcome) in ordered)
        {
            listing.Add(partition.Topic, partition.Partition, outcome.IsSuccess, failed.Any(pair => pair.Key == partition) ? outcome.Error!.Message : null);
        }

        run.Results.Show(listing, writer =>
        {
            if (elected.Length > 0)
            {
                writer.WriteLine($"Successfully completed leader election ({type}) for partitions {string.Join(", ", elected)}");
            }

            if (unneeded.Length > 0)
            {
                writer.WriteLine($"Valid replica already elected for partitions {string.Join(", ", unneeded)}");
            }

            foreach (var (partition, outcome) in failed)
            {
                writer.WriteLine($"Error completing leader election ({type}) for partition: {partition}: {outcome.Error!.Message}");
            }
        });
        return failed.Length == 0 ? 0 : throw new ToolException($"{failed.Length} replica(s) could not be elected");
    }
}
