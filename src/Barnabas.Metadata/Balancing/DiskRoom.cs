namespace Barnabas.Metadata.Balancing;

/// <summary>The room that the disks have left when all copies in progress are complete. Pure, and owned by one round.</summary>
internal sealed class DiskRoom
{
    private readonly Dictionary<DiskSnapshot, (long Bytes, long BytesPerSecond)> _incoming = [];

    public DiskRoom(ClusterSnapshot cluster)
    {
        foreach (var (disk, bytes) in cluster.Incoming())
        {
            Add(disk, bytes, 0);
        }

        foreach (PartitionSnapshot written in cluster.Partitions.Values.Where(static p => p.BytesPerSecond > 0))
        {
            Array.ForEach(written.Logs, log => Add(log.Disk, 0, written.BytesPerSecond));
        }
    }

    public bool Fits(DiskSnapshot disk, PartitionSnapshot partition, Goal goal)
    {
        var (bytes, bytesPerSecond) = _incoming.GetValueOrDefault(disk);
        long left = disk.FreeBytes - bytes - partition.Bytes;
        return Volume.MayLeave(disk.TotalBytes, left, bytesPerSecond + partition.BytesPerSecond, goal);
    }

    public void Claim(DiskSnapshot disk, PartitionSnapshot partition) => Add(disk, partition.Bytes, partition.BytesPerSecond);

    /// <summary>
    /// Whether the copies would use half of the smallest reserve. That is far enough from <see cref="Fits"/> that a move
    /// is not started and cancelled in turn.
    /// </summary>
    public bool IsRunningOut(DiskSnapshot disk) => disk.TotalBytes > 0
        && disk.FreeBytes - _incoming.GetValueOrDefault(disk).Bytes < Volume.Reserve(disk.TotalBytes, 0) / 2;

    private void Add(DiskSnapshot disk, long bytes, long bytesPerSecond)
    {
        var known = _incoming.GetValueOrDefault(disk);
        _incoming[disk] = (known.Bytes + bytes, known.BytesPerSecond + bytesPerSecond);
    }
}
