using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary>
/// Knows whether a log directory is full. From the first refused write until there is room, its logs take no records, so that a small batch cannot overtake
/// a large one. Meanwhile the space of a reserve file is free for the small writes that retention, truncation and checkpoints need. Thread-safe.
/// </summary>
internal sealed class DirectorySpace(IDisk disk, string directory)
{
    public const string ReserveFile = ".space-reserve";

    private const long LargestReserve = 4 << 20;

    /// <summary>The reserve stays well below the margin of <see cref="FreeSpace.HasRoomIn"/>, so that releasing it does not count as room.</summary>
    private const int PartOfVolume = 64;

    private readonly string _reserve = Path.Combine(directory, ReserveFile);
    private volatile bool _isFull;

    public bool IsFull => _isFull;

    /// <summary>Called when the disk has refused a write for lack of space. Releases the reserve.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void OnRefused()
    {
        _isFull = true;
        if (disk.FileExists(_reserve))
        {
            disk.DeleteFile(_reserve);
        }
    }

    /// <summary>Finds out whether there is room again, and keeps the reserve filled. Call it about once a second.</summary>
    /// <exception cref="IOException">The disk has failed, or has filled up meanwhile.</exception>
    public void Check()
    {
        if (_isFull && disk.HasRoomIn(directory))
        {
            _isFull = false;
        }

        if (!_isFull && disk.ReserveToFill(directory, LargestReserve, PartOfVolume) is { } size)
        {
            using IDiskFile file = disk.Open(_reserve, create: true);
            file.Fill(size);
        }
    }
}
