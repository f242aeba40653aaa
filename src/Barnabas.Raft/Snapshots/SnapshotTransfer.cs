using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Snapshots;

/// <summary>
/// Copies snapshot files between nodes, part by part. A file that is being received has a partial name until all of it is on the disk. Owned by the quorum's loop.
/// </summary>
internal sealed class SnapshotTransfer(IDisk disk, string directory)
{
    /// <summary>Writes a part that was received. A part at position 0 starts over.</summary>
    public void Write(OffsetAndEpoch id, long position, ReadOnlySpan<byte> bytes)
    {
        if (position == 0)
        {
            // An abandoned download may hold the reserve of a full disk.
            foreach (string name in disk.Files(directory).Where(IsDownload))
            {
                disk.DeleteFile(Path.Combine(directory, name));
            }
        }

        try
        {
            using IDiskFile file = disk.Open(Partial(id), create: true);
            file.Write(bytes, position);
        }
        catch (IOException full) when (full.IsDiskFull())
        {
            throw new IOException(
                $"The disk of {directory} has no room for the leader's snapshot. Free some space, and start the node again. {full.Message}",
                full.HResult);
        }
    }

    /// <summary>Every part was received: syncs the file and gives it its final name.</summary>
    /// <exception cref="RaftStorageException">The snapshot is damaged, or <paramref name="prepare"/> has failed. The partial file is deleted.</exception>
    public Snapshot Complete(OffsetAndEpoch id, Action? prepare = null)
    {
        Snapshot snapshot;
        try
        {
            snapshot = Snapshot.Read(disk, Partial(id), id);
            prepare?.Invoke();
        }
        catch (RaftStorageException)
        {
            disk.DeleteFile(Partial(id));
            throw;
        }

        var syncer = new LogSyncer(disk, directory);
        syncer.Sync(Partial(id));
        disk.MoveFile(Partial(id), Final(id));
        syncer.SyncDirectory(directory);
        return snapshot;
    }

    /// <summary>
    /// Reads up to <paramref name="maxBytes"/> of a snapshot, or returns null if the snapshot was deleted. The part is empty if <paramref name="position"/> is
    /// outside the file. <paramref name="size"/> is the size of the whole file.
    /// </summary>
    public byte[]? Read(OffsetAndEpoch id, long position, int maxBytes, out long size)
    {
        size = 0;
        if (!disk.FileExists(Final(id)))
        {
            return null;
        }

        using IDiskFile file = disk.Open(Final(id), create: false);
        size = file.Length;
        byte[] bytes = new byte[position < 0 ? 0 : Math.Clamp(size - position, 0, maxBytes)];
        return bytes.Length == 0 ? bytes : bytes[..file.Read(bytes, position)];
    }

    private static bool IsDownload(string name) => name.EndsWith(ReserveDisk.DownloadSuffix, StringComparison.Ordinal);

    private string Final(OffsetAndEpoch id) => Path.Combine(directory, SnapshotFileName.Of(id));

    private string Partial(OffsetAndEpoch id) => Path.Combine(directory, SnapshotFileName.OfDownload(id));
}
