using System.CommandLine;
using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Server;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary><c>kafka-storage info</c>.</summary>
internal sealed class InfoTool : Tool
{
    public InfoTool() => Config.Aliases.Add("-c");

    internal override string Name => "info";

    internal override string Summary => "Shows what the log directories of a node are formatted for.";

    internal override string[] Examples => ["--config config/server.properties"];

    internal override IEnumerable<Option> Options => [Config];

    private Option<string?> Config { get; } = Flags.Text("--config", "file", "The node's configuration, a server.properties file.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        string file = run.Require(Config);
        BrokerConfiguration node = NodeConfiguration.Load(file);
        string[] directories = NodeConfiguration.DirectoriesOf(node);
        List<string> found = [];
        List<string> problems = [];
        List<string> journals = [];
        MetaProperties? first = null;
        var listing = new Listing(
            "Log directories", "Directory", "Cluster Id", "Node Id", "Directory Id", "Problem", "Needs Replay");
        foreach (string directory in directories)
        {
            var (meta, problem, journal) = Look(directory, found);
            problem ??= first is null || meta is null ? null
                : meta.ClusterId != first.ClusterId ? "Mismatched cluster IDs between storage directories."
                : meta.NodeId != first.NodeId ? "Mismatched node IDs between storage directories."
                : null;
            first ??= meta;
            if (problem is not null)
            {
                problems.Add(problem);
            }

            // A journal is no problem for our own start, and scripts format a node if this command fails.
            if (journal is not null)
            {
                journals.Add(journal);
            }

            string? id = meta?.DirectoryId is { } known ? KafkaUuid.ToText(known) : null;
            listing.Add(directory, meta?.ClusterId, meta?.NodeId, id, problem, journal is not null);
        }

        run.Results.Show(listing, writer =>
        {
            WriteList(writer, found.Count == 1 ? "Found log directory:" : "Found log directories:", found);
            if (first is not null)
            {
                writer.WriteLines($"Found metadata: {Describe(first)}", "");
            }

            WriteList(writer, journals.Count == 1 ? "Found journal:" : "Found journals:", journals);
            WriteList(writer, problems.Count == 1 ? "Found problem:" : "Found problems:", problems);
        });
        if (problems.Count > 0)
        {
            return ToolRunner.Failure;
        }

        if (!EffectiveSettings.HasWritten(file))
        {
            await RequireStartAsync(node);
        }

        return 0;
    }

    /// <summary>Operators take this command's success to mean that the node will start.</summary>
    private static async Task RequireStartAsync(BrokerConfiguration node)
    {
        try
        {
            await ServerCheckCommand.CheckAsync(new BrokerOptions { Configuration = node }, readsDirectories: true);
        }
        catch (Exception failure) when (ServerStartCommand.IsRefusal(failure))
        {
            throw new ToolException($"The node would not start: {failure.Message}", failure);
        }
    }

    private static (MetaProperties? Meta, string? Problem, string? Journal) Look(string directory, List<string> found)
    {
        if (!Directory.Exists(directory))
        {
            return (null, File.Exists(directory) ? $"{directory} is not a directory" : $"{directory} does not exist", null);
        }

        found.Add(directory);
        try
        {
            return MetaProperties.Read(FileDisk.Instance, directory) is { } meta
                ? (meta, null, LeftJournal.Describe(directory))
                : (null, $"{directory} is not formatted.", LeftJournal.Describe(directory));
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return (null, $"Error loading {Path.Combine(directory, MetaProperties.FileName)}: {e.Message}", null);
        }
    }

    private static void WriteList(TextWriter writer, string heading, List<string> lines)
    {
        if (lines.Count > 0)
        {
            writer.WriteLines([heading, .. lines.Select(static line => $"  {line}"), ""]);
        }
    }

    private static string Describe(MetaProperties meta)
    {
        string directory = meta.DirectoryId is { } id ? $"directory.id={KafkaUuid.ToText(id)}, " : "";
        return string.Create(CultureInfo.InvariantCulture, $"{{cluster.id={meta.ClusterId}, {directory}{meta.NodeKey}={meta.NodeId}, version={meta.Version}}}");
    }
}
