using Barnabas.Broker.Configuration;
using Barnabas.Storage.Directories;

namespace Barnabas.Broker.LogDirs;

/// <summary>
/// Decides whether a node in KRaft mode resumes, creates or joins a cluster. It creates one only if its settings or its formatting make it the only voter,
/// and nothing on its disks shows that the cluster exists already. Pure.
/// </summary>
internal static class StartRules
{
    private const string LogName = DirectoryNames.MetadataTopic + "-0";

    public static StartDecision Decide(StartFacts facts)
    {
        if ((ErrorInLayout(facts) ?? ErrorInFirstSettings(facts)) is { } fault)
        {
            return new StartDecision.Refuse(fault);
        }

        BrokerConfiguration configuration = facts.Configuration;
        IReadOnlyList<int> voters = VotersOf(facts);
        if (facts.HasRecords)
        {
            return new StartDecision.Resume(voters);
        }

        if (!facts.IsFormatted && configuration is { IsBroker: true, IsController: true } && facts.Servers == BootstrapTarget.Unresolved)
        {
            return new StartDecision.Wait(
                $"{BootstrapServers.Of(configuration)[0].Host} in controller.quorum.bootstrap.servers does not resolve, so this node cannot tell whether to "
                + "create a cluster or to join one. Make the name resolve, or write localhost if it means this node.");
        }

        bool isAlone = configuration.IsController && (facts.Log?.InitialVoters ?? voters).SequenceEqual([configuration.NodeId]);
        if (!facts.IsFormatted && !facts.HasClusterId && !(isAlone && configuration.IsBroker))
        {
            return new StartDecision.Refuse(
                $"{facts.MetadataDirectory.Path} is not formatted, and the configuration names other nodes. Format each node of a cluster with the "
                + "cluster's id before its first start. If this node has lost its disk, format it with --replace.");
        }

        if (!isAlone)
        {
            return new StartDecision.Join(voters);
        }

        if (facts.MetadataDirectory.HasReplacementMark)
        {
            return new StartDecision.Refuse(
                $"Node {configuration.NodeId} replaces the only controller, so no quorum is left to join. Copy {LogName} from a stopped broker to "
                + $"{facts.MetadataDirectory.Path}, and run 'barnabas storage recover-quorum': see docs/operate/lost-majority.md. Without such a "
                + "broker, restore the backup.");
        }

        return (WhyNoNewCluster(facts) ?? WhyUnknown(facts)) is { } reason ? new StartDecision.Refuse(reason) : new StartDecision.Create(voters);
    }

    /// <summary>
    /// Returns why this node must not write the first records of a cluster, or null if it may. It also holds for one of several voters, which is elected with an
    /// empty log if a majority has lost theirs.
    /// </summary>
    public static string? WhyNoNewCluster(StartFacts facts)
    {
        foreach (DirectoryContents directory in facts.Directories)
        {
            // A failed first start leaves the same signs of use, but it also leaves a metadata log without records.
            if (directory.Partition is not null || facts.WasVoter || (directory.WasInService && facts.Log is null))
            {
                string evidence = directory.Partition is { } name ? $"holds the partition {name}" : "has been in use";
                return $"{facts.MetadataDirectory.Path} has no metadata, but {directory.Path} {evidence}. This node would start an empty cluster. Set "
                    + $"metadata.log.dir to the directory that has the cluster's {LogName}, or restore that from a backup. To give up the data, empty all "
                    + "log directories.";
            }
        }

        return null;
    }

    /// <summary>Whether a controller has been in use and lacks its metadata, although nobody has formatted it with --replace.</summary>
    public static bool HasLostLog(StartFacts facts) =>
        facts is { HasRecords: false, MetadataDirectory.HasReplacementMark: false, Configuration.IsController: true }
        && WhyNoNewCluster(facts) is not null;

    /// <summary>The directories besides the configured one that have a metadata log.</summary>
    public static IEnumerable<DirectoryContents> MisplacedLogs(StartFacts facts) =>
        facts.Directories.Skip(1).Where(static directory => directory.HasMetadataLog);

    private static string? WhyUnknown(StartFacts facts) => facts.Directories.FirstOrDefault(static directory => directory.IsUnreadable) is { } unreadable
        ? $"{facts.MetadataDirectory.Path} has no metadata, and {unreadable.Path}, which may have it, cannot be read. Repair that directory, or remove it "
            + "from log.dirs to create a cluster without it."
        : null;

    private static string? ErrorInLayout(StartFacts facts)
    {
        DirectoryContents metadata = facts.MetadataDirectory;
        if (facts.Directories.FirstOrDefault(static directory => directory.HasRestoreFile) is { } unfinished)
        {
            return $"barnabas restore has not finished in {unfinished.Path}. Run it again with the same flags.";
        }

        if (facts.Directories.FirstOrDefault(directory => directory.ClusterId is null && HoldsData(directory)) is { } used)
        {
            // A file without the guard would keep the journal from being applied.
            string replay = used.HasJournal ? "first run `barnabas storage replay-journal`. Then " : "";
            return $"{used.Path} holds data but no {MetaProperties.FileName}. If the directory belongs to this node, {replay}restore that file from a backup, or "
                + "write the file again as docs/reference/data-directory.md describes. Otherwise set log.dirs to an empty directory.";
        }

        if (MisplacedLogs(facts).FirstOrDefault() is { } other)
        {
            if (!facts.HasRecords)
            {
                return $"The metadata log is in {other.Path}, but this node expects it in {metadata.Path}: that is metadata.log.dir, or else the first of "
                    + $"log.dirs. Set metadata.log.dir={other.Path}.";
            }

            // On a node that does not vote, either log is only a copy of the leader's.
            if (facts.Configuration.IsController)
            {
                return $"Both {metadata.Path} and {other.Path} have a metadata log, and the wrong one would lose topics. Move the outdated {LogName} out of "
                    + "the log directories, and set metadata.log.dir to the directory of the other. "
                    + "barnabas dump-log --cluster-metadata-decoder shows "
                    + "what each contains.";
            }
        }

        return !facts.IsFormatted && facts.Directories.FirstOrDefault(static directory => directory.ClusterId is not null) is { } formatted
            ? $"{metadata.Path} should hold the cluster's metadata but is empty, while {formatted.Path} belongs to cluster {formatted.ClusterId}. Is its disk "
                + "mounted, and was metadata.log.dir or the order of log.dirs changed? If the disk was replaced and other nodes have the metadata, run "
                + "'barnabas storage format' with --ignore-formatted --replace."
            : null;

        // The decision to create a cluster is recorded before formatting, so an interrupted first start leaves a blank log.
        bool HoldsData(DirectoryContents directory) =>
            directory.HasOtherData || (directory.HasMetadataLog && !(directory == metadata && facts.Log is { IsBlank: true }));
    }

    private static string? ErrorInFirstSettings(StartFacts facts)
    {
        if (facts.IsFormatted)
        {
            return null;
        }

        if (BootstrapServers.FirstMalformed(facts.Configuration) is { } malformed)
        {
            return $"controller.quorum.bootstrap.servers has the entry '{malformed}'. Write each server as host:port, and separate them with commas.";
        }

        return facts.Servers != BootstrapTarget.None && facts.Configuration.ControllerListenerNames.Count == 0
            ? "controller.quorum.bootstrap.servers is set, but this node has no controller listener. Add one, or remove the key for a single node."
            : null;
    }

    private static int[] VotersOf(StartFacts facts)
    {
        BrokerConfiguration configuration = facts.Configuration;
        if (configuration.QuorumVoters.Count > 0 || !configuration.IsController)
        {
            return [.. configuration.QuorumVoters.Select(static voter => voter.Id)];
        }

        return IsOnlyVoter(facts) ? [configuration.NodeId] : [];
    }

    /// <summary>For a controller without configured voters. If it led a quorum of its own by mistake, it would split the cluster.</summary>
    private static bool IsOnlyVoter(StartFacts facts)
    {
        BrokerConfiguration configuration = facts.Configuration;
        if (!facts.IsFormatted)
        {
            return configuration.IsBroker && facts.Servers is BootstrapTarget.None or BootstrapTarget.ThisNode;
        }

        if (facts.Log?.LastVoters is not { } last)
        {
            // With bootstrap servers, even its own address, the node was formatted to join.
            return configuration is { IsBroker: true, QuorumBootstrapServers.Count: 0 };
        }

        // The operator can correct the settings until the first election.
        bool isRevoked = facts is { Log.IsMarked: true, Servers: BootstrapTarget.OtherNodes };
        return last.SequenceEqual([configuration.NodeId]) && !isRevoked;
    }
}
