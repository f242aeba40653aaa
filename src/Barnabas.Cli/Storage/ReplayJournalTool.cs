using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Cli.Kubernetes;
using Barnabas.Cli.Processes;
using Barnabas.Cli.Server;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Management;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary>
/// <c>storage replay-journal</c>: lets other software open the log directories of a node that has crashed. Reads no
/// metadata and loads no log, so it also works if the node cannot start. Kafka has no such command.
/// </summary>
internal sealed class ReplayJournalTool : Tool
{
    private const string LeaveOut = "If a disk is lost for good, name the others with --override log.dirs=DIRECTORIES.";

    public ReplayJournalTool() => Config.Aliases.Add("-c");

    internal override string Name => "replay-journal";

    internal override string Summary => "Writes the journal of a crashed node into its segments, "
        + "so that Apache Kafka or an earlier release can open its log directories.";

    internal override string[] Examples =>
        ["--config config/server.properties", "--override log.dirs=/var/lib/barnabas"];

    internal override IEnumerable<Option> Options => [Config, Override, Container, Kubernetes];

    private Option<string?> Config { get; } = Flags.Text(
        "--config", "file", "The node's server.properties file. Without it, the defaults of `server start` apply.");

    private Option<string[]> Override { get; } =
        Flags.Texts("--override", "key=value", "Overrides the file, as for `server start`; may be given several times.");

    private Option<bool> Container { get; } =
        Flags.Switch("--container", "Takes the configuration from the container's variables, as for `server start`.");

    private Option<bool> Kubernetes { get; } =
        Flags.Switch("--kubernetes", "In place of the other flags, in a pod with the volumes of the Helm chart.");

    internal override Task<int> RunAsync(Invocation run)
    {
        string[] directories = [.. DirectoriesOf(run).Select(LogDirectory.FullPath).Distinct()];
        var storage = new StorageContext(run.Context.Time, run.Context.Random);
        try
        {
            // A partition may have been moved to another directory, so the replay needs all of them at once.
            string[] guarded = Array.FindAll(directories, path => JournalRemains.NeedReplay(storage.Disk, path));
            Array.ForEach([.. directories.Except(guarded)], RequireFormatted);
            Array.ForEach(guarded, RequireOwner);
            return Task.FromResult(Show(run, OfflineReplay.Run(directories, storage), guarded));
        }
        catch (DirectoryInUseException failure)
        {
            throw new ToolException($"{failure.Message} Nothing was changed. Stop the node first.", failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new ToolException(OutputLines.Of($"The journal cannot be replayed: {failure.Message}\n{LeaveOut}"), failure);
        }
    }

    private static void RequireFormatted(string directory)
    {
        if (!File.Exists(Path.Combine(directory, MetaProperties.FileName)))
        {
            throw new ToolException(
                $"Nothing was changed, because {directory} has no {MetaProperties.FileName}. Check that its disk is "
                + $"mounted, and that the flags name the node's configuration. {LeaveOut}");
        }
    }

    /// <summary>The replay replaces files, and only their owner and group may read the new ones.</summary>
    private static void RequireOwner(string directory)
    {
        if (OperatingSystem.IsLinux()
            && Posix.User == 0
            && Posix.OwnerOf(Path.Combine(directory, MetaProperties.FileName)) is > 0 and var owner)
        {
            throw new ToolException(
                $"Nothing was changed, because the files in {directory} belong to user {owner}, who could not read "
                + $"files of root. Run this command as that user, for example with sudo -u '#{owner}'.");
        }
    }

    /// <returns>The exit code.</returns>
    private static int Show(Invocation run, IReadOnlyList<ReplayReport> reports, string[] guarded)
    {
        var listing = new Listing("Journals", "Directory", "Bytes", "Segments", "Kept Files");
        List<string> lines = [];
        List<string> kept = [];
        foreach (ReplayReport report in reports)
        {
            // The files of earlier replays count too, so that repeating the command does not hide a loss.
            string[] files = JournalRemains.Kept(FileDisk.Instance, report.Directory);
            kept.AddRange(files);
            listing.Add(report.Directory, report.Bytes, report.Segments, files);
            string written = $"{Wording.Count(report.Bytes, "byte")} into {Wording.Count(report.Segments, "segment")}";
            lines.Add(guarded.Contains(report.Directory)
                ? $"Replayed the journal of {report.Directory}: {written}."
                : $"{report.Directory} has no journal.");
        }

        run.Results.Show(listing, writer => writer.WriteLines(lines));
        foreach (string file in kept)
        {
            run.Context.Error.WriteLine(
                $"{file} has records that could not be written into their segments, so partitions may lack "
                + "acknowledged records. Read it with `barnabas storage read-journal`: see journal-not-applied in "
                + "docs/reference/problems.md.");
        }

        return kept.Count == 0 ? 0 : ToolRunner.Failure;
    }

    private IEnumerable<string> DirectoriesOf(Invocation run)
    {
        if (run.Has(Kubernetes))
        {
            run.Refuse(Kubernetes.Name, Config, Override, Container);
            return new PodFiles().LogDirectories;
        }

        try
        {
            var variables = run.Has(Container) ? ContainerEnvironment.OfThisProcess() : null;
            var node = new EffectiveSettings(run.Get(Config), run.All(Override), variables).Configuration;

            // The metadata directory may have been a log directory at the time of the crash.
            return node.IsBroker ? NodeConfiguration.DirectoriesOf(node) : [node.MetadataLogDir];
        }
        catch (Exception failure) when (failure is ConfigurationException or IOException or UnauthorizedAccessException)
        {
            throw new ToolException(
                OutputLines.Of($"The configuration cannot be used: {failure.Message}\n"
                    + "To do without it, give only --override log.dirs=DIRECTORIES."),
                failure);
        }
    }
}
