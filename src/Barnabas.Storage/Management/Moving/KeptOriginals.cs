using System.Collections.Immutable;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Management.Moving;

/// <summary>The old logs that the start has kept, because the disks of their moves are lost. Thread-safe.</summary>
internal sealed class KeptOriginals(LogManager manager, DeletedLogs deleted, IDisk disk)
{
    private ImmutableList<KeptOriginal> _all = [];

    public void Add(KeptOriginal original) => ImmutableInterlocked.Update(ref _all, all => all.Add(original));

    public IEnumerable<KeptOriginal> In(string directory) =>
        Volatile.Read(ref _all).Where(kept => Path.GetDirectoryName(kept.DirectoryPath) == directory);

    /// <summary>Only the metadata tells which of several logs of a partition will stay.</summary>
    public bool IsNeeded(KeptOriginal original) =>
        manager.Namesakes.Has(original.Partition) || manager.Get(original.Partition) is not { Activity.IsStalled: false } log || !original.IsSupersededBy(log);

    /// <summary>Call it often, because retention removes the proof that a log has had the records.</summary>
    public void DeleteUnneededIn(string directory)
    {
        foreach (KeptOriginal original in In(directory).Where(original => !IsNeeded(original)))
        {
            ImmutableInterlocked.Update(ref _all, all => all.Remove(original));

            // An operator may have removed the directory.
            if (disk.DirectoryExists(original.DirectoryPath))
            {
                deleted.Add(original.DirectoryPath, due: long.MinValue);
            }
        }
    }
}
