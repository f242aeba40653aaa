using Barnabas.Broker.Configuration;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Raft.Log;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// <c>storage recover-quorum</c> in a pod, whose node cannot be stopped beside the command. The command reads a copy of the
/// metadata, and leaves a request on the volume. The node restarts for it.
/// </summary>
internal sealed class PodRecovery(PodFiles files)
{
    private const string RequestName = ".recover-quorum";

    /// <summary>For the last blocks of the files, and for what the node writes when it stops.</summary>
    private const long MarginBytes = 1 << 20;

    private long _copiedBytes;

    private string Request => Path.Combine(files.Data, RequestName);

    public bool IsRequested => File.Exists(Request);

    /// <summary>Copies the metadata to an empty directory, and returns the node's settings with that directory.</summary>
    /// <exception cref="ToolException">This is no pod of the chart, or it has no metadata.</exception>
    public BrokerConfiguration CopyTo(string directory, string? pod = null)
    {
        Release release = files.ReadRelease();
        string log = MetadataLog.PathIn(files.Data);
        if (!Directory.Exists(log))
        {
            throw new ToolException("This pod has no metadata. Choose a controller that has kept its volume.");
        }

        string copy = Directory.CreateDirectory(MetadataLog.PathIn(directory)).FullName;
        File.Copy(Path.Combine(files.Data, MetaProperties.FileName), Path.Combine(directory, MetaProperties.FileName));
        JournalGuard.Lower(FileDisk.Instance, new LogSyncer(FileDisk.Instance, directory), directory);
        foreach (string file in Directory.GetFiles(log))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        _copiedBytes = SizeOf(copy);
        Dictionary<string, string> properties = PodProperties.Of(release, release.IdOf(pod ?? PodFiles.PodName), zone: null, files);
        properties["log.dirs"] = directory;
        return BrokerConfiguration.Parse(properties);
    }

    /// <exception cref="ToolException">A pod reports that the quorum works, the copy is outdated, or the volume is too full.</exception>
    public async Task RequestAsync(SurvivingController survivor, CancellationToken cancellation)
    {
        Release release = files.ReadRelease();
        PodStatus[] pods = await PodStatus.AskAsync(release, files, Enumerable.Range(0, Release.MaxControllers), cancellation);
        if (Array.Find(pods, static pod => pod.HasQuorum == true) is { } working)
        {
            throw new ToolException($"Nothing was changed, because {release.PodOf(working.Id)} has a quorum that works.");
        }

        WriteRequest($"{survivor.End}", FileDisk.Instance.SpaceOrPlenty(files.Data).Usable);
    }

    /// <summary>Refuses what <see cref="Fulfil"/> could not do, because only the node's log would tell of that.</summary>
    /// <exception cref="ToolException">The log has changed since <see cref="CopyTo"/>, or the volume is too full.</exception>
    public void WriteRequest(string end, long freeBytes)
    {
        string log = MetadataLog.PathIn(files.Data);

        // A leader appends for some seconds after it has lost its majority.
        if (SizeOf(log) != _copiedBytes)
        {
            throw new ToolException("Nothing was changed, because the metadata log has changed while this command ran. Run it again.");
        }

        // The new snapshot is no larger than the records that it is made of.
        long needed = (2 * (_copiedBytes + SizeOf(log, "*.checkpoint"))) + MarginBytes;
        if (freeBytes < needed)
        {
            throw new ToolException($"Nothing was changed, because the recovery needs {needed} bytes for a copy of the metadata and a new "
                + $"snapshot, and {files.Data} has {freeBytes} bytes free. Enlarge the volume or free some space, and run the command again.");
        }

        FileDisk.Instance.ReplaceFile(Request, end);
    }

    /// <summary>Carries out the request, unless the log has grown since: then the quorum has worked again.</summary>
    /// <returns>What has happened.</returns>
    public string Fulfil(BrokerConfiguration node, StorageContext storage)
    {
        string requested = File.ReadAllText(Request);

        // A recovery that fails must not keep the node from starting.
        File.Delete(Request);
        using SurvivingController survivor = SurvivingController.Open(node, storage);
        return requested == $"{survivor.End}"
            ? $"This node is now the only voter. A copy of its previous metadata log is in {survivor.Recover()}"
            : "The quorum was not recovered, because the metadata log has changed since recover-quorum was run";
    }

    private static long SizeOf(string log, string pattern = "*.log") =>
        new DirectoryInfo(log).EnumerateFiles(pattern).Sum(static file => file.Length);
}
