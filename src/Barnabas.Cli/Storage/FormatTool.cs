using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Raft;
using Barnabas.Raft.Formatting;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary>
/// <c>kafka-storage format</c>. A single node formats empty directories when it starts; a node of a cluster must be formatted with the cluster's id.
/// </summary>
internal sealed class FormatTool : Tool
{
    public FormatTool()
    {
        Config.Aliases.Add("-c");
        ClusterId.Aliases.Add("-t");
        IgnoreFormatted.Aliases.Add("-g");
        Release.Aliases.Add("-r");
        Feature.Aliases.Add("-f");
        Cluster.Standalone.Aliases.Add("-s");
        Cluster.NoInitialControllers.Aliases.Add("-N");
        Cluster.InitialControllers.Aliases.Add("-I");
        Cluster.AddScram.Aliases.Add("-S");
    }

    internal override string Name => "format";

    internal override string Summary => "Formats the log directories of a node for a cluster.";

    internal override string[] Examples => ["--config config/server.properties --cluster-id tUhPDcXgTYqq51kyxS8Cjg --standalone"];

    internal override IEnumerable<Option> Options =>
        [Config, ClusterId, Cluster.AddScram, IgnoreFormatted, Replace, Release, Feature, Cluster.Standalone, Cluster.NoInitialControllers, Cluster.InitialControllers];

    private NewClusterFlags Cluster { get; } = new();

    private Option<string?> Config { get; } = Flags.Text("--config", "file", "The node's configuration, a server.properties file.");

    private Option<string?> ClusterId { get; } = Flags.Text("--cluster-id", "id", "The id of the cluster; random-uuid generates one.");

    private Option<bool> IgnoreFormatted { get; } = Flags.Switch("--ignore-formatted", "Skips directories that are already formatted, and formats the others.");

    private Option<bool> Replace { get; } = Flags.Switch(
        "--replace",
        "The node replaces a lost node or disk: it joins the cluster, takes over its vote, and never creates a cluster. "
        + "Lost partitions without another replica start empty. Skips formatted directories.");

    private Option<string?> Release { get; } =
        Flags.Text("--release-version", "release", "The release whose features the cluster starts with, for example 4.4 (default: 4.3).");

    private Option<string[]> Feature { get; } = Flags.Texts("--feature", "feature=level", "A feature that starts at another level; may be given several times.");

    internal override Task<int> RunAsync(Invocation run)
    {
        var configuration = NodeConfiguration.Load(run.Require(Config));
        string clusterId = run.Require(ClusterId);
        if (run.Has(Replace) && (run.Has(Cluster.Standalone) || run.Has(Cluster.InitialControllers)))
        {
            throw new UsageException("--replace joins an existing cluster, so it cannot be used with --standalone or --initial-controllers.");
        }

        var voters = Cluster.VotersOf(run, configuration, run.Has(Replace));
        var features = new InitialFeatures(run.Get(Release), run.All(Feature), isDynamic: configuration.QuorumVoters.Count == 0 && Cluster.Quorums.Any(run.Has));
        Format(run, configuration, clusterId, features, [.. features.Records, .. Cluster.Credentials(run, features.Version)], voters);
        return Task.FromResult(0);
    }

    private void Format(Invocation run, BrokerConfiguration configuration, string clusterId, InitialFeatures features, IReadOnlyList<VersionedRecord> records, InitialVoter[]? voters)
    {
        string[] directories = NodeConfiguration.DirectoriesOf(configuration);
        string[] empty = [.. directories.Where(directory => IsEmpty(run, directory, clusterId, configuration.NodeId))];
        var formatter = new StorageFormatter(new StorageContext(run.Context.Time, run.Context.Random), run.Context.Random);
        try
        {
            if (run.Has(Replace) && configuration.IsController
                && ReplacementMark.Write(FileDisk.Instance, LogDirectory.FullPath(configuration.MetadataLogDir)))
            {
                run.Results.Tell($"Node {configuration.NodeId} will copy the metadata from the active controller before it votes.");
            }

            if (run.Has(Replace) && configuration.IsBroker)
            {
                foreach (string directory in empty.Select(LogDirectory.FullPath).Intersect(configuration.LogDirs.Select(LogDirectory.FullPath)))
                {
                    ReplacementMark.Write(FileDisk.Instance, directory);
                }
            }

            if (empty.Length == 0)
            {
                run.Results.Tell("All of the log directories are already formatted.");
                return;
            }

            var formatted = formatter.Format(new FormatOptions
            {
                LogDirectories = directories,
                MetadataDirectory = configuration.MetadataLogDir,
                ClusterId = clusterId,
                NodeId = configuration.NodeId,
                BootstrapRecords = [.. records.Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))],
                InitialVoters = voters,
            });
            Show(run, configuration, formatted, features.Version, voters);
        }
        catch (Exception e) when (e is RaftStorageException or IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"The log directories cannot be formatted: {e.Message}", e);
        }
    }

    private static void Show(Invocation run, BrokerConfiguration configuration, IReadOnlyList<string> formatted, MetadataVersion version, InitialVoter[]? voters)
    {
        var listing = new Listing("Formatted", "Directory", "Metadata Version");
        // The metadata directory comes last, as in Kafka's tool.
        foreach (string directory in formatted.OrderBy(directory => directory == configuration.MetadataLogDir).ThenBy(static directory => directory, StringComparer.Ordinal))
        {
            listing.Add(directory, version.Name);
        }

        run.Results.Show(listing, writer =>
        {
            foreach (string directory in listing.Rows.Select(static row => (string)row[0]!))
            {
                string kind = directory != configuration.MetadataLogDir ? "data directory"
                    : voters is null ? "metadata directory"
                    : voters.Any(voter => voter.Id == configuration.NodeId) ? "dynamic metadata voter directory"
                    : "dynamic metadata directory";
                writer.WriteLine($"Formatting {kind} {directory} with metadata.version {version.Name}.");
            }
        });
    }

    private bool IsEmpty(Invocation run, string directory, string clusterId, int nodeId)
    {
        MetaProperties? meta;
        try
        {
            meta = Directory.Exists(directory) ? MetaProperties.Read(FileDisk.Instance, directory) : null;
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"{Path.Combine(directory, MetaProperties.FileName)} cannot be read: {e.Message}", e);
        }

        if (meta is null)
        {
            return true;
        }

        string file = Path.Combine(directory, MetaProperties.FileName);
        if (meta.ClusterId != clusterId)
        {
            throw new ToolException($"Invalid cluster.id in: {file}. Expected {clusterId}, but read {meta.ClusterId}");
        }

        if (meta.NodeId != nodeId)
        {
            throw new ToolException($"Stored node id {meta.NodeId} doesn't match previous node id {nodeId} in {file}. If you moved your data, make sure your configured node id matches.");
        }

        return run.Has(IgnoreFormatted) || run.Has(Replace)
            ? false
            : throw new ToolException($"Log directory {directory} is already formatted. Use --ignore-formatted to ignore this directory and format the others.");
    }
}
