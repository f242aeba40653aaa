using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management;

/// <summary>Replays the journals of a stopped node without loading its logs, so that other software can open the directories.</summary>
internal static class OfflineReplay
{
    /// <exception cref="DirectoryInUseException">A node is using one of the directories. Nothing was changed.</exception>
    /// <exception cref="IOException">A disk failed or is full.</exception>
    public static IReadOnlyList<ReplayReport> Run(IReadOnlyList<string> directories, StorageContext context)
    {
        LogDirectory[] all = [.. directories.Select(path => new LogDirectory(path, context))];
        try
        {
            Array.ForEach(all, static directory => directory.Lock());
            ReplayReport[] reports = Array.ConvertAll(all, directory => new JournalReplay(directory, all, context).Run());
            foreach (LogDirectory directory in all)
            {
                SaveTopicIds(directory, context);
                directory.LowerGuard();
            }

            return reports;
        }
        finally
        {
            Array.ForEach(all, static directory => directory.Leave());
        }
    }

    /// <summary>A new log may have its topic id only in a note, which other software deletes.</summary>
    private static void SaveTopicIds(LogDirectory directory, StorageContext context)
    {
        foreach (string folder in context.Disk.Directories(directory.DirectoryPath).Where(static name => TopicPartition.TryParse(name, out _)))
        {
            string path = Path.Combine(directory.DirectoryPath, folder);
            string[] names = context.Disk.Files(path);
            var notes = new LogNotes(context.Disk, path, names);
            if (notes.Of(NoteKind.Topic) is not null)
            {
                new PartitionIdentity(context.Disk, path, notes, names.Contains(PartitionMetadataFile.FileName)).Sync(directory.Syncer);
                directory.Syncer.SyncDirectory(path);
            }
        }
    }
}
