using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Processes;
using Barnabas.Cli.Storage;

namespace Barnabas.Cli.Server;

/// <summary>Finds directories that the node may not write, such as a volume that belongs to the user of another image. Stateless.</summary>
internal static class DeniedData
{
    /// <summary>Returns the remedy if the container's user may not write the node's directories, or null.</summary>
    public static string? Explain(BrokerConfiguration node)
    {
        if (!OperatingSystem.IsLinux()
            || NodeConfiguration.DirectoriesOf(node).Select(FirstDenied).FirstOrDefault(static path => path is not null) is not { } denied
            || Posix.OwnerOf(denied) is not { } owner
            || owner == Posix.User)
        {
            return null;
        }

        string remedy = owner == 0
            ? $"Mount a named volume for the data, or give the directory to that user: chown -R {Posix.User}."
            : $"Add the line user: \"{owner}\" to the service in the Compose file, or --user {owner} to docker run.";
        return $"{denied} belongs to user {owner}, but this container runs as user {Posix.User}. {remedy}";
    }

    /// <summary>Foresees the failure of a start's first write. A node goes on without any directory but that of its metadata, or its last.</summary>
    /// <exception cref="BrokerStartException">This user can neither write nor create such a directory.</exception>
    public static void Refuse(BrokerConfiguration node)
    {
        IReadOnlyList<string> needed = node.ZooKeeper.HasMetadataLog ? [node.MetadataLogDir] : node.LogDirs;
        if (needed.Select(ExistingPart).Any(static path => Directory.Exists(path) && Posix.MayWrite(path)))
        {
            return;
        }

        throw new BrokerStartException(
            $"The log directories cannot be used: {ExistingPart(needed[0])} is not a directory that this user may write. "
            + "Run the check as the node's user, change the permissions, or choose another directory in log.dirs.");
    }

    private static string ExistingPart(string directory)
    {
        string existing = Path.GetFullPath(directory);
        while (!Path.Exists(existing) && Path.GetDirectoryName(existing) is { } parent)
        {
            existing = parent;
        }

        return existing;
    }

    private static string? FirstDenied(string directory)
    {
        string existing = ExistingPart(directory);
        if (!Posix.MayWrite(existing))
        {
            return existing;
        }

        // The directory of a volume is open to every user, but what another user has created in it is not.
        var entries = new EnumerationOptions { AttributesToSkip = FileAttributes.None };
        return Directory.Exists(directory)
            ? Directory.EnumerateFileSystemEntries(directory, "*", entries)
                .FirstOrDefault(static path => Path.GetFileName(path) != "lost+found" && !Posix.MayWrite(path))
            : null;
    }
}
