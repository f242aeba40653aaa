using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;

namespace Barnabas.Storage.Directories;

/// <summary>Finds what a journal has left in a log directory, for tools and for the status. Stateless.</summary>
internal static class JournalRemains
{
    /// <summary>Whether the directory has a journal or its guard. A running node has both.</summary>
    /// <exception cref="IOException">The directory cannot be read.</exception>
    public static bool NeedReplay(IDisk disk, string directory) => HasFiles(disk, directory)
        || JournalGuard.IsRaised(disk, directory);

    /// <summary>Whether the directory has a journal. Needs only the right to list the directory.</summary>
    /// <exception cref="IOException">The directory cannot be read.</exception>
    public static bool HasFiles(IDisk disk, string directory) =>
        disk.DirectoryExists(directory) && disk.Files(directory).Any(static name => JournalFileName.Parse(name) is not null);

    /// <summary>The paths of the journal files that a replay has kept, because it could not apply all entries.</summary>
    /// <exception cref="IOException">The directory cannot be read.</exception>
    public static string[] Kept(IDisk disk, string directory) =>
    [
        .. from name in disk.Files(directory)
           where NameOfKept(name) is not null
           select Path.Combine(directory, name),
    ];

    /// <summary>Returns the name that a kept file had in the journal, or null for any other file.</summary>
    public static JournalFileName? NameOfKept(string name) =>
        Path.GetExtension(name) is ".skipped" or ".damaged" ? JournalFileName.Parse(Path.GetFileNameWithoutExtension(name)) : null;
}
